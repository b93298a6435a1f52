/** The RPCs of `ports/peer-rpcs.ts` to an etcd member, as requests that etcd answers. */

import type { ClusterId } from "../../base/brand.js";
import { emptyBytes, utf8Bytes } from "../../base/bytes.js";
import { storeError } from "../../base/etcd/errors.js";
import { encodeLeaseId } from "../../core/apply/lease-requests.js";
import { readClusterVersion } from "../../core/membership/cluster-version.js";
import type { AnswerOf, ClusterDirectory, PeerRpc, RequestOf } from "../../core/ports/peer-rpcs.js";
import { LeaseKeepAliveResponse } from "../../gen/etcdserver.js";
import { decodeMemberList } from "../../storage/etcd/etcd-schema.js";
import { readId } from "../peer/introduction.js";
import { rpcCodecs } from "../peer/rpc-codecs.js";
import { type Answer, exchange, type OpenRequest } from "./exchange.js";
import { etcdPaths, promotionRefusals } from "./protocol.js";

interface AskOptions {
  readonly open: OpenRequest;
  readonly url: string;
  readonly timeoutMs: number;
}

interface MemberAskOptions extends AskOptions {
  readonly clusterId: ClusterId;
}

const protobuf = { "Content-Type": "application/protobuf" };

/** Rejects if the peer does not answer in time. Errors: NotCapable if etcd has no such RPC. */
export function askEtcd<Name extends PeerRpc>(
  rpc: Name,
  request: RequestOf<Name>,
  asking: MemberAskOptions,
): Promise<AnswerOf<Name>> {
  const ask: (request: RequestOf<Name>, asking: MemberAskOptions) => Promise<AnswerOf<Name>> = rpcs[rpc];
  return ask(request, asking);
}

const rpcs: {
  readonly [Name in PeerRpc]: (request: RequestOf<Name>, asking: MemberAskOptions) => Promise<AnswerOf<Name>>;
} = {
  // etcd renews one lease in each request.
  renewLeases: (leases, asking) =>
    Promise.all(
      leases.map(async (lease) => {
        const { status, body } = await post(etcdPaths.leases, encodeLeaseId(lease), asking);
        if (status === 404) return "gone";
        return status === 200 ? Number(LeaseKeepAliveResponse.decode(body).TTL) : "notLeader";
      }),
    ),
  leaseTimes: async (request, asking) => {
    const { encodeRequest, decodeAnswer } = rpcCodecs.leaseTimes;
    const { status, body } = await post(etcdPaths.leasesInternal, encodeRequest(request), asking);
    if (status === 404) return "gone";
    if (status !== 200) throw storeError("NotLeader");
    return decodeAnswer(body);
  },
  changeMembers: async ({ change }, asking) => {
    if (change.kind !== "promote") throw storeError("NotCapable");
    const path = `${etcdPaths.promote}${change.id}`;
    const headers = change.token === undefined ? {} : { Authorization: change.token };
    const answer = await send({ method: "POST", path, headers }, emptyBytes, asking);
    const text = answer.body.toString();
    if (answer.status === 200)
      return { kind: "done", changed: { id: change.id, members: decodeMemberList(text) }, index: 0 };
    const refusal = promotionRefusals.find(
      ([, status, reason]) => status === answer.status && text.includes(reason),
    );
    // An etcd member that does not lead asks the leader, and answers for it.
    if (refusal === undefined) throw refused(etcdPaths.promote, answer);
    return { kind: "refused", code: refusal[0] };
  },
  hash: async ({ revision, compactRevision }, asking) => {
    const body = utf8Bytes(JSON.stringify({ revision }));
    const headers = {
      "X-Etcd-Cluster-ID": asking.clusterId.toString(16),
      "Content-Type": "application/json",
    };
    const answer = await send({ method: "GET", path: etcdPaths.hashKv, headers }, body, asking);
    if (answer.status !== 200) throw refused(etcdPaths.hashKv, answer);
    // Go leaves out what is 0.
    const {
      header,
      hash = 0,
      compact_revision = 0,
    } = JSON.parse(answer.body.toString()) as {
      readonly header: { readonly revision?: number };
      readonly hash?: number;
      readonly compact_revision?: number;
    };
    return {
      hash: compact_revision === compactRevision ? hash : undefined,
      compactRevision: compact_revision,
      revision: header.revision ?? 0,
    };
  },
  describe: async (_request, asking) => describeEtcd(asking, await versionsAt(asking)),
  knows: async (id, asking) => (await membersAt(asking)).members.some((member) => member.id === id),
  join: notCapable,
  confirmJoin: notCapable,
  delayExpiry: notCapable,
  sizeFile: notCapable,
  joinFlags: notCapable,
  sessions: notCapable,
  space: notCapable,
  nextStore: notCapable,
  vitals: notCapable,
  clock: async (_request, asking) => {
    const answer = await get(etcdPaths.probing, asking);
    const { Now } = JSON.parse(answer.body.toString()) as { readonly Now?: string };
    const nowMs = Date.parse(Now ?? "");
    if (Number.isNaN(nowMs)) throw refused(etcdPaths.probing, answer);
    return { nowMs };
  },
};

/**
 * What the etcd member at a URL knows of its cluster, for a process that is no member yet. Rejects if none answers there.
 * `etcdRelease`: "3.7.1".
 */
export async function describeByHttp(
  asking: AskOptions,
): Promise<ClusterDirectory & { readonly etcdRelease: string }> {
  const versions = await versionsAt(asking);
  return { ...(await describeEtcd(asking, versions)), etcdRelease: versions.etcdserver };
}

/** Rejects if no member of etcd answers. */
async function versionsAt(asking: AskOptions): Promise<EtcdVersions> {
  const answer = await get(etcdPaths.version, asking);
  const versions = JSON.parse(answer.body.toString()) as Partial<EtcdVersions> & {
    readonly quorate?: string;
  };
  const { etcdserver, etcdcluster = "" } = versions;
  if (versions.quorate !== undefined) throw new Error(`the member at ${asking.url} does not run etcd`);
  if (etcdserver === undefined) throw refused(etcdPaths.version, answer);
  return { etcdserver, etcdcluster };
}

interface EtcdVersions {
  /** "3.7.1" */
  readonly etcdserver: string;
  /** "3.7.0", or "not_decided" */
  readonly etcdcluster: string;
}

async function describeEtcd(
  asking: AskOptions,
  { etcdserver, etcdcluster }: EtcdVersions,
): Promise<ClusterDirectory> {
  return {
    ...(await membersAt(asking)),
    clusterVersion: readClusterVersion(etcdcluster),
    release: readClusterVersion(etcdserver) ?? etcdserver,
    isSettled: true,
    switchedTo: "",
    backups: undefined,
  };
}

async function membersAt(asking: AskOptions): Promise<Pick<ClusterDirectory, "clusterId" | "members">> {
  const answer = await get(etcdPaths.members, asking);
  const clusterId = readId(String(answer.headers["x-etcd-cluster-id"]));
  if (clusterId === undefined) throw refused(etcdPaths.members, answer);
  return { clusterId, members: decodeMemberList(answer.body.toString()) };
}

async function get(path: string, asking: AskOptions): Promise<Answer> {
  const answer = await send({ method: "GET", path, headers: {} }, emptyBytes, asking);
  if (answer.status !== 200) throw refused(path, answer);
  return answer;
}

function post(path: string, body: Uint8Array, asking: AskOptions): Promise<Answer> {
  return send({ method: "POST", path, headers: protobuf }, body, asking);
}

function send(
  head: Parameters<OpenRequest>[1],
  body: Uint8Array,
  { open, url, timeoutMs }: AskOptions,
): Promise<Answer> {
  return exchange(open, url, { ...head, body, timeoutMs });
}

function refused(path: string, { status, body }: Answer): Error {
  return new Error(`${path} answers with status ${status}: ${body.toString("utf8", 0, 200).trim()}`);
}

async function notCapable(): Promise<never> {
  throw storeError("NotCapable");
}
