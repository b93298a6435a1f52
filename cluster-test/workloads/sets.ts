/**
 * Clients add elements to a set and read all of it. An element that was acknowledged or seen once is in every later read, and
 * none appears that nobody added.
 */
import type { QuorateClient } from "../../src/client/index.js";
import { type KvAnswer, type KvClient, type KvRequest, OwnKvClient } from "../clients/kv-client.js";
import { type Breach, Clients, finalReadMs, type Timed, type Workload } from "./workload.js";

/** Then the clients go on to a new set, so that no read grows long. */
const elementsPerSet = 100;

export interface Addition extends Timed {
  readonly kind: "add";
  readonly set: number;
  /** No other addition has the same. */
  readonly element: number;
  /** Undefined: there was no answer. */
  readonly revision: number | undefined;
}

export interface SetRead extends Timed {
  readonly kind: "read";
  readonly set: number;
  readonly revision: number;
  readonly elements: readonly number[];
  /** It may show an old state, but one that has existed. */
  readonly serializable: boolean;
}

export class Sets implements Workload {
  readonly operations: (Addition | SetRead)[] = [];
  private readonly clients: Clients<KvClient>;
  private added = 0;

  constructor(
    private readonly prefix: string,
    open: (at: number) => KvClient,
  ) {
    this.clients = new Clients({ count: 3, restMs: 80, open }, (client, name) => this.step(client, name));
  }

  stop(): Promise<void> {
    return this.clients.stop();
  }

  async check(client: QuorateClient | undefined): Promise<readonly Breach[]> {
    for (let set = 0; set <= this.set && client !== undefined; set++) {
      const startedMs = performance.now();
      const answer = await new OwnKvClient(client).answer(this.reading(set, false), finalReadMs);
      this.note({ client: "end", startedMs, set, serializable: false }, answer);
    }
    return checkSets(this.operations);
  }

  private get set(): number {
    return Math.floor(this.added / elementsPerSet);
  }

  private async step(client: KvClient, name: string): Promise<void> {
    const { set } = this;
    const startedMs = performance.now();
    if (Math.random() < 0.4) {
      const serializable = Math.random() < 0.3;
      const read = await client.ask(this.reading(set, serializable));
      if (read.kind === "done") this.note({ client: name, startedMs, set, serializable }, read.answer);
      return;
    }
    const element = ++this.added;
    const put = await client.ask({ kind: "put", key: `${this.prefix}${set}/${element}`, value: "" });
    if (put.kind === "failed") return;
    this.operations.push({
      client: name,
      startedMs,
      endedMs: put.kind === "done" ? performance.now() : Number.POSITIVE_INFINITY,
      kind: "add",
      set,
      element,
      revision: put.kind === "done" ? put.answer.revision : undefined,
    });
  }

  private reading(set: number, serializable: boolean): KvRequest {
    return { kind: "range", key: `${this.prefix}${set}/`, prefix: true, serializable };
  }

  private note(
    operation: Pick<SetRead, "client" | "startedMs" | "set" | "serializable">,
    { revision, pairs }: KvAnswer,
  ): void {
    const elements = pairs.map(({ key }) => Number(key.split("/").at(-1)));
    this.operations.push({ ...operation, endedMs: performance.now(), kind: "read", revision, elements });
  }
}

/** An element and the first evidence that the set has it. */
interface Present {
  readonly revision: number;
  readonly operation: Addition | SetRead;
}

export function checkSets(operations: readonly (Addition | SetRead)[]): readonly Breach[] {
  const sets = new Map<number, (Addition | SetRead)[]>();
  for (const operation of operations) {
    const ofSet = sets.get(operation.set);
    if (ofSet === undefined) sets.set(operation.set, [operation]);
    else ofSet.push(operation);
  }
  return [...sets.values()].flatMap(checkSet);
}

function checkSet(operations: readonly (Addition | SetRead)[]): readonly Breach[] {
  const breaches: Breach[] = [];
  const reads = operations.filter((operation): operation is SetRead => operation.kind === "read");
  const additions = operations.filter((operation): operation is Addition => operation.kind === "add");
  const requested = new Map(additions.map((addition) => [addition.element, addition]));
  const present = new Map<number, Present>();
  const note = (element: number, revision: number, operation: Addition | SetRead): void => {
    if (revision < (present.get(element)?.revision ?? Number.POSITIVE_INFINITY))
      present.set(element, { revision, operation });
  };
  for (const read of reads) for (const element of read.elements) note(element, read.revision, read);
  for (const addition of additions)
    if (addition.revision !== undefined) note(addition.element, addition.revision, addition);
  for (const read of reads) {
    const elements = new Set(read.elements);
    for (const element of elements) {
      const addition = requested.get(element);
      if (addition === undefined) breaches.push({ what: `nobody added ${element}`, operations: [read] });
      else if (read.endedMs < addition.startedMs || read.revision < (addition.revision ?? 0))
        breaches.push({ what: `${element} was read before it was added`, operations: [read, addition] });
    }
    for (const [element, { revision, operation }] of present) {
      if (elements.has(element)) continue;
      // A linearizable read must also see what was answered before it began, whatever revision it reports.
      const isLater = !read.serializable && operation.endedMs < read.startedMs;
      if (isLater || revision <= read.revision)
        breaches.push({ what: `${element} is missing`, operations: [operation, read] });
    }
  }
  return breaches;
}
