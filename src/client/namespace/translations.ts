/**
 * Where the requests and responses of each call have keys. The proxy finds them in encoded messages through the schema, which the client
 * does not load. A test checks that both translate the same messages.
 */
import type { KeyPrefix } from "../../base/key-prefix.js";
import type { MethodPath } from "../../gen/descriptors.js";
import type { CampaignResponse, LeaderKey, LeaderResponse } from "../../gen/election.js";
import type {
  DeleteRangeResponse,
  LeaseTimeToLiveResponse,
  PutResponse,
  RangeResponse,
  RangeStreamResponse,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
  WatchRequest,
  WatchResponse,
} from "../../gen/etcdserver.js";
import type { KeyValue } from "../../gen/kv.js";
import type { KeyListRequest, KeyListResponse } from "../../gen/quorate.js";
import type { KeyRange } from "../bytes.js";

interface Translation<Request, Response> {
  /** Returns a copy with the keys of the store. The caller may use its own request again, also in another namespace. */
  request?(prefix: KeyPrefix, request: Request): Request;
  /** Removes the prefix from the keys of a response that was just decoded. */
  response?(prefix: KeyPrefix, response: Response): void;
}

function withKey<Request extends { readonly key: Uint8Array }>(prefix: KeyPrefix, request: Request): Request {
  return { ...request, key: prefix.key(request.key) };
}

function withRange<Request extends KeyRange>(prefix: KeyPrefix, request: Request): Request {
  return { ...request, key: prefix.key(request.key), rangeEnd: prefix.rangeEnd(request.rangeEnd) };
}

function withName(prefix: KeyPrefix, request: { readonly name: Uint8Array }) {
  return { ...request, name: prefix.before(request.name) };
}

function withLeader(prefix: KeyPrefix, request: { readonly leader: LeaderKey | undefined }) {
  const { leader } = request;
  return { ...request, leader: leader && { ...withKey(prefix, leader), name: prefix.before(leader.name) } };
}

function withTxn(prefix: KeyPrefix, { compare, success, failure }: TxnRequest): TxnRequest {
  return {
    compare: compare.map((one) => withRange(prefix, one)),
    success: success.map((one) => withOperation(prefix, one)),
    failure: failure.map((one) => withOperation(prefix, one)),
  };
}

function withOperation(prefix: KeyPrefix, { request }: RequestOp): RequestOp {
  switch (request?.$case) {
    case "requestRange":
      return { request: { ...request, value: withRange(prefix, request.value) } };
    case "requestPut":
      return { request: { ...request, value: withKey(prefix, request.value) } };
    case "requestDeleteRange":
      return { request: { ...request, value: withRange(prefix, request.value) } };
    case "requestTxn":
      return { request: { ...request, value: withTxn(prefix, request.value) } };
    case undefined:
      return { request };
  }
}

function withWatch(prefix: KeyPrefix, request: WatchRequest): WatchRequest {
  const { requestUnion } = request;
  if (requestUnion?.$case !== "createRequest") return request;
  const { key, rangeEnd } = requestUnion.value;
  const value = { ...requestUnion.value, key: prefix.firstKey(key), rangeEnd: prefix.rangeEnd(rangeEnd) };
  return { requestUnion: { ...requestUnion, value } };
}

function withList(prefix: KeyPrefix, request: KeyListRequest): KeyListRequest {
  return { ...request, prefix: prefix.before(request.prefix), from: prefix.firstKey(request.from) };
}

/** A response has only keys that its request asked for, so they begin with the prefix. */
function seen(prefix: KeyPrefix, key: Uint8Array): Uint8Array {
  return key.subarray(prefix.bytes.length);
}

function stripKey(prefix: KeyPrefix, holder: Pick<KeyValue, "key"> | undefined): void {
  if (holder !== undefined) holder.key = seen(prefix, holder.key);
}

function stripRange(prefix: KeyPrefix, response: RangeResponse | undefined): void {
  for (const kv of response?.kvs ?? []) stripKey(prefix, kv);
}

function stripChunk(prefix: KeyPrefix, { rangeResponse }: RangeStreamResponse): void {
  stripRange(prefix, rangeResponse);
}

function stripPut(prefix: KeyPrefix, { prevKv }: PutResponse): void {
  stripKey(prefix, prevKv);
}

function stripDelete(prefix: KeyPrefix, { prevKvs }: DeleteRangeResponse): void {
  for (const kv of prevKvs) stripKey(prefix, kv);
}

function stripTxn(prefix: KeyPrefix, { responses }: TxnResponse): void {
  for (const one of responses) stripOperation(prefix, one);
}

function stripOperation(prefix: KeyPrefix, { response }: ResponseOp): void {
  if (response?.$case === "responseRange") stripRange(prefix, response.value);
  else if (response?.$case === "responsePut") stripPut(prefix, response.value);
  else if (response?.$case === "responseDeleteRange") stripDelete(prefix, response.value);
  else if (response !== undefined) stripTxn(prefix, response.value);
}

function stripEvents(prefix: KeyPrefix, { events }: WatchResponse): void {
  for (const { kv, prevKv } of events) {
    stripKey(prefix, kv);
    stripKey(prefix, prevKv);
  }
}

/** A lease can also have keys outside of the namespace. The list stays the same object, because it has a method for JSON. */
function stripLease(prefix: KeyPrefix, { keys }: LeaseTimeToLiveResponse): void {
  for (const key of keys.splice(0)) {
    const own = prefix.strip(key);
    if (own !== undefined && own.length > 0) keys.push(own);
  }
}

function stripCampaign(prefix: KeyPrefix, { leader }: CampaignResponse): void {
  stripKey(prefix, leader);
  if (leader !== undefined) leader.name = seen(prefix, leader.name);
}

function stripLeader(prefix: KeyPrefix, { kv }: LeaderResponse): void {
  stripKey(prefix, kv);
}

function stripList(prefix: KeyPrefix, { entries, total }: KeyListResponse): void {
  for (const entry of [...entries, total]) if (entry !== undefined) entry.name = seen(prefix, entry.name);
}

/** Other calls have no keys, or those of the whole cluster, as permissions and limits do. */
export const translations: { readonly [Path in MethodPath]?: Translation<unknown, unknown> } = {
  "/etcdserverpb.KV/Range": { request: withRange<KeyRange>, response: stripRange },
  "/etcdserverpb.KV/RangeStream": { request: withRange<KeyRange>, response: stripChunk },
  "/etcdserverpb.KV/Put": { request: withKey<Pick<KeyValue, "key">>, response: stripPut },
  "/etcdserverpb.KV/DeleteRange": { request: withRange<KeyRange>, response: stripDelete },
  "/etcdserverpb.KV/Txn": { request: withTxn, response: stripTxn },
  "/etcdserverpb.Watch/Watch": { request: withWatch, response: stripEvents },
  "/etcdserverpb.Lease/LeaseTimeToLive": { response: stripLease },
  "/v3lockpb.Lock/Lock": { request: withName, response: stripKey },
  "/v3lockpb.Lock/Unlock": { request: withKey<Pick<KeyValue, "key">> },
  "/v3electionpb.Election/Campaign": { request: withName, response: stripCampaign },
  "/v3electionpb.Election/Proclaim": { request: withLeader },
  "/v3electionpb.Election/Leader": { request: withName, response: stripLeader },
  "/v3electionpb.Election/Observe": { request: withName, response: stripLeader },
  "/v3electionpb.Election/Resign": { request: withLeader },
  "/quorate.v1.Keys/KeyList": { request: withList, response: stripList },
};
