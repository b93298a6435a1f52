/** If these fail, a client does not repeat a write that a waiting process has refused, or repeats one that may have been applied. */
import { expect, test } from "vitest";
import { readWaiting, waitingStatus } from "../../src/base/etcd/waiting-status.js";

const waiting = { code: "no_leader", name: "m1", text: "m1 waits: no leader", advice: "Start m2" };
const { message, details } = waitingStatus(waiting);

test("the reason is read from the details, whatever the message says", () => {
  expect(readWaiting({ message: "", details })).toEqual(waiting);
});

test("the message is that of release 0.4, which is understood without details", () => {
  expect(message).toBe("etcdserver: this member serves no data: m1 waits: no leader. Advice: Start m2");
  expect(readWaiting({ message })).toMatchObject({ name: "m1", text: expect.stringContaining("Start m2") });
});

test("a member that has stopped serving is no waiting process, and malformed details are ignored", () => {
  const stopped = "etcdserver: this member serves no data: m1 has the data of an earlier cluster";
  expect(readWaiting({ message: stopped, details: details.subarray(0, -3) })).toBeUndefined();
});
