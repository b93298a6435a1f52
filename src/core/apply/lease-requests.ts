/** The requests about leases as the log carries them (package etcdserverpb). All decoders throw ProtoError. */
import type { LeaseId } from "../../base/brand.js";
import { field, messageReader } from "../../base/protobuf/message-reader.js";
import { ProtoReader, ProtoWriter } from "../../base/protobuf/protowire.js";
import type { LeaseCheckpoint } from "../lease/checkpoints.js";

interface LeaseGrant {
  /** Signed; 0: the server is to choose. */
  readonly id: LeaseId;
  readonly ttlSeconds: number;
}

export function encodeLeaseGrant({ id, ttlSeconds }: LeaseGrant): Uint8Array {
  return new ProtoWriter(32).int64Field(1, ttlSeconds).bigField(2, id).finish();
}

const readLeaseGrant = messageReader<LeaseGrant>({ ttlSeconds: field.int64(1), id: field.int64Big(2) });

export function decodeLeaseGrant(bytes: Uint8Array): LeaseGrant {
  return readLeaseGrant(new ProtoReader(bytes));
}

const idField = 1;

/** LeaseRevokeRequest, LeaseKeepAliveRequest, LeaseStatus: a lease id and nothing else. */
export function encodeLeaseId(id: LeaseId): Uint8Array {
  return new ProtoWriter(16).bigField(idField, id).finish();
}

const readLeaseId = messageReader<{ readonly id: LeaseId }>({ id: field.int64Big(idField) });

export function decodeLeaseId(bytes: Uint8Array, start = 0, end = bytes.length): LeaseId {
  return readLeaseId(new ProtoReader(bytes, start, end)).id;
}

const checkpointsField = 1;
const remainingField = 2;

/** LeaseCheckpointRequest */
export function encodeLeaseCheckpoints(checkpoints: readonly LeaseCheckpoint[]): Uint8Array {
  const writer = new ProtoWriter(16 + checkpoints.length * 20);
  for (const { id, remainingSeconds } of checkpoints) {
    writer.messageField(checkpointsField, (item) =>
      item.bigField(idField, id).int64Field(remainingField, remainingSeconds),
    );
  }
  return writer.finish();
}

const readLeaseCheckpoints = messageReader<{ readonly checkpoints: readonly LeaseCheckpoint[] }>({
  checkpoints: field.list(
    checkpointsField,
    messageReader<LeaseCheckpoint>({
      id: field.int64Big(idField),
      remainingSeconds: field.int64(remainingField),
    }),
  ),
});

export function decodeLeaseCheckpoints(bytes: Uint8Array): readonly LeaseCheckpoint[] {
  return readLeaseCheckpoints(new ProtoReader(bytes)).checkpoints;
}
