/** `-w protobuf`: prints the encoded response message and nothing else. */
import { newMessage } from "../../base/protobuf/new-message.js";
import { bytesFieldSize, ProtoWriter, wireBytes } from "../../base/protobuf/protowire.js";
import {
  AlarmResponse,
  AuthRoleGetResponse,
  AuthRoleListResponse,
  AuthStatusResponse,
  AuthUserAddResponse,
  AuthUserGetResponse,
  AuthUserListResponse,
  DeleteRangeResponse,
  DowngradeResponse,
  MemberAddResponse,
  MemberListResponse,
  MemberPromoteResponse,
  MemberRemoveResponse,
  MemberUpdateResponse,
  MoveLeaderResponse,
  PutResponse,
  RangeResponse,
  ResponseHeader,
  type ResponseOp,
  TxnResponse,
  WatchResponse,
} from "../../gen/etcdserver.js";
import { Event_EventType, type KeyValue } from "../../gen/kv.js";
import type { GeneratedMessage } from "../../http2/grpc/generated-codec.js";
import type { Printable, Render, WatchAnswer } from "./printable.js";

interface Encoder {
  encode(answer: never): { finish(): Uint8Array };
}

/** etcdctl encodes only the header of these responses, because Go's client returns the other fields outside of the message. */
const headerAlone: Encoder = {
  encode: ({ header }: { readonly header: ResponseHeader | undefined }) =>
    ResponseHeader.encode(header ?? newMessage(ResponseHeader)),
};

/** The message for each short answer that has one. */
const messages: Readonly<Partial<Record<Printable["kind"], Encoder>>> = {
  put: PutResponse,
  memberList: MemberListResponse,
  memberAdd: MemberAddResponse,
  memberRemove: MemberRemoveResponse,
  memberUpdate: MemberUpdateResponse,
  memberPromote: MemberPromoteResponse,
  moveLeader: MoveLeaderResponse,
  downgrade: DowngradeResponse,
  alarm: AlarmResponse,
  done: AuthUserAddResponse,
  authStatus: AuthStatusResponse,
  userGet: AuthUserGetResponse,
  userList: AuthUserListResponse,
  roleGet: AuthRoleGetResponse,
  roleList: AuthRoleListResponse,
  leaseGrant: headerAlone,
  leaseKeepAlive: headerAlone,
  leaseTimeToLive: headerAlone,
  leaseList: headerAlone,
};

export const renderProtobuf: Render = (item) => {
  switch (item.kind) {
    case "get":
      return rangeParts(item.response);
    case "del":
      return deleteParts(item.response);
    case "txn":
      return txnParts(item.response);
    case "watch":
      return watchParts(item.answer);
    default: {
      const encoded = "response" in item ? messages[item.kind]?.encode(item.response as never) : undefined;
      return encoded && [encoded.finish()];
    }
  }
};

/** Encodes some fields of a message. Such parts in a row are the message with all of their fields. */
function part<Message extends object>(type: GeneratedMessage<Message>, fields: Partial<Message>): Uint8Array {
  return type.encode(newMessage(type, fields)).finish();
}

/** The field numbers of `RangeResponse.kvs`, `DeleteRangeResponse.prev_kvs`, and so on. */
const fields = { kvs: 2, prevKvs: 3, responses: 3, events: 11 } as const;
const answerFields = { responseRange: 1, responsePut: 2, responseDeleteRange: 3, responseTxn: 4 } as const;

/** Unlike the generated code, this allocates no memory for each pair. */
function writePair(writer: ProtoWriter, field: number, kv: KeyValue | undefined): void {
  if (kv === undefined) return;
  writer.messageField(field, () =>
    writer
      .bytesField(1, kv.key)
      .bigField(2, kv.createRevision)
      .bigField(3, kv.modRevision)
      .bigField(4, kv.version)
      .bytesField(5, kv.value)
      .bigField(6, kv.lease),
  );
}

function* eachWritten<Item>(
  items: readonly Item[],
  write: (writer: ProtoWriter, item: Item) => void,
): Generator<Uint8Array> {
  const writer = new ProtoWriter();
  for (const item of items) {
    write(writer, item);
    yield writer.finish();
    writer.reset();
  }
}

function* rangeParts({ header, kvs, more, count }: RangeResponse): Generator<Uint8Array> {
  yield part(RangeResponse, { header });
  yield* eachWritten(kvs, (writer, kv) => writePair(writer, fields.kvs, kv));
  yield part(RangeResponse, { more, count });
}

function* deleteParts({ header, deleted, prevKvs }: DeleteRangeResponse): Generator<Uint8Array> {
  yield part(DeleteRangeResponse, { header, deleted });
  yield* eachWritten(prevKvs, (writer, kv) => writePair(writer, fields.prevKvs, kv));
}

function* watchParts({ header, compactRevision, canceled, events }: WatchAnswer): Generator<Uint8Array> {
  yield part(WatchResponse, { header, compactRevision, canceled });
  yield* eachWritten(events, (writer, { type, kv, prevKv }) =>
    writer.messageField(fields.events, () => {
      writer.int64Field(1, type === "delete" ? Event_EventType.DELETE : Event_EventType.PUT);
      writePair(writer, 2, kv);
      writePair(writer, 3, prevKv);
    }),
  );
}

function* txnParts({ header, succeeded, responses }: TxnResponse): Generator<Uint8Array> {
  yield part(TxnResponse, { header, succeeded });
  for (const { response } of responses) {
    if (response === undefined) {
      yield fieldStart(fields.responses, 0);
      continue;
    }
    // The length comes first, so the answer is encoded twice.
    const length = answerParts(response).reduce((sum, bytes) => sum + bytes.length, 0);
    yield fieldStart(fields.responses, bytesFieldSize(length));
    yield fieldStart(answerFields[response.$case], length);
    yield* answerParts(response);
  }
}

function fieldStart(field: number, length: number): Uint8Array {
  return new ProtoWriter()
    .varint(field * 8 + wireBytes)
    .varint(length)
    .finish();
}

function answerParts(response: NonNullable<ResponseOp["response"]>): IteratorObject<Uint8Array> {
  switch (response.$case) {
    case "responseRange":
      return rangeParts(response.value);
    case "responsePut":
      return [part(PutResponse, response.value)].values();
    case "responseDeleteRange":
      return deleteParts(response.value);
    case "responseTxn":
      return txnParts(response.value);
  }
}
