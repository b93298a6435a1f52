/** What etcd members ask on the peer port, beside Raft's messages (etcd: etcdhttp, leasehttp). Texts and statuses are etcd's. */

import type { ClusterId, MemberId, Revision } from "../../base/brand.js";
import { utf8Text } from "../../base/bytes.js";
import { isStoreError } from "../../base/etcd/errors.js";
import { sleepAt } from "../../base/etcd/failpoint.js";
import { etcdVersion, clusterVersion as newestVersion, quorateVersion } from "../../base/etcd/version.js";
import { limits } from "../../base/limits.js";
import { decodeLeaseId } from "../../core/apply/lease-requests.js";
import type { MemberRecord } from "../../core/membership/member-record.js";
import type { PeerAnswers } from "../../core/ports/peer-rpcs.js";
import { LeaseKeepAliveResponse } from "../../gen/etcdserver.js";
import { respond } from "../../http2/http/respond.js";
import type { HttpRequest, HttpResponse } from "../../http2/server/server-contract.js";
import { encodeMemberJson } from "../../storage/etcd/etcd-schema.js";
import { rpcCodecs } from "../peer/rpc-codecs.js";
import { readWhole } from "./exchange.js";
import { etcdPaths, HttpRefusal, promotionRefusals, readCaller } from "./protocol.js";

export interface EtcdEndpointDeps {
  readonly clusterId: ClusterId;
  readonly answers: PeerAnswers;
  readonly hashKv: (
    revision: Revision,
    asker: { onCancel(listener: () => void): void },
  ) => Promise<{
    readonly hash: number;
    readonly compactRevision: Revision;
    readonly hashRevision: Revision;
  }>;
  readonly revision: () => Revision;
  /** Bytes of the store, and of one that is being received. */
  readonly storedBytes: () => number;
  /** Promotes a learner for a client of another member. `token` is the client's. Throws StoreError. */
  readonly promote: (id: MemberId, token: string | undefined) => Promise<readonly MemberRecord[]>;
  /** The target version, after a linearizable read. Undefined: no downgrade is under way. */
  readonly downgradeTarget: () => Promise<string | undefined>;
}

type Endpoint = (
  request: HttpRequest,
  response: HttpResponse,
  deps: EtcdEndpointDeps,
) => Promise<void> | void;

const leaseNotFound = (): HttpRefusal => new HttpRefusal(404, "lease not found");
const protobuf = "application/protobuf";

const tellTime: Endpoint = async (_request, response, deps) => {
  const now = new Date((await deps.answers.clock(undefined, limits.peerAnswerMsMax)).nowMs);
  respond(response, 200, "application/json", `{"OK":true,"Now":"${now.toISOString()}"}\n`);
};

const listMembers: Endpoint = async (_request, response, deps) => {
  const { members } = await deps.answers.describe(undefined, limits.peerAnswerMsMax);
  respondMembers(response, members);
};

const promoteLearner: Endpoint = async (request, response, deps) => {
  const id = request.url!.slice(etcdPaths.promote.length);
  if (!/^\d{1,20}$/.test(id)) throw new HttpRefusal(404, `member ${id} not found in cluster`);
  try {
    respondMembers(response, await deps.promote(BigInt(id), request.headers.authorization));
  } catch (error) {
    const refusal = promotionRefusals.find(([code]) => isStoreError(error, code));
    throw refusal === undefined ? error : new HttpRefusal(refusal[1], refusal[2]);
  }
};

function respondMembers(response: HttpResponse, members: readonly MemberRecord[]): void {
  const texts = members.map((member) => utf8Text(encodeMemberJson(member)));
  respond(response, 200, "application/json", `[${texts.join()}]\n`);
}

const hashKeys: Endpoint = async (request, response, deps) => {
  const { clusterId } = readCaller(request.headers);
  if (clusterId !== undefined && clusterId !== deps.clusterId)
    throw new HttpRefusal(412, "cluster ID mismatch");
  const query = JSON.parse((await readBody(request)).toString()) as { readonly revision?: number };
  try {
    const { hash, compactRevision, hashRevision } = await deps.hashKv(query.revision ?? 0, {
      onCancel: (listener) => response.once("close", listener),
    });
    const fields = { hash, compact_revision: compactRevision, hash_revision: hashRevision };
    respond(
      response,
      200,
      "application/json",
      JSON.stringify({ header: { revision: deps.revision() }, ...fields }),
    );
  } catch (error) {
    const text = hashErrors.find(([code]) => isStoreError(error, code))?.[1];
    throw text === undefined ? error : new HttpRefusal(400, text);
  }
};

const hashErrors = [
  ["Compacted", "mvcc: required revision has been compacted"],
  ["FutureRev", "mvcc: required revision is a future revision"],
] as const;

const renewLease: Endpoint = async (request, response, deps) => {
  const lease = decodeLeaseId(await readBody(request));
  await sleepAt("beforeServeHTTPLeaseRenew");
  const [outcome] = await deps.answers.renewLeases([lease], limits.peerAnswerMsMax);
  if (outcome === "gone") throw leaseNotFound();
  if (typeof outcome !== "number") throw new HttpRefusal(400, "not a primary lessor");
  const answer = { header: undefined, ID: lease, TTL: BigInt(outcome) };
  respond(response, 200, protobuf, LeaseKeepAliveResponse.encode(answer).finish());
};

const tellLeaseTimes: Endpoint = async (request, response, deps) => {
  const { decodeRequest, encodeAnswer } = rpcCodecs.leaseTimes;
  const query = decodeRequest(await readBody(request));
  const times = await deps.answers.leaseTimes(query, limits.peerAnswerMsMax);
  if (times === "gone") throw leaseNotFound();
  respond(response, 200, protobuf, encodeAnswer(times, query));
};

const tellDowngrade: Endpoint = async (_request, response, deps) => {
  respond(response, 200, "text/plain", String((await deps.downgradeTarget()) !== undefined));
};

const tellVersion: Endpoint = async (_request, response, deps) => {
  const { clusterVersion, release } = await deps.answers.describe(undefined, limits.peerAnswerMsMax);
  const versions = {
    // The leader raises the cluster version to the lowest of all members.
    etcdserver: release === newestVersion ? etcdVersion : release,
    etcdcluster: clusterVersion ?? "not_decided",
    storage: clusterVersion ?? "unknown",
    // Tells the other members that this one is no etcd. etcd ignores it.
    quorate: quorateVersion,
    // Shows `quorate takeover` how much of the data a new member has.
    storedBytes: deps.storedBytes(),
  };
  respond(response, 200, "application/json", JSON.stringify(versions));
};

export const etcdRoutes: readonly (readonly [path: string, method: "GET" | "POST", Endpoint])[] = [
  [etcdPaths.probing, "GET", tellTime],
  [etcdPaths.members, "GET", listMembers],
  [etcdPaths.promote, "POST", promoteLearner],
  [etcdPaths.hashKv, "GET", hashKeys],
  [etcdPaths.leases, "POST", renewLease],
  [etcdPaths.leasesInternal, "POST", tellLeaseTimes],
  [etcdPaths.downgrade, "GET", tellDowngrade],
  [etcdPaths.version, "GET", tellVersion],
];

function readBody(request: HttpRequest): Promise<Buffer> {
  return readWhole(request, limits.peerRpcBytesMax);
}
