import { useState } from "preact/hooks";
import { shownKey } from "../api/bytes.js";
import { usePolled } from "../api/polled.js";
import { useRights } from "../api/rights.js";
import type { Pair } from "../api/store.js";
import { Question } from "../parts/dialog.js";
import { DialogButton } from "../parts/dialog-button.js";
import { NotAllowed } from "../parts/not-allowed.js";
import { Card, Page } from "../parts/page.js";
import { Empty, Loaded, Notice } from "../parts/states.js";
import { Table } from "../parts/table.js";
import type { PanelProps } from "../shell/panel-props";
import { leaseText } from "./leases.js";
import { type Candidate, loadQueues, loadReboots, type Queue, release } from "./queues.js";

const intervalMs = 3_000;
/** Each lease costs a call, so more are searched only on request. */
const firstLeases = 1_000;

/** Locks, elections and reboot slots: who has them, and who waits. */
export function LockList({ readOnly }: PanelProps) {
  const rights = useRights();
  const [leasesMax, setLeasesMax] = useState(firstLeases);
  const found = usePolled(
    async (signal) => {
      const [{ queues, leaseCount }, reboots] = await Promise.all([
        loadQueues(leasesMax, signal),
        loadReboots(rights, signal),
      ]);
      return { rows: [...queues, ...reboots], leaseCount, searched: Math.min(leasesMax, leaseCount) };
    },
    intervalMs,
    [leasesMax],
  );
  return (
    <Page title="Locks" about="Locks, elections and reboot slots: who has them, and who waits.">
      <Loaded
        from={found}
        denied="Locks are found by their leases. Only users who may read the keys of all leases may list those."
      >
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
            {rows.length > 0 && <Queues {...{ rows, readOnly }} onReleased={found.refresh} />}
            {rows.length === 0 && searched === leaseCount && (
              <Empty
                title={
                  rights.isAdmin
                    ? "Nobody holds a lock, leads an election or reboots"
                    : "Nobody holds a lock or leads an election"
                }
              />
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}

interface QueuesProps extends PanelProps {
  readonly rows: readonly Queue[];
  readonly onReleased: () => void;
}

function Queues({ rows, readOnly, onReleased }: QueuesProps) {
  const { mayWrite } = useRights();
  const held = rows.filter(({ holders }) => holders.length > 0).length;
  const isProtected = ({ holders }: Queue): boolean =>
    holders.some(({ pair }) => pair && !mayWrite(pair.key));
  const action = (queue: Queue) => {
    const [holder] = queue.holders;
    if (holder?.pair === undefined || isProtected(queue)) return undefined;
    const { pair } = holder;
    return (
      <DialogButton label="Release…" class="danger">
        {(onClose) => <Release {...{ queue, pair, onReleased, onClose }} />}
      </DialogButton>
    );
  };
  return (
    <Card title={held === 0 ? "Nothing is held" : held === 1 ? "1 is held" : `${held} are held`}>
      <Table
        label="Locks"
        rows={rows}
        keyOf={({ name }) => name}
        columns={[
          { title: "Name", sortBy: ({ name }) => name, cell: ({ name }) => name },
          { title: "Held by", cell: (queue) => <Holders {...queue} /> },
          {
            title: "Waiters, in order",
            sortBy: ({ waiting }) => waiting.length,
            cell: ({ waiting }) => waiting.length > 0 && <span>{listOf(waiting)}</span>,
          },
          ...(readOnly ? [] : [{ title: "", cell: action }]),
        ]}
      />
      {!readOnly && rows.some(isProtected) && (
        <NotAllowed>Only users who may write the keys of a lock may release it.</NotAllowed>
      )}
    </Card>
  );
}

function Holders({ holders, slots, problem }: Queue) {
  if (problem !== undefined) return <span class="bad">Unknown: {problem}</span>;
  if (holders.length === 0) return <span class="quiet">Not held</span>;
  return (
    <span>
      {listOf(holders)}
      {slots > 1 && ` (${holders.length} of ${slots})`}
    </span>
  );
}

function listOf(candidates: readonly Candidate[]) {
  return candidates.map(({ value, pair }, at) => [
    at > 0 && "; ",
    value,
    value && pair && ", ",
    pair && leaseOf(pair),
  ]);
}

function leaseOf({ lease }: Pair) {
  if (lease === "0") return "a key without a lease";
  return <a href={`#leases/${leaseText(lease)}`}>lease {BigInt(lease).toString(16)}</a>;
}

interface ReleaseProps {
  readonly queue: Queue;
  /** The key of the holder. */
  readonly pair: Pair;
  readonly onReleased: () => void;
  readonly onClose: () => void;
}

function Release(props: ReleaseProps) {
  // What the confirmation says must be what the button does, also if the lock changes hands.
  const [{ queue, pair }] = useState(props);
  return (
    <Question
      title={`Release ${queue.name}?`}
      safe="Let it keep the lock"
      action="Release"
      run={() => release(pair).then(props.onReleased)}
      onClose={props.onClose}
    >
      <p>
        The holder's key <code>{shownKey(pair.key)}</code> ({listOf(queue.holders)}) is deleted, and the next
        waiter gets the lock.{" "}
        <strong>If the holder still runs, it may not notice, and two programs then work at once.</strong>
      </p>
      {pair.lease === "0" ? (
        <p>
          <strong>This key may be ordinary data.</strong> It blocks the lock because it is the oldest one
          below that name.
        </p>
      ) : (
        <p>The lease and its other keys stay.</p>
      )}
    </Question>
  );
}
