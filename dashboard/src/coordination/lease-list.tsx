import { useEffect, useState } from "preact/hooks";
import { durationText } from "../../../src/base/text/quantities.js";
import { shownKey } from "../api/bytes.js";
import { call } from "../api/gateway.js";
import { usePolled } from "../api/polled.js";
import { AskFirst } from "../parts/dialog.js";
import { Card, Page } from "../parts/page.js";
import { Empty, Loaded } from "../parts/states.js";
import { type Column, Table } from "../parts/table.js";
import type { PanelProps } from "../shell/panel-props";
import { type LeaseView, leaseText, loadLeases } from "./leases.js";

const intervalMs = 3_000;
const pageLeases = 100;
const shownKeys = 5;
const namedKeys = 20;

export function LeaseList({ readOnly }: PanelProps) {
  const [count, setCount] = useState(pageLeases);
  const leases = usePolled(
    async (signal) => ({ ...(await loadLeases(count, signal)), atMs: performance.now() }),
    intervalMs,
    [count],
  );
  const nowMs = useSeconds();
  return (
    <Page title="Leases" about="Keys with a lease disappear when their program no longer renews it.">
      <Loaded from={leases}>
        {(value) => {
          const passedSeconds = Math.max(0, nowMs - value.atMs) / 1_000;
          const columns: readonly Column<LeaseView>[] = [
            { title: "Lease", cell: ({ id }) => <code>{leaseText(id)}</code> },
            {
              title: "Time left",
              isNumber: true,
              sortBy: ({ leftSeconds }) => leftSeconds,
              cell: ({ leftSeconds, grantedSeconds }) =>
                `${durationText((leftSeconds - passedSeconds) * 1_000)} of ${durationText(grantedSeconds * 1_000)}`,
            },
            {
              title: "Keys",
              isNumber: true,
              sortBy: ({ keys }) => keys.length,
              cell: ({ keys }) => keys.length,
            },
            { title: "Names", cell: ({ keys }) => namesOf(keys, shownKeys) },
            ...(readOnly
              ? []
              : [
                  {
                    title: "",
                    cell: (lease: LeaseView) => <Revoke {...{ lease }} onDone={leases.refresh} />,
                  },
                ]),
          ];
          if (value.count === 0)
            return <Empty title="There are no leases">Locks and services found by name have them.</Empty>;
          return (
            <Card title={value.count === 1 ? "1 lease" : `${value.count.toLocaleString("en")} leases`}>
              <Table label="Leases" columns={columns} rows={value.leases} keyOf={({ id }) => id} />
              {value.count > count && (
                <button type="button" class="plain" onClick={() => setCount(count + pageLeases)}>
                  More of {value.count}…
                </button>
              )}
            </Card>
          );
        }}
      </Loaded>
    </Page>
  );
}

/** Renders again each second. */
function useSeconds(): number {
  const [nowMs, setNowMs] = useState(performance.now());
  useEffect(() => {
    const timer = setInterval(() => setNowMs(performance.now()), 1_000);
    return () => clearInterval(timer);
  }, []);
  return nowMs;
}

function namesOf(keys: readonly Uint8Array[], max: number): string {
  const more = keys.length > max ? ` and ${(keys.length - max).toLocaleString("en")} more` : "";
  return keys.slice(0, max).map(shownKey).join(", ") + more;
}

function Revoke({ lease, onDone }: { readonly lease: LeaseView; readonly onDone: () => void }) {
  const { id, keys, leftSeconds, grantedSeconds } = lease;
  const keyCount = `${keys.length.toLocaleString("en")} ${keys.length === 1 ? "key" : "keys"}`;
  return (
    <AskFirst
      label="Revoke…"
      title={`Revoke lease ${leaseText(id)}?`}
      safe="Keep the lease"
      action={keys.length === 0 ? "Revoke" : `Revoke and delete ${keyCount}`}
      run={async () => {
        await call("lease/revoke", { ID: id });
        onDone();
      }}
    >
      {keys.length === 0 ? (
        <p>It has no keys.</p>
      ) : (
        <p>
          <strong>
            {keyCount} {keys.length === 1 ? "is" : "are"} deleted
          </strong>{" "}
          for everybody: {namesOf(keys, namedKeys)}. Locks among them are given up, and services among them
          are no longer found.
        </p>
      )}
      <p>
        {isRenewed(lease)
          ? `A program still renews it, the last time ${durationText((grantedSeconds - leftSeconds) * 1_000)} ago. It believes that it holds these keys.`
          : `Nobody has renewed it for ${durationText((grantedSeconds - leftSeconds) * 1_000)}. Otherwise it expires in ${durationText(leftSeconds * 1_000)}.`}
      </p>
    </AskFirst>
  );
}

/** Clients renew a lease each time that a third of its time has passed. */
function isRenewed({ grantedSeconds, leftSeconds }: LeaseView): boolean {
  return leftSeconds > grantedSeconds / 2;
}
