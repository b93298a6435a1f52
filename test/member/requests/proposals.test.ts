/** If this fails, a write is proposed after its client gave up, or another one is lost with it. */
import { expect, test } from "vitest";
import { ProposalQueue } from "../../../src/core/member/proposals.js";

test("writes whose callers gave up leave the others in their order", () => {
  const queue = new ProposalQueue();
  for (let id = 1; id <= 5; id++) queue.add(BigInt(id), Uint8Array.of(id));
  queue.abandon([2n, 5n, 9n]);
  expect(queue.data().map(([first]) => first)).toEqual([1, 3, 4]);
  expect(queue.clear()).toEqual([1n, 3n, 4n]);
});
