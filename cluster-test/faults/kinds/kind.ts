/**
 * What a kind of fault is. Each kind draws its faults, describes them, and begins and ends them on real members. `all.ts`
 * lists the kinds; nothing else has to change for a new one.
 */

import type { Dice } from "../../../test/support/dice.js";
import type { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import type { Equipment, FaultEnvironment } from "../../cluster/fault-environment.js";
import type { Users } from "../../workloads/users.js";
import { callMs } from "./calls.js";
import type { Restores } from "./restores.js";

/** One fault of a plan, with the data of its kind. It is plain data: a plan can be written as JSON and read again. */
export interface Fault {
  readonly kind: string;
  /** The member that is hit, if it is a single one. They are counted from 0. */
  readonly member?: number;
  /** It hits the standby, and not the cluster. */
  readonly atStandby?: true;
  readonly [detail: string]: unknown;
}

/** What the cluster of a run has. Absent: it does not. */
export interface Setting {
  /** TLS for clients and between members. */
  readonly tls?: boolean;
  /** Authentication, with a user for each workload. */
  readonly users?: boolean;
  /** Users get signed tokens, not simple ones. */
  readonly signedTokens?: boolean;
  /** The members begin with an older release. */
  readonly upgrades?: boolean;
  /** The members have --initial-cluster-state=auto. */
  readonly selfManaged?: boolean;
}

export interface FaultKind<Data extends object = object> {
  readonly name: string;
  /** It is drawn only in runs whose cluster has this. */
  readonly needs?: keyof Setting;
  /** Without this part of the environment, which not every host can provide, it has less effect or none. */
  readonly uses?: Equipment;
  /** It is also drawn in runs with members of etcd. */
  readonly withEtcd?: true;
  /** It only degrades its member. While a minority has such faults and there is no other, clients must be served (availability.ts). */
  readonly degrades?: true;
  /** The kind is drawn at most once in a bout. */
  readonly isRare?: true;
  /** True if it can make a member end by itself. The member is then started again after the bout. */
  readonly endsMembers?: true;
  /** Undefined if the kind needs a member that no other fault stops in this bout, and there is none. */
  draw(dice: Dice, field: DrawingField): Data | undefined;
  /** What the log and the report say after the name and the member. */
  describe?(data: Data): string;
  /** Returns what ends the fault. Undefined if it is over already. */
  begin(data: Data, field: Field): Promise<Undo | undefined>;
}

export type Undo = () => Promise<void> | void;

export interface DrawingField {
  readonly members: number;
  /** Members that no fault of this bout stops so far. A kind that stops a member takes it out. */
  readonly free: number[];
  /** How many members may still lose their disk in this bout: what a majority has lost is lost. */
  disksToLose: number;
}

/** No compaction has been requested above `before`. Up to there, events may lack the pair before them. */
export interface Compactions {
  before: number;
}

/** Where faults happen. */
export interface Field {
  readonly cluster: ProcessCluster;
  readonly environment: FaultEnvironment;
  /** Undefined without authentication. */
  readonly users: Users | undefined;
  /** The server under test. Members may begin with an older one. */
  readonly binary: ServerBinary;
  readonly isSelfManaged: boolean;
  readonly restores: Restores;
  readonly compactions: Compactions;
  /** Members whose files a fault is changing (`whileDown`). Nobody else may start them. */
  readonly keptDown: Set<number>;
}

export interface OfMember {
  readonly member: number;
}

/** For kinds that can hit a member together with any other fault. */
export function anyMember(dice: Dice, { members }: DrawingField): OfMember {
  return { member: dice.below(members) };
}

/** For kinds that stop a member, or need its process to run undisturbed by those that do. */
export function freeMember(dice: Dice, { free }: DrawingField): OfMember | undefined {
  if (free.length === 0) return undefined;
  const [member] = free.splice(dice.below(free.length), 1);
  return { member: member! };
}

/** For kinds that stop all members. */
export function allMembers(_: Dice, { members, free }: DrawingField): object | undefined {
  if (free.length < members) return undefined;
  free.length = 0;
  return {};
}

/** For kinds in which one member loses all its data. */
export function losingDisk<Data extends object>(draw: FaultKind<Data>["draw"]): FaultKind<Data>["draw"] {
  return (dice, field) => {
    if (field.disksToLose === 0) return undefined;
    const drawn = draw(dice, field);
    if (drawn !== undefined) field.disksToLose--;
    return drawn;
  };
}

/** Kills the members, and lets nobody else start them until `change` has ended. On a busy machine that can be long after the bout. */
export async function whileDown(
  { cluster, keptDown }: Field,
  members: readonly number[],
  change: () => Promise<unknown>,
): Promise<void> {
  for (const at of members) keptDown.add(at);
  await Promise.all(members.map((at) => cluster.kill(at)));
  await change();
  for (const at of members) keptDown.delete(at);
}

/** Undefined if no member leads, because of the other faults, or if a busy machine answers too late. */
export function findLeader(cluster: ProcessCluster): Promise<number | undefined> {
  const all = [...cluster.endpoints.keys()];
  return cluster.leader(all, 2 * callMs).catch(() => undefined);
}
