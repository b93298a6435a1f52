/**
 * Finds out whether transactions that read lists and append to them can have run one after the other, in an order that respects
 * real time (strict serializability). This is the method of Elle (Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies
 * from Experimental Observations", 2020).
 *
 * Each value is appended once, so a list names the transactions that wrote it, in their order. From this follow dependencies:
 *
 *     A -written after-> B   B appended the next value after that of A
 *     A -read by-> B         B read a list that ends with the value of A
 *     A -overwritten by-> B  A read a list, and B appended the next value to it
 *     A -ended before-> B    the answer of A came before the request of B
 *
 * Each says that A comes before B. If they form a cycle, there is no order. Example: A reads x=[] and appends to y, B reads
 * y=[] and appends to x. Each was overwritten by the other.
 */
import type { Breach, Timed } from "../workloads/workload.js";

export interface AppendTransaction extends Timed {
  /** "failed" has certainly had no effect; "unknown" may have been applied. */
  readonly outcome: "done" | "failed" | "unknown";
  /** The lists before the transaction's own values were appended. */
  readonly reads: Readonly<Record<string, readonly number[]>>;
  /** At most one value for each key. No other transaction appends the same value to this key. */
  readonly appends: Readonly<Record<string, number>>;
}

type Reason = "written after" | "read by" | "overwritten by" | "ended before";

interface Edge {
  readonly to: number;
  readonly reason: Reason;
  readonly key: string;
}

const breachesMax = 10;
/** Members of a tangle from which the shortest cycle is searched. */
const cycleStartsMax = 50;

export function checkAppends(transactions: readonly AppendTransaction[]): readonly Breach[] {
  const breaches: Breach[] = [];
  const lists = new Lists(transactions, breaches);
  const graph = buildGraph(transactions, lists);
  for (const tangle of tanglesOf(graph)) {
    const cycle = shortestCycle(graph, tangle);
    const involved = cycle.map(({ from }) => from).filter((at) => at < transactions.length);
    breaches.push({
      what: `no order explains these transactions: ${describeCycle(cycle, transactions.length)}`,
      operations: involved.map((at) => transactions[at]!),
    });
    if (breaches.length >= breachesMax) break;
  }
  return breaches.slice(0, breachesMax);
}

/** The order of the values of each key, which is the longest list that was read. */
class Lists {
  readonly orders = new Map<string, readonly number[]>();
  private readonly writers = new Map<string, number>();

  constructor(
    private readonly transactions: readonly AppendTransaction[],
    private readonly breaches: Breach[],
  ) {
    const longest = new Map<string, number>();
    transactions.forEach(({ appends, reads, outcome }, at) => {
      for (const [key, value] of Object.entries(appends)) this.writers.set(`${key} ${value}`, at);
      if (outcome !== "done") return;
      for (const [key, list] of Object.entries(reads)) {
        if (list.length <= (this.orders.get(key)?.length ?? -1)) continue;
        this.orders.set(key, list);
        longest.set(key, at);
      }
    });
    for (const [key, at] of longest) this.checkOrder(key, transactions[at]!);
    for (const transaction of transactions)
      if (transaction.outcome === "done") this.checkReads(transaction, longest);
    this.findLost();
  }

  writer(key: string, value: number | undefined): number | undefined {
    return value === undefined ? undefined : this.writers.get(`${key} ${value}`);
  }

  /** True if another transaction has read one of its values. */
  isSeen({ appends }: AppendTransaction): boolean {
    return Object.entries(appends).some(([key, value]) => this.orders.get(key)?.includes(value));
  }

  private checkOrder(key: string, reader: AppendTransaction): void {
    const order = this.orders.get(key)!;
    if (new Set(order).size < order.length)
      this.breaches.push({ what: `${key} has a value twice: ${order}`, operations: [reader] });
    for (const value of order) {
      const at = this.writer(key, value);
      const writer = at === undefined ? undefined : this.transactions[at]!;
      if (writer === undefined)
        this.breaches.push({ what: `nobody appended ${value} to ${key}`, operations: [reader] });
      else if (writer.outcome === "failed") {
        const what = `${value} of ${key} was read, but the transaction that appends it has failed`;
        this.breaches.push({ what, operations: [writer, reader] });
      }
    }
  }

  /** Each list that was read must be the beginning of the longest one. */
  private checkReads(reader: AppendTransaction, longest: ReadonlyMap<string, number>): void {
    for (const [key, list] of Object.entries(reader.reads)) {
      const order = this.orders.get(key)!;
      if (list.every((value, at) => value === order[at])) continue;
      const other = this.transactions[longest.get(key)!]!;
      this.breaches.push({ what: `${key} was read as ${list} and as ${order}`, operations: [reader, other] });
    }
  }

  /** A value is lost if a transaction that began after its acknowledgement does not see it. */
  private findLost(): void {
    const lastReads = new Map<string, AppendTransaction>();
    for (const transaction of this.transactions) {
      if (transaction.outcome !== "done") continue;
      for (const key of Object.keys(transaction.reads))
        if (transaction.startedMs > (lastReads.get(key)?.startedMs ?? Number.NEGATIVE_INFINITY))
          lastReads.set(key, transaction);
    }
    const members = new Map([...this.orders].map(([key, order]) => [key, new Set(order)]));
    for (const writer of this.transactions) {
      if (writer.outcome !== "done") continue;
      for (const [key, value] of Object.entries(writer.appends)) {
        const reader = lastReads.get(key);
        if (reader === undefined || reader.startedMs <= writer.endedMs || members.get(key)!.has(value))
          continue;
        this.breaches.push({ what: `${value} of ${key} is lost`, operations: [writer, reader] });
      }
    }
  }
}

/** Transactions have the first numbers. The nodes after them stand for moments between them. */
function buildGraph(transactions: readonly AppendTransaction[], lists: Lists): readonly (readonly Edge[])[] {
  const graph: Edge[][] = transactions.map(() => []);
  const join = (from: number | undefined, to: number | undefined, reason: Reason, key: string): void => {
    if (from !== undefined && to !== undefined && from !== to) graph[from]!.push({ to, reason, key });
  };
  for (const [key, order] of lists.orders)
    for (let at = 1; at < order.length; at++)
      join(lists.writer(key, order[at - 1]), lists.writer(key, order[at]), "written after", key);
  transactions.forEach((transaction, at) => {
    const { outcome, reads } = transaction;
    // What it has read holds only if it was applied.
    if (outcome === "failed" || (outcome === "unknown" && !lists.isSeen(transaction))) return;
    for (const [key, list] of Object.entries(reads)) {
      join(lists.writer(key, list.at(-1)), at, "read by", key);
      join(at, lists.writer(key, lists.orders.get(key)?.[list.length]), "overwritten by", key);
    }
  });
  joinByTime(transactions, graph);
  return graph;
}

/**
 * Edges from each transaction to all that began later would be too many. Instead each answer adds a moment: the transaction
 * comes before it, the next moment after it, and so does each transaction that begins then.
 */
function joinByTime(transactions: readonly AppendTransaction[], graph: Edge[][]): void {
  const applied = transactions.map((_, at) => at).filter((at) => transactions[at]!.outcome !== "failed");
  const ends = applied.filter((at) => transactions[at]!.outcome === "done");
  ends.sort((one, other) => transactions[one]!.endedMs - transactions[other]!.endedMs);
  const begins = applied.toSorted(
    (one, other) => transactions[one]!.startedMs - transactions[other]!.startedMs,
  );
  const edge = (to: number): Edge => ({ to, reason: "ended before", key: "" });
  let next = 0;
  let moment: number | undefined;
  for (const begin of begins) {
    while (next < ends.length && transactions[ends[next]!]!.endedMs < transactions[begin]!.startedMs) {
      const created = graph.push([]) - 1;
      graph[ends[next++]!]!.push(edge(created));
      if (moment !== undefined) graph[moment]!.push(edge(created));
      moment = created;
    }
    if (moment !== undefined) graph[moment]!.push(edge(begin));
  }
}

/** The sets of nodes that reach each other, by Tarjan's algorithm without recursion. Single nodes are left out. */
function tanglesOf(graph: readonly (readonly Edge[])[]): readonly (readonly number[])[] {
  const found: number[][] = [];
  const order = new Int32Array(graph.length).fill(-1);
  const low = new Int32Array(graph.length);
  const nextEdge = new Int32Array(graph.length);
  const onStack = new Uint8Array(graph.length);
  const stack: number[] = [];
  let count = 0;
  const enter = (node: number): void => {
    order[node] = low[node] = count++;
    stack.push(node);
    onStack[node] = 1;
  };
  for (let root = 0; root < graph.length; root++) {
    if (order[root]! >= 0) continue;
    enter(root);
    const path = [root];
    while (path.length > 0) {
      const node = path.at(-1)!;
      const edge = graph[node]![nextEdge[node]!++];
      if (edge !== undefined) {
        if (order[edge.to]! < 0) {
          enter(edge.to);
          path.push(edge.to);
        } else if (onStack[edge.to] === 1) low[node] = Math.min(low[node]!, order[edge.to]!);
        continue;
      }
      path.pop();
      const parent = path.at(-1);
      if (parent !== undefined) low[parent] = Math.min(low[parent]!, low[node]!);
      if (low[node] !== order[node]) continue;
      const tangle = stack.splice(stack.lastIndexOf(node));
      for (const member of tangle) onStack[member] = 0;
      if (tangle.length > 1) found.push(tangle);
    }
  }
  return found;
}

interface Step extends Edge {
  readonly from: number;
}

function shortestCycle(graph: readonly (readonly Edge[])[], tangle: readonly number[]): readonly Step[] {
  const inside = new Set(tangle);
  let shortest: readonly Step[] | undefined;
  for (const start of tangle.slice(0, cycleStartsMax)) {
    const cycle = cycleThrough(graph, inside, start);
    if (shortest === undefined || cycle.length < shortest.length) shortest = cycle;
  }
  return shortest!;
}

/** Breadth-first search from `start` back to itself. There is always a way, because the nodes reach each other. */
function cycleThrough(
  graph: readonly (readonly Edge[])[],
  inside: ReadonlySet<number>,
  start: number,
): readonly Step[] {
  const reachedBy = new Map<number, Step>();
  const queue = [start];
  for (const from of queue) {
    for (const edge of graph[from]!) {
      if (!inside.has(edge.to) || reachedBy.has(edge.to)) continue;
      reachedBy.set(edge.to, { ...edge, from });
      queue.push(edge.to);
    }
    if (reachedBy.has(start)) break;
  }
  const steps: Step[] = [];
  for (let at = start; steps.length === 0 || at !== start; at = steps[0]!.from)
    steps.unshift(reachedBy.get(at)!);
  return steps;
}

/** "T1 overwritten by T2 (x), T2 ended before T1". The moments between transactions are left out. */
function describeCycle(cycle: readonly Step[], transactions: number): string {
  const start = cycle.findIndex(({ from }) => from < transactions);
  const turned = [...cycle.slice(start), ...cycle.slice(0, start)];
  const parts: string[] = [];
  let number = 0;
  for (const { from, to, reason, key } of turned) {
    if (from < transactions) number++;
    if (to >= transactions) continue;
    parts.push(`T${number} ${reason} ${key === "" ? "" : `(${key}) `}`);
  }
  return `${parts.join("")}T1`;
}
