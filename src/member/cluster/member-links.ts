/**
 * Keeps a link to each member that the log names, once this process may speak as its member. It may not:
 *
 * - **until it has called its own stored peer URL**, where the member that it was copied from would answer. At a restart that port is
 *   still closed, which shows at once. Where the call hangs, as while DNS gives an old address, the peers end the wait: one calls this
 *   process, or says that it has no link to this member.
 * - **as such a copy,** or on an old copy of its volume. It then only probes the peers, which notice a second process, and report it.
 * - **until the end of a forced log has removed the old members.** They would take a copy for their member, and then believe that removal.
 */

import { Later } from "../../base/async/later.js";
import type { Index } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
import type { MemberRecord } from "../../core/membership/member-record.js";
import { ConfChangeType, toConfChangeV2 } from "../../core/raft/changes/conf-change.js";
import { entryConfChange } from "../../core/raft/codec.js";
import type { PartContext } from "../context.js";
import { News } from "../news.js";
import type { Settings, Timers } from "../settings.js";
import { repeat } from "../timers/repeat.js";
import type { ClusterIdentity } from "./cluster-identity.js";

interface MemberLinksDeps extends PartContext<"core" | "driver" | "peers" | "describeAt" | "clock" | "fail"> {
  readonly identity: Pick<ClusterIdentity, "origin" | "isExcluded" | "readOwnUrl" | "onChange">;
  readonly removed: () => void;
}

export class MemberLinks {
  private state: "unchecked" | "checking" | "linked" | "excluded" | "closed" = "unchecked";
  private readonly checking = new Later<void>();
  /** The last removal that a forced member has yet to apply; 0 if there is none. */
  private removalIndex: Index;
  private stopProbes = (): void => {};

  constructor(
    private readonly options: Settings<"memberId"> & Timers,
    private readonly deps: MemberLinksDeps,
  ) {
    this.removalIndex = deps.identity.origin.forcedId === "" ? 0 : this.lastRemoval();
    if (deps.identity.isExcluded) this.withdraw();
    this.follow();
    deps.driver.on("note", News.Members, () => this.follow());
    deps.identity.onChange(() => {
      if (deps.identity.isExcluded) this.withdraw();
    });
  }

  /** Resolves when the call at the own URL holds up no link. */
  async checked(): Promise<void> {
    if (this.state === "checking") await this.checking.then();
  }

  /** Ends the wait for that call: a peer has called this process, or has no link to its member. */
  admit(): void {
    if (this.state !== "unchecked" && this.state !== "checking") return;
    this.enter("linked");
    this.follow();
  }

  close(): void {
    this.enter("closed");
  }

  private get others(): readonly MemberRecord[] {
    return this.deps.core.state.membership.members().filter(({ id }) => id !== this.options.memberId);
  }

  private lastRemoval(): Index {
    const { core } = this.deps;
    const removal = core.ahead.findLast((entry) => {
      const change = entry.index <= core.raft.state.log.committed ? entryConfChange(entry) : undefined;
      return change && toConfChangeV2(change).changes.some(({ type }) => type === ConfChangeType.RemoveNode);
    });
    return removal?.index ?? 0;
  }

  private follow(): void {
    const { core, peers, removed, fail } = this.deps;
    const { membership } = core.state;
    if (membership.isRemoved(this.options.memberId)) removed();
    if (core.applied < this.removalIndex) return;
    this.removalIndex = 0;
    if (this.state === "unchecked" && membership.members().length > 0) {
      const own = membership.member(this.options.memberId);
      // A copy of the only member shares no log with anybody.
      if (own === undefined || this.others.length === 0) this.enter("linked");
      else this.check(own).catch(fail);
    }
    if (this.state === "linked")
      peers.setPeers(membership.members().map(({ id, peerUrls: urls }) => ({ id, urls })));
  }

  private async check({ peerUrls }: MemberRecord): Promise<void> {
    const { describeAt, identity } = this.deps;
    this.enter("checking");
    this.probe(limits.peerRetryMsMin, () => this.admit());
    const call = async (url: string): Promise<void> => {
      const answer = await describeAt(url).catch(() => undefined);
      if (answer !== undefined) identity.readOwnUrl(answer);
    };
    await Promise.all(peerUrls.map(call));
    this.admit();
  }

  private withdraw(): void {
    if (this.state === "excluded" || this.state === "closed") return;
    this.enter("excluded");
    this.deps.peers.close().catch(this.deps.fail);
    this.probe(limits.peerRetryMsMax, () => {});
  }

  private enter(state: MemberLinks["state"]): void {
    this.state = state;
    this.stopProbes();
    if (state !== "checking") this.checking.resolve();
  }

  /** Probes the peers until the next state. Calls `unlinked` when a peer says that it has no link to this member. */
  private probe(intervalMs: number, unlinked: () => void): void {
    const { memberId, heartbeatMs, electionTicks } = this.options;
    const ask = async ({ id, peerUrls: urls }: MemberRecord): Promise<void> => {
      const asking = this.deps.peers.askUnlinked(
        { id, urls },
        "vitals",
        undefined,
        heartbeatMs * electionTicks,
      );
      const vitals = await asking.catch(() => undefined);
      if (vitals?.brokenLinks.includes(memberId)) unlinked();
    };
    const tasks = this.others.map((member) => repeat(intervalMs, () => ask(member), this.deps));
    this.stopProbes = () => {
      for (const task of tasks) task.stop();
    };
  }
}
