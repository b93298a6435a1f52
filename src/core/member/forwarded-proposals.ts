/** Proposals that other members have forwarded to this one. Some must wait until raft takes them, and some must not reach the log. */

import type { MemoryShares } from "../../memory/port.js";
import { dataBytes } from "../raft/entry-page.js";
import type { Message, ProposeMessage } from "../raft/message.js";
import type { RaftNode } from "../raft/node.js";
import { EntryType } from "../raft/types.js";
import { withoutPrivate } from "./private-entries.js";

export class ForwardedProposals {
  /** True while an etcd member comes in: entries that would end it are left out, as while one is there. */
  expectsEtcd = false;
  private held: ProposeMessage[] = [];
  private heldBytes = 0;

  constructor(
    private readonly raft: RaftNode,
    private readonly hasEtcd: () => boolean,
    private readonly shares: Pick<MemoryShares, "uncommittedBytesMax">,
  ) {}

  /** True while an etcd member is there or comes in. */
  get isGuarded(): boolean {
    return this.expectsEtcd || this.hasEtcd();
  }

  /** Takes any message of another member. Only proposals can have to wait. */
  receive(message: Message): void {
    if (message.type !== "MsgProp") {
      this.raft.step(message);
      return;
    }
    const admitted = this.isGuarded ? withoutPrivate(message) : message;
    if (this.changesTooSoon(admitted)) {
      this.hold(admitted);
      return;
    }
    const outcome = this.raft.step(admitted);
    if (outcome.kind !== "dropped") return;
    if (outcome.reason === "transferring" || outcome.reason === "uncommittedBytes") this.hold(admitted);
  }

  /** True if some wait. */
  get holds(): boolean {
    return this.held.length > 0;
  }

  /** Offers raft the proposals that had to wait. Call it once in each turn. */
  retry(): void {
    const { leader, leadership } = this.raft.state;
    if (leader === 0n || leadership.transferee !== 0n) return;
    const { held } = this;
    this.held = [];
    this.heldBytes = 0;
    for (const message of held) this.receive(message);
  }

  /**
   * True for a change of the members while raft has another one to apply, which would replace it by an empty entry. A follower can
   * have applied that one already: etcd members propose changes themselves.
   */
  private changesTooSoon({ entries }: ProposeMessage): boolean {
    const { raft } = this;
    return (
      raft.state.role === "leader" &&
      !raft.takesConfChange &&
      entries.some(({ type }) => type === EntryType.ConfChange)
    );
  }

  /** Keeps a proposal. One that does not fit is lost: its caller gets an error after its time limit. */
  private hold(message: ProposeMessage): void {
    const bytes = dataBytes(message.entries);
    if (this.holds && this.heldBytes + bytes > this.shares.uncommittedBytesMax) return;
    this.held.push(message);
    this.heldBytes += bytes;
  }
}
