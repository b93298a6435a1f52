/**
 * The network between members. Packets can be delayed, reordered, lost or duplicated. Connections can be reset.
 * Partitions can have different shapes: one member, two halves, one direction, or a ring in which each member reaches only
 * its neighbours.
 *
 * A packet with a proposal is never duplicated, because a proposal that arrives twice counts as two proposals. All other
 * Raft messages may arrive twice. Real links are TCP streams, which never duplicate.
 */
import type { MemberId } from "../../../src/base/brand.js";
import { direct, type Route } from "../../../src/core/health/peer-route.js";
import type { ReceivedSnapshot } from "../../../src/core/ports/snapshot-store.js";
import type { Message, SnapshotMessage } from "../../../src/core/raft/message.js";
import { typeNumbers } from "../../../src/core/raft/message.js";
import { decodeMessage } from "../../../src/core/raft/message-codec.js";
import { laneOf } from "../../../src/net/peer/grpc-link.js";
import { messageMemory, takeMessage } from "../../../src/net/peer/received-message.js";
import type { Dice } from "../../support/dice.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import type { Coverage } from "../checks/coverage.js";
import { SlowLinks } from "../faults/slow-links.js";
import type { Scheduler } from "../scheduler.js";
import { SpecRecorder } from "../tla/spec-trace.js";
import type { Trace } from "../trace.js";
import type { Cpu } from "./cpu.js";
import { receiveSnapshot } from "./image-receiver.js";
import type { Process, Running } from "./process.js";

export interface NetworkConditions {
  /** Typical delay of a packet. */
  delayUs: number;
  /** If above 0, the delay of every packet that is not late. They keep their order as in TCP, since each repair takes round trips. */
  distanceUs: number;
  /** Probability that a packet is lost. */
  loss: number;
  duplicated: number;
  /** Probability that a packet takes 100 times as long, so that later packets overtake it. */
  late: number;
}

/** Answers a request from another member. */
export type RequestHandler = (running: Running, request: Uint8Array) => Promise<Uint8Array>;

export interface NetworkDeps {
  readonly scheduler: Scheduler;
  readonly dice: Dice;
  readonly coverage: Coverage;
  readonly trace: Trace;
  /** The process that runs on a machine now. */
  readonly processOf: (id: MemberId) => Process | undefined;
}

/** Virtual time to transfer 1 KiB of a snapshot. */
const imageUsPerKilobyte = 300;
/** Interval, in virtual time, at which the sender of a snapshot checks if the receiver is still alive. */
const brokenAfterUs = 100_000;

export class Network {
  readonly conditions: NetworkConditions = { delayUs: 300, distanceUs: 0, loss: 0, duplicated: 0, late: 0 };
  /** Each packet waits so long in the queue of a congested network. */
  queueUs = 0;
  readonly slowLinks = new SlowLinks();
  private readonly cut = new Set<string>();
  /** Incremented when all connections are reset. Packets of an earlier epoch are lost. */
  private epoch = 0;

  constructor(private readonly deps: NetworkDeps) {}

  /** Blocks packets in one direction. */
  block(from: MemberId, to: MemberId): void {
    this.cut.add(`${from}>${to}`);
  }

  unblock(from: MemberId, to: MemberId): void {
    this.cut.delete(`${from}>${to}`);
  }

  heal(): void {
    this.cut.clear();
  }

  reset(): void {
    this.epoch++;
  }

  /** True if a process runs on the machine. */
  runs(id: MemberId): boolean {
    return this.deps.processOf(id) !== undefined;
  }

  /** `from` tells `to` that it sends through `relay` now. */
  openRelayed(from: MemberId, to: MemberId, relay: MemberId): void {
    const process = this.deps.processOf(to);
    if (this.reaches(from, to, relay))
      this.deps.scheduler.after(this.delay(relay), process, () =>
        process?.running?.peers.route(from).follow(relay),
      );
  }

  reaches(from: MemberId, to: MemberId, route: Route = direct): boolean {
    if (route !== direct) return this.reaches(from, route) && this.reaches(route, to);
    const isCut = this.cut.size > 0 && this.cut.has(`${from}>${to}`);
    return !isCut && this.deps.processOf(to) !== undefined;
  }

  send(from: Process, to: MemberId, batch: readonly Uint8Array[], route: Route): void {
    const { dice, coverage, trace } = this.deps;
    for (const bytes of batch) {
      trace.bytes(bytes);
      from.cpu?.spend(from.cpu.messageUs(bytes.length));
    }
    if (!this.reaches(from.machine.id, to, route)) {
      coverage.hit("network/lost");
      // The sender notices a broken connection only sometimes.
      if (dice.chance(0.3)) this.reportUnreachable(from, to);
      return;
    }
    if (dice.chance(this.conditions.loss)) {
      coverage.hit("network/lost");
      return;
    }
    const later = (bytes: Uint8Array, delayUs: number): void =>
      this.deliverAfter(delayUs, from, to, [bytes], route);
    this.deliverAfter(
      this.delay(route),
      from,
      to,
      this.slowLinks.pass(to, batch, this.deps.scheduler.nowUs + (from.cpu?.busyUs ?? 0), later),
      route,
    );
    const duplicated =
      dice.chance(this.conditions.duplicated) && !batch.some((bytes) => bytes[1] === typeNumbers.MsgProp);
    if (!duplicated) return;
    coverage.hit("network/duplicated");
    SpecRecorder.current?.duplicated(batch.map((bytes) => decodeMessage(bytes)));
    this.deliverAfter(this.delay() + dice.exponential(20_000), from, to, batch, route);
  }

  /** Streams a snapshot. It arrives complete, or the transfer is interrupted. Resolves with true if the receiver works on it. */
  streamSnapshot(
    from: Process,
    encoded: Uint8Array,
    message: SnapshotMessage,
    chunks: readonly Uint8Array[],
    route: Route,
  ): Promise<boolean> {
    const { scheduler, dice, coverage, trace } = this.deps;
    coverage.hit("snapshot/sent");
    trace.bytes(encoded);
    for (const chunk of chunks) trace.bytes(chunk);
    const bytes = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
    const epoch = this.epoch;
    const transferUs = this.delay() + (bytes / 1024) * imageUsPerKilobyte;
    const isCut = dice.chance(this.conditions.loss * 3);
    return new Promise((resolve) => {
      const report = (hasArrived: boolean): void =>
        scheduler.after(this.delay(), from, () => resolve(hasArrived));
      scheduler.after(transferUs, undefined, () => {
        const arrives = !isCut && epoch === this.epoch && this.reaches(from.machine.id, message.to, route);
        const process = this.deps.processOf(message.to);
        if (arrives && process?.running !== undefined) {
          scheduler.as(process, () => this.takeSnapshot(process, encoded, chunks, report));
          // A receiver that ends while it is paused never takes the snapshot. Its connection breaks.
          if (process.pausedUntilUs > scheduler.nowUs)
            scheduler.after(process.pausedUntilUs - scheduler.nowUs, undefined, () => {
              if (!process.alive) this.cutImage(report);
            });
          return;
        }
        this.cutImage(report);
      });
    });
  }

  private cutImage(report: (hasArrived: false) => void): void {
    this.deps.coverage.hit("snapshot/interrupted");
    report(false);
  }

  imageFailed(from: Process, error: unknown): false {
    this.deps.coverage.hit("disk/flip found by an image");
    this.deps.trace.event(`${from.name} could not send its image: ${String(error)}`);
    return false;
  }

  /**
   * Sends a request from one member to another, and resolves with the answer. Rejects if the other member cannot be
   * reached, or does not answer within `timeoutMs`.
   */
  ask(
    from: Process,
    to: MemberId,
    request: Uint8Array,
    {
      timeoutMs,
      answer,
      route,
    }: { readonly timeoutMs: number; readonly answer: RequestHandler; readonly route: Route },
  ): Promise<Uint8Array> {
    const { scheduler, dice, coverage, trace } = this.deps;
    trace.bytes(request);
    return new Promise((resolve, reject) => {
      scheduler.after(Math.ceil(timeoutMs * 1_000), from, () => reject(new Error("no answer in time")));
      const lost = (): void => {
        coverage.hit("lease/request lost between members");
        // The sender notices a broken connection only sometimes.
        if (dice.chance(0.5)) scheduler.after(this.delay(), from, () => reject(new Error("unreachable")));
      };
      const travel = (a: MemberId, b: MemberId, arrived: () => void): void => {
        if (!this.reaches(a, b, route) || dice.chance(this.conditions.loss)) lost();
        else
          scheduler.after(this.delay(route), undefined, () =>
            this.reaches(a, b, route) ? arrived() : lost(),
          );
      };
      travel(from.machine.id, to, () => {
        const process = this.deps.processOf(to)!;
        scheduler.as(process, () => {
          const back = (arrived: () => void) => (): void => {
            if (process.alive) travel(to, from.machine.id, () => scheduler.as(from, arrived));
          };
          if (process.running === undefined) back(() => reject(new Error("starting")))();
          else
            answer(process.running, request).then(
              (bytes) => back(() => resolve(bytes))(),
              (error: unknown) => back(() => reject(error))(),
            );
        });
      });
    });
  }

  private takeSnapshot(
    to: Process,
    encoded: Uint8Array,
    chunks: readonly Uint8Array[],
    report: (hasArrived: boolean) => void,
  ): void {
    const message = decodeMessage(encoded) as SnapshotMessage;
    let isOver = false;
    this.whenGone(
      to,
      () => isOver,
      () => this.cutImage(report),
    );
    const arrived = (snapshot: ReceivedSnapshot): void => {
      isOver = true;
      const { index, term } = message.snapshot.metadata;
      if (snapshot.applied.index !== index || snapshot.applied.term !== term) {
        this.deps.coverage.hit("snapshot/refused");
        report(false);
        return;
      }
      this.deps.trace.event(`${to.name} received an image at index ${index}`);
      this.deps.coverage.message("MsgSnap");
      if (to.running?.keeper.busy === true)
        this.deps.coverage.hit("snapshot/second arrived while installing");
      const working = to.running?.snapshots.take(message, snapshot);
      // A next store must be on disk before the sender counts this member.
      if (message.snapshot.data.length === 0) report(true);
      else void working?.then(() => report(true));
    };
    receiveSnapshot(to, chunks, this.deps).then(arrived, (error: unknown) => {
      isOver = true;
      this.deps.coverage.hit("snapshot/refused");
      this.deps.trace.event(`${to.name} refused an image: ${String(error)}`);
      report(false);
    });
  }

  /** Calls `gone` a little after the death of `process`, like a sender that sees its connection break. */
  private whenGone(process: Process, isOver: () => boolean, gone: () => void): void {
    this.deps.scheduler.after(brokenAfterUs, undefined, () => {
      if (isOver()) return;
      if (process.alive) this.whenGone(process, isOver, gone);
      else gone();
    });
  }

  private deliverAfter(
    delayUs: number,
    from: Process,
    to: MemberId,
    batch: readonly Uint8Array[],
    route: Route,
  ): void {
    const { scheduler } = this.deps;
    const epoch = this.epoch;
    scheduler.after(delayUs + (from.cpu?.busyUs ?? 0), undefined, () => {
      const process = this.deps.processOf(to);
      if (process === undefined || epoch !== this.epoch || !this.reaches(from.machine.id, to, route)) return;
      // The others end their connections to a suspended machine. Those of clients stay.
      if (process.machine.clock.isSuspended(scheduler.nowUs)) return;
      if (process.cpu === undefined) scheduler.as(process, () => this.deliver(process, from, batch));
      else for (const bytes of batch) this.deliverWhenRead(process, process.cpu, from, bytes);
    });
  }

  private deliverWhenRead(process: Process, cpu: Cpu, from: Process, bytes: Uint8Array): void {
    const socket = `${from.name} ${laneOf(decodeMessage(bytes))}`;
    cpu.receive(socket, cpu.messageUs(bytes.length), () => this.deliver(process, from, [bytes]), true);
  }

  private deliver(process: Process, from: Process, batch: readonly Uint8Array[]): void {
    const { running } = process;
    if (running === undefined) return;
    // Like the real peer service, this ignores removed members.
    if (running.core.state.membership.isRemoved(from.machine.id)) return;
    running.peers.heard(from.machine.id);
    const { trace, coverage } = this.deps;
    for (const bytes of batch) {
      // As long messages do, which arrive in several chunks.
      const received = messageMemory(bytes.length, testMemory.pool);
      received.set(bytes);
      takeMessage(received, testMemory.pool, (message) => {
        coverage.message(message.type);
        running.peers.route(from.machine.id).received(message);
        if (trace.verbose) trace.detail(`${process.name} <- ${from.name} ${describe(message)}`);
        running.driver.push({ type: "message", message });
      });
    }
  }

  /** `others` lose their connections to `peer`, and find its port closed. */
  closePort(peer: MemberId, others: readonly Process[]): void {
    for (const other of others) {
      if (other.machine.id !== peer)
        this.deps.scheduler.after(3 * this.delay(), other, () =>
          other.running?.peers.route(peer).portClosed(),
        );
    }
  }

  private reportUnreachable(from: Process, peer: MemberId): void {
    this.deps.scheduler.after(this.delay(), from, () =>
      from.running?.driver.push({ type: "unreachable", peer }),
    );
  }

  private delay(route: Route = direct): number {
    if (route !== direct) return this.delay() + this.delay();
    const { dice } = this.deps;
    const { delayUs, distanceUs, late } = this.conditions;
    const usual = delayUs * (0.6 + dice.exponential(0.4));
    const varyingUs = Math.round(dice.chance(late) ? usual * 100 : distanceUs > 0 ? 0 : usual);
    return distanceUs + this.queueUs + varyingUs;
  }
}

function describe(message: Message): string {
  return JSON.stringify(message, (key, value: unknown) => {
    if (typeof value === "bigint") return value.toString(16);
    if (value instanceof Uint8Array) return `${value.length} bytes`;
    return key === "to" || key === "from" ? undefined : value;
  });
}
