/** Hands each message that raft has ready to what carries it out: the log, the apply queue or the network. */
import { assert } from "../../base/assert.js";
import { isLocalTarget, type Message } from "../raft/message.js";
import type { RaftNode } from "../raft/node.js";
import type { ApplyQueue } from "./apply-queue.js";
import { addMessage, type Effects } from "./events.js";

export function dispatchMessages(
  { messages, mustSync }: ReturnType<RaftNode["ready"]>,
  effects: Effects,
  committed: ApplyQueue,
): void {
  // Requests for votes wait until the candidate's own term and vote are durable. Otherwise the others' votes could make it leader
  // before that. After a crash it would not know the term, could win it a second time, and write other entries with the same index
  // and term (Raft thesis, section 3.8).
  const voteRequests: Message[] = [];
  for (const message of messages) {
    if (message.type === "MsgStorageAppend") {
      const { snapshot, entries, hardState, responses } = message;
      if (snapshot !== undefined) committed.drop();
      effects.appends.push({
        append: { entries, hardState, snapshotRecord: snapshot?.metadata },
        mustSync: mustSync || snapshot !== undefined,
        snapshot,
        responses: voteRequests.length === 0 ? responses : responses.concat(voteRequests.splice(0)),
      });
    } else if (message.type === "MsgVote") voteRequests.push(message);
    else if (message.type === "MsgStorageApply") committed.add(message);
    else if (message.type === "MsgSnap") effects.snapshotMessages.push(message);
    else {
      assert(!isLocalTarget(message.to), "only storage messages go to a local target");
      addMessage(effects, message);
    }
  }
  assert(voteRequests.length === 0, "a candidate's new term comes with what it asks of others");
}
