/** If these fail, a client does not repeat a write that a waiting process has refused, or repeats one that may have been applied. */
import { expect, test } from "vitest";
import { readWaiting } from "../../../src/client/connection/status-details.js";
import { RpcStatus, StatusCode } from "../../../src/http2/rpc.js";
import { waitingStatus } from "../../../src/server/start/waiting-status.js";

const waiting = { code: "no_leader", name: "m1", text: "m1 waits: no leader", advice: "Start m2" };
const { message, details } = waitingStatus(waiting);

test("the reason is read from the details, whatever the message says", () => {
  expect(readWaiting(new RpcStatus(StatusCode.Unavailable, "", details))).toEqual(waiting);
});

test("malformed details are ignored", () => {
  const truncated = details!.subarray(0, -3);
  expect(readWaiting(new RpcStatus(StatusCode.Unavailable, message, truncated))).toBeUndefined();
});
