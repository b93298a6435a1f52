/** If this fails, large writes that wait for a leader fill the memory of the member. */
import { expect, test } from "vitest";
import { limits } from "../../src/base/limits.js";
import { ProposalQueue } from "../../src/core/member/proposals.js";

test("writes wait for a leader up to proposalBytesMax, however few they are", () => {
  const queue = new ProposalQueue();
  const data = new Uint8Array(limits.proposalBytesMax / 128);
  for (let id = 1n; id <= 128n; id++) expect(queue.add(id, data)).toBe(true);
  expect(queue.add(129n, data)).toBe(false);
  queue.abandon([5n]);
  expect(queue.add(130n, data)).toBe(true);
});

test("writes whose callers gave up leave the others in their order", () => {
  const queue = new ProposalQueue();
  for (let id = 1; id <= 5; id++) queue.add(BigInt(id), Uint8Array.of(id));
  queue.abandon([2n, 5n, 9n]);
  expect(queue.data().map(([first]) => first)).toEqual([1, 3, 4]);
  expect(queue.clear()).toEqual([1n, 3n, 4n]);
});
