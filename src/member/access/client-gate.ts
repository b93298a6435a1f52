/**
 * Decides whether this member knows enough of its cluster's permissions to check a caller. An empty or old state has authentication off,
 * and would take everybody for root.
 *
 *   none ──has joined before, and cannot catch up──▶ stored ──▶ current
 *     └──────────────────a linearizable read has succeeded──────────┘
 *
 * Example: m3 is down during `auth enable`, and restarts without a quorum. It answers serializable reads of the keys that it has, all of
 * which were public. A watch or a `member update` would reach beyond that state, so it waits until m3 has caught up, and is then refused.
 *
 * The gate closes again while a snapshot is loaded. It does not when a running member is cut off, which serves as in etcd.
 */

import { atMost } from "../../base/async/at-most.js";
import { isTimeout, refusalError } from "../../base/etcd/errors.js";
import { noDataText } from "../../base/etcd/refusal-texts.js";
import { RequestField, requestFieldOf } from "../../core/apply/raft-request.js";
import type { Caller } from "../../core/auth/caller.js";
import { hasJoined } from "../../core/identity/origin.js";
import { type Entry, EntryType } from "../../core/raft/types.js";
import type { PartContext } from "../context.js";
import type { Cluster, Gate, KnownPermissions, Requests } from "../contract.js";
import { News } from "../news.js";
import type { Settings, Timers } from "../settings.js";
import type { DiskIntake } from "../space/disk-intake.js";
import type { StoreKeeper } from "../store/store-keeper.js";

interface GateDeps extends PartContext<"core" | "driver" | "clock"> {
  readonly requests: Pick<Requests, "linearize">;
  readonly cluster: Pick<Cluster, "isCutOff">;
  readonly intake: Pick<DiskIntake, "isPaused">;
  readonly keeper: Pick<StoreKeeper, "busy" | "onBusyChange" | "installed" | "apart" | "checkJoined">;
}

export class ClientGate implements Gate {
  /** Only ever rises. */
  private known: KnownPermissions = "none";
  /** Set while no call passes. A member that can catch up mostly does so within an election timeout, so until then none is refused. */
  private closure: Closure | undefined;
  authEpoch = 0;
  awaitsUsers = false;
  /** The auth store's epoch when `authEpoch` last rose. */
  private notedEpoch: symbol | undefined;
  private holds: readonly (() => string | undefined)[] = [];
  private readonly changeListeners: (() => void)[] = [];
  private readonly authListeners: (() => void)[] = [];

  constructor(
    private readonly options: Settings<"memberId"> & Timers,
    private readonly deps: GateDeps,
  ) {
    this.noteAuth();
    this.review();
    deps.driver.onTick(() => this.review());
    deps.keeper.onBusyChange(() => {
      this.noteAuth();
      this.review();
    });
    // Before the events and answers of the turn.
    deps.driver.on("note", News.State | News.Reads | News.Leader, ({ reads }) => {
      this.noteAuth();
      if (this.known === "current" && this.closure === undefined) return;
      if (reads.length > 0 || deps.core.decidesAlone) this.known = "current";
      this.review();
    });
  }

  admits(needed: KnownPermissions): boolean {
    if (needed === "none") return true;
    if (this.known !== "current" && this.known !== needed) return false;
    return !this.deps.keeper.busy && this.hold === undefined;
  }

  async pass(needed: KnownPermissions, caller: Caller): Promise<void> {
    const { clock } = this.deps;
    for (this.review(); !this.admits(needed); this.review()) {
      if (this.hold !== undefined) throw refusalError("Unavailable", this.hold);
      if (needed === "current") await this.catchUp(caller);
      else if (this.refusal !== undefined) throw refusalError("Unavailable", this.refusal);
      else await atMost(this.closure!.overdueMs - clock.monotonicMs(), this.closure!.ended, clock);
    }
  }

  get refusal(): string | undefined {
    if (this.hold !== undefined || this.admits("stored") || !this.isOverdue) return this.hold;
    const { busy, apart } = this.deps.keeper;
    if (busy) return "applying a snapshot";
    return `${noDataText}: ${apart ?? "it has not caught up with the users and permissions of its cluster yet"}`;
  }

  get knowsPermissions(): boolean {
    return this.known !== "none" && !this.deps.keeper.busy;
  }

  closeWhile(reason: () => string | undefined): () => void {
    this.holds = [...this.holds, reason];
    return () => {
      this.holds = this.holds.filter((hold) => hold !== reason);
    };
  }

  onChange(listener: () => void): void {
    this.changeListeners.push(listener);
  }

  onAuthChange(listener: () => void): void {
    this.authListeners.push(listener);
  }

  private async catchUp(caller: Caller): Promise<void> {
    const { requests, keeper } = this.deps;
    try {
      await requests.linearize(caller);
    } catch (error) {
      // A member whose data the others refuse never catches up, so its clients get that reason.
      if (isTimeout(error)) keeper.checkJoined();
      throw error;
    }
    this.known = "current";
    await keeper.installed();
  }

  private get hold(): string | undefined {
    for (const hold of this.holds) {
      const reason = hold();
      if (reason !== undefined) return reason;
    }
    return undefined;
  }

  private get isOverdue(): boolean {
    return this.closure !== undefined && this.deps.clock.monotonicMs() >= this.closure.overdueMs;
  }

  private review(): void {
    if (this.known === "none" && this.isOverdue && this.isLeftWithOwnState()) this.known = "stored";
    const isOpen = this.admits("stored");
    if (isOpen === (this.closure === undefined)) return;
    const { electionTicks, heartbeatMs } = this.options;
    this.closure?.end();
    this.closure = isOpen
      ? undefined
      : closureUntil(this.deps.clock.monotonicMs() + electionTicks * heartbeatMs);
    for (const listener of this.changeListeners) listener();
  }

  /** True if this member has once known the permissions, and can learn no newer ones now. */
  private isLeftWithOwnState(): boolean {
    const { core, cluster, intake, keeper } = this.deps;
    const { membership, auth } = core.state;
    if (keeper.busy || !hasJoined(membership.member(this.options.memberId))) return false;
    const isStuck = intake.isPaused || cluster.isCutOff;
    // A crash can lose the commit index, so the entry may well have been acknowledged.
    return isStuck && (auth.enabled || !core.ahead.some(enablesAuth));
  }

  /** Compares states instead of following the log, because a snapshot does not say which entries it replaces. */
  private noteAuth(): void {
    const { auth, replication } = this.deps.core.state;
    const awaitsUsers = auth.enabled && replication.isResyncing;
    if (auth.epoch === this.notedEpoch && awaitsUsers === this.awaitsUsers) return;
    this.notedEpoch = auth.epoch;
    this.awaitsUsers = awaitsUsers;
    this.authEpoch++;
    for (const listener of this.authListeners) listener();
  }
}

interface Closure {
  /** The time from which calls are refused instead of waiting, on the monotonic clock. */
  readonly overdueMs: number;
  readonly ended: Promise<void>;
  readonly end: () => void;
}

function closureUntil(overdueMs: number): Closure {
  const { promise: ended, resolve: end } = Promise.withResolvers<void>();
  return { overdueMs, ended, end };
}

function enablesAuth({ type, data }: Entry): boolean {
  return type === EntryType.Normal && requestFieldOf(data) === RequestField.AuthEnable;
}
