/** The most that a user or a prefix may use. */

import { bytesText } from "../../../src/base/text/quantities.js";
import { usePolled } from "../api/polled.js";
import { AskFirst } from "../parts/dialog.js";
import { DialogButton } from "../parts/dialog-button.js";
import { Card } from "../parts/page.js";
import { Empty, Loaded } from "../parts/states.js";
import { Table } from "../parts/table.js";
import { LimitForm } from "./limit-form.js";
import { type Limit, loadLimits, setLimit } from "./users-data.js";

const intervalMs = 10_000;

export function LimitCard({ readOnly }: { readonly readOnly: boolean }) {
  const limits = usePolled(loadLimits, intervalMs);
  const remove = (limit: Limit) => <Remove limit={limit} onChanged={limits.refresh} />;
  const set = !readOnly && limits.value && (
    <DialogButton label="Set…">
      {(onClose) => <LimitForm limits={limits.value!} onChanged={limits.refresh} onClose={onClose} />}
    </DialogButton>
  );
  return (
    <Card title="Limits" aside={set}>
      <Loaded from={limits}>
        {(rows) =>
          rows.length === 0 ? (
            <Empty title="There are no limits">
              A limit keeps one program from filling the store, or from taking all of its time.
            </Empty>
          ) : (
            <Table
              label="Limits"
              rows={rows}
              keyOf={({ name }) => name}
              columns={[
                { title: "For", sortBy: ({ name }) => name, cell: ({ name }) => name },
                {
                  title: "Keys",
                  isNumber: true,
                  cell: ({ keys, maxima }) => used(keys, maxima.keys, (count) => count.toLocaleString("en")),
                },
                {
                  title: "Size",
                  isNumber: true,
                  cell: ({ bytes, maxima }) => used(bytes, maxima.bytes, bytesText),
                },
                {
                  title: "Requests a second",
                  isNumber: true,
                  cell: ({ maxima }) => maxima.requestsPerSecond?.toLocaleString("en") ?? "any",
                },
                ...(readOnly ? [] : [{ title: "", cell: remove }]),
              ]}
            />
          )
        }
      </Loaded>
    </Card>
  );
}

function used(now: bigint, max: bigint | undefined, text: (value: bigint) => string): string {
  return max === undefined ? `${text(now)}, no limit` : `${text(now)} of ${text(max)}`;
}

function Remove({ limit, onChanged }: { readonly limit: Limit; readonly onChanged: () => void }) {
  return (
    <AskFirst
      label="Remove…"
      title={`Remove the limit for ${limit.name}?`}
      safe="Keep the limit"
      action="Remove it"
      run={() => setLimit(limit.subject, {}).then(onChanged)}
    >
      <p>Then it may fill the store, and the others can no longer write.</p>
    </AskFirst>
  );
}
