/** The most that a user or a prefix may use. */

import { useState } from "preact/hooks";
import { bytesText } from "../../../src/base/text/quantities.js";
import { toBase64, utf8 } from "../api/bytes.js";
import { usePolled } from "../api/polled.js";
import { Choice } from "../parts/choice.js";
import { AskFirst, Question } from "../parts/dialog.js";
import { DialogButton } from "../parts/dialog-button.js";
import { Card } from "../parts/page.js";
import { Empty, Loaded } from "../parts/states.js";
import { Table } from "../parts/table.js";
import { type Limit, loadLimits, setLimit } from "./users-data.js";

const intervalMs = 10_000;
const mib = 1024 * 1024;

export function LimitCard({ readOnly }: { readonly readOnly: boolean }) {
  const limits = usePolled(loadLimits, intervalMs);
  const remove = (limit: Limit) => <Remove limit={limit} onChanged={limits.refresh} />;
  return (
    <Card title="Limits" aside={!readOnly && <NewLimit onChanged={limits.refresh} />}>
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
                  cell: ({ keys, keysMax }) => used(keys, keysMax, (count) => count.toLocaleString("en")),
                },
                {
                  title: "Size",
                  isNumber: true,
                  cell: ({ bytes, bytesMax }) => used(bytes, bytesMax, bytesText),
                },
                {
                  title: "Requests a second",
                  isNumber: true,
                  cell: ({ requestsMax }) => requestsMax?.toLocaleString("en") ?? "any",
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

function used(now: number, max: number | undefined, text: (value: number) => string): string {
  return max === undefined ? `${text(now)}, no limit` : `${text(now)} of ${text(max)}`;
}

interface NumberFieldProps {
  readonly label: string;
  readonly value: number | undefined;
  readonly onChange: (value: number | undefined) => void;
}

function NumberField({ label, value, onChange }: NumberFieldProps) {
  return (
    <label class="field">
      {label}
      <input
        type="number"
        min="0"
        placeholder="no limit"
        value={value ?? ""}
        onInput={({ currentTarget }) =>
          onChange(
            currentTarget.value === "" ? undefined : Math.max(0, Math.floor(currentTarget.valueAsNumber)),
          )
        }
      />
    </label>
  );
}

function NewLimit({ onChanged }: { readonly onChanged: () => void }) {
  return <DialogButton label="Set…">{(onClose) => <LimitForm {...{ onChanged, onClose }} />}</DialogButton>;
}

function LimitForm({ onChanged, onClose }: { readonly onChanged: () => void; readonly onClose: () => void }) {
  const [kind, setKind] = useState<"prefix" | "user">("prefix");
  const [name, setName] = useState("");
  const [keys, setKeys] = useState<number>();
  const [mebibytes, setMebibytes] = useState<number>();
  const [requests, setRequests] = useState<number>();
  const isEmpty = [keys, mebibytes, requests].every((max) => max === undefined);
  return (
    <Question
      title="Set a limit"
      action="Set"
      isHarmless
      isBlocked={isEmpty || name === ""}
      run={async () => {
        await setLimit(kind === "user" ? { user: name } : { prefix: toBase64(utf8(name)) }, {
          keys,
          bytes: mebibytes === undefined ? undefined : mebibytes * mib,
          requests_per_second: requests,
        });
        onChanged();
      }}
      onClose={onClose}
    >
      <p>Requests above a limit fail. This replaces an earlier limit of the same name.</p>
      <div class="form">
        <Choice
          label="Applies to"
          options={{ prefix: "Everybody, below a prefix", user: "One user" }}
          value={kind}
          onChange={setKind}
        />
        <label class="field">
          {kind === "user" ? "User" : "Prefix"}
          <input value={name} onInput={({ currentTarget }) => setName(currentTarget.value)} />
        </label>
        <NumberField label="Keys" value={keys} onChange={setKeys} />
        <NumberField label="Size in MB" value={mebibytes} onChange={setMebibytes} />
        <NumberField label="Requests a second, at each member" value={requests} onChange={setRequests} />
      </div>
    </Question>
  );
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
