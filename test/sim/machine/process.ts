/** A process of a member, as its simulated disk and network and the checks see it. member-process.ts is the one that runs. */
import type { MemberId } from "../../../src/base/brand.js";
import type { PeerRoute } from "../../../src/core/health/peer-route.js";
import type { Watermark } from "../../../src/core/identity/watermarks.js";
import type { MemberPeers } from "../../../src/member/context.js";
import type { MemberParts, RunningMember } from "../../../src/member/member.js";
import type { InitialMember } from "../../../src/member/start/bootstrap.js";
import type { LevelRevisionStore } from "../../../src/storage/leveldb/revision-store.js";
import type { Branch } from "../checks/coverage.js";
import type { Seen } from "../checks/raft-checks.js";
import type { Owner } from "../scheduler.js";
import type { Cpu } from "./cpu.js";
import type { SimulatedDisk } from "./disk.js";
import type { MachineClock } from "./local-clock.js";
import type { LogBook } from "./log-book.js";
import type { Services } from "./services.js";
import type { SimulatedStore } from "./simulated-store.js";

export const electionTicks = 10;
export const heartbeatMs = 100;
export const electionTimeoutMs = electionTicks * heartbeatMs;
export const requestTimeoutMs = 4_000;

/** A machine stays when the process on it dies. */
export interface Machine {
  readonly id: MemberId;
  readonly name: string;
  readonly disk: SimulatedDisk;
  readonly clock: MachineClock;
  readonly book: LogBook;
  /** The founding members of the cluster. Undefined if this member joins a running cluster. */
  readonly initialMembers: readonly InitialMember[] | undefined;
  /** Absent where there is only one cluster. */
  clusterId?: bigint;
  /** True if the next start has --force-new-cluster. */
  isForced?: boolean;
  /** True while another program has all free space (full-quorum.ts). */
  isFull?: boolean;
  /** The highest one that a process here could have sent. */
  watermark?: Watermark;
}

export interface Links extends MemberPeers {
  /** Call this when a message from `from` arrived. */
  heard(from: MemberId): void;
  route(peer: MemberId): PeerRoute;
}

/** The running member in this process. */
export interface Running extends MemberParts<Links> {
  readonly member: RunningMember<Links>;
  readonly seen: Seen;
  readonly services: Services;
}

export interface Process extends Owner {
  readonly machine: Machine;
  readonly name: string;
  readonly cpu: Cpu | undefined;
  /** Undefined until the start is complete. */
  readonly running: Running | undefined;
  readonly sleep: (delayUs: number) => Promise<void>;
  mayCrash(where: Branch, probability: number): void;
  /** Opens a store for this process: the current one, or a snapshot that replaces it. */
  openStore(store: SimulatedStore): Promise<LevelRevisionStore>;
}
