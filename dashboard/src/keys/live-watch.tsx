import { useEffect, useRef, useState } from "preact/hooks";
import { prefixEnd, shownKey, toBase64, utf8 } from "../api/bytes.js";
import { Code, GatewayError, hasNewToken, stream } from "../api/gateway.js";
import { type Pair, pairOf } from "../api/store.js";
import { clockText } from "../numbers.js";
import { Page } from "../parts/page.js";
import { Badge, Empty, Notice } from "../parts/states.js";
import { type Column, Table } from "../parts/table.js";
import { addressOf } from "./key-address.js";
import { preview } from "./value-editor.js";

const shownEvents = 200;
const retryMs = 2_000;

interface WatchAnswer {
  readonly header: { readonly revision: string };
  readonly canceled?: boolean;
  readonly cancel_reason?: string;
  /** The first revision that is left, if the store was compacted. */
  readonly compact_revision?: string;
  readonly events?: readonly { readonly type?: "DELETE"; readonly kv: Parameters<typeof pairOf>[0] }[];
}

interface Event {
  readonly isDeletion: boolean;
  readonly pair: Pair;
  /** When the page received it. */
  readonly atMs: number;
}

/** Shows changes as they happen, the newest first. */
export function LiveWatch() {
  const [prefix, setPrefix] = useState("");
  const [events, setEvents] = useState<readonly Event[]>([]);
  const [problem, setProblem] = useState<string>();
  const [isPaused, setPaused] = useState(false);
  const paused = useRef<readonly Event[]>(events);
  useEffect(() => {
    const stopped = new AbortController();
    setEvents([]);
    setPaused(false);
    setProblem(undefined);
    void follow(utf8(prefix), {
      signal: stopped.signal,
      onProblem: setProblem,
      onEvents: (fresh) => setEvents((old) => [...fresh.toReversed(), ...old].slice(0, shownEvents)),
    });
    return () => stopped.abort();
  }, [prefix]);
  const pause = (): void => {
    paused.current = events;
    setPaused(!isPaused);
  };
  const shown = isPaused ? paused.current : events;
  return (
    <Page
      title="Watch"
      about="Changes of keys as they happen, the newest first."
      actions={
        <button type="button" aria-pressed={isPaused} disabled={events.length === 0} onClick={pause}>
          Pause
        </button>
      }
    >
      <input
        type="search"
        placeholder="Keys that begin with…"
        aria-label="Prefix"
        value={prefix}
        onInput={({ currentTarget }) => setPrefix(currentTarget.value)}
      />
      {problem && <Notice kind="bad">{problem}</Notice>}
      <section class="card" aria-label="Changes">
        {shown.length === 0 ? (
          <Empty title="No changes yet">Changes appear here as they happen.</Empty>
        ) : (
          <Table label="Changes" columns={columns} rows={shown} keyOf={keyOfEvent} />
        )}
      </section>
    </Page>
  );
}

const keyOfEvent = ({ pair }: Event): string => `${pair.modRevision} ${shownKey(pair.key)}`;

const columns: readonly Column<Event>[] = [
  { title: "Key", cell: ({ pair }) => <a href={addressOf("keys", pair.key)}>{shownKey(pair.key)}</a> },
  {
    title: "Change",
    cell: ({ isDeletion, pair }) => {
      if (isDeletion) return <Badge kind="bad">deleted</Badge>;
      return pair.version === "1" ? <Badge kind="good">created</Badge> : <Badge kind="accent">changed</Badge>;
    },
  },
  { title: "Value", cell: ({ isDeletion, pair }) => !isDeletion && <code>{preview(pair.value)}</code> },
  { title: "Time", cell: ({ atMs }) => clockText(atMs, { seconds: true }) },
  { title: "Revision", cell: ({ pair }) => pair.modRevision, isNumber: true },
];

interface Follower {
  readonly signal: AbortSignal;
  readonly onEvents: (events: readonly Event[]) => void;
  /** Receives the text of a problem, or undefined when the watch continues. */
  readonly onProblem: (text: string | undefined) => void;
}

/** Continues after a lost connection where it was, until `signal` is aborted or the member refuses the watch. */
async function follow(prefix: Uint8Array, { signal, onEvents, onProblem }: Follower): Promise<void> {
  const key = toBase64(prefix.length === 0 ? Uint8Array.of(0) : prefix);
  const range_end = toBase64(prefixEnd(prefix));
  /** The first revision that is still to come; undefined before the first answer. */
  let start_revision: string | undefined;
  while (!signal.aborted) {
    try {
      const request = { create_request: { key, range_end, start_revision } };
      for await (const answer of stream<WatchAnswer>("watch", request, { signal })) {
        const { header, events = [], compact_revision, canceled, cancel_reason = "refused" } = answer;
        if (compact_revision !== undefined) start_revision = compact_revision;
        if (canceled)
          throw new GatewayError(cancel_reason, compact_revision === undefined ? Code.PermissionDenied : 0);
        onProblem(undefined);
        const atMs = Date.now();
        onEvents(events.map(({ type, kv }) => ({ isDeletion: type === "DELETE", pair: pairOf(kv), atMs })));
        const newest = events.at(-1)?.kv.mod_revision;
        if (newest !== undefined || start_revision === undefined)
          start_revision = String(BigInt(newest ?? header.revision) + 1n);
      }
      onProblem("The member has closed the connection.");
    } catch (error) {
      if (signal.aborted) return;
      if (!(await hasNewToken(error).catch(() => false))) {
        onProblem((error as Error).message);
        const isFinal = error instanceof GatewayError && error.code !== 0 && error.code !== Code.Unavailable;
        if (isFinal) return;
      }
    }
    await new Promise((resolve) => setTimeout(resolve, retryMs));
  }
}
