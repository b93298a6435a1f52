/** The Election service. Candidates for a name lead it one by one, in the order of arrival (see lease-keys.ts). */

import type { LeaseId, Revision } from "../../../base/brand.js";
import { copyBytes, emptyBytes, equalBytes } from "../../../base/bytes.js";
import { oneKey } from "../../../base/collections/key-interval.js";
import { isStoreError } from "../../../base/etcd/errors.js";
import { clampedNumber } from "../../../base/protobuf/protowire.js";
import type { Caller } from "../../../core/auth/caller.js";
import {
  CampaignResponse,
  ElectionDefinition,
  type LeaderKey,
  LeaderRequest,
  LeaderResponse,
  type ProclaimRequest,
  type ResignRequest,
} from "../../../gen/election.js";
import { type Event, Event_EventType, KeyValue } from "../../../gen/kv.js";
import { generatedCodec } from "../../../http2/grpc/generated-codec.js";
import { type CallContext, type ResponseSink, RpcStatus, StatusCode } from "../../../http2/rpc.js";
import type { Member } from "../../../member/contract.js";
import { changesKeys, readsKeys } from "../call-row.js";
import { generatedHeader } from "../header.js";
import type { LeaseOptions } from "../lease/lease.js";
import { waitOrForward } from "../routing/queued-calls.js";
import { type RecheckCaller, type ServerStreamService, type ServiceMethod, unary } from "../service.js";
import { KeyEventReader } from "../watch/key-events.js";
import {
  candidateKey,
  candidates,
  deleteOp,
  enter,
  entering,
  findCandidate,
  ifCreatedAt,
  leaseFor,
  leaveQueue,
  type PairAtRevision,
  putOp,
  type SharedRow,
  waitUntilFirst,
} from "./lease-keys.js";

export function electionMethods(member: Member, options: LeaseOptions): readonly ServiceMethod[] {
  return [
    campaignMethod(member, options),
    proclaimMethod(member, options),
    leaderMethod(member),
    observeMethod(member),
    resignMethod(member),
  ];
}

/** The shared row of the calls that a leader makes with its own key. */
const leading: SharedRow<ProclaimRequest | ResignRequest> = {
  needs: {
    voter: true,
    caller: ({ leader }, identity, { keys }) => {
      if (leader !== undefined) keys.checkDeleteRange(identity, { ...oneKey(leader.key), prevKv: true });
    },
  },
  keys: ({ leader }) => (leader === undefined ? changesKeys() : changesKeys(oneKey(leader.key))),
  effect: "write",
  logged: "changes of keys",
};

const observing: SharedRow<LeaderRequest> = {
  needs: { voter: true, caller: "its keys" },
  keys: ({ name }) => readsKeys(candidates(name)),
  effect: "read",
  logged: "refusals",
};

function notLeader(): Error {
  return new RpcStatus(StatusCode.Unknown, "election: not leader");
}

function campaignMethod(member: Member, options: LeaseOptions): ServiceMethod {
  return unary(ElectionDefinition, "campaign", {
    json: ["election/campaign"],
    ...entering,
    recheck: "request",
    failsAsClient: true,
    handle: async (request, caller, call, renew) => {
      const { name, lease: given, value } = request;
      const lease = await leaseFor(member, given, options, caller);
      const key = candidateKey(name, lease);
      const entered = await enter(member, { key, value, lease }, caller);
      const { createRevision } = entered;
      try {
        if (!entered.isNew && !equalBytes(entered.value, value))
          await proclaim(member, { key, createRevision, lease, value }, caller);
        const leader = { name, key, rev: BigInt(createRevision), lease };
        const whenFirst = waitUntilFirst(member, candidates(name), { key, createRevision }, call, notLeader);
        const elected = whenFirst.then(() => ({ header: generatedHeader(member, entered.revision), leader }));
        const response = await waitOrForward({ call, lease: given }, CampaignResponse, elected);
        renew(request, caller, call);
        return response;
      } catch (error) {
        await leaveQueue(member, key, createRevision);
        throw error;
      }
    },
  });
}

interface Proclamation {
  readonly key: Uint8Array;
  readonly createRevision: Revision;
  readonly lease: LeaseId;
  readonly value: Uint8Array;
}

/** Stores the leader's new value and returns the revision of the change. */
async function proclaim(
  member: Member,
  { key, createRevision, lease, value }: Proclamation,
  caller: Caller,
): Promise<Revision> {
  const result = await ifCreatedAt(member, key, createRevision, { met: putOp(key, value, lease) }, caller);
  if (!result.succeeded) throw notLeader();
  return result.revision;
}

function proclaimMethod(member: Member, options: LeaseOptions): ServiceMethod {
  return unary(ElectionDefinition, "proclaim", {
    json: ["election/proclaim"],
    ...leading,
    recheck: "never",
    failsAsClient: true,
    handle: async ({ leader, value }, caller) => {
      const { key, rev, lease: given } = requireLeaderKey(leader);
      const lease = await leaseFor(member, given, options, caller);
      const revision = await proclaim(
        member,
        { key, createRevision: clampedNumber(rev), lease, value },
        caller,
      );
      return { header: generatedHeader(member, revision) };
    },
  });
}

function resignMethod(member: Member): ServiceMethod {
  return unary(ElectionDefinition, "resign", {
    json: ["election/resign"],
    ...leading,
    recheck: "never",
    failsAsClient: true,
    handle: async ({ leader }, caller) => {
      const { key, rev } = requireLeaderKey(leader);
      // It is no error if the key is already gone.
      const { revision } = await ifCreatedAt(member, key, clampedNumber(rev), { met: deleteOp(key) }, caller);
      return { header: generatedHeader(member, revision) };
    },
  });
}

function requireLeaderKey(leader: LeaderKey | undefined): LeaderKey {
  if (leader === undefined) throw new RpcStatus(StatusCode.Unknown, '"leader" field must be provided');
  return leader;
}

/** A linearizable read. Errors: those of `linearize` and of `admitList`. */
async function findLeader(
  member: Member,
  request: LeaderRequest,
  caller: Caller,
  call: CallContext,
  renew: RecheckCaller<LeaderRequest>,
): Promise<PairAtRevision> {
  await member.requests.linearize(caller);
  const queue = candidates(request.name);
  const read = () => findCandidate(member, queue, call, () => renew(request, caller, call));
  return member.keys.admitList(caller, read, () => member.keys.areLong([{ ...queue, keysOnly: true }]));
}

function leaderMethod(member: Member): ServiceMethod {
  return unary(ElectionDefinition, "leader", {
    json: ["election/leader"],
    ...observing,
    recheck: "never",
    failsAsClient: true,
    handle: async (request, caller, call, renew) => {
      const { pair, revision } = await findLeader(member, request, caller, call, renew);
      if (pair === undefined) throw new RpcStatus(StatusCode.Unknown, "election: no leader");
      return { header: generatedHeader(member, revision), kv: KeyValue.decode(pair) };
    },
  });
}

function observeMethod(member: Member): ServerStreamService<LeaderRequest, LeaderResponse> {
  return {
    kind: "serverStream",
    path: "/v3electionpb.Election/Observe",
    json: ["election/observe"],
    ...observing,
    recheck: "request",
    emptyIfDenied: true,
    failsAsClient: true,
    ...generatedCodec(LeaderRequest, LeaderResponse),
    handle: async (request, caller, call, sink, renew) =>
      new Observation(member, request.name, call, sink).run(
        await findLeader(member, request, caller, call, renew),
      ),
  };
}

/** Sends one client every value that the leaders of a name proclaim, beginning with the current value. */
class Observation {
  private sent: KeyValue | undefined;

  constructor(
    private readonly member: Member,
    private readonly name: Uint8Array,
    private readonly call: CallContext,
    private readonly sink: ResponseSink<LeaderResponse>,
  ) {}

  /** Runs until the client is gone, and then throws RpcStatus Canceled. */
  async run(first: PairAtRevision): Promise<void> {
    const { member, name, call } = this;
    for (let listed = first; ; listed = await findCandidate(member, candidates(name), call)) {
      const { pair, revision } = listed;
      const isPast = revision < member.header().revision;
      try {
        await (pair ? this.follow(KeyValue.decode(pair), revision) : this.waitForCandidate(revision));
      } catch (error) {
        // The client is not to blame for a compaction that has passed a long listing.
        if (!isPast || !isStoreError(error, "Compacted")) throw error;
      }
    }
  }

  /** Waits for the first candidate while there is no leader. */
  private async waitForCandidate(revision: Revision): Promise<void> {
    using reader = this.read(candidates(this.name), revision);
    while (!(await reader.next()).some(isPut));
  }

  /** Sends the leader's value and every change of it, until the leader's key is deleted. */
  private async follow(leader: KeyValue, revision: Revision): Promise<void> {
    using reader = this.read({ key: leader.key, rangeEnd: emptyBytes }, revision);
    await this.send(leader, revision);
    while (true) {
      const events = await reader.next();
      for (const event of events) {
        if (!isPut(event)) return;
        if (event.kv !== undefined) await this.send(event.kv, Number(event.kv.modRevision));
      }
    }
  }

  private read(span: { key: Uint8Array; rangeEnd: Uint8Array }, revision: Revision): KeyEventReader {
    return new KeyEventReader(this.member, [span], revision + 1, this.call);
  }

  private async send(kv: KeyValue, revision: Revision): Promise<void> {
    if (kv.modRevision === this.sent?.modRevision && equalBytes(kv.key, this.sent.key)) return;
    this.sent = { ...kv, key: copyBytes(kv.key), value: emptyBytes };
    if (!this.sink.write({ header: generatedHeader(this.member, revision), kv })) await this.sink.drained();
  }
}

function isPut(event: Event): boolean {
  return event.type === Event_EventType.PUT;
}
