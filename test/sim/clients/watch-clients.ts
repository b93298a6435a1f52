/**
 * Clients that watch. Each has a few watches on one stream. Sometimes it reads slowly, requests progress or cancels one.
 * It moves to another member if its member dies, and sometimes at random. Each answer is checked when it arrives.
 */

import { isNotBegun, isStoreError } from "../../../src/base/etcd/errors.js";
import { withdrawn } from "../../../src/net/api/routing/clients.js";
import { Dice } from "../../support/dice.js";
import { Violation } from "../checks/violation.js";
import { WatchCheck } from "../checks/watch-checks.js";
import { fragmentBytes } from "../machine/services.js";
import type { ClientDeps } from "./clients.js";
import { nearRoute, StreamCall, type Written } from "./stream-call.js";
import {
  decodeAnswer,
  encodeCancel,
  encodeCreate,
  encodeProgressRequest,
  type WatchAnswer,
  type WatchEvent,
  type WatchSpec,
} from "./watch-wire.js";

type Act = "look" | "pause" | "progress" | "cancel" | "add" | "move" | "wrong";

const mix: readonly (readonly [Act, number])[] = [
  ["look", 30],
  ["pause", 15],
  ["progress", 20],
  ["cancel", 8],
  ["add", 12],
  ["move", 8],
  ["wrong", 3],
];
const mixTotal = mix.reduce((sum, [, weight]) => sum + weight, 0);
const watchesMax = 4;
const actEveryUs = 300_000;

/** A create request without an answer yet. "refused" marks an invalid request that the service must refuse. */
type Asked = WatchCheck | "refused";

/** One stream of watches at one member. */
interface Stream {
  readonly call: StreamCall;
  readonly asked: Asked[];
  readonly watches: Map<number, WatchCheck>;
  /** Ids of watches whose cancel request has no answer yet. */
  readonly leaving: Set<number>;
  /** Ids in `leaving` whose watch was meanwhile ended by a compaction. The cancel request still gets its own answer. */
  readonly ended: Set<number>;
  /** Events of an answer whose last fragment has not arrived. */
  pieces: WatchEvent[];
}

export class WatchClient {
  private readonly dice: Dice;
  private stream: Stream | undefined;
  /** Watches that need a new stream. */
  private detached: WatchCheck[] = [];
  private count = 0;
  private settling = false;

  constructor(
    readonly name: string,
    private readonly deps: ClientDeps,
  ) {
    this.dice = Dice.of(deps.options.seed, `watcher ${name}`);
  }

  start(): void {
    this.deps.scheduler.after(this.dice.exponential(actEveryUs), undefined, () => this.act());
  }

  /** Call this when all faults have ended. From now on the client only waits for all remaining events. */
  settle(): void {
    this.settling = true;
  }

  /** True if every watch has received all events. */
  get isComplete(): boolean {
    return this.detached.length === 0 && this.overdue.length === 0;
  }

  describe(): string {
    const { stream } = this;
    const waiting = this.overdue.map(({ name, next }) => `${name} waits for revision ${next}`);
    return `${this.name} at ${stream?.call.process.name}, ${this.detached.length} watches without a stream, ${waiting.join(", ")}`;
  }

  private get overdue(): WatchCheck[] {
    const { revision } = this.deps.history;
    return [...(this.stream?.watches.values() ?? [])].filter(({ next }) => !(next! > revision));
  }

  private act(): void {
    const { scheduler } = this.deps;
    if (this.stream?.call.process.alive === false) this.leave();
    if (this.stream === undefined) this.open();
    else if (this.settling) this.settleStream(this.stream);
    else this.actOn(this.stream, this.kind());
    scheduler.after(this.dice.exponential(actEveryUs), undefined, () => this.act());
  }

  private kind(): Act {
    let at = this.dice.below(mixTotal);
    for (const [kind, weight] of mix) {
      if (at < weight) return kind;
      at -= weight;
    }
    return "look";
  }

  private actOn(stream: Stream, kind: Act): void {
    switch (kind) {
      case "look":
        stream.call.read();
        return;
      case "pause":
        stream.call.pauseReading();
        return;
      case "progress":
        stream.call.send(encodeProgressRequest());
        return;
      case "cancel":
        this.cancel(stream);
        return;
      case "add":
        if (stream.watches.size + stream.asked.length < watchesMax) this.ask(stream, this.newWatch());
        return;
      case "move":
        this.deps.coverage.hit("watch/moved to another member");
        this.leave();
        return;
      case "wrong":
        stream.asked.push("refused");
        stream.call.send(encodeCreate({ ...this.spec(), key: "b", rangeEnd: "a" }, 0, 0));
        return;
    }
  }

  private settleStream(stream: Stream): void {
    stream.call.read();
    // Cancel watches that start at a future revision. They get no events any more, and would block the progress answer.
    const { revision } = this.deps.history;
    for (const [id, { next }] of stream.watches) {
      if (next! > revision) this.cancelOne(stream, id);
    }
    stream.call.send(encodeProgressRequest());
  }

  private cancel(stream: Stream): void {
    const ids = [...stream.watches.keys()].filter((id) => !stream.leaving.has(id));
    if (ids.length > 0) this.cancelOne(stream, this.dice.pick(ids));
  }

  private cancelOne(stream: Stream, id: number): void {
    if (stream.leaving.has(id)) return;
    stream.leaving.add(id);
    stream.call.send(encodeCancel(id));
  }

  /** Closes the stream. Its watches continue on the next one. */
  private leave(): void {
    const { stream } = this;
    if (stream === undefined) return;
    stream.call.leave();
    this.stream = undefined;
    const asked = stream.asked.filter((watch) => watch !== "refused");
    this.detached = [...stream.watches]
      .filter(([id]) => !stream.leaving.has(id))
      .map(([, watch]) => watch)
      .concat(asked);
  }

  private open(): void {
    const { scheduler, trace, processes } = this.deps;
    const ready = processes().filter(({ running }) => running !== undefined);
    if (ready.length === 0) return;
    const process = this.dice.pick(ready);
    const { applied } = process.running!.core;
    // Some clients have a small window.
    const windowBytes = this.dice.pick([300, 2_000, 65_536]);
    const call = new StreamCall(
      process,
      { windowBytes },
      {
        route: nearRoute(scheduler, process),
        trace,
        received: (answer) => this.received(stream, answer),
        ended: (error) => {
          // These clients call without a router, which would try a withdrawn stream again.
          const isOfGate = error === withdrawn || isNotBegun(error);
          // These clients are root, who can be deleted while authentication is off.
          const isOfDeletion =
            isStoreError(error, "PermissionDenied") && this.deps.users.isDeletedAfter(applied, "root");
          // A learner that awaits its automatic promotion must serve.
          const mustServe = process.running?.core.state.membership.plans.has(process.running.member.memberId);
          if (isStoreError(error, "NotSupportedForLearner") && !mustServe)
            this.deps.coverage.hit("watch/refused by a learner");
          else if (!isOfGate && !isOfDeletion)
            throw new Violation("watch answers", `${process.name} ended the stream of ${this.name}`);
          if (this.stream === stream) this.leave();
        },
      },
    );
    const stream: Stream = {
      call,
      asked: [],
      watches: new Map(),
      leaving: new Set(),
      ended: new Set(),
      pieces: [],
    };
    this.stream = stream;
    call.start((running) => running.services.watch);
    if (this.detached.length === 0) this.detached.push(this.newWatch());
    for (const watch of this.detached) this.ask(stream, watch);
    this.detached = [];
  }

  private ask(stream: Stream, watch: WatchCheck): void {
    const taken = [...stream.watches.keys()].find((id) => id > 0 && !stream.leaving.has(id));
    stream.asked.push(watch);
    const id = this.dice.chance(0.3) ? 100 + ++this.count : 0;
    stream.call.send(encodeCreate(watch.spec, watch.next ?? 0, id));
    if (taken !== undefined && this.dice.chance(0.05)) {
      stream.asked.push("refused");
      stream.call.send(encodeCreate(watch.spec, 0, taken));
    }
  }

  private newWatch(): WatchCheck {
    const { history, coverage } = this.deps;
    const { dice } = this;
    const name = `${this.name}.${++this.count}`;
    const { revision } = history;
    const from = dice.pick(["now", "now", "now", "past", "past", "next", "future"] as const);
    coverage.hit(`watch/started ${from}`);
    const start = {
      now: 0,
      past: 1 + dice.below(revision),
      next: revision + 1,
      future: revision + 1 + dice.below(30),
    };
    return new WatchCheck(name, this.spec(), start[from], { history, coverage });
  }

  private spec(): WatchSpec {
    const { dice } = this;
    const key = `k${dice.below(this.deps.options.keys)}`;
    const span = dice.pick([
      { key, rangeEnd: "" },
      { key: "k", rangeEnd: "l" },
      { key, rangeEnd: "\0" },
      { key: "\0", rangeEnd: "\0" },
    ]);
    return {
      ...span,
      noPut: dice.chance(0.1),
      noDelete: dice.chance(0.15),
      prevKv: dice.chance(0.5),
      fragment: dice.chance(0.4),
      progressNotify: dice.chance(0.4),
    };
  }

  private received(stream: Stream, { bytes, compacted, whileBehind }: Written): void {
    const answer = decodeAnswer(bytes);
    const { trace } = this.deps;
    if (trace.verbose) trace.detail(`${this.name} <- ${stream.call.process.name} ${describe(answer)}`);
    if (answer.created) this.created(stream, answer);
    else if (answer.canceled) this.canceled(stream, answer, compacted);
    else if (answer.events.length > 0) {
      if (whileBehind && stream.pieces.length === 0)
        throw new Violation("watch backlog", `${this.name} got events in spite of back-pressure`);
      this.events(stream, answer, { bytes: bytes.length, compacted });
    } else this.progress(stream, answer);
  }

  private created(stream: Stream, { watchId, canceled, revision, cancelReason }: WatchAnswer): void {
    const asked = stream.asked.shift();
    if (asked === undefined)
      throw new Violation("watch answers", `${this.name} got a watch without a request`);
    if (asked === "refused") {
      this.deps.coverage.hit("watch/refused");
      if (!canceled)
        throw new Violation("watch answers", `${this.name}: an invalid request created watch ${watchId}`);
      return;
    }
    if (canceled) throw new Violation("watch answers", `${asked.name} was refused: ${cancelReason}`);
    asked.created(revision);
    stream.watches.set(watchId, asked);
  }

  private canceled(stream: Stream, { watchId, compactRevision }: WatchAnswer, compacted: number): void {
    if (stream.ended.delete(watchId)) {
      stream.leaving.delete(watchId);
      return;
    }
    const watch = this.find(stream, watchId);
    stream.watches.delete(watchId);
    if (compactRevision === 0) {
      if (!stream.leaving.delete(watchId))
        throw new Violation("watch answers", `${watch.name} was canceled without a request`);
      this.deps.coverage.hit("watch/canceled");
      return;
    }
    this.deps.coverage.hit("watch/ended by a compaction");
    watch.compacted(compactRevision, compacted);
    if (stream.leaving.has(watchId)) stream.ended.add(watchId);
    else if (!this.settling) {
      watch.next = compactRevision;
      this.ask(stream, watch);
    }
  }

  private events(
    stream: Stream,
    { watchId, fragment, events, revision }: WatchAnswer,
    written: { readonly bytes: number; readonly compacted: number },
  ): void {
    const watch = this.find(stream, watchId);
    const { coverage } = this.deps;
    if (watch.spec.fragment && events.length > 1 && written.bytes >= fragmentBytes)
      throw new Violation("watch fragments", `${watch.name} got a fragment of ${written.bytes} bytes`);
    stream.pieces.push(...events);
    if (fragment) {
      coverage.hit("watch/fragments");
      return;
    }
    const whole = stream.pieces;
    stream.pieces = [];
    watch.events(whole, revision, written.compacted);
  }

  private progress(stream: Stream, { watchId, revision }: WatchAnswer): void {
    const { coverage } = this.deps;
    coverage.hit(watchId < 0 ? "watch/requested progress" : "watch/timed progress");
    if (watchId >= 0) this.find(stream, watchId).progress(revision);
    else for (const watch of stream.watches.values()) watch.progress(revision);
  }

  private find(stream: Stream, watchId: number): WatchCheck {
    const watch = stream.watches.get(watchId);
    if (watch === undefined) throw new Violation("watch answers", `${this.name} has no watch ${watchId}`);
    return watch;
  }
}

function describe({
  watchId,
  revision,
  events,
  created,
  canceled,
  fragment,
  compactRevision,
}: WatchAnswer): string {
  const flags = [created && "created", canceled && `canceled ${compactRevision}`, fragment && "fragment"];
  return `watch ${watchId} at ${revision}: ${events.length} events ${flags.filter(Boolean).join(" ")}`;
}
