/** Shows who changed a key, from the audit logs of all members. */
import { useState } from "preact/hooks";
import { usePolled } from "../api/polled.js";
import { Empty, Loaded, Notice } from "../parts/states.js";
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

/** The past does not change, and a search reads a part of a long file. */
const neverMs = 2 ** 31 - 1;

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
  const [older, setOlder] = useState<AuditResults>();
  const first = usePolled((signal) => searchAudit(query, undefined, signal), neverMs);
  const [isSearching, setSearching] = useState(false);
  const [problem, setProblem] = useState<string>();
  const goOn = async (found: AuditResults): Promise<void> => {
    setSearching(true);
    try {
      setOlder(await searchAudit(query, found, new AbortController().signal));
      setProblem(undefined);
    } catch (error) {
      setProblem((error as Error).message);
    }
    setSearching(false);
  };
  return (
    <Loaded from={first}>
      {(newest) => {
        const found = older ?? newest;
        if (!found.hasLog)
          return (
            <Empty title="No audit log">
              {found.notes.join(". ")}. Start the members with <code>--audit-log FILE</code>, and it says who
              changed what from then on.
            </Empty>
          );
        const hasMore = Object.keys(found.next).length > 0;
        const columns =
          query.keys?.end.length === 0
            ? [when, who, what, from, revision]
            : [when, who, what, about, from, revision];
        return (
          <>
            {found.calls.length > 0 && (
              <Table
                label="Calls"
                columns={columns}
                rows={found.calls}
                keyOf={({ time, member, call }) => `${time} ${member} ${call}`}
              />
            )}
            {found.calls.length === 0 && <Empty title={hasMore ? "Nothing found yet" : "Nothing found"} />}
            {problem && <Notice kind="bad">{problem}</Notice>}
            {hasMore && (
              <button type="button" disabled={isSearching} onClick={() => goOn(found)}>
                {isSearching ? "Searching…" : "Search older calls"}
              </button>
            )}
            {found.notes.length > 0 && <p class="quiet">{found.notes.join(". ")}.</p>}
          </>
        );
      }}
    </Loaded>
  );
}
