/**
 * The storage work of a `Ready`, as etcd-raft's scripts show it. Members hand it to their storage with messages, and go on meanwhile
 * ("asynchronous storage writes"). In the older way of most scripts, the owner makes a whole `Ready` durable, applies its entries, and
 * then calls `advance`.
 */
import type { Message } from "../../../src/core/raft/message.js";
import { isLocalTarget } from "../../../src/core/raft/message.js";
import type { RaftNode } from "../../../src/core/raft/node.js";
import type { Ready } from "../../../src/core/raft/ready.js";
import type { Entry, HardState, Snapshot } from "../../../src/core/raft/types.js";

export interface Work extends Ready {
  readonly hardState: HardState | undefined;
  readonly entries: readonly Entry[];
  readonly snapshot: Snapshot | undefined;
  readonly committedEntries: readonly Entry[];
}

export function workOf(ready: Ready): Work {
  const append = ready.messages.find((message) => message.type === "MsgStorageAppend");
  const apply = ready.messages.find((message) => message.type === "MsgStorageApply");
  return {
    ...ready,
    hardState: append?.hardState,
    entries: append?.entries ?? [],
    snapshot: append?.snapshot,
    committedEntries: apply?.entries ?? [],
  };
}

/** A node in the older way. */
export class SyncStorage {
  private responses: readonly Message[] = [];

  constructor(private readonly node: RaftNode) {
    const { log } = node.state;
    // The owner makes entries durable before it applies them, so both can be in one `Ready`.
    Object.assign(log, { lastApplicableIndex: () => log.committed });
  }

  ready(): Work {
    const work = workOf(this.node.ready());
    const { id } = this.node.state;
    const responses = work.messages.flatMap((message) => ("responses" in message ? message.responses : []));
    this.responses = responses.filter(({ to }) => to === id);
    const sent = work.messages.filter(({ to }) => !isLocalTarget(to));
    return { ...work, messages: sent.concat(responses.filter(({ to }) => to !== id)) };
  }

  advance(): void {
    for (const response of this.responses) this.node.step(response);
  }
}
