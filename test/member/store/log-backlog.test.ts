/** If these fail, the store on disk can get ahead of the log, or a member with a stalled disk runs out of memory. */
import { expect, test } from "vitest";
import { limits } from "../../../src/base/limits.js";
import type { PendingAppend } from "../../../src/core/member/events.js";
import type { Message } from "../../../src/core/raft/message.js";
import { LogBacklog } from "../../../src/member/store/log-backlog.js";
import { entry } from "../../core/raft/network.js";

function append(term: number, ...indexes: number[]): PendingAppend {
  const entries = indexes.map((index) => entry(term, index));
  return { append: { entries }, mustSync: true, snapshot: undefined, responses: [] };
}

function writeOne(backlog: LogBacklog): void {
  backlog.begin(1, 0).isDurable = true;
  backlog.end();
}

test("an entry is durable when no pending append begins at or before it, whatever the disk has at that index", async () => {
  const backlog = new LogBacklog();
  backlog.add(append(1, 5, 6, 7));
  backlog.add(append(2, 6));
  backlog.add(append(2, 7));
  writeOne(backlog);
  expect(backlog.whenDurable(5)).toBeUndefined();
  const durable = backlog.whenDurable(6);
  expect(durable).toBeDefined();
  writeOne(backlog);
  await durable;
  expect(backlog.whenDurable(7)).toBeDefined();
});

test("after a failed write, nothing counts as durable", async () => {
  const backlog = new LogBacklog();
  backlog.add(append(1, 5));
  backlog.begin(1, 0);
  const durable = backlog.whenDurable(5);
  backlog.fail();
  await expect(durable).rejects.toMatchObject({ detail: { code: "Stopped" } });
  await expect(backlog.whenDurable(5)).rejects.toMatchObject({ detail: { code: "Stopped" } });
});

test("heartbeats during a stall take bounded memory, and lose neither a vote nor its sync", () => {
  const backlog = new LogBacklog();
  const address = { to: 2n, from: 1n, term: 2 };
  const vote: Message = { type: "MsgVoteResp", ...address, reject: false };
  const acknowledgement = (index: number): Message => ({
    type: "MsgAppResp",
    ...{ ...address, index, reject: false, rejectHint: 0, logTerm: 0 },
  });
  const hardState = { term: 2, vote: 2n, commit: 0 };
  for (let index = 0; index < 1_000; index++) {
    if (index === 500) backlog.add({ ...append(2), append: { entries: [], hardState }, responses: [vote] });
    backlog.add({ ...append(2), mustSync: false, responses: [acknowledgement(index)] });
  }
  expect(backlog.waiting).toHaveLength(limits.logAppendsUnmergedMax);
  expect(backlog.waiting.at(-1)).toMatchObject({
    append: { hardState },
    mustSync: true,
    responses: [vote, acknowledgement(999)],
  });
});
