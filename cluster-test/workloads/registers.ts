/**
 * Clients read, write and compare-and-swap a few keys. The history must be linearizable.
 *
 * A compaction may remove old revisions at any time, so the order of the writes is not read from the store. It follows from the
 * answers: a write was acknowledged with its revision, and a read shows the revision of the value that it found. A write
 * without an answer that nobody has seen has changed nothing for anybody.
 */
import type { QuorateClient } from "../../src/client/index.js";
import { type Change, checkLinearizable, type Operation } from "../checkers/linearizable.js";
import { type KvAnswer, type KvClient, type KvRequest, OwnKvClient } from "../clients/kv-client.js";
import { type Breach, Clients, finalReadMs, type Timed, type Workload } from "./workload.js";

const registers = 4;

export interface RegisterOperation extends Operation, Timed {
  /** The revision at which the value that it saw was written; 0 if it saw none. */
  readonly seenRevision: number;
}

export class Registers implements Workload {
  readonly operations: RegisterOperation[] = [];
  private readonly clients: Clients<KvClient>;
  /** The newest revision that any client saw for each key. With it, a compare-and-swap often succeeds. */
  private readonly newest = new Map<string, { readonly value: string; readonly revision: number }>();
  private written = 0;

  constructor(
    private readonly prefix: string,
    open: (at: number) => KvClient,
  ) {
    this.clients = new Clients({ count: 6, restMs: 50, open }, (client, name) => this.step(client, name));
  }

  stop(): Promise<void> {
    return this.clients.stop();
  }

  async check(client: QuorateClient | undefined): Promise<readonly Breach[]> {
    for (let at = 0; at < registers && client !== undefined; at++) {
      const key = `${this.prefix}${at}`;
      const startedMs = performance.now();
      const answer = await new OwnKvClient(client).answer(reading(key), finalReadMs);
      this.note({ client: "end", action: { kind: "get", key }, startedMs }, answer);
    }
    return checkRegisters(this.operations);
  }

  private async step(client: KvClient, name: string): Promise<void> {
    const key = `${this.prefix}${Math.floor(Math.random() * registers)}`;
    const value = String(++this.written);
    const dice = Math.random();
    const startedMs = performance.now();
    const operation = { client: name, startedMs };
    if (dice < 0.5) {
      const read = await client.ask(reading(key));
      if (read.kind === "done") this.note({ ...operation, action: { kind: "get", key } }, read.answer);
      return;
    }
    const before = this.newest.get(key);
    const action =
      dice < 0.75
        ? ({ kind: "put", key, value } as const)
        : ({ kind: "swap", key, expected: before?.value, value } as const);
    const answer = await client.ask(
      action.kind === "put"
        ? action
        : { kind: "txn", unchanged: { [key]: before?.revision ?? 0 }, puts: { [key]: value }, gets: [key] },
    );
    if (answer.kind === "done") this.note({ ...operation, action }, answer.answer);
    else if (answer.kind === "unknown")
      this.operations.push({
        ...operation,
        action,
        endedMs: Number.POSITIVE_INFINITY,
        answer: undefined,
        seenRevision: 0,
      });
  }

  private note(
    operation: Pick<RegisterOperation, "client" | "action" | "startedMs">,
    { revision, succeeded, pairs: [pair] }: KvAnswer,
  ): void {
    const { action } = operation;
    const took = action.kind !== "get" && succeeded;
    this.operations.push({
      ...operation,
      endedMs: performance.now(),
      answer: { revision, took, seen: took ? undefined : pair?.value },
      seenRevision: took ? 0 : (pair?.modRevision ?? 0),
    });
    const newest =
      took && "value" in action
        ? { value: action.value, revision }
        : pair && { value: pair.value, revision: pair.modRevision };
    if (newest !== undefined && newest.revision > (this.newest.get(action.key)?.revision ?? 0))
      this.newest.set(action.key, newest);
  }
}

function reading(key: string): KvRequest {
  return { kind: "range", key, prefix: false, serializable: false };
}

export function checkRegisters(operations: readonly RegisterOperation[]): readonly Breach[] {
  const changes = new Map<number, Change>();
  const note = (revision: number, key: string, value: string | undefined): void => {
    if (revision > 0 && !changes.has(revision)) changes.set(revision, { revision, key, value });
  };
  // What was read counts more than what was acknowledged. So a write that the store has lost is found.
  for (const { action, answer, seenRevision } of operations) note(seenRevision, action.key, answer?.seen);
  for (const { action, answer } of operations)
    if (answer?.took && "value" in action) note(answer.revision, action.key, action.value);
  const revisions = [...changes.keys()].sort((one, other) => one - other);
  const base = (revisions[0] ?? 1) - 1;
  const truth = Array.from(
    { length: (revisions.at(-1) ?? base) - base },
    (_, at): Change =>
      changes.get(base + 1 + at) ?? { revision: base + 1 + at, key: undefined, value: undefined },
  );
  const { violations } = checkLinearizable(operations, truth, base);
  // They are from the list above.
  return violations.map(({ what, operations: shown }) => ({
    what,
    operations: shown as readonly RegisterOperation[],
  }));
}
