/**
 * Watches that lose their connections and members, and go on from the revision that they had reached. Each must receive every
 * event once and in order.
 *
 * A compaction may remove old revisions at any time, so the writers keep the history themselves. Each writer has keys that no
 * other client writes. So it knows what its writes have changed, as long as they are answered. After a write without an answer
 * it goes on with new keys, and the last state of the old ones shows whether the write was applied, and at which revision.
 */
import { setTimeout as delay } from "node:timers/promises";
import { del, put, type QuorateClient } from "../../src/client/index.js";
import { type Access, isPlain } from "../../test/support/clients/access.js";
import { Dice } from "../../test/support/dice.js";
import { recordedPair, recordedValue } from "../checkers/recorded.js";
import {
  checkWatches,
  type RecordedAnswer,
  type RecordedEvent,
  type RecordedPair,
  type RecordedWatch,
} from "../checkers/watch-checker.js";
import { type WatchPlan, WatchRecorder } from "../checkers/watch-recorder.js";
import { ClientWatch } from "../clients/client-watch.js";
import type { GoClients } from "../clients/go-client.js";
import { GoWatch } from "../clients/go-watch.js";
import { RawWatches } from "../clients/raw-watches.js";
import type { Compactions } from "../faults/kinds/kind.js";
import {
  type Breach,
  Clients,
  connectTo,
  finalReadMs,
  ofOneMember,
  outcomeOf,
  recoveryMsMax,
  type Timed,
  type Workload,
} from "./workload.js";

const keysOfGroup = ["a", "b", "c"] as const;
const largeKeys = Array.from({ length: 14 }, (_, at) => `large ${String(at).padStart(2, "0")}`);
const largeValueBytes = 55_000;
const largeShare = 0.003;
/** For --max-request-bytes. Two large values fit. Answers to a watch above this size plus 512 KiB come in fragments. */
export const requestBytesMax = 128 * 1024;
const retryMs = 1_000;
/** Each write puts this key too, so that deletions without an answer leave a trace. It is the last in the order of keys. */
const marker = "z";

interface Change {
  readonly key: string;
  /** As `recordedValue` shortens it. Null: the key is deleted. */
  readonly value: string | null;
}

/** A transaction of a writer. */
export interface Write extends Timed {
  readonly revision: number | undefined;
  /** In the order of the keys. */
  readonly changes: readonly Change[];
}

/** An answer in which a check has failed. */
export interface WrongAnswer extends Timed {
  readonly answer: RecordedAnswer | undefined;
}

/** What a watch has received. Its client is the watch. */
export interface ReceivedAnswer extends Timed {
  readonly revision: number;
  readonly events: readonly RecordedEvent[];
}

/** Keys of one writer, until it has a write without an answer. */
interface Group {
  readonly prefix: string;
  readonly pairs: Map<string, RecordedPair>;
  unanswered: Write | undefined;
}

export interface WatchesDeps {
  readonly access: Access;
  readonly go: GoClients | undefined;
  readonly compactions: Compactions;
}

export class Watches implements Workload {
  readonly operations: (Write | WrongAnswer)[] = [];
  readonly received: ReceivedAnswer[] = [];
  private readonly events: RecordedEvent[] = [];
  private readonly clients: Clients<QuorateClient>;
  private readonly groups = new Map<string, Group>();
  private readonly left: Group[] = [];
  private readonly recorder: WatchRecorder;
  private readonly streams: readonly RawWatches[];
  private readonly watches: readonly (ClientWatch | GoWatch | RawWatches)[];
  private written = 0;
  private groupsBegun = 0;

  constructor(
    private readonly prefix: string,
    { access, go, compactions }: WatchesDeps,
  ) {
    this.recorder = new WatchRecorder(
      () => compactions.before,
      ({ name: client }, { atMs = 0, revision, events }) => {
        if (events.length > 0)
          this.received.push({ client, startedMs: atMs, endedMs: atMs, revision, events });
      },
    );
    const plan = (more: Partial<WatchPlan>): WatchPlan => ({
      key: prefix,
      rangeEnd: `${prefix}~`,
      prevKv: true,
      noPut: false,
      noDelete: false,
      startRevision: 1,
      ...more,
    });
    const deps = (name: string): { name: string; dice: Dice; recorder: WatchRecorder } => ({
      name,
      dice: Dice.of(Date.now(), name),
      recorder: this.recorder,
    });
    const open = (at: number): QuorateClient => connectTo(ofOneMember(access, at));
    const someWrites = (): Promise<void> => delay(500);
    const streamPlans = [
      [plan({}), plan({ noPut: true }), plan({ noDelete: true })],
      // Those of one writer, from now on, and a single key.
      [plan({ key: `${prefix}c1`, rangeEnd: `${prefix}c2`, startRevision: 0 })],
      [plan({ key: `${prefix}c1.0/${keysOfGroup[0]}`, rangeEnd: "" }), plan({})],
    ];
    this.streams = isPlain(access)
      ? streamPlans.map((plans, at) => new RawWatches(access.endpoints, plans, deps(`stream ${at + 1}`)))
      : [];
    this.watches = [
      ...this.streams,
      new ClientWatch(connectTo(access), plan({}), { ...deps("client 1"), someWrites }),
      new ClientWatch(open(1), plan({ prevKv: false }), { ...deps("client 2"), someWrites }),
      ...(go === undefined
        ? []
        : [new GoWatch(go, access, plan({ resumesAfterEvent: true }), deps("Go client"))]),
    ];
    this.clients = new Clients({ count: 2, restMs: 80, open }, (client, name) => {
      this.disturb();
      return Math.random() < largeShare ? this.writeLarge(client, name) : this.writeSome(client, name);
    });
  }

  stop(): Promise<void> {
    return this.clients.stop();
  }

  async check(client: QuorateClient | undefined): Promise<readonly Breach[]> {
    // Without the last state, nobody knows which events are true.
    if (client === undefined) {
      await this.close();
      return [];
    }
    const { header, kvs } = await client.kv.get(this.prefix, { prefix: true, timeoutMs: finalReadMs });
    const last = Number(header!.revision);
    const pairs = new Map(kvs.map((kv) => recordedPair(kv)).map((pair) => [pair.key, pair]));
    for (const group of this.left.splice(0)) this.settle(group, pairs);
    this.events.sort((one, other) => one.pair.modRevision - other.pair.modRevision);
    const late = await this.complete(last);
    await this.close();
    // A write without an answer may be applied even now.
    const watches = this.recorder.watches.map((watch) => upTo(last, watch));
    const found = checkWatches(watches, { events: this.events, compactedRevision: 0 });
    return [
      ...late,
      ...found.map(({ promise, watch, text, answer }) =>
        this.breach(`${watch}: ${promise}: ${text}`, answer),
      ),
    ];
  }

  private breach(what: string, answer: RecordedAnswer | undefined): Breach {
    const atMs = answer?.atMs ?? performance.now();
    const operation: WrongAnswer = { client: "watch", startedMs: atMs, endedMs: atMs, answer };
    this.operations.push(operation);
    return { what, operations: [operation] };
  }

  /** Each attempt has its own time limit. Other faults may go on meanwhile. */
  private async complete(revision: number): Promise<readonly Breach[]> {
    const deadline = performance.now() + recoveryMsMax;
    while (true) {
      const ends = await Promise.allSettled(this.watches.map((watch) => watch.complete(revision)));
      const late = ends.filter((end) => end.status === "rejected");
      if (late.length === 0 || performance.now() > deadline)
        return late.map(({ reason }) => this.breach(String(reason), undefined));
      await delay(retryMs);
    }
  }

  private async close(): Promise<void> {
    await Promise.all(this.watches.map((watch) => watch.close()));
  }

  /** Streams stop reading for a while, or are closed and opened again. */
  private disturb(): void {
    const stream = this.streams[Math.floor(Math.random() * this.streams.length)];
    const chance = Math.random();
    if (chance < 0.05) stream?.leave();
    else if (chance < 0.06) stream?.stopReading();
    else if (chance < 0.15) stream?.read();
  }

  private async writeSome(client: QuorateClient, name: string): Promise<void> {
    const value = String(++this.written);
    const changes = keysOfGroup
      .filter(() => Math.random() < 0.5)
      .map((key) => [key, Math.random() < 0.3 ? null : value] as const);
    await this.write(client, name, changes);
  }

  /** The deletion of all these keys has more bytes than one answer to a watch may have. */
  private async writeLarge(client: QuorateClient, name: string): Promise<void> {
    const value = `${++this.written} `.padEnd(largeValueBytes, "x");
    for (let at = 0; at < largeKeys.length; at += 2) {
      const pair = largeKeys.slice(at, at + 2).map((key) => [key, value] as const);
      if (!(await this.write(client, name, pair))) return;
    }
    await this.write(
      client,
      name,
      largeKeys.map((key) => [key, null] as const),
    );
  }

  /** In the order of the keys, as the checker expects it. False without an answer. */
  private async write(
    client: QuorateClient,
    name: string,
    pairs: readonly (readonly [key: string, value: string | null])[],
  ): Promise<boolean> {
    const group = this.groups.get(name) ?? {
      prefix: `${this.prefix}${name}.${this.groupsBegun++}/`,
      pairs: new Map(),
      unanswered: undefined,
    };
    this.groups.set(name, group);
    const requests = [...pairs, [marker, String(++this.written)] as const].map(
      ([key, value]) => [`${group.prefix}${key}`, value] as const,
    );
    const changes = requests.map(([key, value]): Change => {
      return { key, value: value === null ? null : recordedValue(Buffer.from(value)) };
    });
    const startedMs = performance.now();
    const answer = await outcomeOf(
      client.kv
        .txn()
        .then(...requests.map(([key, text]) => (text === null ? del(key) : put(key, text))))
        .commit(),
    );
    if (answer.kind === "failed") return false;
    const isDone = answer.kind === "done";
    const write: Write = {
      client: name,
      startedMs,
      endedMs: isDone ? performance.now() : Number.POSITIVE_INFINITY,
      revision: isDone ? Number(answer.answer.header!.revision) : undefined,
      changes,
    };
    this.operations.push(write);
    if (write.revision !== undefined) this.record(group, write, write.revision);
    else {
      this.left.push({ ...group, unanswered: write });
      this.groups.delete(name);
    }
    return isDone;
  }

  /** Adds the write without an answer to the history if it was applied. */
  private settle(group: Group, pairs: ReadonlyMap<string, RecordedPair>): void {
    const { key, value } = group.unanswered!.changes.at(-1)!;
    const found = pairs.get(key);
    if (found !== undefined && found.value === value)
      this.record(group, group.unanswered!, found.modRevision);
  }

  private record({ pairs }: Group, { changes }: Write, revision: number): void {
    for (const { key, value } of changes) {
      const before = pairs.get(key);
      if (value !== null) {
        const createRevision = before?.createRevision ?? revision;
        const version = (before?.version ?? 0) + 1;
        const pair = { key, value, createRevision, modRevision: revision, version };
        pairs.set(key, pair);
        this.events.push({ kind: "put", pair, previous: before });
      } else if (before !== undefined) {
        pairs.delete(key);
        const pair = { key, value: "", createRevision: 0, modRevision: revision, version: 0 };
        this.events.push({ kind: "delete", pair, previous: before });
      }
    }
  }
}

function upTo(revision: number, watch: RecordedWatch): RecordedWatch {
  const answers = watch.answers.map((answer) => ({
    ...answer,
    events: answer.events.filter(({ pair }) => pair.modRevision <= revision),
  }));
  return { ...watch, answers };
}
