// Written by proto/descriptors.mjs from proto/. Do not edit.

/** Of every call in proto/: a path with a typing error does not compile. */
export type MethodPath =
  | "/etcdserverpb.KV/Range"
  | "/etcdserverpb.KV/RangeStream"
  | "/etcdserverpb.KV/Put"
  | "/etcdserverpb.KV/DeleteRange"
  | "/etcdserverpb.KV/Txn"
  | "/etcdserverpb.KV/Compact"
  | "/etcdserverpb.Watch/Watch"
  | "/etcdserverpb.Lease/LeaseGrant"
  | "/etcdserverpb.Lease/LeaseRevoke"
  | "/etcdserverpb.Lease/LeaseKeepAlive"
  | "/etcdserverpb.Lease/LeaseTimeToLive"
  | "/etcdserverpb.Lease/LeaseLeases"
  | "/etcdserverpb.Cluster/MemberAdd"
  | "/etcdserverpb.Cluster/MemberRemove"
  | "/etcdserverpb.Cluster/MemberUpdate"
  | "/etcdserverpb.Cluster/MemberList"
  | "/etcdserverpb.Cluster/MemberPromote"
  | "/etcdserverpb.Maintenance/Alarm"
  | "/etcdserverpb.Maintenance/Status"
  | "/etcdserverpb.Maintenance/Defragment"
  | "/etcdserverpb.Maintenance/Hash"
  | "/etcdserverpb.Maintenance/HashKV"
  | "/etcdserverpb.Maintenance/Snapshot"
  | "/etcdserverpb.Maintenance/MoveLeader"
  | "/etcdserverpb.Maintenance/Downgrade"
  | "/etcdserverpb.Auth/AuthEnable"
  | "/etcdserverpb.Auth/AuthDisable"
  | "/etcdserverpb.Auth/AuthStatus"
  | "/etcdserverpb.Auth/Authenticate"
  | "/etcdserverpb.Auth/UserAdd"
  | "/etcdserverpb.Auth/UserGet"
  | "/etcdserverpb.Auth/UserList"
  | "/etcdserverpb.Auth/UserDelete"
  | "/etcdserverpb.Auth/UserChangePassword"
  | "/etcdserverpb.Auth/UserGrantRole"
  | "/etcdserverpb.Auth/UserRevokeRole"
  | "/etcdserverpb.Auth/RoleAdd"
  | "/etcdserverpb.Auth/RoleGet"
  | "/etcdserverpb.Auth/RoleList"
  | "/etcdserverpb.Auth/RoleDelete"
  | "/etcdserverpb.Auth/RoleGrantPermission"
  | "/etcdserverpb.Auth/RoleRevokePermission"
  | "/v3electionpb.Election/Campaign"
  | "/v3electionpb.Election/Proclaim"
  | "/v3electionpb.Election/Leader"
  | "/v3electionpb.Election/Observe"
  | "/v3electionpb.Election/Resign"
  | "/grpc.health.v1.Health/Check"
  | "/grpc.health.v1.Health/List"
  | "/grpc.health.v1.Health/Watch"
  | "/v3lockpb.Lock/Lock"
  | "/v3lockpb.Lock/Unlock"
  | "/quorate.peer.v1.Peers/Raft"
  | "/quorate.peer.v1.Peers/Image"
  | "/quorate.peer.v1.Peers/Relay"
  | "/quorate.peer.v1.Peers/Echo"
  | "/quorate.peer.v1.Peers/RenewLeases"
  | "/quorate.peer.v1.Peers/LeaseTimes"
  | "/quorate.peer.v1.Peers/ChangeMembers"
  | "/quorate.peer.v1.Peers/Hash"
  | "/quorate.peer.v1.Peers/Describe"
  | "/quorate.peer.v1.Peers/Knows"
  | "/quorate.peer.v1.Peers/Clock"
  | "/quorate.peer.v1.Peers/Vitals"
  | "/quorate.peer.v1.Peers/NextStore"
  | "/quorate.peer.v1.Peers/CallerKey"
  | "/quorate.peer.v1.Peers/Join"
  | "/quorate.peer.v1.Peers/ConfirmJoin"
  | "/quorate.peer.v1.Peers/SizeFile"
  | "/quorate.v1.Cluster/MemberAddPlanned"
  | "/quorate.v1.Cluster/MemberReplace"
  | "/quorate.v1.Cluster/MemberRepair"
  | "/quorate.v1.Keys/KeyList"
  | "/quorate.v1.Limits/LimitSet"
  | "/quorate.v1.Limits/LimitList"
  | "/quorate.v1.Records/AuditSearch"
  | "/quorate.v1.Records/SlowRequests"
  | "/quorate.v1.Load/MemberLoad"
  | "/quorate.v1.Standby/StandbyFollow"
  | "/quorate.v1.Standby/StandbyTake"
  | "/quorate.v1.Standby/StandbyHandOver"
  | "/quorate.v1.Standby/StandbyStatus"
  | "/quorate.v1.Standby/StandbyPromote"
  | "/quorate.v1.Standby/StandbyBegin"
  | "/quorate.v1.Standby/StandbyConfirm"
  | "/quorate.v1.Standby/StandbyWait"
  | "/quorate.v1.Standby/StandbyFence"
  | "/quorate.v1.Standby/StandbyTokenUser"
  | "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo"
  | "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo"
  | "/quorate.v1.Timelines/TimelineCheck";

export interface ListedMethod {
  readonly path: MethodPath;
  readonly kind: "unary" | "serverStream" | "bidi";
}

export interface FileDescriptor {
  readonly name: string;
  readonly dependencies: readonly string[];
  readonly methods: readonly ListedMethod[];
  readonly symbols: readonly string[];
  /** google.protobuf.FileDescriptorProto */
  readonly base64: string;
}

export const fileDescriptors: readonly FileDescriptor[] = [
  {
    "name": "auth.proto",
    "dependencies": [],
    "methods": [],
    "symbols": [
      "authpb.UserAddOptions",
      "authpb.User",
      "authpb.Permission",
      "authpb.Permission.Type",
      "authpb.Role"
    ],
    "base64": "CgphdXRoLnByb3RvEgZhdXRocGIiMQoOVXNlckFkZE9wdGlvbnMSHwoLbm9fcGFzc3dvcmQYASABKAhSCm5vUGFzc3dvcmQifgoEVXNlchISCgRuYW1lGAEgASgMUgRuYW1lEhoKCHBhc3N3b3JkGAIgASgMUghwYXNzd29yZBIUCgVyb2xlcxgDIAMoCVIFcm9sZXMSMAoHb3B0aW9ucxgEIAEoCzIWLmF1dGhwYi5Vc2VyQWRkT3B0aW9uc1IHb3B0aW9ucyKcAQoKUGVybWlzc2lvbhIzCghwZXJtVHlwZRgBIAEoDjIXLmF1dGhwYi5QZXJtaXNzaW9uLlR5cGVSCHBlcm1UeXBlEhAKA2tleRgCIAEoDFIDa2V5EhsKCXJhbmdlX2VuZBgDIAEoDFIIcmFuZ2VFbmQiKgoEVHlwZRIICgRSRUFEEAASCQoFV1JJVEUQARINCglSRUFEV1JJVEUQAiJUCgRSb2xlEhIKBG5hbWUYASABKAxSBG5hbWUSOAoNa2V5UGVybWlzc2lvbhgCIAMoCzISLmF1dGhwYi5QZXJtaXNzaW9uUg1rZXlQZXJtaXNzaW9uYgZwcm90bzPS9gMECAAYAA=="
  },
  {
    "name": "membership.proto",
    "dependencies": [],
    "methods": [],
    "symbols": [
      "membershippb.RaftAttributes",
      "membershippb.Attributes",
      "membershippb.Member",
      "membershippb.ClusterVersionSetRequest",
      "membershippb.ClusterMemberAttrSetRequest",
      "membershippb.DowngradeInfoSetRequest"
    ],
    "base64": "ChBtZW1iZXJzaGlwLnByb3RvEgxtZW1iZXJzaGlwcGIiTAoOUmFmdEF0dHJpYnV0ZXMSGwoJcGVlcl91cmxzGAEgAygJUghwZWVyVXJscxIdCgppc19sZWFybmVyGAIgASgIUglpc0xlYXJuZXIiQQoKQXR0cmlidXRlcxISCgRuYW1lGAEgASgJUgRuYW1lEh8KC2NsaWVudF91cmxzGAIgAygJUgpjbGllbnRVcmxzIqYBCgZNZW1iZXISDgoCSUQYASABKARSAklEEkUKD3JhZnRfYXR0cmlidXRlcxgCIAEoCzIcLm1lbWJlcnNoaXBwYi5SYWZ0QXR0cmlidXRlc1IOcmFmdEF0dHJpYnV0ZXMSRQoRbWVtYmVyX2F0dHJpYnV0ZXMYAyABKAsyGC5tZW1iZXJzaGlwcGIuQXR0cmlidXRlc1IQbWVtYmVyQXR0cmlidXRlcyIsChhDbHVzdGVyVmVyc2lvblNldFJlcXVlc3QSEAoDdmVyGAEgASgJUgN2ZXIigQEKG0NsdXN0ZXJNZW1iZXJBdHRyU2V0UmVxdWVzdBIbCgltZW1iZXJfSUQYASABKARSCG1lbWJlcklEEkUKEW1lbWJlcl9hdHRyaWJ1dGVzGAIgASgLMhgubWVtYmVyc2hpcHBiLkF0dHJpYnV0ZXNSEG1lbWJlckF0dHJpYnV0ZXMiRQoXRG93bmdyYWRlSW5mb1NldFJlcXVlc3QSGAoHZW5hYmxlZBgBIAEoCFIHZW5hYmxlZBIQCgN2ZXIYAiABKAlSA3ZlcmIGcHJvdG8z0vYDBAgAGAA="
  },
  {
    "name": "kv.proto",
    "dependencies": [],
    "methods": [],
    "symbols": [
      "mvccpb.KeyValue",
      "mvccpb.Event",
      "mvccpb.Event.EventType"
    ],
    "base64": "Cghrdi5wcm90bxIGbXZjY3BiIq4BCghLZXlWYWx1ZRIQCgNrZXkYASABKAxSA2tleRInCg9jcmVhdGVfcmV2aXNpb24YAiABKANSDmNyZWF0ZVJldmlzaW9uEiEKDG1vZF9yZXZpc2lvbhgDIAEoA1ILbW9kUmV2aXNpb24SGAoHdmVyc2lvbhgEIAEoA1IHdmVyc2lvbhIUCgV2YWx1ZRgFIAEoDFIFdmFsdWUSFAoFbGVhc2UYBiABKANSBWxlYXNlIqMBCgVFdmVudBIrCgR0eXBlGAEgASgOMhcubXZjY3BiLkV2ZW50LkV2ZW50VHlwZVIEdHlwZRIgCgJrdhgCIAEoCzIQLm12Y2NwYi5LZXlWYWx1ZVICa3YSKQoHcHJldl9rdhgDIAEoCzIQLm12Y2NwYi5LZXlWYWx1ZVIGcHJldkt2IiAKCUV2ZW50VHlwZRIHCgNQVVQQABIKCgZERUxFVEUQAWIGcHJvdG8z0vYDBAgAGAA="
  },
  {
    "name": "trouble.proto",
    "dependencies": [],
    "methods": [],
    "symbols": [
      "quorate.v1.Trouble",
      "quorate.v1.DataConflict",
      "quorate.v1.Degraded",
      "quorate.v1.OtherPlace",
      "quorate.v1.SavedWrites"
    ],
    "base64": "Cg10cm91YmxlLnByb3RvEgpxdW9yYXRlLnYxIuYFCgdUcm91YmxlEhYKBWFwYXJ0GAEgASgJSABSBWFwYXJ0EhgKBmJhY2t1cBgCIAEoCUgAUgZiYWNrdXASLgoFcml2YWwYAyABKAsyFi5xdW9yYXRlLnYxLk90aGVyUGxhY2VIAFIFcml2YWwSMgoHc3RhbmRieRgEIAEoCzIWLnF1b3JhdGUudjEuT3RoZXJQbGFjZUgAUgdzdGFuZGJ5EjYKCWZvbGxvd2luZxgFIAEoCzIWLnF1b3JhdGUudjEuT3RoZXJQbGFjZUgAUglmb2xsb3dpbmcSNgoJc3VjY2Vzc29yGAYgASgLMhYucXVvcmF0ZS52MS5PdGhlclBsYWNlSABSCXN1Y2Nlc3NvchIvCgVzYXZlZBgHIAEoCzIXLnF1b3JhdGUudjEuU2F2ZWRXcml0ZXNIAFIFc2F2ZWQSFAoEZmxhZxgIIAEoCUgAUgRmbGFnEjIKCGRlZ3JhZGVkGAkgASgLMhQucXVvcmF0ZS52MS5EZWdyYWRlZEgAUghkZWdyYWRlZBI2CghzdXJ2aXZvchgKIAEoCzIYLnF1b3JhdGUudjEuRGF0YUNvbmZsaWN0SABSCHN1cnZpdm9yEjQKB2ZvcmVpZ24YCyABKAsyGC5xdW9yYXRlLnYxLkRhdGFDb25mbGljdEgAUgdmb3JlaWduEhgKBmZlbmNlZBgUIAEoCUgAUgZmZW5jZWQSOgoLdW5yZWFjaGFibGUYFSABKAsyFi5xdW9yYXRlLnYxLk90aGVyUGxhY2VIAFILdW5yZWFjaGFibGUSLgoFbG9naW4YFiABKAsyFi5xdW9yYXRlLnYxLk90aGVyUGxhY2VIAFIFbG9naW4SLgoFY2xvY2sYFyABKAsyFi5xdW9yYXRlLnYxLk90aGVyUGxhY2VIAFIFY2xvY2sSLgoFcXVvdGEYGCABKAsyFi5xdW9yYXRlLnYxLk90aGVyUGxhY2VIAFIFcXVvdGFCBgoEa2luZCJSCgxEYXRhQ29uZmxpY3QSFgoGbWVtYmVyGAEgASgJUgZtZW1iZXISEgoEdGV4dBgCIAEoCVIEdGV4dBIWCgZhZHZpY2UYAyABKAlSBmFkdmljZSJFCghEZWdyYWRlZBIWCgZyZWFzb24YASABKAlSBnJlYXNvbhIhCgxpc19taXRpZ2F0ZWQYAiABKAhSC2lzTWl0aWdhdGVkIkAKCk90aGVyUGxhY2USHAoJZW5kcG9pbnRzGAEgAygJUgllbmRwb2ludHMSFAoFc3RhdGUYAiABKAlSBXN0YXRlIjcKC1NhdmVkV3JpdGVzEhIKBGZpbGUYASABKAlSBGZpbGUSFAoFY291bnQYAiABKAFSBWNvdW50YgZwcm90bzPS9gMECAAYAA=="
  },
  {
    "name": "etcdserver.proto",
    "dependencies": [
      "auth.proto",
      "membership.proto",
      "kv.proto",
      "trouble.proto"
    ],
    "methods": [
      {
        "path": "/etcdserverpb.KV/Range",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.KV/RangeStream",
        "kind": "serverStream"
      },
      {
        "path": "/etcdserverpb.KV/Put",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.KV/DeleteRange",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.KV/Txn",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.KV/Compact",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Watch/Watch",
        "kind": "bidi"
      },
      {
        "path": "/etcdserverpb.Lease/LeaseGrant",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Lease/LeaseRevoke",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Lease/LeaseKeepAlive",
        "kind": "bidi"
      },
      {
        "path": "/etcdserverpb.Lease/LeaseTimeToLive",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Lease/LeaseLeases",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Cluster/MemberAdd",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Cluster/MemberRemove",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Cluster/MemberUpdate",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Cluster/MemberList",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Cluster/MemberPromote",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Maintenance/Alarm",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Maintenance/Status",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Maintenance/Defragment",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Maintenance/Hash",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Maintenance/HashKV",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Maintenance/Snapshot",
        "kind": "serverStream"
      },
      {
        "path": "/etcdserverpb.Maintenance/MoveLeader",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Maintenance/Downgrade",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/AuthEnable",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/AuthDisable",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/AuthStatus",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/Authenticate",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/UserAdd",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/UserGet",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/UserList",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/UserDelete",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/UserChangePassword",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/UserGrantRole",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/UserRevokeRole",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/RoleAdd",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/RoleGet",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/RoleList",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/RoleDelete",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/RoleGrantPermission",
        "kind": "unary"
      },
      {
        "path": "/etcdserverpb.Auth/RoleRevokePermission",
        "kind": "unary"
      }
    ],
    "symbols": [
      "etcdserverpb.ResponseHeader",
      "etcdserverpb.RangeRequest",
      "etcdserverpb.RangeRequest.SortOrder",
      "etcdserverpb.RangeRequest.SortTarget",
      "etcdserverpb.RangeResponse",
      "etcdserverpb.PutRequest",
      "etcdserverpb.PutResponse",
      "etcdserverpb.DeleteRangeRequest",
      "etcdserverpb.DeleteRangeResponse",
      "etcdserverpb.RequestOp",
      "etcdserverpb.ResponseOp",
      "etcdserverpb.Compare",
      "etcdserverpb.Compare.CompareResult",
      "etcdserverpb.Compare.CompareTarget",
      "etcdserverpb.TxnRequest",
      "etcdserverpb.TxnResponse",
      "etcdserverpb.CompactionRequest",
      "etcdserverpb.CompactionResponse",
      "etcdserverpb.HashKVRequest",
      "etcdserverpb.HashKVResponse",
      "etcdserverpb.HashResponse",
      "etcdserverpb.SnapshotResponse",
      "etcdserverpb.WatchRequest",
      "etcdserverpb.WatchCreateRequest",
      "etcdserverpb.WatchCreateRequest.FilterType",
      "etcdserverpb.WatchCancelRequest",
      "etcdserverpb.WatchResponse",
      "etcdserverpb.LeaseGrantRequest",
      "etcdserverpb.LeaseGrantResponse",
      "etcdserverpb.LeaseRevokeRequest",
      "etcdserverpb.LeaseRevokeResponse",
      "etcdserverpb.LeaseCheckpoint",
      "etcdserverpb.LeaseCheckpointRequest",
      "etcdserverpb.LeaseCheckpointResponse",
      "etcdserverpb.LeaseKeepAliveRequest",
      "etcdserverpb.LeaseKeepAliveResponse",
      "etcdserverpb.LeaseTimeToLiveRequest",
      "etcdserverpb.LeaseTimeToLiveResponse",
      "etcdserverpb.LeaseStatus",
      "etcdserverpb.LeaseLeasesResponse",
      "etcdserverpb.Member",
      "etcdserverpb.MemberAddRequest",
      "etcdserverpb.MemberAddResponse",
      "etcdserverpb.MemberRemoveRequest",
      "etcdserverpb.MemberRemoveResponse",
      "etcdserverpb.MemberUpdateRequest",
      "etcdserverpb.MemberUpdateResponse",
      "etcdserverpb.MemberListRequest",
      "etcdserverpb.MemberListResponse",
      "etcdserverpb.MemberPromoteRequest",
      "etcdserverpb.MemberPromoteResponse",
      "etcdserverpb.DefragmentResponse",
      "etcdserverpb.MoveLeaderRequest",
      "etcdserverpb.MoveLeaderResponse",
      "etcdserverpb.AlarmRequest",
      "etcdserverpb.AlarmRequest.AlarmAction",
      "etcdserverpb.AlarmMember",
      "etcdserverpb.AlarmResponse",
      "etcdserverpb.DowngradeRequest",
      "etcdserverpb.DowngradeRequest.DowngradeAction",
      "etcdserverpb.DowngradeResponse",
      "etcdserverpb.DowngradeVersionTestRequest",
      "etcdserverpb.StatusResponse",
      "etcdserverpb.BackupInfo",
      "etcdserverpb.DowngradeInfo",
      "etcdserverpb.AuthenticateRequest",
      "etcdserverpb.AuthUserAddRequest",
      "etcdserverpb.AuthUserGetRequest",
      "etcdserverpb.AuthUserDeleteRequest",
      "etcdserverpb.AuthUserChangePasswordRequest",
      "etcdserverpb.AuthUserGrantRoleRequest",
      "etcdserverpb.AuthUserRevokeRoleRequest",
      "etcdserverpb.AuthRoleAddRequest",
      "etcdserverpb.AuthRoleGetRequest",
      "etcdserverpb.AuthRoleDeleteRequest",
      "etcdserverpb.AuthRoleGrantPermissionRequest",
      "etcdserverpb.AuthRoleRevokePermissionRequest",
      "etcdserverpb.AuthEnableResponse",
      "etcdserverpb.AuthDisableResponse",
      "etcdserverpb.AuthStatusResponse",
      "etcdserverpb.AuthenticateResponse",
      "etcdserverpb.AuthUserAddResponse",
      "etcdserverpb.AuthUserGetResponse",
      "etcdserverpb.AuthUserDeleteResponse",
      "etcdserverpb.AuthUserChangePasswordResponse",
      "etcdserverpb.AuthUserGrantRoleResponse",
      "etcdserverpb.AuthUserRevokeRoleResponse",
      "etcdserverpb.AuthRoleAddResponse",
      "etcdserverpb.AuthRoleGetResponse",
      "etcdserverpb.AuthRoleListResponse",
      "etcdserverpb.AuthUserListResponse",
      "etcdserverpb.AuthRoleDeleteResponse",
      "etcdserverpb.AuthRoleGrantPermissionResponse",
      "etcdserverpb.AuthRoleRevokePermissionResponse",
      "etcdserverpb.RangeStreamResponse",
      "etcdserverpb.RequestHeader",
      "etcdserverpb.InternalRaftRequest",
      "etcdserverpb.InternalAuthenticateRequest",
      "etcdserverpb.Metadata",
      "etcdserverpb.LeaseLeasesRequest",
      "etcdserverpb.StatusRequest",
      "etcdserverpb.DefragmentRequest",
      "etcdserverpb.HashRequest",
      "etcdserverpb.SnapshotRequest",
      "etcdserverpb.AuthEnableRequest",
      "etcdserverpb.AuthDisableRequest",
      "etcdserverpb.AuthStatusRequest",
      "etcdserverpb.AuthUserListRequest",
      "etcdserverpb.AuthRoleListRequest",
      "etcdserverpb.WatchProgressRequest",
      "etcdserverpb.AlarmType",
      "etcdserverpb.KV",
      "etcdserverpb.KV.Range",
      "etcdserverpb.KV.RangeStream",
      "etcdserverpb.KV.Put",
      "etcdserverpb.KV.DeleteRange",
      "etcdserverpb.KV.Txn",
      "etcdserverpb.KV.Compact",
      "etcdserverpb.Watch",
      "etcdserverpb.Watch.Watch",
      "etcdserverpb.Lease",
      "etcdserverpb.Lease.LeaseGrant",
      "etcdserverpb.Lease.LeaseRevoke",
      "etcdserverpb.Lease.LeaseKeepAlive",
      "etcdserverpb.Lease.LeaseTimeToLive",
      "etcdserverpb.Lease.LeaseLeases",
      "etcdserverpb.Cluster",
      "etcdserverpb.Cluster.MemberAdd",
      "etcdserverpb.Cluster.MemberRemove",
      "etcdserverpb.Cluster.MemberUpdate",
      "etcdserverpb.Cluster.MemberList",
      "etcdserverpb.Cluster.MemberPromote",
      "etcdserverpb.Maintenance",
      "etcdserverpb.Maintenance.Alarm",
      "etcdserverpb.Maintenance.Status",
      "etcdserverpb.Maintenance.Defragment",
      "etcdserverpb.Maintenance.Hash",
      "etcdserverpb.Maintenance.HashKV",
      "etcdserverpb.Maintenance.Snapshot",
      "etcdserverpb.Maintenance.MoveLeader",
      "etcdserverpb.Maintenance.Downgrade",
      "etcdserverpb.Auth",
      "etcdserverpb.Auth.AuthEnable",
      "etcdserverpb.Auth.AuthDisable",
      "etcdserverpb.Auth.AuthStatus",
      "etcdserverpb.Auth.Authenticate",
      "etcdserverpb.Auth.UserAdd",
      "etcdserverpb.Auth.UserGet",
      "etcdserverpb.Auth.UserList",
      "etcdserverpb.Auth.UserDelete",
      "etcdserverpb.Auth.UserChangePassword",
      "etcdserverpb.Auth.UserGrantRole",
      "etcdserverpb.Auth.UserRevokeRole",
      "etcdserverpb.Auth.RoleAdd",
      "etcdserverpb.Auth.RoleGet",
      "etcdserverpb.Auth.RoleList",
      "etcdserverpb.Auth.RoleDelete",
      "etcdserverpb.Auth.RoleGrantPermission",
      "etcdserverpb.Auth.RoleRevokePermission"
    ],
    "base64": "ChBldGNkc2VydmVyLnByb3RvEgxldGNkc2VydmVycGIaCmF1dGgucHJvdG8aEG1lbWJlcnNoaXAucHJvdG8aCGt2LnByb3RvGg10cm91YmxlLnByb3RvIoUBCg5SZXNwb25zZUhlYWRlchIdCgpjbHVzdGVyX2lkGAEgASgEUgljbHVzdGVySWQSGwoJbWVtYmVyX2lkGAIgASgEUghtZW1iZXJJZBIaCghyZXZpc2lvbhgDIAEoA1IIcmV2aXNpb24SGwoJcmFmdF90ZXJtGAQgASgEUghyYWZ0VGVybSKEBQoMUmFuZ2VSZXF1ZXN0EhAKA2tleRgBIAEoDFIDa2V5EhsKCXJhbmdlX2VuZBgCIAEoDFIIcmFuZ2VFbmQSFAoFbGltaXQYAyABKANSBWxpbWl0EhoKCHJldmlzaW9uGAQgASgDUghyZXZpc2lvbhJDCgpzb3J0X29yZGVyGAUgASgOMiQuZXRjZHNlcnZlcnBiLlJhbmdlUmVxdWVzdC5Tb3J0T3JkZXJSCXNvcnRPcmRlchJGCgtzb3J0X3RhcmdldBgGIAEoDjIlLmV0Y2RzZXJ2ZXJwYi5SYW5nZVJlcXVlc3QuU29ydFRhcmdldFIKc29ydFRhcmdldBIiCgxzZXJpYWxpemFibGUYByABKAhSDHNlcmlhbGl6YWJsZRIbCglrZXlzX29ubHkYCCABKAhSCGtleXNPbmx5Eh0KCmNvdW50X29ubHkYCSABKAhSCWNvdW50T25seRIoChBtaW5fbW9kX3JldmlzaW9uGAogASgDUg5taW5Nb2RSZXZpc2lvbhIoChBtYXhfbW9kX3JldmlzaW9uGAsgASgDUg5tYXhNb2RSZXZpc2lvbhIuChNtaW5fY3JlYXRlX3JldmlzaW9uGAwgASgDUhFtaW5DcmVhdGVSZXZpc2lvbhIuChNtYXhfY3JlYXRlX3JldmlzaW9uGA0gASgDUhFtYXhDcmVhdGVSZXZpc2lvbiIuCglTb3J0T3JkZXISCAoETk9ORRAAEgoKBkFTQ0VORBABEgsKB0RFU0NFTkQQAiJCCgpTb3J0VGFyZ2V0EgcKA0tFWRAAEgsKB1ZFUlNJT04QARIKCgZDUkVBVEUQAhIHCgNNT0QQAxIJCgVWQUxVRRAEIpMBCg1SYW5nZVJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEiIKA2t2cxgCIAMoCzIQLm12Y2NwYi5LZXlWYWx1ZVIDa3ZzEhIKBG1vcmUYAyABKAhSBG1vcmUSFAoFY291bnQYBCABKANSBWNvdW50IqkBCgpQdXRSZXF1ZXN0EhAKA2tleRgBIAEoDFIDa2V5EhQKBXZhbHVlGAIgASgMUgV2YWx1ZRIUCgVsZWFzZRgDIAEoA1IFbGVhc2USFwoHcHJldl9rdhgEIAEoCFIGcHJldkt2EiEKDGlnbm9yZV92YWx1ZRgFIAEoCFILaWdub3JlVmFsdWUSIQoMaWdub3JlX2xlYXNlGAYgASgIUgtpZ25vcmVMZWFzZSJuCgtQdXRSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIpCgdwcmV2X2t2GAIgASgLMhAubXZjY3BiLktleVZhbHVlUgZwcmV2S3YiXAoSRGVsZXRlUmFuZ2VSZXF1ZXN0EhAKA2tleRgBIAEoDFIDa2V5EhsKCXJhbmdlX2VuZBgCIAEoDFIIcmFuZ2VFbmQSFwoHcHJldl9rdhgDIAEoCFIGcHJldkt2IpIBChNEZWxldGVSYW5nZVJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhgKB2RlbGV0ZWQYAiABKANSB2RlbGV0ZWQSKwoIcHJldl9rdnMYAyADKAsyEC5tdmNjcGIuS2V5VmFsdWVSB3ByZXZLdnMiqQIKCVJlcXVlc3RPcBJBCg1yZXF1ZXN0X3JhbmdlGAEgASgLMhouZXRjZHNlcnZlcnBiLlJhbmdlUmVxdWVzdEgAUgxyZXF1ZXN0UmFuZ2USOwoLcmVxdWVzdF9wdXQYAiABKAsyGC5ldGNkc2VydmVycGIuUHV0UmVxdWVzdEgAUgpyZXF1ZXN0UHV0ElQKFHJlcXVlc3RfZGVsZXRlX3JhbmdlGAMgASgLMiAuZXRjZHNlcnZlcnBiLkRlbGV0ZVJhbmdlUmVxdWVzdEgAUhJyZXF1ZXN0RGVsZXRlUmFuZ2USOwoLcmVxdWVzdF90eG4YBCABKAsyGC5ldGNkc2VydmVycGIuVHhuUmVxdWVzdEgAUgpyZXF1ZXN0VHhuQgkKB3JlcXVlc3QitwIKClJlc3BvbnNlT3ASRAoOcmVzcG9uc2VfcmFuZ2UYASABKAsyGy5ldGNkc2VydmVycGIuUmFuZ2VSZXNwb25zZUgAUg1yZXNwb25zZVJhbmdlEj4KDHJlc3BvbnNlX3B1dBgCIAEoCzIZLmV0Y2RzZXJ2ZXJwYi5QdXRSZXNwb25zZUgAUgtyZXNwb25zZVB1dBJXChVyZXNwb25zZV9kZWxldGVfcmFuZ2UYAyABKAsyIS5ldGNkc2VydmVycGIuRGVsZXRlUmFuZ2VSZXNwb25zZUgAUhNyZXNwb25zZURlbGV0ZVJhbmdlEj4KDHJlc3BvbnNlX3R4bhgEIAEoCzIZLmV0Y2RzZXJ2ZXJwYi5UeG5SZXNwb25zZUgAUgtyZXNwb25zZVR4bkIKCghyZXNwb25zZSLpAwoHQ29tcGFyZRI7CgZyZXN1bHQYASABKA4yIy5ldGNkc2VydmVycGIuQ29tcGFyZS5Db21wYXJlUmVzdWx0UgZyZXN1bHQSOwoGdGFyZ2V0GAIgASgOMiMuZXRjZHNlcnZlcnBiLkNvbXBhcmUuQ29tcGFyZVRhcmdldFIGdGFyZ2V0EhAKA2tleRgDIAEoDFIDa2V5EhoKB3ZlcnNpb24YBCABKANIAFIHdmVyc2lvbhIpCg9jcmVhdGVfcmV2aXNpb24YBSABKANIAFIOY3JlYXRlUmV2aXNpb24SIwoMbW9kX3JldmlzaW9uGAYgASgDSABSC21vZFJldmlzaW9uEhYKBXZhbHVlGAcgASgMSABSBXZhbHVlEhYKBWxlYXNlGAggASgDSABSBWxlYXNlEhsKCXJhbmdlX2VuZBhAIAEoDFIIcmFuZ2VFbmQiQAoNQ29tcGFyZVJlc3VsdBIJCgVFUVVBTBAAEgsKB0dSRUFURVIQARIICgRMRVNTEAISDQoJTk9UX0VRVUFMEAMiRwoNQ29tcGFyZVRhcmdldBILCgdWRVJTSU9OEAASCgoGQ1JFQVRFEAESBwoDTU9EEAISCQoFVkFMVUUQAxIJCgVMRUFTRRAEQg4KDHRhcmdldF91bmlvbiKjAQoKVHhuUmVxdWVzdBIvCgdjb21wYXJlGAEgAygLMhUuZXRjZHNlcnZlcnBiLkNvbXBhcmVSB2NvbXBhcmUSMQoHc3VjY2VzcxgCIAMoCzIXLmV0Y2RzZXJ2ZXJwYi5SZXF1ZXN0T3BSB3N1Y2Nlc3MSMQoHZmFpbHVyZRgDIAMoCzIXLmV0Y2RzZXJ2ZXJwYi5SZXF1ZXN0T3BSB2ZhaWx1cmUimQEKC1R4blJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhwKCXN1Y2NlZWRlZBgCIAEoCFIJc3VjY2VlZGVkEjYKCXJlc3BvbnNlcxgDIAMoCzIYLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZU9wUglyZXNwb25zZXMiSwoRQ29tcGFjdGlvblJlcXVlc3QSGgoIcmV2aXNpb24YASABKANSCHJldmlzaW9uEhoKCHBoeXNpY2FsGAIgASgIUghwaHlzaWNhbCJKChJDb21wYWN0aW9uUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXIiKwoNSGFzaEtWUmVxdWVzdBIaCghyZXZpc2lvbhgBIAEoA1IIcmV2aXNpb24iqgEKDkhhc2hLVlJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhIKBGhhc2gYAiABKA1SBGhhc2gSKQoQY29tcGFjdF9yZXZpc2lvbhgDIAEoA1IPY29tcGFjdFJldmlzaW9uEiMKDWhhc2hfcmV2aXNpb24YBCABKANSDGhhc2hSZXZpc2lvbiJYCgxIYXNoUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISEgoEaGFzaBgCIAEoDVIEaGFzaCLHAQoQU25hcHNob3RSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchInCg9yZW1haW5pbmdfYnl0ZXMYAiABKARSDnJlbWFpbmluZ0J5dGVzEhIKBGJsb2IYAyABKAxSBGJsb2ISGAoHdmVyc2lvbhgEIAEoCVIHdmVyc2lvbhImCg5yZWNlaXZlZF9ieXRlcxjpByABKARSDXJlY2VpdmVkQnl0ZXMihgIKDFdhdGNoUmVxdWVzdBJJCg5jcmVhdGVfcmVxdWVzdBgBIAEoCzIgLmV0Y2RzZXJ2ZXJwYi5XYXRjaENyZWF0ZVJlcXVlc3RIAFINY3JlYXRlUmVxdWVzdBJJCg5jYW5jZWxfcmVxdWVzdBgCIAEoCzIgLmV0Y2RzZXJ2ZXJwYi5XYXRjaENhbmNlbFJlcXVlc3RIAFINY2FuY2VsUmVxdWVzdBJPChBwcm9ncmVzc19yZXF1ZXN0GAMgASgLMiIuZXRjZHNlcnZlcnBiLldhdGNoUHJvZ3Jlc3NSZXF1ZXN0SABSD3Byb2dyZXNzUmVxdWVzdEIPCg1yZXF1ZXN0X3VuaW9uItECChJXYXRjaENyZWF0ZVJlcXVlc3QSEAoDa2V5GAEgASgMUgNrZXkSGwoJcmFuZ2VfZW5kGAIgASgMUghyYW5nZUVuZBIlCg5zdGFydF9yZXZpc2lvbhgDIAEoA1INc3RhcnRSZXZpc2lvbhInCg9wcm9ncmVzc19ub3RpZnkYBCABKAhSDnByb2dyZXNzTm90aWZ5EkUKB2ZpbHRlcnMYBSADKA4yKy5ldGNkc2VydmVycGIuV2F0Y2hDcmVhdGVSZXF1ZXN0LkZpbHRlclR5cGVSB2ZpbHRlcnMSFwoHcHJldl9rdhgGIAEoCFIGcHJldkt2EhkKCHdhdGNoX2lkGAcgASgDUgd3YXRjaElkEhoKCGZyYWdtZW50GAggASgIUghmcmFnbWVudCIlCgpGaWx0ZXJUeXBlEgkKBU5PUFVUEAASDAoITk9ERUxFVEUQASIvChJXYXRjaENhbmNlbFJlcXVlc3QSGQoId2F0Y2hfaWQYASABKANSB3dhdGNoSWQiqQIKDVdhdGNoUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISGQoId2F0Y2hfaWQYAiABKANSB3dhdGNoSWQSGAoHY3JlYXRlZBgDIAEoCFIHY3JlYXRlZBIaCghjYW5jZWxlZBgEIAEoCFIIY2FuY2VsZWQSKQoQY29tcGFjdF9yZXZpc2lvbhgFIAEoA1IPY29tcGFjdFJldmlzaW9uEiMKDWNhbmNlbF9yZWFzb24YBiABKAlSDGNhbmNlbFJlYXNvbhIaCghmcmFnbWVudBgHIAEoCFIIZnJhZ21lbnQSJQoGZXZlbnRzGAsgAygLMg0ubXZjY3BiLkV2ZW50UgZldmVudHMiNQoRTGVhc2VHcmFudFJlcXVlc3QSEAoDVFRMGAEgASgDUgNUVEwSDgoCSUQYAiABKANSAklEIoIBChJMZWFzZUdyYW50UmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISDgoCSUQYAiABKANSAklEEhAKA1RUTBgDIAEoA1IDVFRMEhQKBWVycm9yGAQgASgJUgVlcnJvciIkChJMZWFzZVJldm9rZVJlcXVlc3QSDgoCSUQYASABKANSAklEIksKE0xlYXNlUmV2b2tlUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXIiRgoPTGVhc2VDaGVja3BvaW50Eg4KAklEGAEgASgDUgJJRBIjCg1yZW1haW5pbmdfVFRMGAIgASgDUgxyZW1haW5pbmdUVEwiWQoWTGVhc2VDaGVja3BvaW50UmVxdWVzdBI/CgtjaGVja3BvaW50cxgBIAMoCzIdLmV0Y2RzZXJ2ZXJwYi5MZWFzZUNoZWNrcG9pbnRSC2NoZWNrcG9pbnRzIk8KF0xlYXNlQ2hlY2twb2ludFJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyIicKFUxlYXNlS2VlcEFsaXZlUmVxdWVzdBIOCgJJRBgBIAEoA1ICSUQicAoWTGVhc2VLZWVwQWxpdmVSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIOCgJJRBgCIAEoA1ICSUQSEAoDVFRMGAMgASgDUgNUVEwiPAoWTGVhc2VUaW1lVG9MaXZlUmVxdWVzdBIOCgJJRBgBIAEoA1ICSUQSEgoEa2V5cxgCIAEoCFIEa2V5cyKlAQoXTGVhc2VUaW1lVG9MaXZlUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISDgoCSUQYAiABKANSAklEEhAKA1RUTBgDIAEoA1IDVFRMEh4KCmdyYW50ZWRUVEwYBCABKANSCmdyYW50ZWRUVEwSEgoEa2V5cxgFIAMoDFIEa2V5cyIdCgtMZWFzZVN0YXR1cxIOCgJJRBgBIAEoA1ICSUQifgoTTGVhc2VMZWFzZXNSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIxCgZsZWFzZXMYAiADKAsyGS5ldGNkc2VydmVycGIuTGVhc2VTdGF0dXNSBmxlYXNlcyKGAQoGTWVtYmVyEg4KAklEGAEgASgEUgJJRBISCgRuYW1lGAIgASgJUgRuYW1lEhoKCHBlZXJVUkxzGAMgAygJUghwZWVyVVJMcxIeCgpjbGllbnRVUkxzGAQgAygJUgpjbGllbnRVUkxzEhwKCWlzTGVhcm5lchgFIAEoCFIJaXNMZWFybmVyIkwKEE1lbWJlckFkZFJlcXVlc3QSGgoIcGVlclVSTHMYASADKAlSCHBlZXJVUkxzEhwKCWlzTGVhcm5lchgCIAEoCFIJaXNMZWFybmVyIqcBChFNZW1iZXJBZGRSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIsCgZtZW1iZXIYAiABKAsyFC5ldGNkc2VydmVycGIuTWVtYmVyUgZtZW1iZXISLgoHbWVtYmVycxgDIAMoCzIULmV0Y2RzZXJ2ZXJwYi5NZW1iZXJSB21lbWJlcnMiJQoTTWVtYmVyUmVtb3ZlUmVxdWVzdBIOCgJJRBgBIAEoBFICSUQifAoUTWVtYmVyUmVtb3ZlUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISLgoHbWVtYmVycxgCIAMoCzIULmV0Y2RzZXJ2ZXJwYi5NZW1iZXJSB21lbWJlcnMiQQoTTWVtYmVyVXBkYXRlUmVxdWVzdBIOCgJJRBgBIAEoBFICSUQSGgoIcGVlclVSTHMYAiADKAlSCHBlZXJVUkxzInwKFE1lbWJlclVwZGF0ZVJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEi4KB21lbWJlcnMYAiADKAsyFC5ldGNkc2VydmVycGIuTWVtYmVyUgdtZW1iZXJzIjcKEU1lbWJlckxpc3RSZXF1ZXN0EiIKDGxpbmVhcml6YWJsZRgBIAEoCFIMbGluZWFyaXphYmxlInoKEk1lbWJlckxpc3RSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIuCgdtZW1iZXJzGAIgAygLMhQuZXRjZHNlcnZlcnBiLk1lbWJlclIHbWVtYmVycyImChRNZW1iZXJQcm9tb3RlUmVxdWVzdBIOCgJJRBgBIAEoBFICSUQifQoVTWVtYmVyUHJvbW90ZVJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEi4KB21lbWJlcnMYAiADKAsyFC5ldGNkc2VydmVycGIuTWVtYmVyUgdtZW1iZXJzIkoKEkRlZnJhZ21lbnRSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlciIvChFNb3ZlTGVhZGVyUmVxdWVzdBIaCgh0YXJnZXRJRBgBIAEoBFIIdGFyZ2V0SUQiSgoSTW92ZUxlYWRlclJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyIs8BCgxBbGFybVJlcXVlc3QSPgoGYWN0aW9uGAEgASgOMiYuZXRjZHNlcnZlcnBiLkFsYXJtUmVxdWVzdC5BbGFybUFjdGlvblIGYWN0aW9uEhoKCG1lbWJlcklEGAIgASgEUghtZW1iZXJJRBItCgVhbGFybRgDIAEoDjIXLmV0Y2RzZXJ2ZXJwYi5BbGFybVR5cGVSBWFsYXJtIjQKC0FsYXJtQWN0aW9uEgcKA0dFVBAAEgwKCEFDVElWQVRFEAESDgoKREVBQ1RJVkFURRACIlgKC0FsYXJtTWVtYmVyEhoKCG1lbWJlcklEGAEgASgEUghtZW1iZXJJRBItCgVhbGFybRgCIAEoDjIXLmV0Y2RzZXJ2ZXJwYi5BbGFybVR5cGVSBWFsYXJtIngKDUFsYXJtUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISMQoGYWxhcm1zGAIgAygLMhkuZXRjZHNlcnZlcnBiLkFsYXJtTWVtYmVyUgZhbGFybXMirQEKEERvd25ncmFkZVJlcXVlc3QSRgoGYWN0aW9uGAEgASgOMi4uZXRjZHNlcnZlcnBiLkRvd25ncmFkZVJlcXVlc3QuRG93bmdyYWRlQWN0aW9uUgZhY3Rpb24SGAoHdmVyc2lvbhgCIAEoCVIHdmVyc2lvbiI3Cg9Eb3duZ3JhZGVBY3Rpb24SDAoIVkFMSURBVEUQABIKCgZFTkFCTEUQARIKCgZDQU5DRUwQAiJjChFEb3duZ3JhZGVSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIYCgd2ZXJzaW9uGAIgASgJUgd2ZXJzaW9uIi8KG0Rvd25ncmFkZVZlcnNpb25UZXN0UmVxdWVzdBIQCgN2ZXIYASABKAlSA3ZlciLABAoOU3RhdHVzUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISGAoHdmVyc2lvbhgCIAEoCVIHdmVyc2lvbhIWCgZkYlNpemUYAyABKANSBmRiU2l6ZRIWCgZsZWFkZXIYBCABKARSBmxlYWRlchIcCglyYWZ0SW5kZXgYBSABKARSCXJhZnRJbmRleBIaCghyYWZ0VGVybRgGIAEoBFIIcmFmdFRlcm0SKgoQcmFmdEFwcGxpZWRJbmRleBgHIAEoBFIQcmFmdEFwcGxpZWRJbmRleBIWCgZlcnJvcnMYCCADKAlSBmVycm9ycxIgCgtkYlNpemVJblVzZRgJIAEoA1ILZGJTaXplSW5Vc2USHAoJaXNMZWFybmVyGAogASgIUglpc0xlYXJuZXISJgoOc3RvcmFnZVZlcnNpb24YCyABKAlSDnN0b3JhZ2VWZXJzaW9uEiAKC2RiU2l6ZVF1b3RhGAwgASgDUgtkYlNpemVRdW90YRJBCg1kb3duZ3JhZGVJbmZvGA0gASgLMhsuZXRjZHNlcnZlcnBiLkRvd25ncmFkZUluZm9SDWRvd25ncmFkZUluZm8SMQoGYmFja3VwGOkHIAEoCzIYLmV0Y2RzZXJ2ZXJwYi5CYWNrdXBJbmZvUgZiYWNrdXASMAoIdHJvdWJsZXMY6gcgAygLMhMucXVvcmF0ZS52MS5Ucm91YmxlUgh0cm91YmxlcyIsCgpCYWNrdXBJbmZvEh4KCmFnZVNlY29uZHMYASABKANSCmFnZVNlY29uZHMiTwoNRG93bmdyYWRlSW5mbxIYCgdlbmFibGVkGAEgASgIUgdlbmFibGVkEiQKDXRhcmdldFZlcnNpb24YAiABKAlSDXRhcmdldFZlcnNpb24iRQoTQXV0aGVudGljYXRlUmVxdWVzdBISCgRuYW1lGAEgASgJUgRuYW1lEhoKCHBhc3N3b3JkGAIgASgJUghwYXNzd29yZCKeAQoSQXV0aFVzZXJBZGRSZXF1ZXN0EhIKBG5hbWUYASABKAlSBG5hbWUSGgoIcGFzc3dvcmQYAiABKAlSCHBhc3N3b3JkEjAKB29wdGlvbnMYAyABKAsyFi5hdXRocGIuVXNlckFkZE9wdGlvbnNSB29wdGlvbnMSJgoOaGFzaGVkUGFzc3dvcmQYBCABKAlSDmhhc2hlZFBhc3N3b3JkIigKEkF1dGhVc2VyR2V0UmVxdWVzdBISCgRuYW1lGAEgASgJUgRuYW1lIisKFUF1dGhVc2VyRGVsZXRlUmVxdWVzdBISCgRuYW1lGAEgASgJUgRuYW1lIncKHUF1dGhVc2VyQ2hhbmdlUGFzc3dvcmRSZXF1ZXN0EhIKBG5hbWUYASABKAlSBG5hbWUSGgoIcGFzc3dvcmQYAiABKAlSCHBhc3N3b3JkEiYKDmhhc2hlZFBhc3N3b3JkGAMgASgJUg5oYXNoZWRQYXNzd29yZCJCChhBdXRoVXNlckdyYW50Um9sZVJlcXVlc3QSEgoEdXNlchgBIAEoCVIEdXNlchISCgRyb2xlGAIgASgJUgRyb2xlIkMKGUF1dGhVc2VyUmV2b2tlUm9sZVJlcXVlc3QSEgoEbmFtZRgBIAEoCVIEbmFtZRISCgRyb2xlGAIgASgJUgRyb2xlIigKEkF1dGhSb2xlQWRkUmVxdWVzdBISCgRuYW1lGAEgASgJUgRuYW1lIigKEkF1dGhSb2xlR2V0UmVxdWVzdBISCgRyb2xlGAEgASgJUgRyb2xlIisKFUF1dGhSb2xlRGVsZXRlUmVxdWVzdBISCgRyb2xlGAEgASgJUgRyb2xlIlwKHkF1dGhSb2xlR3JhbnRQZXJtaXNzaW9uUmVxdWVzdBISCgRuYW1lGAEgASgJUgRuYW1lEiYKBHBlcm0YAiABKAsyEi5hdXRocGIuUGVybWlzc2lvblIEcGVybSJkCh9BdXRoUm9sZVJldm9rZVBlcm1pc3Npb25SZXF1ZXN0EhIKBHJvbGUYASABKAlSBHJvbGUSEAoDa2V5GAIgASgMUgNrZXkSGwoJcmFuZ2VfZW5kGAMgASgMUghyYW5nZUVuZCJKChJBdXRoRW5hYmxlUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXIiSwoTQXV0aERpc2FibGVSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlciKIAQoSQXV0aFN0YXR1c1Jlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhgKB2VuYWJsZWQYAiABKAhSB2VuYWJsZWQSIgoMYXV0aFJldmlzaW9uGAMgASgEUgxhdXRoUmV2aXNpb24iYgoUQXV0aGVudGljYXRlUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISFAoFdG9rZW4YAiABKAlSBXRva2VuIksKE0F1dGhVc2VyQWRkUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXIiYQoTQXV0aFVzZXJHZXRSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIUCgVyb2xlcxgCIAMoCVIFcm9sZXMiTgoWQXV0aFVzZXJEZWxldGVSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlciJWCh5BdXRoVXNlckNoYW5nZVBhc3N3b3JkUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXIiUQoZQXV0aFVzZXJHcmFudFJvbGVSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlciJSChpBdXRoVXNlclJldm9rZVJvbGVSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlciJLChNBdXRoUm9sZUFkZFJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyInMKE0F1dGhSb2xlR2V0UmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISJgoEcGVybRgCIAMoCzISLmF1dGhwYi5QZXJtaXNzaW9uUgRwZXJtImIKFEF1dGhSb2xlTGlzdFJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhQKBXJvbGVzGAIgAygJUgVyb2xlcyJiChRBdXRoVXNlckxpc3RSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIUCgV1c2VycxgCIAMoCVIFdXNlcnMiTgoWQXV0aFJvbGVEZWxldGVSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlciJXCh9BdXRoUm9sZUdyYW50UGVybWlzc2lvblJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyIlgKIEF1dGhSb2xlUmV2b2tlUGVybWlzc2lvblJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyIlkKE1JhbmdlU3RyZWFtUmVzcG9uc2USQgoOcmFuZ2VfcmVzcG9uc2UYASABKAsyGy5ldGNkc2VydmVycGIuUmFuZ2VSZXNwb25zZVINcmFuZ2VSZXNwb25zZSJgCg1SZXF1ZXN0SGVhZGVyEg4KAklEGAEgASgEUgJJRBIaCgh1c2VybmFtZRgCIAEoCVIIdXNlcm5hbWUSIwoNYXV0aF9yZXZpc2lvbhgDIAEoBFIMYXV0aFJldmlzaW9uIs8SChNJbnRlcm5hbFJhZnRSZXF1ZXN0EjMKBmhlYWRlchhkIAEoCzIbLmV0Y2RzZXJ2ZXJwYi5SZXF1ZXN0SGVhZGVyUgZoZWFkZXISDgoCSUQYASABKARSAklEEjAKBXJhbmdlGAMgASgLMhouZXRjZHNlcnZlcnBiLlJhbmdlUmVxdWVzdFIFcmFuZ2USKgoDcHV0GAQgASgLMhguZXRjZHNlcnZlcnBiLlB1dFJlcXVlc3RSA3B1dBJDCgxkZWxldGVfcmFuZ2UYBSABKAsyIC5ldGNkc2VydmVycGIuRGVsZXRlUmFuZ2VSZXF1ZXN0UgtkZWxldGVSYW5nZRIqCgN0eG4YBiABKAsyGC5ldGNkc2VydmVycGIuVHhuUmVxdWVzdFIDdHhuEj8KCmNvbXBhY3Rpb24YByABKAsyHy5ldGNkc2VydmVycGIuQ29tcGFjdGlvblJlcXVlc3RSCmNvbXBhY3Rpb24SQAoLbGVhc2VfZ3JhbnQYCCABKAsyHy5ldGNkc2VydmVycGIuTGVhc2VHcmFudFJlcXVlc3RSCmxlYXNlR3JhbnQSQwoMbGVhc2VfcmV2b2tlGAkgASgLMiAuZXRjZHNlcnZlcnBiLkxlYXNlUmV2b2tlUmVxdWVzdFILbGVhc2VSZXZva2USMAoFYWxhcm0YCiABKAsyGi5ldGNkc2VydmVycGIuQWxhcm1SZXF1ZXN0UgVhbGFybRJPChBsZWFzZV9jaGVja3BvaW50GAsgASgLMiQuZXRjZHNlcnZlcnBiLkxlYXNlQ2hlY2twb2ludFJlcXVlc3RSD2xlYXNlQ2hlY2twb2ludBJBCgthdXRoX2VuYWJsZRjoByABKAsyHy5ldGNkc2VydmVycGIuQXV0aEVuYWJsZVJlcXVlc3RSCmF1dGhFbmFibGUSRAoMYXV0aF9kaXNhYmxlGPMHIAEoCzIgLmV0Y2RzZXJ2ZXJwYi5BdXRoRGlzYWJsZVJlcXVlc3RSC2F1dGhEaXNhYmxlEkEKC2F1dGhfc3RhdHVzGPUHIAEoCzIfLmV0Y2RzZXJ2ZXJwYi5BdXRoU3RhdHVzUmVxdWVzdFIKYXV0aFN0YXR1cxJOCgxhdXRoZW50aWNhdGUY9AcgASgLMikuZXRjZHNlcnZlcnBiLkludGVybmFsQXV0aGVudGljYXRlUmVxdWVzdFIMYXV0aGVudGljYXRlEkUKDWF1dGhfdXNlcl9hZGQYzAggASgLMiAuZXRjZHNlcnZlcnBiLkF1dGhVc2VyQWRkUmVxdWVzdFILYXV0aFVzZXJBZGQSTgoQYXV0aF91c2VyX2RlbGV0ZRjNCCABKAsyIy5ldGNkc2VydmVycGIuQXV0aFVzZXJEZWxldGVSZXF1ZXN0Ug5hdXRoVXNlckRlbGV0ZRJFCg1hdXRoX3VzZXJfZ2V0GM4IIAEoCzIgLmV0Y2RzZXJ2ZXJwYi5BdXRoVXNlckdldFJlcXVlc3RSC2F1dGhVc2VyR2V0EmcKGWF1dGhfdXNlcl9jaGFuZ2VfcGFzc3dvcmQYzwggASgLMisuZXRjZHNlcnZlcnBiLkF1dGhVc2VyQ2hhbmdlUGFzc3dvcmRSZXF1ZXN0UhZhdXRoVXNlckNoYW5nZVBhc3N3b3JkElgKFGF1dGhfdXNlcl9ncmFudF9yb2xlGNAIIAEoCzImLmV0Y2RzZXJ2ZXJwYi5BdXRoVXNlckdyYW50Um9sZVJlcXVlc3RSEWF1dGhVc2VyR3JhbnRSb2xlElsKFWF1dGhfdXNlcl9yZXZva2Vfcm9sZRjRCCABKAsyJy5ldGNkc2VydmVycGIuQXV0aFVzZXJSZXZva2VSb2xlUmVxdWVzdFISYXV0aFVzZXJSZXZva2VSb2xlEkgKDmF1dGhfdXNlcl9saXN0GNIIIAEoCzIhLmV0Y2RzZXJ2ZXJwYi5BdXRoVXNlckxpc3RSZXF1ZXN0UgxhdXRoVXNlckxpc3QSSAoOYXV0aF9yb2xlX2xpc3QY0wggASgLMiEuZXRjZHNlcnZlcnBiLkF1dGhSb2xlTGlzdFJlcXVlc3RSDGF1dGhSb2xlTGlzdBJFCg1hdXRoX3JvbGVfYWRkGLAJIAEoCzIgLmV0Y2RzZXJ2ZXJwYi5BdXRoUm9sZUFkZFJlcXVlc3RSC2F1dGhSb2xlQWRkEk4KEGF1dGhfcm9sZV9kZWxldGUYsQkgASgLMiMuZXRjZHNlcnZlcnBiLkF1dGhSb2xlRGVsZXRlUmVxdWVzdFIOYXV0aFJvbGVEZWxldGUSRQoNYXV0aF9yb2xlX2dldBiyCSABKAsyIC5ldGNkc2VydmVycGIuQXV0aFJvbGVHZXRSZXF1ZXN0UgthdXRoUm9sZUdldBJqChphdXRoX3JvbGVfZ3JhbnRfcGVybWlzc2lvbhizCSABKAsyLC5ldGNkc2VydmVycGIuQXV0aFJvbGVHcmFudFBlcm1pc3Npb25SZXF1ZXN0UhdhdXRoUm9sZUdyYW50UGVybWlzc2lvbhJtChthdXRoX3JvbGVfcmV2b2tlX3Blcm1pc3Npb24YtAkgASgLMi0uZXRjZHNlcnZlcnBiLkF1dGhSb2xlUmV2b2tlUGVybWlzc2lvblJlcXVlc3RSGGF1dGhSb2xlUmV2b2tlUGVybWlzc2lvbhJXChNjbHVzdGVyX3ZlcnNpb25fc2V0GJQKIAEoCzImLm1lbWJlcnNoaXBwYi5DbHVzdGVyVmVyc2lvblNldFJlcXVlc3RSEWNsdXN0ZXJWZXJzaW9uU2V0EmEKF2NsdXN0ZXJfbWVtYmVyX2F0dHJfc2V0GJUKIAEoCzIpLm1lbWJlcnNoaXBwYi5DbHVzdGVyTWVtYmVyQXR0clNldFJlcXVlc3RSFGNsdXN0ZXJNZW1iZXJBdHRyU2V0ElQKEmRvd25ncmFkZV9pbmZvX3NldBiWCiABKAsyJS5tZW1iZXJzaGlwcGIuRG93bmdyYWRlSW5mb1NldFJlcXVlc3RSEGRvd25ncmFkZUluZm9TZXQSYAoWZG93bmdyYWRlX3ZlcnNpb25fdGVzdBisTSABKAsyKS5ldGNkc2VydmVycGIuRG93bmdyYWRlVmVyc2lvblRlc3RSZXF1ZXN0UhRkb3duZ3JhZGVWZXJzaW9uVGVzdCJwChtJbnRlcm5hbEF1dGhlbnRpY2F0ZVJlcXVlc3QSEgoEbmFtZRgBIAEoCVIEbmFtZRIaCghwYXNzd29yZBgCIAEoCVIIcGFzc3dvcmQSIQoMc2ltcGxlX3Rva2VuGAMgASgJUgtzaW1wbGVUb2tlbiJaCghNZXRhZGF0YRIWCgZOb2RlSUQYASABKARSBk5vZGVJRBIcCglDbHVzdGVySUQYAiABKARSCUNsdXN0ZXJJRBIYCgdkYXRhX2lkGOgHIAEoCVIGZGF0YUlkIhQKEkxlYXNlTGVhc2VzUmVxdWVzdCIPCg1TdGF0dXNSZXF1ZXN0IhMKEURlZnJhZ21lbnRSZXF1ZXN0Ig0KC0hhc2hSZXF1ZXN0Ik4KD1NuYXBzaG90UmVxdWVzdBITCgRuYW1lGOgHIAEoCVIEbmFtZRImCg5yZWNlaXZlZF9ieXRlcxjpByABKARSDXJlY2VpdmVkQnl0ZXMiEwoRQXV0aEVuYWJsZVJlcXVlc3QiFAoSQXV0aERpc2FibGVSZXF1ZXN0IhMKEUF1dGhTdGF0dXNSZXF1ZXN0IhUKE0F1dGhVc2VyTGlzdFJlcXVlc3QiFQoTQXV0aFJvbGVMaXN0UmVxdWVzdCIWChRXYXRjaFByb2dyZXNzUmVxdWVzdCovCglBbGFybVR5cGUSCAoETk9ORRAAEgsKB05PU1BBQ0UQARILCgdDT1JSVVBUEAIysAMKAktWEkAKBVJhbmdlEhouZXRjZHNlcnZlcnBiLlJhbmdlUmVxdWVzdBobLmV0Y2RzZXJ2ZXJwYi5SYW5nZVJlc3BvbnNlEk4KC1JhbmdlU3RyZWFtEhouZXRjZHNlcnZlcnBiLlJhbmdlUmVxdWVzdBohLmV0Y2RzZXJ2ZXJwYi5SYW5nZVN0cmVhbVJlc3BvbnNlMAESOgoDUHV0EhguZXRjZHNlcnZlcnBiLlB1dFJlcXVlc3QaGS5ldGNkc2VydmVycGIuUHV0UmVzcG9uc2USUgoLRGVsZXRlUmFuZ2USIC5ldGNkc2VydmVycGIuRGVsZXRlUmFuZ2VSZXF1ZXN0GiEuZXRjZHNlcnZlcnBiLkRlbGV0ZVJhbmdlUmVzcG9uc2USOgoDVHhuEhguZXRjZHNlcnZlcnBiLlR4blJlcXVlc3QaGS5ldGNkc2VydmVycGIuVHhuUmVzcG9uc2USTAoHQ29tcGFjdBIfLmV0Y2RzZXJ2ZXJwYi5Db21wYWN0aW9uUmVxdWVzdBogLmV0Y2RzZXJ2ZXJwYi5Db21wYWN0aW9uUmVzcG9uc2UyTQoFV2F0Y2gSRAoFV2F0Y2gSGi5ldGNkc2VydmVycGIuV2F0Y2hSZXF1ZXN0GhsuZXRjZHNlcnZlcnBiLldhdGNoUmVzcG9uc2UoATABMsEDCgVMZWFzZRJPCgpMZWFzZUdyYW50Eh8uZXRjZHNlcnZlcnBiLkxlYXNlR3JhbnRSZXF1ZXN0GiAuZXRjZHNlcnZlcnBiLkxlYXNlR3JhbnRSZXNwb25zZRJSCgtMZWFzZVJldm9rZRIgLmV0Y2RzZXJ2ZXJwYi5MZWFzZVJldm9rZVJlcXVlc3QaIS5ldGNkc2VydmVycGIuTGVhc2VSZXZva2VSZXNwb25zZRJfCg5MZWFzZUtlZXBBbGl2ZRIjLmV0Y2RzZXJ2ZXJwYi5MZWFzZUtlZXBBbGl2ZVJlcXVlc3QaJC5ldGNkc2VydmVycGIuTGVhc2VLZWVwQWxpdmVSZXNwb25zZSgBMAESXgoPTGVhc2VUaW1lVG9MaXZlEiQuZXRjZHNlcnZlcnBiLkxlYXNlVGltZVRvTGl2ZVJlcXVlc3QaJS5ldGNkc2VydmVycGIuTGVhc2VUaW1lVG9MaXZlUmVzcG9uc2USUgoLTGVhc2VMZWFzZXMSIC5ldGNkc2VydmVycGIuTGVhc2VMZWFzZXNSZXF1ZXN0GiEuZXRjZHNlcnZlcnBiLkxlYXNlTGVhc2VzUmVzcG9uc2UysAMKB0NsdXN0ZXISTAoJTWVtYmVyQWRkEh4uZXRjZHNlcnZlcnBiLk1lbWJlckFkZFJlcXVlc3QaHy5ldGNkc2VydmVycGIuTWVtYmVyQWRkUmVzcG9uc2USVQoMTWVtYmVyUmVtb3ZlEiEuZXRjZHNlcnZlcnBiLk1lbWJlclJlbW92ZVJlcXVlc3QaIi5ldGNkc2VydmVycGIuTWVtYmVyUmVtb3ZlUmVzcG9uc2USVQoMTWVtYmVyVXBkYXRlEiEuZXRjZHNlcnZlcnBiLk1lbWJlclVwZGF0ZVJlcXVlc3QaIi5ldGNkc2VydmVycGIuTWVtYmVyVXBkYXRlUmVzcG9uc2USTwoKTWVtYmVyTGlzdBIfLmV0Y2RzZXJ2ZXJwYi5NZW1iZXJMaXN0UmVxdWVzdBogLmV0Y2RzZXJ2ZXJwYi5NZW1iZXJMaXN0UmVzcG9uc2USWAoNTWVtYmVyUHJvbW90ZRIiLmV0Y2RzZXJ2ZXJwYi5NZW1iZXJQcm9tb3RlUmVxdWVzdBojLmV0Y2RzZXJ2ZXJwYi5NZW1iZXJQcm9tb3RlUmVzcG9uc2Uy1QQKC01haW50ZW5hbmNlEkAKBUFsYXJtEhouZXRjZHNlcnZlcnBiLkFsYXJtUmVxdWVzdBobLmV0Y2RzZXJ2ZXJwYi5BbGFybVJlc3BvbnNlEkMKBlN0YXR1cxIbLmV0Y2RzZXJ2ZXJwYi5TdGF0dXNSZXF1ZXN0GhwuZXRjZHNlcnZlcnBiLlN0YXR1c1Jlc3BvbnNlEk8KCkRlZnJhZ21lbnQSHy5ldGNkc2VydmVycGIuRGVmcmFnbWVudFJlcXVlc3QaIC5ldGNkc2VydmVycGIuRGVmcmFnbWVudFJlc3BvbnNlEj0KBEhhc2gSGS5ldGNkc2VydmVycGIuSGFzaFJlcXVlc3QaGi5ldGNkc2VydmVycGIuSGFzaFJlc3BvbnNlEkMKBkhhc2hLVhIbLmV0Y2RzZXJ2ZXJwYi5IYXNoS1ZSZXF1ZXN0GhwuZXRjZHNlcnZlcnBiLkhhc2hLVlJlc3BvbnNlEksKCFNuYXBzaG90Eh0uZXRjZHNlcnZlcnBiLlNuYXBzaG90UmVxdWVzdBoeLmV0Y2RzZXJ2ZXJwYi5TbmFwc2hvdFJlc3BvbnNlMAESTwoKTW92ZUxlYWRlchIfLmV0Y2RzZXJ2ZXJwYi5Nb3ZlTGVhZGVyUmVxdWVzdBogLmV0Y2RzZXJ2ZXJwYi5Nb3ZlTGVhZGVyUmVzcG9uc2USTAoJRG93bmdyYWRlEh4uZXRjZHNlcnZlcnBiLkRvd25ncmFkZVJlcXVlc3QaHy5ldGNkc2VydmVycGIuRG93bmdyYWRlUmVzcG9uc2UyjgwKBEF1dGgSTwoKQXV0aEVuYWJsZRIfLmV0Y2RzZXJ2ZXJwYi5BdXRoRW5hYmxlUmVxdWVzdBogLmV0Y2RzZXJ2ZXJwYi5BdXRoRW5hYmxlUmVzcG9uc2USUgoLQXV0aERpc2FibGUSIC5ldGNkc2VydmVycGIuQXV0aERpc2FibGVSZXF1ZXN0GiEuZXRjZHNlcnZlcnBiLkF1dGhEaXNhYmxlUmVzcG9uc2USTwoKQXV0aFN0YXR1cxIfLmV0Y2RzZXJ2ZXJwYi5BdXRoU3RhdHVzUmVxdWVzdBogLmV0Y2RzZXJ2ZXJwYi5BdXRoU3RhdHVzUmVzcG9uc2USVQoMQXV0aGVudGljYXRlEiEuZXRjZHNlcnZlcnBiLkF1dGhlbnRpY2F0ZVJlcXVlc3QaIi5ldGNkc2VydmVycGIuQXV0aGVudGljYXRlUmVzcG9uc2USTgoHVXNlckFkZBIgLmV0Y2RzZXJ2ZXJwYi5BdXRoVXNlckFkZFJlcXVlc3QaIS5ldGNkc2VydmVycGIuQXV0aFVzZXJBZGRSZXNwb25zZRJOCgdVc2VyR2V0EiAuZXRjZHNlcnZlcnBiLkF1dGhVc2VyR2V0UmVxdWVzdBohLmV0Y2RzZXJ2ZXJwYi5BdXRoVXNlckdldFJlc3BvbnNlElEKCFVzZXJMaXN0EiEuZXRjZHNlcnZlcnBiLkF1dGhVc2VyTGlzdFJlcXVlc3QaIi5ldGNkc2VydmVycGIuQXV0aFVzZXJMaXN0UmVzcG9uc2USVwoKVXNlckRlbGV0ZRIjLmV0Y2RzZXJ2ZXJwYi5BdXRoVXNlckRlbGV0ZVJlcXVlc3QaJC5ldGNkc2VydmVycGIuQXV0aFVzZXJEZWxldGVSZXNwb25zZRJvChJVc2VyQ2hhbmdlUGFzc3dvcmQSKy5ldGNkc2VydmVycGIuQXV0aFVzZXJDaGFuZ2VQYXNzd29yZFJlcXVlc3QaLC5ldGNkc2VydmVycGIuQXV0aFVzZXJDaGFuZ2VQYXNzd29yZFJlc3BvbnNlEmAKDVVzZXJHcmFudFJvbGUSJi5ldGNkc2VydmVycGIuQXV0aFVzZXJHcmFudFJvbGVSZXF1ZXN0GicuZXRjZHNlcnZlcnBiLkF1dGhVc2VyR3JhbnRSb2xlUmVzcG9uc2USYwoOVXNlclJldm9rZVJvbGUSJy5ldGNkc2VydmVycGIuQXV0aFVzZXJSZXZva2VSb2xlUmVxdWVzdBooLmV0Y2RzZXJ2ZXJwYi5BdXRoVXNlclJldm9rZVJvbGVSZXNwb25zZRJOCgdSb2xlQWRkEiAuZXRjZHNlcnZlcnBiLkF1dGhSb2xlQWRkUmVxdWVzdBohLmV0Y2RzZXJ2ZXJwYi5BdXRoUm9sZUFkZFJlc3BvbnNlEk4KB1JvbGVHZXQSIC5ldGNkc2VydmVycGIuQXV0aFJvbGVHZXRSZXF1ZXN0GiEuZXRjZHNlcnZlcnBiLkF1dGhSb2xlR2V0UmVzcG9uc2USUQoIUm9sZUxpc3QSIS5ldGNkc2VydmVycGIuQXV0aFJvbGVMaXN0UmVxdWVzdBoiLmV0Y2RzZXJ2ZXJwYi5BdXRoUm9sZUxpc3RSZXNwb25zZRJXCgpSb2xlRGVsZXRlEiMuZXRjZHNlcnZlcnBiLkF1dGhSb2xlRGVsZXRlUmVxdWVzdBokLmV0Y2RzZXJ2ZXJwYi5BdXRoUm9sZURlbGV0ZVJlc3BvbnNlEnIKE1JvbGVHcmFudFBlcm1pc3Npb24SLC5ldGNkc2VydmVycGIuQXV0aFJvbGVHcmFudFBlcm1pc3Npb25SZXF1ZXN0Gi0uZXRjZHNlcnZlcnBiLkF1dGhSb2xlR3JhbnRQZXJtaXNzaW9uUmVzcG9uc2USdQoUUm9sZVJldm9rZVBlcm1pc3Npb24SLS5ldGNkc2VydmVycGIuQXV0aFJvbGVSZXZva2VQZXJtaXNzaW9uUmVxdWVzdBouLmV0Y2RzZXJ2ZXJwYi5BdXRoUm9sZVJldm9rZVBlcm1pc3Npb25SZXNwb25zZWIGcHJvdG8z0vYDBAgAGAA="
  },
  {
    "name": "election.proto",
    "dependencies": [
      "etcdserver.proto",
      "kv.proto"
    ],
    "methods": [
      {
        "path": "/v3electionpb.Election/Campaign",
        "kind": "unary"
      },
      {
        "path": "/v3electionpb.Election/Proclaim",
        "kind": "unary"
      },
      {
        "path": "/v3electionpb.Election/Leader",
        "kind": "unary"
      },
      {
        "path": "/v3electionpb.Election/Observe",
        "kind": "serverStream"
      },
      {
        "path": "/v3electionpb.Election/Resign",
        "kind": "unary"
      }
    ],
    "symbols": [
      "v3electionpb.CampaignRequest",
      "v3electionpb.CampaignResponse",
      "v3electionpb.LeaderKey",
      "v3electionpb.LeaderRequest",
      "v3electionpb.LeaderResponse",
      "v3electionpb.ResignRequest",
      "v3electionpb.ResignResponse",
      "v3electionpb.ProclaimRequest",
      "v3electionpb.ProclaimResponse",
      "v3electionpb.Election",
      "v3electionpb.Election.Campaign",
      "v3electionpb.Election.Proclaim",
      "v3electionpb.Election.Leader",
      "v3electionpb.Election.Observe",
      "v3electionpb.Election.Resign"
    ],
    "base64": "Cg5lbGVjdGlvbi5wcm90bxIMdjNlbGVjdGlvbnBiGhBldGNkc2VydmVyLnByb3RvGghrdi5wcm90byJRCg9DYW1wYWlnblJlcXVlc3QSEgoEbmFtZRgBIAEoDFIEbmFtZRIUCgVsZWFzZRgCIAEoA1IFbGVhc2USFAoFdmFsdWUYAyABKAxSBXZhbHVlInkKEENhbXBhaWduUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISLwoGbGVhZGVyGAIgASgLMhcudjNlbGVjdGlvbnBiLkxlYWRlcktleVIGbGVhZGVyIlkKCUxlYWRlcktleRISCgRuYW1lGAEgASgMUgRuYW1lEhAKA2tleRgCIAEoDFIDa2V5EhAKA3JldhgDIAEoA1IDcmV2EhQKBWxlYXNlGAQgASgDUgVsZWFzZSIjCg1MZWFkZXJSZXF1ZXN0EhIKBG5hbWUYASABKAxSBG5hbWUiaAoOTGVhZGVyUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISIAoCa3YYAiABKAsyEC5tdmNjcGIuS2V5VmFsdWVSAmt2IkAKDVJlc2lnblJlcXVlc3QSLwoGbGVhZGVyGAEgASgLMhcudjNlbGVjdGlvbnBiLkxlYWRlcktleVIGbGVhZGVyIkYKDlJlc2lnblJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyIlgKD1Byb2NsYWltUmVxdWVzdBIvCgZsZWFkZXIYASABKAsyFy52M2VsZWN0aW9ucGIuTGVhZGVyS2V5UgZsZWFkZXISFAoFdmFsdWUYAiABKAxSBXZhbHVlIkgKEFByb2NsYWltUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXIy8gIKCEVsZWN0aW9uEkkKCENhbXBhaWduEh0udjNlbGVjdGlvbnBiLkNhbXBhaWduUmVxdWVzdBoeLnYzZWxlY3Rpb25wYi5DYW1wYWlnblJlc3BvbnNlEkkKCFByb2NsYWltEh0udjNlbGVjdGlvbnBiLlByb2NsYWltUmVxdWVzdBoeLnYzZWxlY3Rpb25wYi5Qcm9jbGFpbVJlc3BvbnNlEkMKBkxlYWRlchIbLnYzZWxlY3Rpb25wYi5MZWFkZXJSZXF1ZXN0GhwudjNlbGVjdGlvbnBiLkxlYWRlclJlc3BvbnNlEkYKB09ic2VydmUSGy52M2VsZWN0aW9ucGIuTGVhZGVyUmVxdWVzdBocLnYzZWxlY3Rpb25wYi5MZWFkZXJSZXNwb25zZTABEkMKBlJlc2lnbhIbLnYzZWxlY3Rpb25wYi5SZXNpZ25SZXF1ZXN0GhwudjNlbGVjdGlvbnBiLlJlc2lnblJlc3BvbnNlYgZwcm90bzPS9gMECAAYAA=="
  },
  {
    "name": "health.proto",
    "dependencies": [],
    "methods": [
      {
        "path": "/grpc.health.v1.Health/Check",
        "kind": "unary"
      },
      {
        "path": "/grpc.health.v1.Health/List",
        "kind": "unary"
      },
      {
        "path": "/grpc.health.v1.Health/Watch",
        "kind": "serverStream"
      }
    ],
    "symbols": [
      "grpc.health.v1.HealthCheckRequest",
      "grpc.health.v1.HealthCheckResponse",
      "grpc.health.v1.HealthCheckResponse.ServingStatus",
      "grpc.health.v1.HealthListRequest",
      "grpc.health.v1.HealthListResponse",
      "grpc.health.v1.HealthListResponse.StatusesEntry",
      "grpc.health.v1.Health",
      "grpc.health.v1.Health.Check",
      "grpc.health.v1.Health.List",
      "grpc.health.v1.Health.Watch"
    ],
    "base64": "CgxoZWFsdGgucHJvdG8SDmdycGMuaGVhbHRoLnYxIi4KEkhlYWx0aENoZWNrUmVxdWVzdBIYCgdzZXJ2aWNlGAEgASgJUgdzZXJ2aWNlIrEBChNIZWFsdGhDaGVja1Jlc3BvbnNlEkkKBnN0YXR1cxgBIAEoDjIxLmdycGMuaGVhbHRoLnYxLkhlYWx0aENoZWNrUmVzcG9uc2UuU2VydmluZ1N0YXR1c1IGc3RhdHVzIk8KDVNlcnZpbmdTdGF0dXMSCwoHVU5LTk9XThAAEgsKB1NFUlZJTkcQARIPCgtOT1RfU0VSVklORxACEhMKD1NFUlZJQ0VfVU5LTk9XThADIhMKEUhlYWx0aExpc3RSZXF1ZXN0IsQBChJIZWFsdGhMaXN0UmVzcG9uc2USTAoIc3RhdHVzZXMYASADKAsyMC5ncnBjLmhlYWx0aC52MS5IZWFsdGhMaXN0UmVzcG9uc2UuU3RhdHVzZXNFbnRyeVIIc3RhdHVzZXMaYAoNU3RhdHVzZXNFbnRyeRIQCgNrZXkYASABKAlSA2tleRI5CgV2YWx1ZRgCIAEoCzIjLmdycGMuaGVhbHRoLnYxLkhlYWx0aENoZWNrUmVzcG9uc2VSBXZhbHVlOgI4ATL9AQoGSGVhbHRoElAKBUNoZWNrEiIuZ3JwYy5oZWFsdGgudjEuSGVhbHRoQ2hlY2tSZXF1ZXN0GiMuZ3JwYy5oZWFsdGgudjEuSGVhbHRoQ2hlY2tSZXNwb25zZRJNCgRMaXN0EiEuZ3JwYy5oZWFsdGgudjEuSGVhbHRoTGlzdFJlcXVlc3QaIi5ncnBjLmhlYWx0aC52MS5IZWFsdGhMaXN0UmVzcG9uc2USUgoFV2F0Y2gSIi5ncnBjLmhlYWx0aC52MS5IZWFsdGhDaGVja1JlcXVlc3QaIy5ncnBjLmhlYWx0aC52MS5IZWFsdGhDaGVja1Jlc3BvbnNlMAFiBnByb3RvM9L2AwQIABgA"
  },
  {
    "name": "lease.proto",
    "dependencies": [
      "etcdserver.proto"
    ],
    "methods": [],
    "symbols": [
      "leasepb.Lease",
      "leasepb.LeaseInternalRequest",
      "leasepb.LeaseInternalResponse"
    ],
    "base64": "CgtsZWFzZS5wcm90bxIHbGVhc2VwYhoQZXRjZHNlcnZlci5wcm90byJNCgVMZWFzZRIOCgJJRBgBIAEoA1ICSUQSEAoDVFRMGAIgASgDUgNUVEwSIgoMUmVtYWluaW5nVFRMGAMgASgDUgxSZW1haW5pbmdUVEwidAoUTGVhc2VJbnRlcm5hbFJlcXVlc3QSXAoWTGVhc2VUaW1lVG9MaXZlUmVxdWVzdBgBIAEoCzIkLmV0Y2RzZXJ2ZXJwYi5MZWFzZVRpbWVUb0xpdmVSZXF1ZXN0UhZMZWFzZVRpbWVUb0xpdmVSZXF1ZXN0IngKFUxlYXNlSW50ZXJuYWxSZXNwb25zZRJfChdMZWFzZVRpbWVUb0xpdmVSZXNwb25zZRgBIAEoCzIlLmV0Y2RzZXJ2ZXJwYi5MZWFzZVRpbWVUb0xpdmVSZXNwb25zZVIXTGVhc2VUaW1lVG9MaXZlUmVzcG9uc2ViBnByb3RvM9L2AwQIABgA"
  },
  {
    "name": "lock.proto",
    "dependencies": [
      "etcdserver.proto"
    ],
    "methods": [
      {
        "path": "/v3lockpb.Lock/Lock",
        "kind": "unary"
      },
      {
        "path": "/v3lockpb.Lock/Unlock",
        "kind": "unary"
      }
    ],
    "symbols": [
      "v3lockpb.LockRequest",
      "v3lockpb.LockResponse",
      "v3lockpb.UnlockRequest",
      "v3lockpb.UnlockResponse",
      "v3lockpb.Lock",
      "v3lockpb.Lock.Lock",
      "v3lockpb.Lock.Unlock"
    ],
    "base64": "Cgpsb2NrLnByb3RvEgh2M2xvY2twYhoQZXRjZHNlcnZlci5wcm90byI3CgtMb2NrUmVxdWVzdBISCgRuYW1lGAEgASgMUgRuYW1lEhQKBWxlYXNlGAIgASgDUgVsZWFzZSJWCgxMb2NrUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISEAoDa2V5GAIgASgMUgNrZXkiIQoNVW5sb2NrUmVxdWVzdBIQCgNrZXkYASABKAxSA2tleSJGCg5VbmxvY2tSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlcjJ6CgRMb2NrEjUKBExvY2sSFS52M2xvY2twYi5Mb2NrUmVxdWVzdBoWLnYzbG9ja3BiLkxvY2tSZXNwb25zZRI7CgZVbmxvY2sSFy52M2xvY2twYi5VbmxvY2tSZXF1ZXN0GhgudjNsb2NrcGIuVW5sb2NrUmVzcG9uc2ViBnByb3RvM9L2AwQIABgA"
  },
  {
    "name": "raft.proto",
    "dependencies": [],
    "methods": [],
    "symbols": [
      "raftpb.Entry",
      "raftpb.SnapshotMetadata",
      "raftpb.Snapshot",
      "raftpb.Message",
      "raftpb.HardState",
      "raftpb.ConfState",
      "raftpb.ConfChange",
      "raftpb.ConfChangeSingle",
      "raftpb.ConfChangeV2",
      "raftpb.EntryType",
      "raftpb.MessageType",
      "raftpb.ConfChangeTransition",
      "raftpb.ConfChangeType"
    ],
    "base64": "CgpyYWZ0LnByb3RvEgZyYWZ0cGIibAoFRW50cnkSEgoEVGVybRgCIAEoBFIEVGVybRIUCgVJbmRleBgDIAEoBFIFSW5kZXgSJQoEVHlwZRgBIAEoDjIRLnJhZnRwYi5FbnRyeVR5cGVSBFR5cGUSEgoERGF0YRgEIAEoDFIERGF0YSJuChBTbmFwc2hvdE1ldGFkYXRhEjAKCmNvbmZfc3RhdGUYASABKAsyES5yYWZ0cGIuQ29uZlN0YXRlUgljb25mU3RhdGUSFAoFaW5kZXgYAiABKARSBWluZGV4EhIKBHRlcm0YAyABKARSBHRlcm0iVAoIU25hcHNob3QSEgoEZGF0YRgBIAEoDFIEZGF0YRI0CghtZXRhZGF0YRgCIAEoCzIYLnJhZnRwYi5TbmFwc2hvdE1ldGFkYXRhUghtZXRhZGF0YSLOBAoHTWVzc2FnZRInCgR0eXBlGAEgASgOMhMucmFmdHBiLk1lc3NhZ2VUeXBlUgR0eXBlEg4KAnRvGAIgASgEUgJ0bxISCgRmcm9tGAMgASgEUgRmcm9tEhIKBHRlcm0YBCABKARSBHRlcm0SGAoHbG9nVGVybRgFIAEoBFIHbG9nVGVybRIUCgVpbmRleBgGIAEoBFIFaW5kZXgSJwoHZW50cmllcxgHIAMoCzINLnJhZnRwYi5FbnRyeVIHZW50cmllcxIWCgZjb21taXQYCCABKARSBmNvbW1pdBISCgR2b3RlGA0gASgEUgR2b3RlEiwKCHNuYXBzaG90GAkgASgLMhAucmFmdHBiLlNuYXBzaG90UghzbmFwc2hvdBIWCgZyZWplY3QYCiABKAhSBnJlamVjdBIeCgpyZWplY3RIaW50GAsgASgEUgpyZWplY3RIaW50EhgKB2NvbnRleHQYDCABKAxSB2NvbnRleHQSLQoJcmVzcG9uc2VzGA4gAygLMg8ucmFmdHBiLk1lc3NhZ2VSCXJlc3BvbnNlcxIYCgdkZWNpZGVkGGQgASgEUgdkZWNpZGVkEhsKCWlzX25vdGljZRhlIAEoCFIIaXNOb3RpY2USGgoIcmVjZWl2ZWQYZiABKARSCHJlY2VpdmVkEhwKCWFubm91bmNlZBhuIAEoBFIJYW5ub3VuY2VkEiMKDWNvbW1pdHNfZWFybHkYbyABKAhSDGNvbW1pdHNFYXJseRIYCgdkdXJhYmxlGHAgASgEUgdkdXJhYmxlIksKCUhhcmRTdGF0ZRISCgR0ZXJtGAEgASgEUgR0ZXJtEhIKBHZvdGUYAiABKARSBHZvdGUSFgoGY29tbWl0GAMgASgEUgZjb21taXQirAEKCUNvbmZTdGF0ZRIWCgZ2b3RlcnMYASADKARSBnZvdGVycxIaCghsZWFybmVycxgCIAMoBFIIbGVhcm5lcnMSJwoPdm90ZXJzX291dGdvaW5nGAMgAygEUg52b3RlcnNPdXRnb2luZxIjCg1sZWFybmVyc19uZXh0GAQgAygEUgxsZWFybmVyc05leHQSHQoKYXV0b19sZWF2ZRgFIAEoCFIJYXV0b0xlYXZlInsKCkNvbmZDaGFuZ2USKgoEdHlwZRgCIAEoDjIWLnJhZnRwYi5Db25mQ2hhbmdlVHlwZVIEdHlwZRIXCgdub2RlX2lkGAMgASgEUgZub2RlSWQSGAoHY29udGV4dBgEIAEoDFIHY29udGV4dBIOCgJpZBgBIAEoBFICaWQiVwoQQ29uZkNoYW5nZVNpbmdsZRIqCgR0eXBlGAEgASgOMhYucmFmdHBiLkNvbmZDaGFuZ2VUeXBlUgR0eXBlEhcKB25vZGVfaWQYAiABKARSBm5vZGVJZCKaAQoMQ29uZkNoYW5nZVYyEjwKCnRyYW5zaXRpb24YASABKA4yHC5yYWZ0cGIuQ29uZkNoYW5nZVRyYW5zaXRpb25SCnRyYW5zaXRpb24SMgoHY2hhbmdlcxgCIAMoCzIYLnJhZnRwYi5Db25mQ2hhbmdlU2luZ2xlUgdjaGFuZ2VzEhgKB2NvbnRleHQYAyABKAxSB2NvbnRleHQqSAoJRW50cnlUeXBlEg8KC0VudHJ5Tm9ybWFsEAASEwoPRW50cnlDb25mQ2hhbmdlEAESFQoRRW50cnlDb25mQ2hhbmdlVjIQAirGAwoLTWVzc2FnZVR5cGUSCgoGTXNnSHVwEAASCwoHTXNnQmVhdBABEgsKB01zZ1Byb3AQAhIKCgZNc2dBcHAQAxIOCgpNc2dBcHBSZXNwEAQSCwoHTXNnVm90ZRAFEg8KC01zZ1ZvdGVSZXNwEAYSCwoHTXNnU25hcBAHEhAKDE1zZ0hlYXJ0YmVhdBAIEhQKEE1zZ0hlYXJ0YmVhdFJlc3AQCRISCg5Nc2dVbnJlYWNoYWJsZRAKEhEKDU1zZ1NuYXBTdGF0dXMQCxISCg5Nc2dDaGVja1F1b3J1bRAMEhUKEU1zZ1RyYW5zZmVyTGVhZGVyEA0SEQoNTXNnVGltZW91dE5vdxAOEhAKDE1zZ1JlYWRJbmRleBAPEhQKEE1zZ1JlYWRJbmRleFJlc3AQEBIOCgpNc2dQcmVWb3RlEBESEgoOTXNnUHJlVm90ZVJlc3AQEhIUChBNc2dTdG9yYWdlQXBwZW5kEBMSGAoUTXNnU3RvcmFnZUFwcGVuZFJlc3AQFBITCg9Nc2dTdG9yYWdlQXBwbHkQFRIXChNNc2dTdG9yYWdlQXBwbHlSZXNwEBYSEwoPTXNnRm9yZ2V0TGVhZGVyEBcqggEKFENvbmZDaGFuZ2VUcmFuc2l0aW9uEhwKGENvbmZDaGFuZ2VUcmFuc2l0aW9uQXV0bxAAEiUKIUNvbmZDaGFuZ2VUcmFuc2l0aW9uSm9pbnRJbXBsaWNpdBABEiUKIUNvbmZDaGFuZ2VUcmFuc2l0aW9uSm9pbnRFeHBsaWNpdBACKnkKDkNvbmZDaGFuZ2VUeXBlEhUKEUNvbmZDaGFuZ2VBZGROb2RlEAASGAoUQ29uZkNoYW5nZVJlbW92ZU5vZGUQARIYChRDb25mQ2hhbmdlVXBkYXRlTm9kZRACEhwKGENvbmZDaGFuZ2VBZGRMZWFybmVyTm9kZRAD0vYDBAgAGAA="
  },
  {
    "name": "peer.proto",
    "dependencies": [
      "etcdserver.proto",
      "lease.proto",
      "membership.proto",
      "raft.proto"
    ],
    "methods": [
      {
        "path": "/quorate.peer.v1.Peers/Raft",
        "kind": "bidi"
      },
      {
        "path": "/quorate.peer.v1.Peers/Image",
        "kind": "bidi"
      },
      {
        "path": "/quorate.peer.v1.Peers/Relay",
        "kind": "bidi"
      },
      {
        "path": "/quorate.peer.v1.Peers/Echo",
        "kind": "unary"
      },
      {
        "path": "/quorate.peer.v1.Peers/RenewLeases",
        "kind": "unary"
      },
      {
        "path": "/quorate.peer.v1.Peers/LeaseTimes",
        "kind": "unary"
      },
      {
        "path": "/quorate.peer.v1.Peers/ChangeMembers",
        "kind": "unary"
      },
      {
        "path": "/quorate.peer.v1.Peers/Hash",
        "kind": "unary"
      },
      {
        "path": "/quorate.peer.v1.Peers/Describe",
        "kind": "unary"
      },
      {
        "path": "/quorate.peer.v1.Peers/Knows",
        "kind": "unary"
      },
      {
        "path": "/quorate.peer.v1.Peers/Clock",
        "kind": "unary"
      },
      {
        "path": "/quorate.peer.v1.Peers/Vitals",
        "kind": "unary"
      },
      {
        "path": "/quorate.peer.v1.Peers/NextStore",
        "kind": "unary"
      },
      {
        "path": "/quorate.peer.v1.Peers/CallerKey",
        "kind": "unary"
      },
      {
        "path": "/quorate.peer.v1.Peers/Join",
        "kind": "unary"
      },
      {
        "path": "/quorate.peer.v1.Peers/ConfirmJoin",
        "kind": "unary"
      },
      {
        "path": "/quorate.peer.v1.Peers/SizeFile",
        "kind": "unary"
      }
    ],
    "symbols": [
      "quorate.peer.v1.JoinRequest",
      "quorate.peer.v1.JoinResponse",
      "quorate.peer.v1.KnownLeader",
      "quorate.peer.v1.ConfirmJoinRequest",
      "quorate.peer.v1.ConfirmJoinResponse",
      "quorate.peer.v1.SizeFileRequest",
      "quorate.peer.v1.SizeFileResponse",
      "quorate.peer.v1.Reply",
      "quorate.peer.v1.Accepted",
      "quorate.peer.v1.Origin",
      "quorate.peer.v1.TermSpan",
      "quorate.peer.v1.MemberData",
      "quorate.peer.v1.Relayed",
      "quorate.peer.v1.Padding",
      "quorate.peer.v1.Chunk",
      "quorate.peer.v1.HeldBlocks",
      "quorate.peer.v1.NextStoreRequest",
      "quorate.peer.v1.NextStoreResponse",
      "quorate.peer.v1.CallerKeyRequest",
      "quorate.peer.v1.CallerKeyResponse",
      "quorate.peer.v1.VitalsRequest",
      "quorate.peer.v1.VitalsResponse",
      "quorate.peer.v1.ClockRequest",
      "quorate.peer.v1.ClockResponse",
      "quorate.peer.v1.KnowsRequest",
      "quorate.peer.v1.KnowsResponse",
      "quorate.peer.v1.RenewLeasesRequest",
      "quorate.peer.v1.RenewLeasesResponse",
      "quorate.peer.v1.ChangeMembersRequest",
      "quorate.peer.v1.ChangeMembersRequest.Kind",
      "quorate.peer.v1.ChangeMembersResponse",
      "quorate.peer.v1.HashRequest",
      "quorate.peer.v1.HashResponse",
      "quorate.peer.v1.MembersRequest",
      "quorate.peer.v1.MembersResponse",
      "quorate.peer.v1.BackupReport",
      "quorate.peer.v1.Peers",
      "quorate.peer.v1.Peers.Raft",
      "quorate.peer.v1.Peers.Image",
      "quorate.peer.v1.Peers.Relay",
      "quorate.peer.v1.Peers.Echo",
      "quorate.peer.v1.Peers.RenewLeases",
      "quorate.peer.v1.Peers.LeaseTimes",
      "quorate.peer.v1.Peers.ChangeMembers",
      "quorate.peer.v1.Peers.Hash",
      "quorate.peer.v1.Peers.Describe",
      "quorate.peer.v1.Peers.Knows",
      "quorate.peer.v1.Peers.Clock",
      "quorate.peer.v1.Peers.Vitals",
      "quorate.peer.v1.Peers.NextStore",
      "quorate.peer.v1.Peers.CallerKey",
      "quorate.peer.v1.Peers.Join",
      "quorate.peer.v1.Peers.ConfirmJoin",
      "quorate.peer.v1.Peers.SizeFile"
    ],
    "base64": "CgpwZWVyLnByb3RvEg9xdW9yYXRlLnBlZXIudjEaEGV0Y2RzZXJ2ZXIucHJvdG8aC2xlYXNlLnByb3RvGhBtZW1iZXJzaGlwLnByb3RvGgpyYWZ0LnByb3RvIp0BCgtKb2luUmVxdWVzdBIdCgpjbHVzdGVyX2lkGAEgASgEUgljbHVzdGVySWQSFAoFdG9rZW4YAiABKAlSBXRva2VuEhIKBG5hbWUYAyABKAlSBG5hbWUSGwoJcGVlcl91cmxzGAQgAygJUghwZWVyVXJscxISCgRkaXNrGAUgASgJUgRkaXNrEhQKBW5vbmNlGAYgASgJUgVub25jZSKLAQoMSm9pblJlc3BvbnNlEhwKCGFkbWl0dGVkGAEgASgESABSCGFkbWl0dGVkEhQKBHdhaXQYAiABKAlIAFIEd2FpdBI9Cgpub3RfbGVhZGVyGAMgASgLMhwucXVvcmF0ZS5wZWVyLnYxLktub3duTGVhZGVySABSCW5vdExlYWRlckIICgZhbnN3ZXIiKgoLS25vd25MZWFkZXISGwoJcGVlcl91cmxzGAEgAygJUghwZWVyVXJscyIqChJDb25maXJtSm9pblJlcXVlc3QSFAoFbm9uY2UYASABKAlSBW5vbmNlIiwKE0NvbmZpcm1Kb2luUmVzcG9uc2USFQoGaXNfb3duGAEgASgIUgVpc093biIRCg9TaXplRmlsZVJlcXVlc3QiJgoQU2l6ZUZpbGVSZXNwb25zZRISCgRzaXplGAEgASgNUgRzaXplIngKBVJlcGx5EjcKCGFjY2VwdGVkGAEgASgLMhkucXVvcmF0ZS5wZWVyLnYxLkFjY2VwdGVkSABSCGFjY2VwdGVkEisKB21lc3NhZ2UYAiABKAsyDy5yYWZ0cGIuTWVzc2FnZUgAUgdtZXNzYWdlQgkKB2NvbnRlbnQikwEKCEFjY2VwdGVkEhgKB2xpbmVhZ2UYASABKAlSB2xpbmVhZ2USFAoFbGV2ZWwYAiABKA1SBWxldmVsEhYKBnJlbGF5cxgDIAEoCFIGcmVsYXlzEjQKBm9yaWdpbhgEIAEoCzIXLnF1b3JhdGUucGVlci52MS5PcmlnaW5IAFIGb3JpZ2luiAEBQgkKB19vcmlnaW4igQIKBk9yaWdpbhIXCgdkYXRhX2lkGAEgASgJUgZkYXRhSWQSNgoIZGF0YV9pZHMYAiADKAsyGy5xdW9yYXRlLnBlZXIudjEuTWVtYmVyRGF0YVIHZGF0YUlkcxIbCglmb3JjZWRfaWQYAyABKAlSCGZvcmNlZElkEhkKCHNpbmNlX21zGAQgASgDUgdzaW5jZU1zEh8KC2lzX3Jlc3RvcmVkGAUgASgIUgppc1Jlc3RvcmVkEhwKCXN1cnZpdm9ycxgGIAMoBFIJc3Vydml2b3JzEi8KBXRlcm1zGAcgAygLMhkucXVvcmF0ZS5wZWVyLnYxLlRlcm1TcGFuUgV0ZXJtcyJkCghUZXJtU3BhbhISCgR0ZXJtGAEgASgEUgR0ZXJtEhQKBWZpcnN0GAIgASgEUgVmaXJzdBISCgRsYXN0GAMgASgEUgRsYXN0EhoKCGNoZWNrc3VtGAQgASgHUghjaGVja3N1bSI9CgpNZW1iZXJEYXRhEhYKBm1lbWJlchgBIAEoBFIGbWVtYmVyEhcKB2RhdGFfaWQYAiABKAlSBmRhdGFJZCIJCgdSZWxheWVkIiMKB1BhZGRpbmcSGAoHcGFkZGluZxgBIAEoDFIHcGFkZGluZyJXCgVDaHVuaxIrCgdtZXNzYWdlGAEgASgLMg8ucmFmdHBiLk1lc3NhZ2VIAFIHbWVzc2FnZRIWCgVpbWFnZRgCIAEoDEgAUgVpbWFnZUIJCgdjb250ZW50IiAKCkhlbGRCbG9ja3MSEgoEbGlzdBgBIAEoDFIEbGlzdCI6ChBOZXh0U3RvcmVSZXF1ZXN0Eg4KAmlkGAEgASgJUgJpZBIWCgZtZW1iZXIYAiABKARSBm1lbWJlciIsChFOZXh0U3RvcmVSZXNwb25zZRIXCgdpc19zZW50GAEgASgIUgZpc1NlbnQiEgoQQ2FsbGVyS2V5UmVxdWVzdCIlChFDYWxsZXJLZXlSZXNwb25zZRIQCgNrZXkYASABKAxSA2tleSIPCg1WaXRhbHNSZXF1ZXN0Iv8BCg5WaXRhbHNSZXNwb25zZRIXCgdzeW5jX21zGAEgASgNUgZzeW5jTXMSIwoLY3B1X3dhaXRfbXMYAiABKA1IAFIJY3B1V2FpdE1ziAEBEhgKB2FwcGxpZWQYAyABKANSB2FwcGxpZWQSHQoKaGFzX2xlYWRlchgEIAEoCFIJaGFzTGVhZGVyEiAKC2RlZ3JhZGF0aW9uGAUgASgJUgtkZWdyYWRhdGlvbhIhCgx3YXNfZGVncmFkZWQYBiABKAhSC3dhc0RlZ3JhZGVkEiEKDGJyb2tlbl9saW5rcxgHIAMoBFILYnJva2VuTGlua3NCDgoMX2NwdV93YWl0X21zIg4KDENsb2NrUmVxdWVzdCImCg1DbG9ja1Jlc3BvbnNlEhUKBm5vd19tcxgBIAEoA1IFbm93TXMiHgoMS25vd3NSZXF1ZXN0Eg4KAmlkGAEgASgEUgJpZCIsCg1Lbm93c1Jlc3BvbnNlEhsKCWlzX21lbWJlchgBIAEoCFIIaXNNZW1iZXIiUQoSUmVuZXdMZWFzZXNSZXF1ZXN0EjsKBmxlYXNlcxgBIAMoCzIjLmV0Y2RzZXJ2ZXJwYi5MZWFzZUtlZXBBbGl2ZVJlcXVlc3RSBmxlYXNlcyJVChNSZW5ld0xlYXNlc1Jlc3BvbnNlEj4KB3JlbmV3ZWQYASADKAsyJC5ldGNkc2VydmVycGIuTGVhc2VLZWVwQWxpdmVSZXNwb25zZVIHcmVuZXdlZCL0AgoUQ2hhbmdlTWVtYmVyc1JlcXVlc3QSPgoEa2luZBgBIAEoDjIqLnF1b3JhdGUucGVlci52MS5DaGFuZ2VNZW1iZXJzUmVxdWVzdC5LaW5kUgRraW5kEg4KAmlkGAIgASgEUgJpZBIbCglwZWVyX3VybHMYAyADKAlSCHBlZXJVcmxzEh0KCmlzX2xlYXJuZXIYBCABKAhSCWlzTGVhcm5lchIfCgtpc19yZXBlYXRlZBgFIAEoCFIKaXNSZXBlYXRlZBIdCgppc19wbGFubmVkGAYgASgIUglpc1BsYW5uZWQSGgoIcmVwbGFjZXMYByABKARSCHJlcGxhY2VzEiUKDnN0ZWFkeV9tZW1iZXJzGAggAygEUg1zdGVhZHlNZW1iZXJzIk0KBEtpbmQSCwoHVU5LTk9XThAAEgcKA0FERBABEgoKBlJFTU9WRRACEgoKBlVQREFURRADEgsKB1BST01PVEUQBBIKCgZSRVBBSVIQBSKHAQoVQ2hhbmdlTWVtYmVyc1Jlc3BvbnNlEhgKB3JlZnVzYWwYASABKAlSB3JlZnVzYWwSDgoCaWQYAiABKARSAmlkEhQKBWluZGV4GAMgASgDUgVpbmRleBIuCgdtZW1iZXJzGAQgAygLMhQubWVtYmVyc2hpcHBiLk1lbWJlclIHbWVtYmVycyJgCgtIYXNoUmVxdWVzdBIaCghyZXZpc2lvbhgBIAEoA1IIcmV2aXNpb24SNQoXY29tcGFjdF9yZXZpc2lvbl9wbHVzXzEYAiABKANSFGNvbXBhY3RSZXZpc2lvblBsdXMxIoEBCgxIYXNoUmVzcG9uc2USHgoLaGFzaF9wbHVzXzEYASABKANSCWhhc2hQbHVzMRI1Chdjb21wYWN0X3JldmlzaW9uX3BsdXNfMRgCIAEoA1IUY29tcGFjdFJldmlzaW9uUGx1czESGgoIcmV2aXNpb24YAyABKANSCHJldmlzaW9uIhAKDk1lbWJlcnNSZXF1ZXN0IvoCCg9NZW1iZXJzUmVzcG9uc2USHQoKY2x1c3Rlcl9pZBgBIAEoBFIJY2x1c3RlcklkEicKD2NsdXN0ZXJfdmVyc2lvbhgCIAEoCVIOY2x1c3RlclZlcnNpb24SLgoHbWVtYmVycxgDIAMoCzIULm1lbWJlcnNoaXBwYi5NZW1iZXJSB21lbWJlcnMSGAoHcmVsZWFzZRgEIAEoCVIHcmVsZWFzZRI8CgdiYWNrdXBzGAUgASgLMh0ucXVvcmF0ZS5wZWVyLnYxLkJhY2t1cFJlcG9ydEgAUgdiYWNrdXBziAEBEh0KCmlzX3NldHRsZWQYCCABKAhSCWlzU2V0dGxlZBIfCgtzd2l0Y2hlZF90bxgJIAEoCVIKc3dpdGNoZWRUbxI0CgZvcmlnaW4YCiABKAsyFy5xdW9yYXRlLnBlZXIudjEuT3JpZ2luSAFSBm9yaWdpbogBAUIKCghfYmFja3Vwc0IJCgdfb3JpZ2luSgQIBhAHSgQIBxAIIpgBCgxCYWNrdXBSZXBvcnQSFAoFc2F2ZXMYASABKAhSBXNhdmVzEhcKB2lzX2FibGUYAiABKAhSBmlzQWJsZRIZCghzYXZlZF9tcxgDIAEoA1IHc2F2ZWRNcxIlCg5hcmNoaXZlZF9pbmRleBgEIAEoA1INYXJjaGl2ZWRJbmRleBIXCgdkYXRhX2lkGAUgASgJUgZkYXRhSWQyiQoKBVBlZXJzEjMKBFJhZnQSDy5yYWZ0cGIuTWVzc2FnZRoWLnF1b3JhdGUucGVlci52MS5SZXBseSgBMAESQAoFSW1hZ2USFi5xdW9yYXRlLnBlZXIudjEuQ2h1bmsaGy5xdW9yYXRlLnBlZXIudjEuSGVsZEJsb2NrcygBMAESPwoFUmVsYXkSGC5xdW9yYXRlLnBlZXIudjEuUmVsYXllZBoYLnF1b3JhdGUucGVlci52MS5SZWxheWVkKAEwARI6CgRFY2hvEhgucXVvcmF0ZS5wZWVyLnYxLlBhZGRpbmcaGC5xdW9yYXRlLnBlZXIudjEuUGFkZGluZxJYCgtSZW5ld0xlYXNlcxIjLnF1b3JhdGUucGVlci52MS5SZW5ld0xlYXNlc1JlcXVlc3QaJC5xdW9yYXRlLnBlZXIudjEuUmVuZXdMZWFzZXNSZXNwb25zZRJLCgpMZWFzZVRpbWVzEh0ubGVhc2VwYi5MZWFzZUludGVybmFsUmVxdWVzdBoeLmxlYXNlcGIuTGVhc2VJbnRlcm5hbFJlc3BvbnNlEl4KDUNoYW5nZU1lbWJlcnMSJS5xdW9yYXRlLnBlZXIudjEuQ2hhbmdlTWVtYmVyc1JlcXVlc3QaJi5xdW9yYXRlLnBlZXIudjEuQ2hhbmdlTWVtYmVyc1Jlc3BvbnNlEkMKBEhhc2gSHC5xdW9yYXRlLnBlZXIudjEuSGFzaFJlcXVlc3QaHS5xdW9yYXRlLnBlZXIudjEuSGFzaFJlc3BvbnNlEk0KCERlc2NyaWJlEh8ucXVvcmF0ZS5wZWVyLnYxLk1lbWJlcnNSZXF1ZXN0GiAucXVvcmF0ZS5wZWVyLnYxLk1lbWJlcnNSZXNwb25zZRJGCgVLbm93cxIdLnF1b3JhdGUucGVlci52MS5Lbm93c1JlcXVlc3QaHi5xdW9yYXRlLnBlZXIudjEuS25vd3NSZXNwb25zZRJGCgVDbG9jaxIdLnF1b3JhdGUucGVlci52MS5DbG9ja1JlcXVlc3QaHi5xdW9yYXRlLnBlZXIudjEuQ2xvY2tSZXNwb25zZRJJCgZWaXRhbHMSHi5xdW9yYXRlLnBlZXIudjEuVml0YWxzUmVxdWVzdBofLnF1b3JhdGUucGVlci52MS5WaXRhbHNSZXNwb25zZRJSCglOZXh0U3RvcmUSIS5xdW9yYXRlLnBlZXIudjEuTmV4dFN0b3JlUmVxdWVzdBoiLnF1b3JhdGUucGVlci52MS5OZXh0U3RvcmVSZXNwb25zZRJSCglDYWxsZXJLZXkSIS5xdW9yYXRlLnBlZXIudjEuQ2FsbGVyS2V5UmVxdWVzdBoiLnF1b3JhdGUucGVlci52MS5DYWxsZXJLZXlSZXNwb25zZRJDCgRKb2luEhwucXVvcmF0ZS5wZWVyLnYxLkpvaW5SZXF1ZXN0Gh0ucXVvcmF0ZS5wZWVyLnYxLkpvaW5SZXNwb25zZRJYCgtDb25maXJtSm9pbhIjLnF1b3JhdGUucGVlci52MS5Db25maXJtSm9pblJlcXVlc3QaJC5xdW9yYXRlLnBlZXIudjEuQ29uZmlybUpvaW5SZXNwb25zZRJPCghTaXplRmlsZRIgLnF1b3JhdGUucGVlci52MS5TaXplRmlsZVJlcXVlc3QaIS5xdW9yYXRlLnBlZXIudjEuU2l6ZUZpbGVSZXNwb25zZWIGcHJvdG8z0vYDBAgAGAA="
  },
  {
    "name": "quorate.proto",
    "dependencies": [
      "etcdserver.proto"
    ],
    "methods": [
      {
        "path": "/quorate.v1.Cluster/MemberAddPlanned",
        "kind": "unary"
      },
      {
        "path": "/quorate.v1.Cluster/MemberReplace",
        "kind": "unary"
      },
      {
        "path": "/quorate.v1.Cluster/MemberRepair",
        "kind": "unary"
      },
      {
        "path": "/quorate.v1.Keys/KeyList",
        "kind": "unary"
      },
      {
        "path": "/quorate.v1.Limits/LimitSet",
        "kind": "unary"
      },
      {
        "path": "/quorate.v1.Limits/LimitList",
        "kind": "unary"
      },
      {
        "path": "/quorate.v1.Records/AuditSearch",
        "kind": "unary"
      },
      {
        "path": "/quorate.v1.Records/SlowRequests",
        "kind": "unary"
      },
      {
        "path": "/quorate.v1.Load/MemberLoad",
        "kind": "unary"
      },
      {
        "path": "/quorate.v1.Standby/StandbyFollow",
        "kind": "serverStream"
      },
      {
        "path": "/quorate.v1.Standby/StandbyTake",
        "kind": "serverStream"
      },
      {
        "path": "/quorate.v1.Standby/StandbyHandOver",
        "kind": "unary"
      },
      {
        "path": "/quorate.v1.Standby/StandbyStatus",
        "kind": "unary"
      },
      {
        "path": "/quorate.v1.Standby/StandbyPromote",
        "kind": "unary"
      },
      {
        "path": "/quorate.v1.Standby/StandbyBegin",
        "kind": "unary"
      },
      {
        "path": "/quorate.v1.Standby/StandbyConfirm",
        "kind": "unary"
      },
      {
        "path": "/quorate.v1.Standby/StandbyWait",
        "kind": "unary"
      },
      {
        "path": "/quorate.v1.Standby/StandbyFence",
        "kind": "unary"
      },
      {
        "path": "/quorate.v1.Standby/StandbyTokenUser",
        "kind": "unary"
      }
    ],
    "symbols": [
      "quorate.v1.KeyListRequest",
      "quorate.v1.KeyListResponse",
      "quorate.v1.KeyListEntry",
      "quorate.v1.UsageLimit",
      "quorate.v1.LimitSetResponse",
      "quorate.v1.LimitListRequest",
      "quorate.v1.LimitListResponse",
      "quorate.v1.LimitUse",
      "quorate.v1.UsageLimits",
      "quorate.v1.AuditSearchRequest",
      "quorate.v1.AuditSearchResponse",
      "quorate.v1.SlowRequestsRequest",
      "quorate.v1.SlowRequestsResponse",
      "quorate.v1.SlowRequest",
      "quorate.v1.MemberLoadRequest",
      "quorate.v1.MemberLoadResponse",
      "quorate.v1.Fallback",
      "quorate.v1.Safeguards",
      "quorate.v1.BrokenLink",
      "quorate.v1.ComparedClock",
      "quorate.v1.BusyName",
      "quorate.v1.StoreHistory",
      "quorate.v1.StandbyTokenUserRequest",
      "quorate.v1.StandbyTokenUserResponse",
      "quorate.v1.StandbyFollowRequest",
      "quorate.v1.StandbyFollowResponse",
      "quorate.v1.StandbyTakeRequest",
      "quorate.v1.StandbyTakeResponse",
      "quorate.v1.StandbyTakeHead",
      "quorate.v1.StoreRecord",
      "quorate.v1.StoreRevision",
      "quorate.v1.StandbyHandOverRequest",
      "quorate.v1.StandbyHandOverResponse",
      "quorate.v1.StandbyStatusRequest",
      "quorate.v1.StandbyStatusResponse",
      "quorate.v1.StandbyFenceRequest",
      "quorate.v1.StandbyFenceResponse",
      "quorate.v1.GivenUpWrites",
      "quorate.v1.StandbyReader",
      "quorate.v1.StandbyPromoteRequest",
      "quorate.v1.StandbyPromoteResponse",
      "quorate.v1.StandbyBeginRequest",
      "quorate.v1.StandbyBeginResponse",
      "quorate.v1.StandbyConfirmRequest",
      "quorate.v1.StandbyConfirmResponse",
      "quorate.v1.StandbyWaitRequest",
      "quorate.v1.StandbyWaitResponse",
      "quorate.v1.StandbyEntry",
      "quorate.v1.FollowedEntry",
      "quorate.v1.TakenRecords",
      "quorate.v1.TakenRevisions",
      "quorate.v1.Promotion",
      "quorate.v1.HandOver",
      "quorate.v1.StoreCleared",
      "quorate.v1.StandbyCame",
      "quorate.v1.FollowedCluster",
      "quorate.v1.PlaceEntry",
      "quorate.v1.SiteEntry",
      "quorate.v1.ForgottenSite",
      "quorate.v1.TimelineStarted",
      "quorate.v1.FollowBegun",
      "quorate.v1.StoreSwitched",
      "quorate.v1.StandbyState",
      "quorate.v1.KeyListOrder",
      "quorate.v1.Cluster",
      "quorate.v1.Cluster.MemberAddPlanned",
      "quorate.v1.Cluster.MemberReplace",
      "quorate.v1.Cluster.MemberRepair",
      "quorate.v1.Keys",
      "quorate.v1.Keys.KeyList",
      "quorate.v1.Limits",
      "quorate.v1.Limits.LimitSet",
      "quorate.v1.Limits.LimitList",
      "quorate.v1.Records",
      "quorate.v1.Records.AuditSearch",
      "quorate.v1.Records.SlowRequests",
      "quorate.v1.Load",
      "quorate.v1.Load.MemberLoad",
      "quorate.v1.Standby",
      "quorate.v1.Standby.StandbyFollow",
      "quorate.v1.Standby.StandbyTake",
      "quorate.v1.Standby.StandbyHandOver",
      "quorate.v1.Standby.StandbyStatus",
      "quorate.v1.Standby.StandbyPromote",
      "quorate.v1.Standby.StandbyBegin",
      "quorate.v1.Standby.StandbyConfirm",
      "quorate.v1.Standby.StandbyWait",
      "quorate.v1.Standby.StandbyFence",
      "quorate.v1.Standby.StandbyTokenUser"
    ],
    "base64": "Cg1xdW9yYXRlLnByb3RvEgpxdW9yYXRlLnYxGhBldGNkc2VydmVyLnByb3RvIpMCCg5LZXlMaXN0UmVxdWVzdBIWCgZwcmVmaXgYASABKAxSBnByZWZpeBISCgRmcm9tGAIgASgMUgRmcm9tEhwKCWRlbGltaXRlchgDIAEoDFIJZGVsaW1pdGVyEhoKCGNvbnRhaW5zGAQgASgMUghjb250YWlucxIuCgVvcmRlchgFIAEoDjIYLnF1b3JhdGUudjEuS2V5TGlzdE9yZGVyUgVvcmRlchIUCgVsaW1pdBgGIAEoA1IFbGltaXQSGAoHZGVsZXRlZBgHIAEoCFIHZGVsZXRlZBIlCg5zaW5jZV9yZXZpc2lvbhgIIAEoA1INc2luY2VSZXZpc2lvbhIUCgVleGFjdBgJIAEoCFIFZXhhY3QizAEKD0tleUxpc3RSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIyCgdlbnRyaWVzGAIgAygLMhgucXVvcmF0ZS52MS5LZXlMaXN0RW50cnlSB2VudHJpZXMSHwoLZW50cnlfY291bnQYAyABKARSCmVudHJ5Q291bnQSLgoFdG90YWwYBCABKAsyGC5xdW9yYXRlLnYxLktleUxpc3RFbnRyeVIFdG90YWwizgEKDEtleUxpc3RFbnRyeRISCgRuYW1lGAEgASgMUgRuYW1lEhsKCWlzX2ZvbGRlchgCIAEoCFIIaXNGb2xkZXISEgoEa2V5cxgDIAEoBFIEa2V5cxIUCgVieXRlcxgEIAEoBFIFYnl0ZXMSIwoNaGlzdG9yeV9ieXRlcxgFIAEoBFIMaGlzdG9yeUJ5dGVzEhsKCW5ld19ieXRlcxgGIAEoBFIIbmV3Qnl0ZXMSIQoMbW9kX3JldmlzaW9uGAcgASgDUgttb2RSZXZpc2lvbiLbAQoKVXNhZ2VMaW1pdBIUCgR1c2VyGAEgASgJSABSBHVzZXISGAoGcHJlZml4GAIgASgMSABSBnByZWZpeBIZCgVieXRlcxgDIAEoBEgBUgVieXRlc4gBARIXCgRrZXlzGAQgASgESAJSBGtleXOIAQESMwoTcmVxdWVzdHNfcGVyX3NlY29uZBgFIAEoBEgDUhFyZXF1ZXN0c1BlclNlY29uZIgBAUIJCgdzdWJqZWN0QggKBl9ieXRlc0IHCgVfa2V5c0IWChRfcmVxdWVzdHNfcGVyX3NlY29uZCJIChBMaW1pdFNldFJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyIhIKEExpbWl0TGlzdFJlcXVlc3QidwoRTGltaXRMaXN0UmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISLAoGbGltaXRzGAIgAygLMhQucXVvcmF0ZS52MS5MaW1pdFVzZVIGbGltaXRzImIKCExpbWl0VXNlEiwKBWxpbWl0GAEgASgLMhYucXVvcmF0ZS52MS5Vc2FnZUxpbWl0UgVsaW1pdBIUCgVieXRlcxgCIAEoBFIFYnl0ZXMSEgoEa2V5cxgDIAEoBFIEa2V5cyI9CgtVc2FnZUxpbWl0cxIuCgZsaW1pdHMYASADKAsyFi5xdW9yYXRlLnYxLlVzYWdlTGltaXRSBmxpbWl0cyKpAQoSQXVkaXRTZWFyY2hSZXF1ZXN0EhAKA2tleRgBIAEoDFIDa2V5EhsKCXJhbmdlX2VuZBgCIAEoDFIIcmFuZ2VFbmQSEgoEdXNlchgDIAEoCVIEdXNlchIUCgVzaW5jZRgEIAEoCVIFc2luY2USEAoDYWxsGAUgASgIUgNhbGwSEgoEZnJvbRgGIAEoCVIEZnJvbRIUCgVsaW1pdBgHIAEoA1IFbGltaXQiwgEKE0F1ZGl0U2VhcmNoUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISFwoHaGFzX2xvZxgCIAEoCFIGaGFzTG9nEhQKBWxpbmVzGAMgAygJUgVsaW5lcxISCgRuZXh0GAQgASgJUgRuZXh0EhgKB21pc3NpbmcYBSABKARSB21pc3NpbmcSGAoHdW5jbGVhchgGIAEoBFIHdW5jbGVhciIVChNTbG93UmVxdWVzdHNSZXF1ZXN0IoEBChRTbG93UmVxdWVzdHNSZXNwb25zZRI0CgZoZWFkZXIYASABKAsyHC5ldGNkc2VydmVycGIuUmVzcG9uc2VIZWFkZXJSBmhlYWRlchIzCghyZXF1ZXN0cxgCIAMoCzIXLnF1b3JhdGUudjEuU2xvd1JlcXVlc3RSCHJlcXVlc3RzIqMBCgtTbG93UmVxdWVzdBITCgVhdF9tcxgBIAEoBFIEYXRNcxIXCgd0b29rX3VzGAIgASgEUgZ0b29rVXMSEgoEa2luZBgDIAEoCVIEa2luZBIQCgNrZXkYBCABKAxSA2tleRISCgR1c2VyGAUgASgJUgR1c2VyEhQKBWJ5dGVzGAYgASgEUgVieXRlcxIWCgZmYWlsZWQYByABKAhSBmZhaWxlZCITChFNZW1iZXJMb2FkUmVxdWVzdCKRBwoSTWVtYmVyTG9hZFJlc3BvbnNlEjQKBmhlYWRlchgBIAEoCzIcLmV0Y2RzZXJ2ZXJwYi5SZXNwb25zZUhlYWRlclIGaGVhZGVyEhgKB3JlbGVhc2UYAiABKAlSB3JlbGVhc2USFgoGY29tbWl0GAMgASgJUgZjb21taXQSGwoJdXB0aW1lX21zGAQgASgEUgh1cHRpbWVNcxIhCgxwcm9jZXNzb3JfbXMYBSABKARSC3Byb2Nlc3Nvck1zEiEKDG1lbW9yeV9ieXRlcxgGIAEoBFILbWVtb3J5Qnl0ZXMSHQoKZGlza19ieXRlcxgHIAEoBFIJZGlza0J5dGVzEiYKD2Rpc2tfZnJlZV9ieXRlcxgIIAEoBFINZGlza0ZyZWVCeXRlcxIUCgVyZWFkcxgJIAMoBFIFcmVhZHMSFgoGd3JpdGVzGAogAygEUgZ3cml0ZXMSFAoFc3luY3MYCyADKARSBXN5bmNzEjkKDWJ1c3lfcHJlZml4ZXMYDCADKAsyFC5xdW9yYXRlLnYxLkJ1c3lOYW1lUgxidXN5UHJlZml4ZXMSMwoKYnVzeV91c2VycxgNIAMoCzIULnF1b3JhdGUudjEuQnVzeU5hbWVSCWJ1c3lVc2VycxIqChFwcm9jZXNzb3Jfd2FpdF9tcxgOIAEoBFIPcHJvY2Vzc29yV2FpdE1zEh0KCnN5bmNpbmdfbXMYDyABKARSCXN5bmNpbmdNcxI7Cg5idXN5X2FkZHJlc3NlcxgQIAMoCzIULnF1b3JhdGUudjEuQnVzeU5hbWVSDWJ1c3lBZGRyZXNzZXMSMQoGY2xvY2tzGBEgAygLMhkucXVvcmF0ZS52MS5Db21wYXJlZENsb2NrUgZjbG9ja3MSOQoMYnJva2VuX2xpbmtzGBIgAygLMhYucXVvcmF0ZS52MS5Ccm9rZW5MaW5rUgticm9rZW5MaW5rcxIuCgdtZW1iZXJzGBMgAygLMhQuZXRjZHNlcnZlcnBiLk1lbWJlclIHbWVtYmVycxIjCg1wZWVyX2V4cG9zdXJlGBQgASgJUgxwZWVyRXhwb3N1cmUSNgoKc2FmZWd1YXJkcxgVIAEoCzIWLnF1b3JhdGUudjEuU2FmZWd1YXJkc1IKc2FmZWd1YXJkcxIyCglmYWxsYmFja3MYFiADKAsyFC5xdW9yYXRlLnYxLkZhbGxiYWNrUglmYWxsYmFja3MiNgoIRmFsbGJhY2sSEgoEdGV4dBgBIAEoCVIEdGV4dBIWCgZhZHZpY2UYAiABKAlSBmFkdmljZSKJAQoKU2FmZWd1YXJkcxInCg9hdXRvX2NvbXBhY3Rpb24YASABKAhSDmF1dG9Db21wYWN0aW9uEhgKB2JhY2t1cHMYAiABKAhSB2JhY2t1cHMSHQoKY2xpZW50X3RscxgDIAEoCFIJY2xpZW50VGxzEhkKCHBlZXJfdGxzGAQgASgIUgdwZWVyVGxzInEKCkJyb2tlbkxpbmsSFgoGbWVtYmVyGAEgASgEUgZtZW1iZXISFgoGcmVhc29uGAIgASgJUgZyZWFzb24SHQoKaXNfcmVmdXNhbBgDIAEoCFIJaXNSZWZ1c2FsEhQKBXJlbGF5GAQgASgEUgVyZWxheSJCCg1Db21wYXJlZENsb2NrEhYKBm1lbWJlchgBIAEoBFIGbWVtYmVyEhkKCGFoZWFkX21zGAIgASgSUgdhaGVhZE1zIk4KCEJ1c3lOYW1lEhIKBG5hbWUYASABKAxSBG5hbWUSLgoTcmVxdWVzdHNfcGVyX3NlY29uZBgCIAEoAVIRcmVxdWVzdHNQZXJTZWNvbmQinAIKDFN0b3JlSGlzdG9yeRIOCgJpZBgBIAEoCVICaWQSIwoNbGFzdF9yZXZpc2lvbhgCIAEoA1IMbGFzdFJldmlzaW9uEhkKCGVuZGVkX21zGAMgASgEUgdlbmRlZE1zEiUKDmZpcnN0X3JldmlzaW9uGAQgASgDUg1maXJzdFJldmlzaW9uEioKDmlzX3Byb3Zpc2lvbmFsGAUgASgISABSDWlzUHJvdmlzaW9uYWyIAQESIAoJc291cmNlX2lkGAYgASgJSAFSCHNvdXJjZUlkiAEBEhsKBnNlcmllcxgHIAEoCUgCUgZzZXJpZXOIAQFCEQoPX2lzX3Byb3Zpc2lvbmFsQgwKCl9zb3VyY2VfaWRCCQoHX3NlcmllcyIvChdTdGFuZGJ5VG9rZW5Vc2VyUmVxdWVzdBIUCgV0b2tlbhgBIAEoCVIFdG9rZW4iLgoYU3RhbmRieVRva2VuVXNlclJlc3BvbnNlEhIKBG5hbWUYASABKAlSBG5hbWUirgEKFFN0YW5kYnlGb2xsb3dSZXF1ZXN0EhgKB2hpc3RvcnkYASABKAlSB2hpc3RvcnkSFAoFaW5kZXgYAiABKARSBWluZGV4EhIKBHRlcm0YAyABKARSBHRlcm0SHAoJZW5kcG9pbnRzGAQgAygJUgllbmRwb2ludHMSJAoLaXNfcHJhY3RpY2UYBSABKAhIAFIKaXNQcmFjdGljZYgBAUIOCgxfaXNfcHJhY3RpY2UitAEKFVN0YW5kYnlGb2xsb3dSZXNwb25zZRIzCgdlbnRyaWVzGAEgAygLMhkucXVvcmF0ZS52MS5Gb2xsb3dlZEVudHJ5UgdlbnRyaWVzEhoKCHJldmlzaW9uGAIgASgDUghyZXZpc2lvbhIfCgtjbGllbnRfdXJscxgDIAMoCVIKY2xpZW50VXJscxIpChBhd2FpdGVkX3JldmlzaW9uGAQgASgDUg9hd2FpdGVkUmV2aXNpb24i2gEKElN0YW5kYnlUYWtlUmVxdWVzdBIYCgdoaXN0b3J5GAEgASgJUgdoaXN0b3J5EhoKCHJldmlzaW9uGAIgASgDUghyZXZpc2lvbhIcCgllbmRwb2ludHMYAyADKAlSCWVuZHBvaW50cxIoCg1sYXN0X3JldmlzaW9uGAQgASgDSABSDGxhc3RSZXZpc2lvbogBARIkCgtpc19wcmFjdGljZRgFIAEoCEgBUgppc1ByYWN0aWNliAEBQhAKDl9sYXN0X3JldmlzaW9uQg4KDF9pc19wcmFjdGljZSLLAQoTU3RhbmRieVRha2VSZXNwb25zZRIvCgRoZWFkGAEgASgLMhsucXVvcmF0ZS52MS5TdGFuZGJ5VGFrZUhlYWRSBGhlYWQSMQoHcmVjb3JkcxgCIAMoCzIXLnF1b3JhdGUudjEuU3RvcmVSZWNvcmRSB3JlY29yZHMSNwoJcmV2aXNpb25zGAMgAygLMhkucXVvcmF0ZS52MS5TdG9yZVJldmlzaW9uUglyZXZpc2lvbnMSFwoHaXNfbGFzdBgEIAEoCFIGaXNMYXN0Ip4DCg9TdGFuZGJ5VGFrZUhlYWQSNgoJaGlzdG9yaWVzGAEgAygLMhgucXVvcmF0ZS52MS5TdG9yZUhpc3RvcnlSCWhpc3RvcmllcxIUCgVpbmRleBgCIAEoBFIFaW5kZXgSEgoEdGVybRgDIAEoBFIEdGVybRIXCgd0aW1lX21zGAQgASgEUgZ0aW1lTXMSGgoIcmV2aXNpb24YBSABKANSCHJldmlzaW9uEikKEGNvbXBhY3RfcmV2aXNpb24YBiABKANSD2NvbXBhY3RSZXZpc2lvbhIjCg1mcm9tX3JldmlzaW9uGAcgASgDUgxmcm9tUmV2aXNpb24SHQoKZmlyc3RfcGFydBgIIAEoBFIJZmlyc3RQYXJ0EhsKCWlzX2Nsb3NlZBgJIAEoCFIIaXNDbG9zZWQSHwoLd2hvbGVfYnl0ZXMYCiABKARSCndob2xlQnl0ZXMSIAoMaGFuZF9vdmVyX2lkGAsgASgJUgpoYW5kT3ZlcklkEiUKDmlzX3Byb3Zpc2lvbmFsGAwgASgIUg1pc1Byb3Zpc2lvbmFsIjUKC1N0b3JlUmVjb3JkEhAKA2tleRgBIAEoCVIDa2V5EhQKBXZhbHVlGAIgASgMUgV2YWx1ZSJwCg1TdG9yZVJldmlzaW9uEhIKBG1haW4YASABKANSBG1haW4SEAoDc3ViGAIgASgNUgNzdWISHAoJdG9tYnN0b25lGAMgASgIUgl0b21ic3RvbmUSGwoJa2V5X3ZhbHVlGAQgASgMUghrZXlWYWx1ZSKIAQoWU3RhbmRieUhhbmRPdmVyUmVxdWVzdBIeCgpzdWNjZXNzb3JzGAEgAygJUgpzdWNjZXNzb3JzEg4KAmlkGAIgASgJUgJpZBIZCghpc19maW5hbBgDIAEoCFIHaXNGaW5hbBIZCgVmb3JjZRgEIAEoCEgAUgVmb3JjZYgBAUIICgZfZm9yY2UiZQoXU3RhbmRieUhhbmRPdmVyUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISFAoFaW5kZXgYAiABKARSBWluZGV4IhYKFFN0YW5kYnlTdGF0dXNSZXF1ZXN0IrgFChVTdGFuZGJ5U3RhdHVzUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISEgoEcm9sZRgCIAEoCVIEcm9sZRI2CgloaXN0b3JpZXMYAyADKAsyGC5xdW9yYXRlLnYxLlN0b3JlSGlzdG9yeVIJaGlzdG9yaWVzEhYKBm90aGVycxgEIAMoCVIGb3RoZXJzEhcKB3RpbWVfbXMYBSABKARSBnRpbWVNcxIlCg5maXJzdF9yZXZpc2lvbhgGIAEoA1INZmlyc3RSZXZpc2lvbhIYCgdwcm9ibGVtGAcgASgJUgdwcm9ibGVtEjMKB3JlYWRlcnMYCCADKAsyGS5xdW9yYXRlLnYxLlN0YW5kYnlSZWFkZXJSB3JlYWRlcnMSFQoGYWdlX21zGAkgASgEUgVhZ2VNcxIfCgt0YWtlbl9ieXRlcxgKIAEoBFIKdGFrZW5CeXRlcxIfCgt3aG9sZV9ieXRlcxgLIAEoBFIKd2hvbGVCeXRlcxI0CghnaXZlbl91cBgMIAEoCzIZLnF1b3JhdGUudjEuR2l2ZW5VcFdyaXRlc1IHZ2l2ZW5VcBIWCgZyaXZhbHMYDSADKAlSBnJpdmFscxIVCgZub3dfbXMYDiABKARSBW5vd01zEh8KC3F1b3RhX2J5dGVzGA8gASgEUgpxdW90YUJ5dGVzEiMKDWF1dGhfcmV2aXNpb24YECABKARSDGF1dGhSZXZpc2lvbhIUCgVyb3VuZBgRIAEoBFIFcm91bmQSFgoGeWllbGRzGBIgASgIUgZ5aWVsZHMSHwoLbWVtYmVyX3JvbGUYEyABKAlSCm1lbWJlclJvbGUSGQoFd2FpdHMYFCABKAhIAFIFd2FpdHOIAQFCCAoGX3dhaXRzIoQBChNTdGFuZGJ5RmVuY2VSZXF1ZXN0EjkKBnN0YXR1cxgBIAEoCzIhLnF1b3JhdGUudjEuU3RhbmRieVN0YXR1c1Jlc3BvbnNlUgZzdGF0dXMSHAoJZW5kcG9pbnRzGAIgAygJUgllbmRwb2ludHMSFAoFcm91bmQYAyABKARSBXJvdW5kIhYKFFN0YW5kYnlGZW5jZVJlc3BvbnNlIoUBCg1HaXZlblVwV3JpdGVzEhIKBGZpbGUYASABKAlSBGZpbGUSFAoFY291bnQYAiABKARSBWNvdW50EiUKDmZpcnN0X3JldmlzaW9uGAMgASgDUg1maXJzdFJldmlzaW9uEiMKDWxhc3RfcmV2aXNpb24YBCABKANSDGxhc3RSZXZpc2lvbiKdAQoNU3RhbmRieVJlYWRlchIcCgllbmRwb2ludHMYASADKAlSCWVuZHBvaW50cxIUCgVpbmRleBgCIAEoBFIFaW5kZXgSFgoGYmVoaW5kGAMgASgEUgZiZWhpbmQSHwoLdGFrZW5fYnl0ZXMYBCABKARSCnRha2VuQnl0ZXMSHwoLd2hvbGVfYnl0ZXMYBSABKARSCndob2xlQnl0ZXMihwEKFVN0YW5kYnlQcm9tb3RlUmVxdWVzdBIoChBhZnRlcl9sYXN0X3dyaXRlGAEgASgIUg5hZnRlckxhc3RXcml0ZRIfCgtpc19wcmFjdGljZRgCIAEoCFIKaXNQcmFjdGljZRIZCgVmb3JjZRgDIAEoCEgAUgVmb3JjZYgBAUIICgZfZm9yY2UipgEKFlN0YW5kYnlQcm9tb3RlUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISGgoIcmV2aXNpb24YAiABKANSCHJldmlzaW9uEhcKB3RpbWVfbXMYAyABKARSBnRpbWVNcxIhCgx3YXNfcHJvbW90ZWQYBCABKAhSC3dhc1Byb21vdGVkIjMKE1N0YW5kYnlCZWdpblJlcXVlc3QSHAoJZW5kcG9pbnRzGAEgAygJUgllbmRwb2ludHMiTAoUU3RhbmRieUJlZ2luUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXIi8QEKFVN0YW5kYnlDb25maXJtUmVxdWVzdBIYCgdoaXN0b3J5GAEgASgJUgdoaXN0b3J5EhoKCHJldmlzaW9uGAIgASgDUghyZXZpc2lvbhISCgRsZWZ0GAMgAygJUgRsZWZ0EjoKB3N0YW5kYnkYBCABKAsyGy5xdW9yYXRlLnYxLkZvbGxvd2VkQ2x1c3RlckgAUgdzdGFuZGJ5iAEBEjAKEWRpdmVyZ2VkX3JldmlzaW9uGAUgASgDSAFSEGRpdmVyZ2VkUmV2aXNpb26IAQFCCgoIX3N0YW5kYnlCFAoSX2RpdmVyZ2VkX3JldmlzaW9uImIKFlN0YW5kYnlDb25maXJtUmVzcG9uc2USHQoKaXNfdW5rbm93bhgBIAEoCFIJaXNVbmtub3duEikKEGJsb2NraW5nX21lbWJlcnMYAiADKAlSD2Jsb2NraW5nTWVtYmVycyJKChJTdGFuZGJ5V2FpdFJlcXVlc3QSGgoIcmV2aXNpb24YASABKANSCHJldmlzaW9uEhgKB3N0YW5kYnkYAiABKAlSB3N0YW5kYnkigQEKE1N0YW5kYnlXYWl0UmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISGgoIcmV2aXNpb24YAiABKANSCHJldmlzaW9uEhgKB3N0YW5kYnkYAyABKAlSB3N0YW5kYnki2gQKDFN0YW5kYnlFbnRyeRI3Cghmb2xsb3dlZBgBIAEoCzIZLnF1b3JhdGUudjEuRm9sbG93ZWRFbnRyeUgAUghmb2xsb3dlZBI8Cgp0YWtlX2JlZ3VuGAIgASgLMhsucXVvcmF0ZS52MS5TdGFuZGJ5VGFrZUhlYWRIAFIJdGFrZUJlZ3VuEjQKB3JlY29yZHMYAyABKAsyGC5xdW9yYXRlLnYxLlRha2VuUmVjb3Jkc0gAUgdyZWNvcmRzEjoKCXJldmlzaW9ucxgEIAEoCzIaLnF1b3JhdGUudjEuVGFrZW5SZXZpc2lvbnNIAFIJcmV2aXNpb25zEjMKBXRha2VuGAUgASgLMhsucXVvcmF0ZS52MS5TdGFuZGJ5VGFrZUhlYWRIAFIFdGFrZW4SLQoEY2FtZRgGIAEoCzIXLnF1b3JhdGUudjEuU3RhbmRieUNhbWVIAFIEY2FtZRI1Cglwcm9tb3Rpb24YByABKAsyFS5xdW9yYXRlLnYxLlByb21vdGlvbkgAUglwcm9tb3Rpb24SMwoJaGFuZF9vdmVyGAggASgLMhQucXVvcmF0ZS52MS5IYW5kT3ZlckgAUghoYW5kT3ZlchJIChBmb2xsb3dlZF9jbHVzdGVyGAkgASgLMhsucXVvcmF0ZS52MS5Gb2xsb3dlZENsdXN0ZXJIAFIPZm9sbG93ZWRDbHVzdGVyEj8KDXN0b3JlX2NsZWFyZWQYCiABKAsyGC5xdW9yYXRlLnYxLlN0b3JlQ2xlYXJlZEgAUgxzdG9yZUNsZWFyZWRCBgoEc3RlcCJ8Cg1Gb2xsb3dlZEVudHJ5EhQKBWFmdGVyGAEgASgEUgVhZnRlchIUCgVpbmRleBgCIAEoBFIFaW5kZXgSEgoEdGVybRgDIAEoBFIEdGVybRIXCgd0aW1lX21zGAQgASgEUgZ0aW1lTXMSEgoEZGF0YRgFIAEoDFIEZGF0YSKUAQoMVGFrZW5SZWNvcmRzEhIKBHBhcnQYASABKARSBHBhcnQSMQoHcmVjb3JkcxgCIAMoCzIXLnF1b3JhdGUudjEuU3RvcmVSZWNvcmRSB3JlY29yZHMSEgoEZnJvbRgDIAEoCVIEZnJvbRIOCgJ0bxgEIAEoCVICdG8SGQoIaXNfZXhhY3QYBSABKAhSB2lzRXhhY3QieQoOVGFrZW5SZXZpc2lvbnMSEgoEcGFydBgBIAEoBFIEcGFydBI3CglyZXZpc2lvbnMYAiADKAsyGS5xdW9yYXRlLnYxLlN0b3JlUmV2aXNpb25SCXJldmlzaW9ucxIaCghyZXZpc2lvbhgDIAEoA1IIcmV2aXNpb24ibQoJUHJvbW90aW9uEhgKB2hpc3RvcnkYASABKAlSB2hpc3RvcnkSJQoOZmlyc3RfcmV2aXNpb24YAiABKANSDWZpcnN0UmV2aXNpb24SHwoLaXNfcHJhY3RpY2UYAyABKAhSCmlzUHJhY3RpY2UiiQEKCEhhbmRPdmVyEh4KCnN1Y2Nlc3NvcnMYASADKAlSCnN1Y2Nlc3NvcnMSDgoCaWQYAiABKAlSAmlkEhkKCGlzX2ZpbmFsGAMgASgIUgdpc0ZpbmFsEhMKBWF0X21zGAQgASgEUgRhdE1zEh0KCm9mX2hpc3RvcnkYBSABKAlSCW9mSGlzdG9yeSIOCgxTdG9yZUNsZWFyZWQiRQoLU3RhbmRieUNhbWUSGAoHaGlzdG9yeRgBIAEoCVIHaGlzdG9yeRIcCgllbmRwb2ludHMYAiADKAlSCWVuZHBvaW50cyIvCg9Gb2xsb3dlZENsdXN0ZXISHAoJZW5kcG9pbnRzGAEgAygJUgllbmRwb2ludHMizQEKClBsYWNlRW50cnkSPAoMZm9sbG93X2JlZ3VuGAEgASgLMhcucXVvcmF0ZS52MS5Gb2xsb3dCZWd1bkgAUgtmb2xsb3dCZWd1bhJCCg5zdG9yZV9zd2l0Y2hlZBgCIAEoCzIZLnF1b3JhdGUudjEuU3RvcmVTd2l0Y2hlZEgAUg1zdG9yZVN3aXRjaGVkEjUKCXByb21vdGlvbhgDIAEoCzIVLnF1b3JhdGUudjEuUHJvbW90aW9uSABSCXByb21vdGlvbkIGCgRzdGVwIpgBCglTaXRlRW50cnkSSAoQdGltZWxpbmVfc3RhcnRlZBgBIAEoCzIbLnF1b3JhdGUudjEuVGltZWxpbmVTdGFydGVkSABSD3RpbWVsaW5lU3RhcnRlZBI5Cglmb3Jnb3R0ZW4YAiABKAsyGS5xdW9yYXRlLnYxLkZvcmdvdHRlblNpdGVIAFIJZm9yZ290dGVuQgYKBHN0ZXAiSgoNRm9yZ290dGVuU2l0ZRIcCgllbmRwb2ludHMYASADKAlSCWVuZHBvaW50cxIbCglpc19saXN0ZWQYAiABKAhSCGlzTGlzdGVkIn8KD1RpbWVsaW5lU3RhcnRlZBIYCgdoaXN0b3J5GAEgASgJUgdoaXN0b3J5EiUKDmZpcnN0X3JldmlzaW9uGAIgASgDUg1maXJzdFJldmlzaW9uEisKEWRpdmVyZ2VkX3JldmlzaW9uGAMgASgDUhBkaXZlcmdlZFJldmlzaW9uIpkBCgtGb2xsb3dCZWd1bhIcCgllbmRwb2ludHMYASADKAlSCWVuZHBvaW50cxITCgVhdF9tcxgCIAEoBFIEYXRNcxIVCgZpc19uZXcYAyABKAhSBWlzTmV3EiwKD2Nob3Nlbl90aW1lbGluZRgEIAEoCUgAUg5jaG9zZW5UaW1lbGluZYgBAUISChBfY2hvc2VuX3RpbWVsaW5lIlAKDVN0b3JlU3dpdGNoZWQSDgoCaWQYASABKAlSAmlkEi8KBGhlYWQYAiABKAsyGy5xdW9yYXRlLnYxLlN0YW5kYnlUYWtlSGVhZFIEaGVhZCL2BAoMU3RhbmRieVN0YXRlEjYKCWhpc3RvcmllcxgBIAMoCzIYLnF1b3JhdGUudjEuU3RvcmVIaXN0b3J5UgloaXN0b3JpZXMSFAoFaW5kZXgYAiABKARSBWluZGV4EhIKBHRlcm0YAyABKARSBHRlcm0SFwoHdGltZV9tcxgEIAEoBFIGdGltZU1zEhYKBm90aGVycxgFIAMoCVIGb3RoZXJzEhsKCW5leHRfcGFydBgGIAEoBFIIbmV4dFBhcnQSGAoHZm9sbG93cxgHIAEoCFIHZm9sbG93cxIkCg5pc19oYW5kZWRfb3ZlchgIIAEoCFIMaXNIYW5kZWRPdmVyEh0KCmlzX3BhcnRpYWwYCSABKAhSCWlzUGFydGlhbBImCg9pc19maXJzdF9jbG9zZWQYCiABKAhSDWlzRmlyc3RDbG9zZWQSGQoIYmVndW5fbXMYCyABKARSB2JlZ3VuTXMSHwoLc3dpdGNoZWRfdG8YDCABKAlSCnN3aXRjaGVkVG8SNAoIZ2l2ZW5fdXAYDSABKAsyGS5xdW9yYXRlLnYxLkdpdmVuVXBXcml0ZXNSB2dpdmVuVXASIAoMaGFuZF9vdmVyX2lkGA4gASgJUgpoYW5kT3ZlcklkEiUKDmlzX3Byb3Zpc2lvbmFsGBAgASgIUg1pc1Byb3Zpc2lvbmFsEjkKCXJlbGF0aXZlcxgPIAMoCzIbLnF1b3JhdGUudjEuRm9sbG93ZWRDbHVzdGVyUglyZWxhdGl2ZXMSOQoJZm9yZ290dGVuGBEgAygLMhsucXVvcmF0ZS52MS5Gb2xsb3dlZENsdXN0ZXJSCWZvcmdvdHRlbio7CgxLZXlMaXN0T3JkZXISCAoETkFNRRAAEggKBFNJWkUQARIKCgZDSEFOR0UQAhILCgdISVNUT1JZEAMyhwIKB0NsdXN0ZXISUwoQTWVtYmVyQWRkUGxhbm5lZBIeLmV0Y2RzZXJ2ZXJwYi5NZW1iZXJBZGRSZXF1ZXN0Gh8uZXRjZHNlcnZlcnBiLk1lbWJlckFkZFJlc3BvbnNlElMKDU1lbWJlclJlcGxhY2USIS5ldGNkc2VydmVycGIuTWVtYmVyVXBkYXRlUmVxdWVzdBofLmV0Y2RzZXJ2ZXJwYi5NZW1iZXJBZGRSZXNwb25zZRJSCgxNZW1iZXJSZXBhaXISIS5ldGNkc2VydmVycGIuTWVtYmVyUmVtb3ZlUmVxdWVzdBofLmV0Y2RzZXJ2ZXJwYi5NZW1iZXJBZGRSZXNwb25zZTJKCgRLZXlzEkIKB0tleUxpc3QSGi5xdW9yYXRlLnYxLktleUxpc3RSZXF1ZXN0GhsucXVvcmF0ZS52MS5LZXlMaXN0UmVzcG9uc2UylAEKBkxpbWl0cxJACghMaW1pdFNldBIWLnF1b3JhdGUudjEuVXNhZ2VMaW1pdBocLnF1b3JhdGUudjEuTGltaXRTZXRSZXNwb25zZRJICglMaW1pdExpc3QSHC5xdW9yYXRlLnYxLkxpbWl0TGlzdFJlcXVlc3QaHS5xdW9yYXRlLnYxLkxpbWl0TGlzdFJlc3BvbnNlMqwBCgdSZWNvcmRzEk4KC0F1ZGl0U2VhcmNoEh4ucXVvcmF0ZS52MS5BdWRpdFNlYXJjaFJlcXVlc3QaHy5xdW9yYXRlLnYxLkF1ZGl0U2VhcmNoUmVzcG9uc2USUQoMU2xvd1JlcXVlc3RzEh8ucXVvcmF0ZS52MS5TbG93UmVxdWVzdHNSZXF1ZXN0GiAucXVvcmF0ZS52MS5TbG93UmVxdWVzdHNSZXNwb25zZTJTCgRMb2FkEksKCk1lbWJlckxvYWQSHS5xdW9yYXRlLnYxLk1lbWJlckxvYWRSZXF1ZXN0Gh4ucXVvcmF0ZS52MS5NZW1iZXJMb2FkUmVzcG9uc2Uy7AYKB1N0YW5kYnkSVgoNU3RhbmRieUZvbGxvdxIgLnF1b3JhdGUudjEuU3RhbmRieUZvbGxvd1JlcXVlc3QaIS5xdW9yYXRlLnYxLlN0YW5kYnlGb2xsb3dSZXNwb25zZTABElAKC1N0YW5kYnlUYWtlEh4ucXVvcmF0ZS52MS5TdGFuZGJ5VGFrZVJlcXVlc3QaHy5xdW9yYXRlLnYxLlN0YW5kYnlUYWtlUmVzcG9uc2UwARJaCg9TdGFuZGJ5SGFuZE92ZXISIi5xdW9yYXRlLnYxLlN0YW5kYnlIYW5kT3ZlclJlcXVlc3QaIy5xdW9yYXRlLnYxLlN0YW5kYnlIYW5kT3ZlclJlc3BvbnNlElQKDVN0YW5kYnlTdGF0dXMSIC5xdW9yYXRlLnYxLlN0YW5kYnlTdGF0dXNSZXF1ZXN0GiEucXVvcmF0ZS52MS5TdGFuZGJ5U3RhdHVzUmVzcG9uc2USVwoOU3RhbmRieVByb21vdGUSIS5xdW9yYXRlLnYxLlN0YW5kYnlQcm9tb3RlUmVxdWVzdBoiLnF1b3JhdGUudjEuU3RhbmRieVByb21vdGVSZXNwb25zZRJRCgxTdGFuZGJ5QmVnaW4SHy5xdW9yYXRlLnYxLlN0YW5kYnlCZWdpblJlcXVlc3QaIC5xdW9yYXRlLnYxLlN0YW5kYnlCZWdpblJlc3BvbnNlElcKDlN0YW5kYnlDb25maXJtEiEucXVvcmF0ZS52MS5TdGFuZGJ5Q29uZmlybVJlcXVlc3QaIi5xdW9yYXRlLnYxLlN0YW5kYnlDb25maXJtUmVzcG9uc2USTgoLU3RhbmRieVdhaXQSHi5xdW9yYXRlLnYxLlN0YW5kYnlXYWl0UmVxdWVzdBofLnF1b3JhdGUudjEuU3RhbmRieVdhaXRSZXNwb25zZRJRCgxTdGFuZGJ5RmVuY2USHy5xdW9yYXRlLnYxLlN0YW5kYnlGZW5jZVJlcXVlc3QaIC5xdW9yYXRlLnYxLlN0YW5kYnlGZW5jZVJlc3BvbnNlEl0KEFN0YW5kYnlUb2tlblVzZXISIy5xdW9yYXRlLnYxLlN0YW5kYnlUb2tlblVzZXJSZXF1ZXN0GiQucXVvcmF0ZS52MS5TdGFuZGJ5VG9rZW5Vc2VyUmVzcG9uc2ViBnByb3RvM9L2AwQIABgA"
  },
  {
    "name": "reflection.proto",
    "dependencies": [],
    "methods": [
      {
        "path": "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
        "kind": "bidi"
      }
    ],
    "symbols": [
      "grpc.reflection.v1.ServerReflectionRequest",
      "grpc.reflection.v1.ExtensionRequest",
      "grpc.reflection.v1.ServerReflectionResponse",
      "grpc.reflection.v1.FileDescriptorResponse",
      "grpc.reflection.v1.ExtensionNumberResponse",
      "grpc.reflection.v1.ListServiceResponse",
      "grpc.reflection.v1.ServiceResponse",
      "grpc.reflection.v1.ErrorResponse",
      "grpc.reflection.v1.ServerReflection",
      "grpc.reflection.v1.ServerReflection.ServerReflectionInfo"
    ],
    "base64": "ChByZWZsZWN0aW9uLnByb3RvEhJncnBjLnJlZmxlY3Rpb24udjEi8wIKF1NlcnZlclJlZmxlY3Rpb25SZXF1ZXN0EhIKBGhvc3QYASABKAlSBGhvc3QSKgoQZmlsZV9ieV9maWxlbmFtZRgDIAEoCUgAUg5maWxlQnlGaWxlbmFtZRI2ChZmaWxlX2NvbnRhaW5pbmdfc3ltYm9sGAQgASgJSABSFGZpbGVDb250YWluaW5nU3ltYm9sEmIKGWZpbGVfY29udGFpbmluZ19leHRlbnNpb24YBSABKAsyJC5ncnBjLnJlZmxlY3Rpb24udjEuRXh0ZW5zaW9uUmVxdWVzdEgAUhdmaWxlQ29udGFpbmluZ0V4dGVuc2lvbhJCCh1hbGxfZXh0ZW5zaW9uX251bWJlcnNfb2ZfdHlwZRgGIAEoCUgAUhlhbGxFeHRlbnNpb25OdW1iZXJzT2ZUeXBlEiUKDWxpc3Rfc2VydmljZXMYByABKAlIAFIMbGlzdFNlcnZpY2VzQhEKD21lc3NhZ2VfcmVxdWVzdCJmChBFeHRlbnNpb25SZXF1ZXN0EicKD2NvbnRhaW5pbmdfdHlwZRgBIAEoCVIOY29udGFpbmluZ1R5cGUSKQoQZXh0ZW5zaW9uX251bWJlchgCIAEoBVIPZXh0ZW5zaW9uTnVtYmVyIq4EChhTZXJ2ZXJSZWZsZWN0aW9uUmVzcG9uc2USHQoKdmFsaWRfaG9zdBgBIAEoCVIJdmFsaWRIb3N0ElYKEG9yaWdpbmFsX3JlcXVlc3QYAiABKAsyKy5ncnBjLnJlZmxlY3Rpb24udjEuU2VydmVyUmVmbGVjdGlvblJlcXVlc3RSD29yaWdpbmFsUmVxdWVzdBJmChhmaWxlX2Rlc2NyaXB0b3JfcmVzcG9uc2UYBCABKAsyKi5ncnBjLnJlZmxlY3Rpb24udjEuRmlsZURlc2NyaXB0b3JSZXNwb25zZUgAUhZmaWxlRGVzY3JpcHRvclJlc3BvbnNlEnIKHmFsbF9leHRlbnNpb25fbnVtYmVyc19yZXNwb25zZRgFIAEoCzIrLmdycGMucmVmbGVjdGlvbi52MS5FeHRlbnNpb25OdW1iZXJSZXNwb25zZUgAUhthbGxFeHRlbnNpb25OdW1iZXJzUmVzcG9uc2USXwoWbGlzdF9zZXJ2aWNlc19yZXNwb25zZRgGIAEoCzInLmdycGMucmVmbGVjdGlvbi52MS5MaXN0U2VydmljZVJlc3BvbnNlSABSFGxpc3RTZXJ2aWNlc1Jlc3BvbnNlEkoKDmVycm9yX3Jlc3BvbnNlGAcgASgLMiEuZ3JwYy5yZWZsZWN0aW9uLnYxLkVycm9yUmVzcG9uc2VIAFINZXJyb3JSZXNwb25zZUISChBtZXNzYWdlX3Jlc3BvbnNlIkwKFkZpbGVEZXNjcmlwdG9yUmVzcG9uc2USMgoVZmlsZV9kZXNjcmlwdG9yX3Byb3RvGAEgAygMUhNmaWxlRGVzY3JpcHRvclByb3RvImoKF0V4dGVuc2lvbk51bWJlclJlc3BvbnNlEiQKDmJhc2VfdHlwZV9uYW1lGAEgASgJUgxiYXNlVHlwZU5hbWUSKQoQZXh0ZW5zaW9uX251bWJlchgCIAMoBVIPZXh0ZW5zaW9uTnVtYmVyIlQKE0xpc3RTZXJ2aWNlUmVzcG9uc2USPQoHc2VydmljZRgBIAMoCzIjLmdycGMucmVmbGVjdGlvbi52MS5TZXJ2aWNlUmVzcG9uc2VSB3NlcnZpY2UiJQoPU2VydmljZVJlc3BvbnNlEhIKBG5hbWUYASABKAlSBG5hbWUiUwoNRXJyb3JSZXNwb25zZRIdCgplcnJvcl9jb2RlGAEgASgFUgllcnJvckNvZGUSIwoNZXJyb3JfbWVzc2FnZRgCIAEoCVIMZXJyb3JNZXNzYWdlMokBChBTZXJ2ZXJSZWZsZWN0aW9uEnUKFFNlcnZlclJlZmxlY3Rpb25JbmZvEisuZ3JwYy5yZWZsZWN0aW9uLnYxLlNlcnZlclJlZmxlY3Rpb25SZXF1ZXN0GiwuZ3JwYy5yZWZsZWN0aW9uLnYxLlNlcnZlclJlZmxlY3Rpb25SZXNwb25zZSgBMAFiBnByb3RvM9L2AwQIABgA"
  },
  {
    "name": "reflection_v1alpha.proto",
    "dependencies": [],
    "methods": [
      {
        "path": "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
        "kind": "bidi"
      }
    ],
    "symbols": [
      "grpc.reflection.v1alpha.ServerReflectionRequest",
      "grpc.reflection.v1alpha.ExtensionRequest",
      "grpc.reflection.v1alpha.ServerReflectionResponse",
      "grpc.reflection.v1alpha.FileDescriptorResponse",
      "grpc.reflection.v1alpha.ExtensionNumberResponse",
      "grpc.reflection.v1alpha.ListServiceResponse",
      "grpc.reflection.v1alpha.ServiceResponse",
      "grpc.reflection.v1alpha.ErrorResponse",
      "grpc.reflection.v1alpha.ServerReflection",
      "grpc.reflection.v1alpha.ServerReflection.ServerReflectionInfo"
    ],
    "base64": "ChhyZWZsZWN0aW9uX3YxYWxwaGEucHJvdG8SF2dycGMucmVmbGVjdGlvbi52MWFscGhhIvgCChdTZXJ2ZXJSZWZsZWN0aW9uUmVxdWVzdBISCgRob3N0GAEgASgJUgRob3N0EioKEGZpbGVfYnlfZmlsZW5hbWUYAyABKAlIAFIOZmlsZUJ5RmlsZW5hbWUSNgoWZmlsZV9jb250YWluaW5nX3N5bWJvbBgEIAEoCUgAUhRmaWxlQ29udGFpbmluZ1N5bWJvbBJnChlmaWxlX2NvbnRhaW5pbmdfZXh0ZW5zaW9uGAUgASgLMikuZ3JwYy5yZWZsZWN0aW9uLnYxYWxwaGEuRXh0ZW5zaW9uUmVxdWVzdEgAUhdmaWxlQ29udGFpbmluZ0V4dGVuc2lvbhJCCh1hbGxfZXh0ZW5zaW9uX251bWJlcnNfb2ZfdHlwZRgGIAEoCUgAUhlhbGxFeHRlbnNpb25OdW1iZXJzT2ZUeXBlEiUKDWxpc3Rfc2VydmljZXMYByABKAlIAFIMbGlzdFNlcnZpY2VzQhEKD21lc3NhZ2VfcmVxdWVzdCJmChBFeHRlbnNpb25SZXF1ZXN0EicKD2NvbnRhaW5pbmdfdHlwZRgBIAEoCVIOY29udGFpbmluZ1R5cGUSKQoQZXh0ZW5zaW9uX251bWJlchgCIAEoBVIPZXh0ZW5zaW9uTnVtYmVyIscEChhTZXJ2ZXJSZWZsZWN0aW9uUmVzcG9uc2USHQoKdmFsaWRfaG9zdBgBIAEoCVIJdmFsaWRIb3N0ElsKEG9yaWdpbmFsX3JlcXVlc3QYAiABKAsyMC5ncnBjLnJlZmxlY3Rpb24udjFhbHBoYS5TZXJ2ZXJSZWZsZWN0aW9uUmVxdWVzdFIPb3JpZ2luYWxSZXF1ZXN0EmsKGGZpbGVfZGVzY3JpcHRvcl9yZXNwb25zZRgEIAEoCzIvLmdycGMucmVmbGVjdGlvbi52MWFscGhhLkZpbGVEZXNjcmlwdG9yUmVzcG9uc2VIAFIWZmlsZURlc2NyaXB0b3JSZXNwb25zZRJ3Ch5hbGxfZXh0ZW5zaW9uX251bWJlcnNfcmVzcG9uc2UYBSABKAsyMC5ncnBjLnJlZmxlY3Rpb24udjFhbHBoYS5FeHRlbnNpb25OdW1iZXJSZXNwb25zZUgAUhthbGxFeHRlbnNpb25OdW1iZXJzUmVzcG9uc2USZAoWbGlzdF9zZXJ2aWNlc19yZXNwb25zZRgGIAEoCzIsLmdycGMucmVmbGVjdGlvbi52MWFscGhhLkxpc3RTZXJ2aWNlUmVzcG9uc2VIAFIUbGlzdFNlcnZpY2VzUmVzcG9uc2USTwoOZXJyb3JfcmVzcG9uc2UYByABKAsyJi5ncnBjLnJlZmxlY3Rpb24udjFhbHBoYS5FcnJvclJlc3BvbnNlSABSDWVycm9yUmVzcG9uc2VCEgoQbWVzc2FnZV9yZXNwb25zZSJMChZGaWxlRGVzY3JpcHRvclJlc3BvbnNlEjIKFWZpbGVfZGVzY3JpcHRvcl9wcm90bxgBIAMoDFITZmlsZURlc2NyaXB0b3JQcm90byJqChdFeHRlbnNpb25OdW1iZXJSZXNwb25zZRIkCg5iYXNlX3R5cGVfbmFtZRgBIAEoCVIMYmFzZVR5cGVOYW1lEikKEGV4dGVuc2lvbl9udW1iZXIYAiADKAVSD2V4dGVuc2lvbk51bWJlciJZChNMaXN0U2VydmljZVJlc3BvbnNlEkIKB3NlcnZpY2UYASADKAsyKC5ncnBjLnJlZmxlY3Rpb24udjFhbHBoYS5TZXJ2aWNlUmVzcG9uc2VSB3NlcnZpY2UiJQoPU2VydmljZVJlc3BvbnNlEhIKBG5hbWUYASABKAlSBG5hbWUiUwoNRXJyb3JSZXNwb25zZRIdCgplcnJvcl9jb2RlGAEgASgFUgllcnJvckNvZGUSIwoNZXJyb3JfbWVzc2FnZRgCIAEoCVIMZXJyb3JNZXNzYWdlMpMBChBTZXJ2ZXJSZWZsZWN0aW9uEn8KFFNlcnZlclJlZmxlY3Rpb25JbmZvEjAuZ3JwYy5yZWZsZWN0aW9uLnYxYWxwaGEuU2VydmVyUmVmbGVjdGlvblJlcXVlc3QaMS5ncnBjLnJlZmxlY3Rpb24udjFhbHBoYS5TZXJ2ZXJSZWZsZWN0aW9uUmVzcG9uc2UoATABYgZwcm90bzPS9gMECAAYAA=="
  },
  {
    "name": "timeline.proto",
    "dependencies": [
      "etcdserver.proto"
    ],
    "methods": [
      {
        "path": "/quorate.v1.Timelines/TimelineCheck",
        "kind": "unary"
      }
    ],
    "symbols": [
      "quorate.v1.TimelineCheckRequest",
      "quorate.v1.TimelineCheckResponse",
      "quorate.v1.TimelineVerdict",
      "quorate.v1.Timelines",
      "quorate.v1.Timelines.TimelineCheck"
    ],
    "base64": "Cg50aW1lbGluZS5wcm90bxIKcXVvcmF0ZS52MRoQZXRjZHNlcnZlci5wcm90byJOChRUaW1lbGluZUNoZWNrUmVxdWVzdBIaCgh0aW1lbGluZRgBIAEoCVIIdGltZWxpbmUSGgoIcmV2aXNpb24YAiABKANSCHJldmlzaW9uIskBChVUaW1lbGluZUNoZWNrUmVzcG9uc2USNAoGaGVhZGVyGAEgASgLMhwuZXRjZHNlcnZlcnBiLlJlc3BvbnNlSGVhZGVyUgZoZWFkZXISGgoIdGltZWxpbmUYAiABKAlSCHRpbWVsaW5lEjUKB3ZlcmRpY3QYAyABKA4yGy5xdW9yYXRlLnYxLlRpbWVsaW5lVmVyZGljdFIHdmVyZGljdBInCg9jb21tb25fcmV2aXNpb24YBCABKANSDmNvbW1vblJldmlzaW9uKkcKD1RpbWVsaW5lVmVyZGljdBINCglVTkNIRUNLRUQQABIMCghJTkNMVURFRBABEgkKBUFIRUFEEAISDAoIRElWRVJHRUQQAzJhCglUaW1lbGluZXMSVAoNVGltZWxpbmVDaGVjaxIgLnF1b3JhdGUudjEuVGltZWxpbmVDaGVja1JlcXVlc3QaIS5xdW9yYXRlLnYxLlRpbWVsaW5lQ2hlY2tSZXNwb25zZWIGcHJvdG8z0vYDBAgAGAA="
  }
];
