/**
 * Checks that a history is linearizable. In general this takes exponential time. Here one pass is enough, because
 * every answer has a revision, which is its place in the order.
 *
 * The store's own history gives the order (`truth`: what each revision changed). Three rules are checked:
 * 1. Each revision is the effect of exactly one requested operation. An acknowledged write has the revision of its
 *    answer.
 * 2. Each read returns the value at the revision of its answer. Each comparison has the result that fits the state
 *    at its revision.
 * 3. The order respects real time: an operation that began after the answer to another comes after it. A write
 *    stands at its own revision, a read right after the write of its revision.
 *
 * Example: a put is answered with revision 5. Then a get begins, and its answer has revision 4. This stale read
 * breaks rule 3.
 */

/** The request. Values are unique, so that each identifies its writer. */
export type Action =
  | { readonly kind: "put"; readonly key: string; readonly value: string }
  | { readonly kind: "delete"; readonly key: string }
  | { readonly kind: "get"; readonly key: string }
  /** Puts `value` if the key has the value `expected` (undefined: no such key). Otherwise reads the key. */
  | {
      readonly kind: "swap";
      readonly key: string;
      readonly expected: string | undefined;
      readonly value: string;
    };

export interface Answer {
  readonly revision: number;
  /** For a delete: whether the key existed. For a swap: whether it succeeded. */
  readonly took: boolean;
  /** The value that a get or a failed swap returned. */
  readonly seen: string | undefined;
}

export interface Operation {
  readonly action: Action;
  /** All clients use one clock. */
  readonly startedMs: number;
  readonly endedMs: number;
  /** Undefined: no answer, so the operation may have been applied or not. */
  readonly answer: Answer | undefined;
}

/** One revision: `value` undefined is a deletion. */
export interface Change {
  readonly revision: number;
  /** Undefined: this revision changed other keys than those of the history. */
  readonly key: string | undefined;
  readonly value: string | undefined;
}

export interface Violation {
  readonly what: string;
  /** The operations that show it. */
  readonly operations: readonly Operation[];
}

export interface Verdict {
  /** The first violations. Empty if the history is linearizable. */
  readonly violations: readonly Violation[];
  /** Operations without an answer that were applied. */
  readonly unknownThatHappened: number;
}

const violationsMax = 10;

/** An operation at its place in the order. */
interface Placed {
  readonly operation: Operation;
  /** Infinity if there was no answer. */
  readonly endedMs: number;
  readonly revision: number;
  readonly writes: boolean;
}

/** `truth` has every revision after `base`, in order; `base` is the revision of the empty store. */
export function checkLinearizable(
  operations: readonly Operation[],
  truth: readonly Change[],
  base: number,
): Verdict {
  const violations: Violation[] = [];
  const say: Say = (what, ...shown) => {
    if (violations.length < violationsMax) violations.push({ what, operations: shown });
  };
  truth.forEach((change, at) => {
    if (change.revision !== base + 1 + at) say(`revision ${base + 1 + at} is missing from the history`);
  });
  const past = new Past(truth);
  const placed: Placed[] = [];
  const claimed = claimAnswered(operations, truth, base, { placed, say });
  const unknownThatHappened = claimUnknown(operations, truth, claimed, { placed, say });
  for (const operation of operations) checkSeen(operation, past, say);
  checkRealTime(placed, say);
  return { violations, unknownThatHappened };
}

type Say = (what: string, ...operations: readonly Operation[]) => void;

interface Findings {
  readonly placed: Placed[];
  readonly say: Say;
}

/** Places the acknowledged operations. Returns the operation of each revision that they explain. */
function claimAnswered(
  operations: readonly Operation[],
  truth: readonly Change[],
  base: number,
  { placed, say }: Findings,
): Map<number, Operation> {
  const claimed = new Map<number, Operation>();
  for (const operation of operations) {
    const { action, answer } = operation;
    if (answer === undefined) continue;
    const { revision } = answer;
    const writes = changes(action, answer);
    placed.push({ operation, endedMs: operation.endedMs, revision, writes });
    if (!writes) continue;
    const change = truth[revision - base - 1];
    if (change === undefined || !isEffect(action, change)) {
      say(
        `${describe(operation)} is not what revision ${revision} holds: ${JSON.stringify(change)}`,
        operation,
      );
    }
    const other = claimed.get(revision);
    if (other !== undefined) say(`revision ${revision} was acknowledged twice`, other, operation);
    claimed.set(revision, operation);
  }
  return claimed;
}

/** Explains the other revisions by operations without an answer. */
function claimUnknown(
  operations: readonly Operation[],
  truth: readonly Change[],
  claimed: ReadonlyMap<number, Operation>,
  { placed, say }: Findings,
): number {
  const byValue = new Map<string, Operation>();
  const deletes = new Map<string, Operation[]>();
  for (const operation of operations) {
    const { action, answer } = operation;
    if (answer !== undefined) continue;
    if (action.kind === "put" || action.kind === "swap") byValue.set(action.value, operation);
    else if (action.kind === "delete") deletes.getOrInsert(action.key, []).push(operation);
  }
  let happened = 0;
  for (const { revision, key, value } of truth) {
    if (key === undefined || claimed.has(revision)) continue;
    happened++;
    // Several deletes of one key look alike. The earliest is the most lenient choice.
    const operation = value === undefined ? deletes.get(key)?.shift() : byValue.get(value);
    if (value !== undefined) byValue.delete(value);
    if (operation === undefined || operation.action.key !== key) {
      say(`revision ${revision} (${key} = ${value}) was not requested, or was applied twice`);
    } else {
      placed.push({ operation, endedMs: Number.POSITIVE_INFINITY, revision, writes: true });
    }
  }
  return happened;
}

function checkSeen(operation: Operation, past: Past, say: Say): void {
  const { action, answer } = operation;
  if (answer === undefined) return;
  const { revision, took, seen } = answer;
  switch (action.kind) {
    case "put":
      return;
    case "get":
      if (seen !== past.at(action.key, revision))
        say(
          `${describe(operation)} saw ${seen}, at that revision it was ${past.at(action.key, revision)}`,
          operation,
        );
      return;
    case "delete":
      if (!took && past.at(action.key, revision) !== undefined)
        say(`${describe(operation)} found nothing, but it was there`, operation);
      return;
    case "swap": {
      const before = past.at(action.key, took ? revision - 1 : revision);
      if (took !== (before === action.expected))
        say(`${describe(operation)} ${took ? "succeeded" : "failed"} where the key was ${before}`, operation);
      if (!took && seen !== before) say(`${describe(operation)} saw ${seen}, it was ${before}`, operation);
      return;
    }
  }
}

/** An operation must come after all operations that were answered before it began. */
function checkRealTime(placed: readonly Placed[], say: Say): void {
  const begins = [...placed].sort((a, b) => a.operation.startedMs - b.operation.startedMs);
  const ends = [...placed].sort((a, b) => a.endedMs - b.endedMs);
  let newest: Placed | undefined;
  let at = 0;
  for (const next of begins) {
    while (at < ends.length && ends[at]!.endedMs < next.operation.startedMs) {
      const ended = ends[at++]!;
      if (newest === undefined || ended.revision > newest.revision) newest = ended;
    }
    if (newest === undefined) continue;
    const least = next.writes ? newest.revision + 1 : newest.revision;
    if (next.revision < least) {
      say(
        `${describe(next.operation)} stands at revision ${next.revision}, but ${describe(newest.operation)} ` +
          `at ${newest.revision} was answered before it began`,
        newest.operation,
        next.operation,
      );
    }
  }
}

function changes(action: Action, answer: Answer): boolean {
  return action.kind === "put" || (action.kind !== "get" && answer.took);
}

function isEffect(action: Action, change: Change): boolean {
  if (action.kind === "get" || action.key !== change.key) return false;
  return action.kind === "delete" ? change.value === undefined : change.value === action.value;
}

function describe({ action, startedMs, endedMs }: Operation): string {
  const value = action.kind === "put" || action.kind === "swap" ? `=${action.value}` : "";
  return `${action.kind} ${action.key}${value} (${startedMs.toFixed(1)} to ${endedMs.toFixed(1)} ms)`;
}

/** The value of a key at any revision. */
class Past {
  private readonly versions = new Map<string, Change[]>();

  constructor(truth: readonly Change[]) {
    for (const change of truth) {
      if (change.key === undefined) continue;
      const versions = this.versions.get(change.key);
      if (versions === undefined) this.versions.set(change.key, [change]);
      else versions.push(change);
    }
  }

  at(key: string, revision: number): string | undefined {
    const versions = this.versions.get(key) ?? [];
    let low = 0;
    let high = versions.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (versions[middle]!.revision <= revision) low = middle + 1;
      else high = middle;
    }
    return versions[low - 1]?.value;
  }
}
