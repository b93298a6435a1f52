/**
 * Draws the id of a timeline that no entry has started: a cluster's first one, and the one after a restore with --bump-revision. The id goes
 * through the log, so all members agree on it, and two restores of one file differ. Of concurrent proposals, the first one applied wins.
 *
 * A first timeline is named on demand, so a cluster that only serves etcd's API, without backups, has only etcd's entries in its log.
 */
import { StoreError } from "../../base/etcd/errors.js";
import { hexId } from "../../base/go/format.js";
import type { Random } from "../../base/prng.js";
import { ownServer } from "../../core/auth/caller.js";
import { unpromotedId } from "../../core/timelines/precedence.js";
import { namingRequest } from "../../core/timelines/store-entries.js";
import { type History, isNamed } from "../../core/timelines/timelines.js";
import type { PartContext } from "../context.js";
import type { Requests, Timelines } from "../contract.js";
import { News } from "../news.js";
import type { StoreKeeper } from "../store/store-keeper.js";

interface TimelinesDeps extends PartContext<"core" | "driver" | "random"> {
  readonly requests: Requests;
  readonly keeper: Pick<StoreKeeper, "onBusyChange">;
}

export class MemberTimelines implements Timelines {
  /** The proposal under way. A hundred clients that ask at once cause one entry. */
  private naming: Promise<unknown> | undefined;

  constructor(private readonly deps: TimelinesDeps) {}

  get history(): History {
    const { replication, mvcc } = this.deps.core.state;
    return { timelines: replication.timelines, revision: mvcc.revision };
  }

  onChange(listener: () => void): void {
    const { core, driver, keeper } = this.deps;
    let { record } = core.state.replication;
    const compare = (leaderChanged: boolean): void => {
      if (record === core.state.replication.record && !leaderChanged) return;
      ({ record } = core.state.replication);
      listener();
    };
    driver.on("behind", News.State | News.Leader, ({ leaderChanged }) => compare(leaderChanged));
    // A snapshot replaces the state between two turns, and clients are admitted at once.
    keeper.onBusyChange(() => compare(false));
  }

  /** Call it once after a start. Where it fails, the last member to start names the timeline, or the first call that needs it. */
  async nameIfRestored(): Promise<void> {
    if (this.history.timelines.at(-1)?.isProvisional === true) await this.tryToName();
  }

  /** Leaves the timeline without an id if the cluster cannot commit one now. */
  async tryToName(): Promise<void> {
    await this.name().catch((error: unknown) => {
      if (!(error instanceof StoreError)) throw error;
    });
  }

  async name(): Promise<void> {
    if (isNamed(this.history.timelines) || !this.canName) return;
    this.naming ??= this.propose().finally(() => {
      this.naming = undefined;
    });
    await this.naming;
  }

  /** A read-only cluster gets its timelines from the primary, and an empty store may still follow one. etcd does not know the entry. */
  private get canName(): boolean {
    const { replication, membership } = this.deps.core.state;
    const { timelines, revision } = this.history;
    return !replication.isReadOnly && !membership.hasEtcd && (revision > 1 || timelines.length > 0);
  }

  private async propose(): Promise<void> {
    const { field, body } = namingRequest(unpromotedId(randomId(this.deps.random)));
    try {
      await this.deps.requests.propose(field, body, ownServer);
    } catch (error) {
      // A member that is down may not know the entry.
      if (!(error instanceof StoreError) || error.shown[0] !== "FailedPrecondition") throw error;
    }
  }
}

/** 64 random bits in hexadecimal. */
export function randomId(random: Random): string {
  const half = (): string => hexId(BigInt(random.below(2 ** 32)), 8);
  return half() + half();
}
