/** Remembers changes of the leader: for requests that wait for one, and to say why a request timed out. */
import type { MemberId } from "../../base/brand.js";
import { type StoreError, storeError } from "../../base/etcd/errors.js";
import type { Clock } from "../../core/ports/clock.js";
import type { PartContext } from "../context.js";
import { News } from "../news.js";

/** Thousands of calls can time out in one tick, and each new error would record its stack. */
const timeout = storeError("Timeout");
const leaderLostTimeout = storeError("TimeoutDueToLeaderFail");

type LeaderTest = (leader: MemberId) => boolean;

interface Waiter {
  readonly test: LeaderTest;
  readonly done: (reached: boolean) => void;
}

export class LeaderWatch {
  private leader: MemberId = 0n;
  /** When the last leader was lost; before the first one, the start of this member. */
  private lostMs: number;
  private electedMs = 0;
  private changes = 0;
  /** A set, because an election can make all keep-alives wait. */
  private readonly waiters = new Set<Waiter>();
  private stopped = false;

  constructor(
    private readonly options: {
      /** The election timeout. */
      readonly electionMs: number;
      readonly startedMs: number;
    },
  ) {
    this.lostMs = options.startedMs;
  }

  /** Follows the turns of a member. */
  follow({ core, driver, clock }: PartContext<"core" | "driver" | "clock">): this {
    driver.on("note", News.Leader, () => this.changed(core.raft.state.leader, clock.monotonicMs()));
    return this;
  }

  get current(): MemberId {
    return this.leader;
  }

  /** How many times a new leader was seen. */
  get changesSeen(): number {
    return this.changes;
  }

  /**
   * True if no leader has been known for half an election timeout. A leadership transfer takes less. Clients of etcd expect
   * `NoLeader` three election timeouts after a majority has gone, and the others notice that after two.
   */
  isWithoutLeader(nowMs: number): boolean {
    return this.leader === 0n && nowMs - this.lostMs > this.options.electionMs / 2;
  }

  /** Call it after each turn in which the leader may have changed. */
  changed(leader: MemberId, nowMs: number): void {
    if (leader === this.leader) return;
    this.leader = leader;
    if (leader === 0n) this.lostMs = nowMs;
    else {
      this.electedMs = nowMs;
      this.changes++;
    }
    for (const waiter of this.waiters) if (waiter.test(leader)) waiter.done(true);
  }

  /** Call it after everything that may ask `until` again has stopped. */
  stop(): void {
    this.stopped = true;
    for (const waiter of this.waiters) waiter.done(false);
  }

  /** Resolves with true as soon as `test` holds for the leader, or with false after `limitMs` or when the member stops. */
  until(test: LeaderTest, options: { readonly limitMs: number; readonly clock: Clock }): Promise<boolean> {
    if (test(this.leader)) return Promise.resolve(true);
    if (this.stopped) return Promise.resolve(false);
    return new Promise((resolve) => {
      const waiter: Waiter = {
        test,
        done: (reached) => {
          this.waiters.delete(waiter);
          cancel();
          resolve(reached);
        },
      };
      const cancel = options.clock.after(options.limitMs, () => waiter.done(false));
      this.waiters.add(waiter);
    });
  }

  /** The error of a request that began at `startedMs` and timed out. */
  timeoutError(startedMs: number): StoreError {
    // A leader may be gone for two election timeouts before the next one is elected.
    const lostMs = this.electedMs - 2 * this.options.electionMs;
    const leaderWasLost = startedMs > lostMs && startedMs < this.electedMs;
    return leaderWasLost ? leaderLostTimeout : timeout;
  }
}
