import { useState } from "preact/hooks";
import { usePolled } from "../api/polled.js";
import { Card, Page } from "../parts/page.js";
import { Empty, Loaded, Notice } from "../parts/states.js";
import { Table } from "../parts/table.js";
import { type Candidate, loadQueues, loadReboots, type Queue } from "./queues.js";

const intervalMs = 3_000;
/** Each lease costs a call, so more are searched only on request. */
const firstLeases = 1_000;

/** Locks, elections and reboot slots: who has them, and who waits. */
export function LockList() {
  const [leasesMax, setLeasesMax] = useState(firstLeases);
  const found = usePolled(
    async (signal) => {
      const [{ queues, leaseCount }, reboots] = await Promise.all([
        loadQueues(leasesMax, signal),
        loadReboots(signal),
      ]);
      return { rows: [...queues, ...reboots], leaseCount, searched: Math.min(leasesMax, leaseCount) };
    },
    intervalMs,
    [leasesMax],
  );
  return (
    <Page title="Locks" about="Locks, elections and reboot slots: who has them, and who waits.">
      <Loaded from={found}>
        {({ rows, leaseCount, searched }) => (
          <>
            {searched < leaseCount && (
              <Notice kind="warn">
                <div class="row">
                  <span class="rest">
                    Locks may be missing: only {searched.toLocaleString("en")} of{" "}
                    {leaseCount.toLocaleString("en")} leases were searched.
                  </span>
                  <button
                    type="button"
                    disabled={leasesMax > searched}
                    onClick={() => setLeasesMax(Number.POSITIVE_INFINITY)}
                  >
                    Search all
                  </button>
                </div>
              </Notice>
            )}
            {rows.length > 0 && <Held rows={rows} />}
            {rows.length === 0 && searched === leaseCount && (
              <Empty title="Nobody holds a lock, leads an election or reboots" />
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}

function Held({ rows }: { readonly rows: readonly Queue[] }) {
  return (
    <Card title={rows.length === 1 ? "1 is held" : `${rows.length} are held`}>
      <Table
        label="Locks"
        rows={rows}
        keyOf={({ name }) => name}
        columns={[
          { title: "Name", sortBy: ({ name }) => name, cell: ({ name }) => name },
          { title: "Held by", cell: holdersText },
          {
            title: "Waiters, in order",
            sortBy: ({ waiting }) => waiting.length,
            cell: ({ waiting }) => waiting.map(text).join(", "),
          },
        ]}
      />
    </Card>
  );
}

function holdersText({ holders, slots }: Queue): string {
  const names = holders.map(text).join(", ") || "nobody";
  return slots > 1 ? `${names} (${holders.length} of ${slots})` : names;
}

function text({ lease, value }: Candidate): string {
  return [value, lease && `lease ${lease}`].filter(Boolean).join(", ");
}
