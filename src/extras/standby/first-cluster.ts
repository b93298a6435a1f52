/** The calls that a cluster answers to its standbys. They read, and nothing here waits for a standby but who asks for it. */

import type { EpochMs, Revision } from "../../base/brand.js";
import { writesElsewhere } from "../../core/apply/elsewhere.js";
import { type Caller, ownServer } from "../../core/auth/caller.js";
import { locate, positionOf } from "../../core/timeline/history.js";
import {
  StandbyDefinition,
  type StandbyFollowRequest,
  type StandbyReader,
  type StandbyTakeRequest,
  type StandbyTakeResponse,
  type StandbyWaitResponse,
} from "../../gen/quorate.js";
import { generatedCodec, pathOf } from "../../http2/generated-codec.js";
import { pause } from "../../member/pause.js";
import { repeat } from "../../member/repeat.js";
import { administration } from "../../net/api/call-row.js";
import { generatedHeader } from "../../net/api/header.js";
import { type ServerStreamService, type ServiceMethod, unary } from "../../net/api/service.js";
import type { TroubleKind } from "../../net/api/troubles.js";
import type { MemberGround } from "../../server/extra.js";
import { encodeEntries, LogReader, type SentEntries } from "./log-reader.js";
import { beginHistoryWithGap } from "./new-history.js";
import { newId, refused, writeStep } from "./steps.js";
import { lackingIn } from "./store-sender.js";

interface LeftStandby {
  readonly endpoints: readonly string[];
  /** Standby.arrivalsOf when it left. */
  readonly arrivals: number;
  readonly atMs: EpochMs;
}

/** A standby that takes the store. */
interface Taker {
  readonly endpoints: string[];
  takenBytes: number;
  wholeBytes: number;
}

/** A standby that has lost its connection comes back sooner. */
const awayMsMin = 3_000;
/** Entries that a standby takes in a few seconds. */
const behindMin = 20_000;
const endHandOverMs = 200;
/** A standby that is near takes the last write in much less time. */
const handOverMsMax = 8_000;
/** How often `wait` looks whether the standby has confirmed. */
const lookMs = 10;

export class FirstCluster {
  private readonly readers = new Set<LogReader>();
  private readonly takers = new Set<Taker>();
  /** Those that have read from this member, by their endpoints. */
  private readonly left = new Map<string, LeftStandby>();
  /** The highest revision for which somebody waits at this member, and the highest one that a standby has confirmed. */
  private awaited: Revision = 0;
  private confirmed: Revision = 0;

  /** The hand-over that is not final, and since when this member knows it. */
  private provisional: { readonly id: string; readonly sinceMs: number } | undefined;
  private stop: () => unknown = () => {};

  constructor(private readonly ground: MemberGround) {}

  run(): void {
    const { clock, fail } = this.ground;
    this.stop = repeat(endHandOverMs, () => this.endHandOver(), { clock, fail }).stop;
  }

  close(): void {
    this.stop();
  }

  get methods(): readonly ServiceMethod[] {
    return [this.follow(), this.take(), this.handOver(), this.confirm(), this.wait()];
  }

  /** The standbys that read from this member now. */
  standbys(): StandbyReader[] {
    const taking = [...this.takers].map(({ endpoints, takenBytes, wholeBytes }) => ({
      ...{ endpoints, index: 0n, behind: 0n },
      takenBytes: BigInt(takenBytes),
      wholeBytes: BigInt(wholeBytes),
    }));
    const reading = [...this.readers].map(({ request, index, behind }) => ({
      endpoints: request.endpoints,
      index: BigInt(index),
      behind: BigInt(behind),
      takenBytes: 0n,
      wholeBytes: 0n,
    }));
    return [...taking, ...reading];
  }

  /** What is wrong with the standbys of this cluster. */
  troubles(): readonly TroubleKind[] {
    const { member, clock } = this.ground;
    const away = [...this.left.values()].filter(
      ({ endpoints, arrivals, atMs }) =>
        member.access.standby.arrivalsOf(endpoints) === arrivals && clock.nowMs() - atMs > awayMsMin,
    );
    const late = [...this.readers].filter(({ behind }) => behind > behindMin);
    return [
      ...away.map(({ endpoints, atMs }) =>
        standbyTrouble(endpoints, `away since ${new Date(atMs).toISOString()}`),
      ),
      ...late.map(({ request, behind }) => standbyTrouble(request.endpoints, `${behind} entries behind`)),
    ];
  }

  private follow(): ServerStreamService<StandbyFollowRequest, SentEntries> {
    const { requestType, responseType } = StandbyDefinition.methods.standbyFollow;
    return {
      kind: "serverStream",
      path: pathOf(StandbyDefinition, "standbyFollow"),
      json: [],
      needs: { voter: false, caller: "admin" },
      // The standby gets everything, also the hashes of the passwords.
      logged: "each",
      limited: false,
      decode: generatedCodec(requestType, responseType).decode,
      encode: encodeEntries,
      handle: async (request, _caller, call, sink) => {
        const { member, clock } = this.ground;
        const { endpoints } = request;
        await this.prepare(endpoints);
        const awaited = (): Revision => (this.awaited > this.confirmed ? this.awaited : 0);
        const reader = new LogReader(request, { member, clock, awaited });
        this.readers.add(reader);
        // A standby that comes again before this call ends is not away.
        const arrivals = member.access.standby.arrivalsOf(endpoints);
        try {
          await reader.run(call, sink);
        } finally {
          const isForgotten = !this.readers.delete(reader);
          if (!isForgotten) this.left.set(endpoints.join(), { endpoints, arrivals, atMs: clock.nowMs() });
        }
      },
    };
  }

  private take(): ServerStreamService<StandbyTakeRequest, StandbyTakeResponse> {
    const { requestType, responseType } = StandbyDefinition.methods.standbyTake;
    return {
      kind: "serverStream",
      path: pathOf(StandbyDefinition, "standbyTake"),
      json: [],
      needs: { voter: false, caller: "admin" },
      logged: "each",
      limited: false,
      ...generatedCodec(requestType, responseType),
      handle: async (request, _caller, _call, sink) => {
        const { member, clock } = this.ground;
        await this.prepare();
        const timeMs = clock.nowMs();
        await member.requests.linearize(ownServer);
        const storeBytes = member.upkeep.status().storeBytesInUse;
        const view = await member.upkeep.openStore();
        const taker = { endpoints: request.endpoints, takenBytes: 0, wholeBytes: storeBytes };
        this.takers.add(taker);
        try {
          for await (const part of lackingIn(view, request, { timeMs, storeBytes })) {
            for (const { keyValue } of part.revisions) taker.takenBytes += keyValue.length;
            if (!sink.write(part)) await sink.drained();
          }
        } finally {
          this.takers.delete(taker);
          await view.close();
        }
      },
    };
  }

  private handOver(): ServiceMethod {
    const { member, clock } = this.ground;
    return unary(StandbyDefinition, "standbyHandOver", {
      json: ["standby/hand-over"],
      ...administration,
      limited: false,
      handle: async (value, caller) => {
        await this.prepare();
        const { role } = member.access.standby;
        const isTakenBack = role.kind === "handed over" && role.isFinal && value.id === "";
        const known = { revision: member.header().revision, ageMs: 0 };
        const atMs = BigInt(clock.nowMs());
        // The next cluster may have given out the revisions that come next.
        if (
          value.successors.length > 0 ||
          !isTakenBack ||
          !(await beginHistoryWithGap(this.ground, known, caller))
        )
          await writeStep(member, { $case: "handOver", value: { ...value, atMs, ofHistory: "" } }, caller);
        return { header: generatedHeader(member), index: BigInt(member.log.applied) };
      },
    });
  }

  private confirm(): ServiceMethod {
    return unary(StandbyDefinition, "standbyConfirm", {
      json: [],
      needs: { voter: false, caller: "admin" },
      logged: "refusals",
      limited: false,
      handle: async ({ history, revision, left }) => {
        if (left.length > 0) this.forget(left);
        if (this.ground.member.access.standby.histories.at(-1)?.id === history)
          this.confirmed = Math.max(this.confirmed, Number(revision));
        return {};
      },
    });
  }

  /** It does not come back, and is no trouble. Its call may end after this one. */
  private forget(endpoints: readonly string[]): void {
    this.left.delete(endpoints.join());
    for (const reader of this.readers)
      if (reader.request.endpoints.join() === endpoints.join()) this.readers.delete(reader);
  }

  private wait(): ServiceMethod {
    const { member } = this.ground;
    return unary(StandbyDefinition, "standbyWait", {
      json: ["standby/wait"],
      needs: { voter: false, caller: "name" },
      logged: "refusals",
      handle: async ({ revision }, caller) => {
        await member.requests.linearize(caller);
        const newest = member.header().revision;
        if (Number(revision) > newest) throw refused("OutOfRange", `revision ${revision} is in the future`);
        return this.waitFor(Number(revision) || newest, caller);
      },
    });
  }

  private async waitFor(revision: Revision, { untilMs }: Caller): Promise<StandbyWaitResponse> {
    const { member, clock } = this.ground;
    // The cluster may change its timeline while this call waits.
    const position = { timeline: positionOf(member.timelines.history).timeline, revision };
    const checkNotLost = (): void => {
      const { verdict, commonRevision } = locate(position, member.timelines.history);
      if (position.timeline === "" || verdict !== "diverged") return;
      const text = `the write of revision ${revision} was lost in a failover`;
      throw refused("DataLoss", `${text}; the last one before it that survived is ${commonRevision}`);
    };
    checkNotLost();
    this.awaited = Math.max(this.awaited, revision);
    while (this.confirmed < revision) {
      // Another member may have the standby. The client asks there.
      if (this.readers.size === 0) throw refused("Unavailable", "no standby reads from this member now");
      if (clock.monotonicMs() > untilMs)
        throw refused("DeadlineExceeded", "the standby has not confirmed yet");
      await pause(clock, lookMs);
      checkNotLost();
    }
    return { header: generatedHeader(member), revision: BigInt(this.confirmed) };
  }

  /** Writes come back by themselves if the standby does not finish a planned change, also when the line to it is dead. */
  private async endHandOver(): Promise<void> {
    const { member, clock, logger } = this.ground;
    const { role, others } = member.access.standby;
    const nowMs = clock.monotonicMs();
    if (role.kind !== "handed over" || role.isFinal) {
      this.provisional = undefined;
      return;
    }
    const { handOverId: id } = role;
    if (this.provisional?.id !== id) this.provisional = { id, sinceMs: nowMs };
    const isLate = nowMs - this.provisional.sinceMs > handOverMsMax;
    if (!isLate || member.cluster.leader !== member.memberId) return;
    logger.warn("extras/standby", "takes writes again, because the standby has not taken over", {
      standby: others,
    });
    const value = { successors: [], id, isFinal: false, atMs: 0n, ofHistory: "" };
    // The standby may end it in the same moment.
    await writeStep(member, { $case: "handOver", value }, ownServer).catch(() => {});
  }

  /** Names the history, so that a standby knows later whether it still has a part of it. Errors: FailedPrecondition. */
  private async prepare(endpoints: string[] = []): Promise<void> {
    const { member, random } = this.ground;
    await member.requests.linearize(ownServer);
    const { standby } = member.access;
    if (standby.follows) throw writesElsewhere(standby);
    // Also if it has a name already: no entry of the log may have the effect that it has with etcd members.
    await writeStep(member, { $case: "came", value: { history: newId(random), endpoints } }, ownServer);
  }
}

function standbyTrouble(endpoints: readonly string[], state: string): TroubleKind {
  return { $case: "standby", value: { endpoints: [...endpoints], state } };
}
