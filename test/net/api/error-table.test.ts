/** If these fail, an overloaded member spends more time on a call that times out than on one that it serves, or sends a wrong status. */
import { expect, test } from "vitest";
import { errorWithReason, notBegunError, storeError } from "../../../src/base/etcd/errors.js";
import { RefusedStatus, type RpcStatus } from "../../../src/http2/rpc.js";
import { toRpcStatus } from "../../../src/net/api/error-table.js";

const statusOf = (error: Error): RpcStatus => toRpcStatus(error, () => expect.unreachable());

test("all failures with one of etcd's codes share their status", () => {
  expect(statusOf(storeError("Timeout"))).toBe(statusOf(storeError("Timeout")));
});

test("a failure with its own text, or one that had no effect, keeps that", () => {
  expect(statusOf(errorWithReason("NoSpace", "a")).message).not.toBe(
    statusOf(errorWithReason("NoSpace", "b")).message,
  );
  expect(statusOf(storeError("Stopped"))).not.toBeInstanceOf(RefusedStatus);
  expect(statusOf(notBegunError())).toBeInstanceOf(RefusedStatus);
});
