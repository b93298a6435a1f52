/** The Maintenance service: status, storage, alarms and leadership. */
import {
  type AlarmMember,
  AlarmRequest_AlarmAction,
  AlarmType,
  DowngradeRequest_DowngradeAction,
  MaintenanceDefinition,
} from "../../gen/etcdserver.js";
import { BackupsDefinition } from "../../gen/quorate.js";
import type { IntegerLike } from "../bytes.js";
import type { Connection } from "../connection/connection.js";
import { type NamedAlarms, namedAlarms } from "../names.js";
import type { CallOptions, EndpointCallOptions } from "../options.js";
import type {
  BackupCheckResponse,
  DefragmentResponse,
  DowngradeResponse,
  HashKVResponse,
  MaybeHeaded,
  MoveLeaderResponse,
  SnapshotResponse,
  StatusResponse,
} from "../responses.js";
import { aboutMember, serviceMethod } from "./service-method.js";

const alarmListMethod = serviceMethod(MaintenanceDefinition, "alarm", "read", namedAlarms);
const alarmDisarmMethod = serviceMethod(MaintenanceDefinition, "alarm", "write", namedAlarms);
const statusMethod = aboutMember(serviceMethod(MaintenanceDefinition, "status", "read"));
const hashKvMethod = aboutMember(serviceMethod(MaintenanceDefinition, "hashKV", "read"));
const defragmentMethod = aboutMember(serviceMethod(MaintenanceDefinition, "defragment", "write"));
const moveLeaderMethod = aboutMember(serviceMethod(MaintenanceDefinition, "moveLeader", "write"));
const downgradeMethod = serviceMethod(MaintenanceDefinition, "downgrade", "write");
const snapshotMethod = aboutMember(serviceMethod(MaintenanceDefinition, "snapshot", "read"));
const backupCheckMethod = aboutMember(serviceMethod(BackupsDefinition, "backupCheck", "read"));
/** A member waits 8 s for its bucket, which is longer than the usual deadline of a call. */
const backupCheckMs = 15_000;

/** Where a snapshot continues. */
interface SnapshotResumePoint {
  /** Chosen by the client, for each file another one. */
  readonly name?: string;
  readonly receivedBytes?: number;
}

export type DowngradeAction = "validate" | "enable" | "cancel";
const downgradeActions = {
  validate: DowngradeRequest_DowngradeAction.VALIDATE,
  enable: DowngradeRequest_DowngradeAction.ENABLE,
  cancel: DowngradeRequest_DowngradeAction.CANCEL,
} as const;

/** Inspects and maintains single members. Available as `client.maintenance`. */
export class Maintenance {
  constructor(private readonly connection: Connection) {}

  /** Returns the version, store size, leader and Raft indexes of one member. Works without a leader. */
  status(options: EndpointCallOptions = {}): Promise<StatusResponse> {
    return this.connection.unary(statusMethod, {}, options);
  }

  /** @internal The status of the member in use, also at a learned endpoint. */
  statusInUse(options: CallOptions): Promise<StatusResponse> {
    return this.connection.unary({ ...statusMethod, isAboutMember: false }, {}, options);
  }

  /**
   * Returns the hash of one member's history up to `revision` (0: all of it). Members with equal data have
   * equal hashes.
   */
  hashKv(revision: IntegerLike = 0, options: EndpointCallOptions = {}): Promise<HashKVResponse> {
    return this.connection.unary(hashKvMethod, { revision: BigInt(revision) }, options);
  }

  /** Lists the active alarms of all members. */
  alarmList(options: CallOptions = {}): Promise<NamedAlarms> {
    const request = { action: AlarmRequest_AlarmAction.GET, memberID: 0n, alarm: AlarmType.NONE };
    return this.connection.unary(alarmListMethod, request, options);
  }

  /**
   * Disarms one alarm. Without `member`, disarms all active alarms one after the other; the response then
   * lists all of them and has no `header`, because it combines any number of calls.
   */
  async alarmDisarm(member?: AlarmMember, options: CallOptions = {}): Promise<MaybeHeaded<NamedAlarms>> {
    if (member !== undefined) {
      const request = { ...member, action: AlarmRequest_AlarmAction.DEACTIVATE };
      return this.connection.unary(alarmDisarmMethod, request, options);
    }
    const disarmed: NamedAlarms["alarms"] = [];
    for (const alarm of (await this.alarmList(options)).alarms) {
      disarmed.push(...(await this.alarmDisarm(alarm, options)).alarms);
    }
    return { header: undefined, alarms: disarmed };
  }

  /**
   * Transfers the leadership to the member `target`. Call it at the leader. Errors: FailedPrecondition if
   * another member was called, or if `target` cannot become leader.
   */
  moveLeader(target: bigint, options: EndpointCallOptions = {}): Promise<MoveLeaderResponse> {
    return this.connection.unary(moveLeaderMethod, { targetID: target }, options);
  }

  /** Returns free space in one member's store to its file system. */
  defragment(options: EndpointCallOptions = {}): Promise<DefragmentResponse> {
    return this.connection.unary(defragmentMethod, {}, options);
  }

  /**
   * Has one member try now whether it can save backups, which takes up to 8 s. `problem` is empty if it can, or has no `--backup-dir`.
   * `location` is that flag. Works without a leader. The default deadline is 15 s. Errors: Unimplemented from etcd, and from release 0.7.
   */
  checkBackups(options: EndpointCallOptions = {}): Promise<BackupCheckResponse> {
    return this.connection.unary(
      backupCheckMethod,
      {},
      { ...options, timeoutMs: options.timeoutMs ?? backupCheckMs },
    );
  }

  /**
   * Checks, starts or cancels a downgrade of the cluster to the version `target`, such as "3.6". `cancel` ignores `target`.
   * The response has the cluster version.
   */
  downgrade(action: DowngradeAction, target: string, options: CallOptions = {}): Promise<DowngradeResponse> {
    const request = { action: downgradeActions[action], version: target };
    return this.connection.unary(downgradeMethod, request, options);
  }

  /**
   * Streams a snapshot of one member's store. The last 32 bytes of all `blob`s together are the SHA-256 of
   * the bytes before them. `remainingBytes` counts down to 0.
   *
   * A member of quorate can continue a transfer that broke off: pass the same `name` in each call, and the number of received bytes.
   * `receivedBytes` of a response says where its blob ends in the file; 0: the member cannot continue. Another file may begin at 0.
   */
  snapshot(options: EndpointCallOptions & SnapshotResumePoint = {}): AsyncIterable<SnapshotResponse> {
    const { name = "", receivedBytes = 0, ...call } = options;
    return this.connection.serverStream(snapshotMethod, { name, receivedBytes: BigInt(receivedBytes) }, call);
  }
}
