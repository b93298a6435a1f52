/** The protobuf decoders that are not generated: requests, log entries and stored records. */
import { StoreError } from "../../../src/base/etcd/errors.js";
import { ProtoError } from "../../../src/base/protobuf/protowire.js";
import * as leases from "../../../src/core/apply/lease-requests.js";
import { decodeRaftRequest } from "../../../src/core/apply/raft-request.js";
import { decodeLease } from "../../../src/core/lease/lease.js";
import * as kv from "../../../src/core/mvcc/decode.js";
import { decodeKeyValue } from "../../../src/core/mvcc/key-value.js";
import { decodeWatchRequest } from "../../../src/core/mvcc/watch/codec.js";
import * as raft from "../../../src/core/raft/codec.js";
import { schema } from "../../support/schema.js";
import { sampleMessages } from "../samples.js";
import { choose, chosenSeed, type FuzzTarget } from "../target.js";

const decoders = Object.entries<(bytes: Uint8Array) => unknown>({
  "etcdserverpb.RangeRequest": kv.decodeRangeRequest,
  "etcdserverpb.PutRequest": kv.decodePutRequest,
  "etcdserverpb.DeleteRangeRequest": kv.decodeDeleteRangeRequest,
  "etcdserverpb.TxnRequest": kv.decodeTxnRequest,
  "etcdserverpb.CompactionRequest": kv.decodeCompactionRequest,
  "etcdserverpb.WatchRequest": decodeWatchRequest,
  "etcdserverpb.LeaseGrantRequest": leases.decodeLeaseGrant,
  "etcdserverpb.LeaseRevokeRequest": leases.decodeLeaseId,
  "etcdserverpb.LeaseCheckpointRequest": leases.decodeLeaseCheckpoints,
  "etcdserverpb.InternalRaftRequest": decodeRaftRequest,
  "mvccpb.KeyValue": decodeKeyValue,
  "leasepb.Lease": decodeLease,
  "raftpb.HardState": raft.decodeHardState,
  "raftpb.ConfState": raft.decodeConfState,
  "raftpb.ConfChange": raft.decodeConfChange,
  "raftpb.ConfChangeV2": raft.decodeConfChangeV2,
});

export const target: FuzzTarget = {
  seeds: () =>
    decoders.flatMap(([name], at) => {
      const type = schema.getMessage(name);
      if (type === undefined) throw new Error(`the schema has no ${name}`);
      return sampleMessages(type).map((bytes) => chosenSeed(at, bytes));
    }),
  parse(input) {
    const [[, decode], bytes] = choose(decoders, input);
    decode(bytes);
  },
  errors: [ProtoError, StoreError],
};
