/** Shows who changed a key, from the audit logs of all members. */
import { useState } from "preact/hooks";
import { neverMs, usePolled } from "../api/polled.js";
import { ActionButton, ActionStatus, useAction } from "../parts/action.js";
import { Empty, Loaded } from "../parts/states.js";
import { type Column, Table } from "../parts/table.js";
import {
  type AuditQuery,
  type AuditResults,
  aboutText,
  callText,
  type FoundCall,
  searchAudit,
  whoText,
} from "../users/audit-data.js";

interface WhoChangedProps {
  readonly keyBytes: Uint8Array;
}

/** A button that asks the members, because they search long files. */
export function WhoChanged({ keyBytes }: WhoChangedProps) {
  const [isOpen, setOpen] = useState(false);
  const query = { keys: { key: keyBytes, end: new Uint8Array() }, user: "", all: false };
  return (
    <div class="who-changed">
      <button type="button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        Who changed it
      </button>
      {isOpen && <AuditList query={query} />}
    </div>
  );
}

const when: Column<FoundCall> = {
  title: "When",
  cell: ({ time }) => (
    <time class="whole" dateTime={time}>
      {new Date(time).toLocaleString()}
    </time>
  ),
};
const who: Column<FoundCall> = { title: "Who", sortBy: whoText, cell: whoText };
const what: Column<FoundCall> = {
  title: "What",
  cell: (line) => (
    <span>
      {callText(line)} {line.error && <span class="bad">{line.error}</span>}
    </span>
  ),
};
const about: Column<FoundCall> = {
  title: "About",
  cell: (line) => <span class="long">{aboutText(line)}</span>,
};
const from: Column<FoundCall> = {
  title: "From",
  cell: ({ from: address, member }) => `${address ?? "inside"}, at ${member}`,
};
const revision: Column<FoundCall> = { title: "Revision", isNumber: true, cell: (line) => line.revision };

/** The calls that match, with a button for older ones. */
export function AuditList({ query }: { readonly query: AuditQuery }) {
  const first = usePolled((signal) => searchAudit(query, undefined, signal), neverMs);
  /** The results with older calls, and the first answer that they continue. */
  const [older, setOlder] = useState<{ readonly after: unknown; readonly results: AuditResults }>();
  const results = older !== undefined && older.after === first.value ? older.results : first.value;
  const searchOlder = useAction(async ({ signal }) =>
    setOlder({ after: first.value, results: await searchAudit(query, results, signal) }),
  );
  return (
    <Loaded from={{ ...first, value: results }}>
      {(found) => {
        if (!found.hasLog)
          return (
            <Empty title="No audit log">
              {found.notes.join(" ")} Start the members with <code>--audit-log FILE</code>, and it says who
              changed what from then on.
            </Empty>
          );
        const hasMore = found.next.size > 0;
        const columns =
          query.keys?.end.length === 0
            ? [when, who, what, from, revision]
            : [when, who, what, about, from, revision];
        return (
          <>
            {found.calls.length > 0 && (
              <Table label="Calls" columns={columns} rows={found.calls} keyOf={({ id }) => id} />
            )}
            {found.calls.length === 0 && <Empty title={hasMore ? "Nothing found yet" : "Nothing found"} />}
            <ActionStatus action={searchOlder} />
            {hasMore && <ActionButton action={searchOlder}>Search older calls</ActionButton>}
            {found.notes.length > 0 && <p class="quiet">{found.notes.join(" ")}</p>}
          </>
        );
      }}
    </Loaded>
  );
}
