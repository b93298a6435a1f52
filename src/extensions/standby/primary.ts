/** The calls by which standbys replicate this cluster. The primary never waits for a standby; only a client that asks for it does. */
import type { EpochMs, Revision } from "../../base/brand.js";
import { type Caller, ownServer } from "../../core/auth/caller.js";
import { writesElsewhere } from "../../core/timelines/errors.js";
import { unpromotedId } from "../../core/timelines/precedence.js";
import { hasAnyOf } from "../../core/timelines/role-changes.js";
import {
  StandbyDefinition,
  type StandbyFollowRequest,
  type StandbyReader,
  type StandbyTakeRequest,
  type StandbyTakeResponse,
} from "../../gen/quorate.js";
import { generatedCodec, pathOf } from "../../http2/grpc/generated-codec.js";
import { randomId } from "../../member/cluster/timelines.js";
import { generatedHeader } from "../../net/api/header.js";
import type { TroubleKind } from "../../net/api/maintenance/troubles.js";
import { type ServerStreamService, type ServiceMethod, unary } from "../../net/api/service.js";
import type { Conditions } from "./conditions.js";
import { Confirmations } from "./confirmations.js";
import { encodeEntries, LogReader, type SentEntries } from "./log-reader.js";
import { continueAbove, type TimelineDeps } from "./new-timeline.js";
import { writeSite, writeStep } from "./steps.js";
import { missingRecords } from "./store-sender.js";

interface DepartedStandby {
  readonly endpoints: readonly string[];
  /** ReplicationState.arrivalsOf when it left. */
  readonly arrivals: number;
  readonly atMs: EpochMs;
}

/** A standby that fetches the store. */
interface ResyncingStandby {
  readonly request: StandbyTakeRequest;
  takenBytes: number;
  readonly wholeBytes: number;
}

/** A standby that has only lost its connection comes back sooner. */
const awayMsMin = 3_000;
/** Entries that a standby replicates in a few seconds. */
const behindMin = 20_000;

interface PrimaryDeps extends TimelineDeps {
  readonly conditions: Conditions;
}

export class Primary {
  private readonly readers = new Set<LogReader>();
  private readonly takers = new Set<ResyncingStandby>();
  /** Standbys that have replicated from this member, by their endpoints. */
  private readonly left = new Map<string, DepartedStandby>();
  private readonly confirmations: Confirmations;

  constructor(private readonly deps: PrimaryDeps) {
    const standbys = () => this.realReaders.map(({ request }) => request.endpoints);
    this.confirmations = new Confirmations({ ...deps, standbys });
  }

  get methods(): readonly ServiceMethod[] {
    return [this.follow(), this.take(), this.confirm(), this.wait()];
  }

  /** The standbys that read from this member now, drills included. */
  standbys(): StandbyReader[] {
    const taking = [...this.takers].map(({ request, takenBytes, wholeBytes }) => ({
      ...{ endpoints: request.endpoints, index: 0n, behind: 0n },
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
    const away = [...this.left.values()].filter((standby) => this.isAway(standby));
    const late = this.realReaders.filter(({ behind }) => behind > behindMin);
    return [
      ...away.map(({ endpoints, atMs }) =>
        standbyTrouble(endpoints, `away since ${new Date(atMs).toISOString()}`),
      ),
      ...late.map(({ request, behind }) => standbyTrouble(request.endpoints, `${behind} entries behind`)),
    ];
  }

  private get realReaders(): readonly LogReader[] {
    return [...this.readers].filter(({ request }) => request.isPractice !== true);
  }

  /** False if it has connected to another member, has come back with other members, or was forgotten. */
  private isAway({ endpoints, arrivals, atMs }: DepartedStandby): boolean {
    const { member, clock } = this.deps;
    const { standby } = member.access;
    const newest = standby.relatedSites.findLast((one) =>
      one.endpoints.some((url) => endpoints.includes(url)),
    );
    if (newest?.endpoints.join() !== endpoints.join()) return false;
    return standby.arrivalsOf(endpoints) === arrivals && clock.nowMs() - atMs > awayMsMin;
  }

  private follow(): ServerStreamService<StandbyFollowRequest, SentEntries> {
    const { requestType, responseType } = StandbyDefinition.methods.standbyFollow;
    return {
      kind: "serverStream",
      path: pathOf(StandbyDefinition, "standbyFollow"),
      json: [],
      needs: { voter: false, caller: "admin", waitsAtGate: false },
      // The standby gets everything, also the hashes of the passwords.
      effect: "write",
      recheck: "request",
      logged: "each",
      limited: false,
      decode: generatedCodec(requestType, responseType).decode,
      encode: encodeEntries,
      lastResponses: (request) =>
        [...this.readers].find((reader) => reader.request === request)?.throughAuthEnable() ?? [],
      handle: async (request, _caller, call, sink) => {
        const { member, clock, conditions } = this.deps;
        const { endpoints, isPractice = false } = request;
        await nameTimeline(this.deps, isPractice ? [] : endpoints);
        const awaited = (): Revision => (isPractice ? 0 : this.confirmations.awaitedFrom(endpoints));
        const reader = new LogReader(request, { member, clock, conditions, awaited });
        this.readers.add(reader);
        // A standby that reconnects before this call ends is not away.
        const arrivals = member.access.standby.arrivalsOf(endpoints);
        try {
          await reader.run(call, sink);
        } finally {
          const isMissed = this.readers.delete(reader) && !isPractice;
          if (isMissed) this.left.set(endpoints.join(), { endpoints, arrivals, atMs: clock.nowMs() });
          this.confirmations.standbyLeft();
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
      needs: { voter: false, caller: "admin", waitsAtGate: false },
      effect: "write",
      recheck: "request",
      logged: "each",
      limited: false,
      ...generatedCodec(requestType, responseType),
      handle: async (request, _caller, _call, sink) => {
        const { member, clock } = this.deps;
        await nameTimeline(this.deps);
        const { history, revision, lastRevision = revision, isPractice = false } = request;
        // A standby is ahead if old data directories were put back here. A new timeline keeps later writes from hiding that.
        const hasDiverged = lastRevision > revision || revision > member.header().revision;
        if (history !== "" && hasDiverged && !isPractice)
          await continueAbove(this.deps, Number(lastRevision), ownServer);
        const timeMs = clock.nowMs();
        await member.requests.linearize(ownServer);
        const storeBytes = member.upkeep.status().storeBytesInUse;
        const view = await member.upkeep.openStore();
        const taker = { request, takenBytes: 0, wholeBytes: storeBytes };
        this.takers.add(taker);
        try {
          for await (const part of missingRecords(view, request, { timeMs, storeBytes })) {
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

  private confirm(): ServiceMethod {
    return unary(StandbyDefinition, "standbyConfirm", {
      json: [],
      needs: { voter: false, caller: "admin" },
      effect: "read",
      recheck: "never",
      logged: "refusals",
      limited: false,
      handle: async ({ history, revision, left, standby, divergedRevision }, caller) => {
        const isUnknown = left.length > 0 && !(await this.forget(left, caller));
        if (divergedRevision !== undefined) await continueAbove(this.deps, Number(divergedRevision), caller);
        this.confirmations.confirm(
          { timeline: history, revision: Number(revision) },
          standby?.endpoints ?? [],
        );
        return { isUnknown, blockingMembers: [] };
      },
    });
  }

  /** The site at `endpoints` does not come back, and is not missed. Its stream may end after this call. Returns false if it was unknown. */
  private async forget(endpoints: string[], caller: Caller): Promise<boolean> {
    const { member } = this.deps;
    this.left.delete(endpoints.join());
    for (const reader of this.readers)
      if (reader.request.endpoints.join() === endpoints.join()) this.readers.delete(reader);
    await member.requests.linearize(caller);
    const isKnown = member.access.standby.relatedSites.some((site) => hasAnyOf(site, endpoints));
    if (isKnown)
      await writeSite(member, { $case: "forgotten", value: { endpoints, isListed: false } }, caller);
    return isKnown;
  }

  private wait(): ServiceMethod {
    return unary(StandbyDefinition, "standbyWait", {
      json: ["standby/wait"],
      needs: { voter: false, caller: "name" },
      effect: "read",
      recheck: "never",
      logged: "refusals",
      handle: async ({ revision, standby }, caller) => {
        const confirmed = await this.confirmations.wait(Number(revision), standby, caller);
        return { header: generatedHeader(this.deps.member), revision: BigInt(confirmed), standby };
      },
    });
  }
}

/**
 * Names the timeline, so that a standby knows later whether it shares it, and remembers the standby at `endpoints`. Errors:
 * FailedPrecondition at a standby.
 */
export async function nameTimeline(
  { member, random }: TimelineDeps,
  endpoints: string[] = [],
): Promise<void> {
  await member.requests.linearize(ownServer);
  const { standby } = member.access;
  if (standby.follows) throw writesElsewhere(standby);
  // Also if it has a name already: the entry is refused while the cluster has etcd members, with which entries have other effects.
  const history = unpromotedId(randomId(random));
  await writeStep(member, { $case: "came", value: { history, endpoints } }, ownServer);
}

function standbyTrouble(endpoints: readonly string[], state: string): TroubleKind {
  return { $case: "standby", value: { endpoints: [...endpoints], state } };
}
