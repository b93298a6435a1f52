/** `-w protobuf`: prints the encoded response message and nothing else. */
import { newMessage } from "../../base/protobuf/new-message.js";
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
  TxnResponse,
  WatchResponse,
} from "../../gen/etcdserver.js";
import { Event_EventType } from "../../gen/kv.js";
import type { Printable, Render, WatchAnswer } from "./printable.js";

interface Encoder {
  encode(answer: never): { finish(): Uint8Array };
}

/** etcdctl encodes only the header of these responses, because Go's client returns the other fields outside of the message. */
const headerAlone: Encoder = {
  encode: ({ header }: { readonly header: ResponseHeader | undefined }) =>
    ResponseHeader.encode(header ?? newMessage(ResponseHeader)),
};

const watch: Encoder = {
  encode: ({ header, compactRevision, canceled, events }: WatchAnswer) =>
    WatchResponse.encode(
      newMessage(WatchResponse, {
        header,
        compactRevision,
        canceled,
        events: events.map(({ type, kv, prevKv }) => ({
          type: type === "delete" ? Event_EventType.DELETE : Event_EventType.PUT,
          kv,
          prevKv,
        })),
      }),
    ),
};

/** The message for each answer that has one. */
const messages: Readonly<Partial<Record<Printable["kind"], Encoder>>> = {
  get: RangeResponse,
  put: PutResponse,
  del: DeleteRangeResponse,
  txn: TxnResponse,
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
  watch,
  leaseGrant: headerAlone,
  leaseKeepAlive: headerAlone,
  leaseTimeToLive: headerAlone,
  leaseList: headerAlone,
};

export const renderProtobuf: Render = (item) => {
  const answer = "response" in item ? item.response : "answer" in item ? item.answer : undefined;
  return messages[item.kind]?.encode(answer as never).finish();
};
