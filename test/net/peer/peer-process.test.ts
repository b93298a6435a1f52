/** If these fail, a copy takes over the link of its member, a restarted member waits for a check, or `why` reports a copy for ever. */
import { expect, test } from "vitest";
import { limits } from "../../../src/base/limits.js";
import type { MemberOrigin } from "../../../src/core/ports/peer-rpcs.js";
import { PeerProcess } from "../../../src/net/peer/peer-process.js";

function connected() {
  const link = { isConnected: true, nowMs: 0 };
  const clock = { monotonicMs: () => link.nowMs };
  return { link, peer: new PeerProcess({ clock, isConnected: () => link.isConnected }) };
}

const answerOf = (processId: string) => ({ processId }) as MemberOrigin;

test("a caller is checked only while another process is connected", () => {
  const { link, peer } = connected();
  expect(peer.isOtherThan("first")).toBe(false);
  peer.noteCaller("first");
  expect([peer.isOtherThan("first"), peer.isOtherThan("second")]).toEqual([false, true]);
  link.isConnected = false;
  expect(peer.isOtherThan("second")).toBe(false);
});

test("the process that accepts a call counts as connected, unless another one is", () => {
  const { peer } = connected();
  for (const id of ["first", "second"]) peer.noteCalled(answerOf(id));
  expect([peer.isOtherThan("first"), peer.isOtherThan("second")]).toEqual([false, true]);
});

test("a copy is reported between its calls, and forgotten when they end", () => {
  const { link, peer } = connected();
  peer.noteTwin(["copy"]);
  link.nowMs += 2 * limits.peerRetryMsMax;
  expect(peer.twinUrls).toEqual(["copy"]);
  link.nowMs += 60_000;
  expect(peer.twinUrls).toBeUndefined();
});
