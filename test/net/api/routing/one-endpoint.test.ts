/** A Go client that knows only a member which is cut off. If this fails, redirects use up its attempts, and it fails where it used to wait. */
import { expect, test } from "vitest";
import { utf8Bytes } from "../../../../src/base/bytes.js";
import { isStoreError, storeError } from "../../../../src/base/etcd/errors.js";
import type { Clock } from "../../../../src/core/ports/clock.js";
import type { MethodPath } from "../../../../src/gen/descriptors.js";
import { noConnection } from "../../../../src/http2/rpc.js";
import type { Health } from "../../../../src/member/contract.js";
import { DegradedPolicy } from "../../../../src/net/api/routing/degraded.js";
import type { Forwarder } from "../../../../src/net/api/routing/forwarder.js";
import type { RoutedCall } from "../../../../src/net/api/routing/policy.js";
import { patientCall } from "../../../support/fakes/callers.js";

/** A member that is cut off. Each wait moves its time. nginx opens a connection for each attempt. */
function cutOff({ isBehindNginx = false, hasLeader = "", isJoining = false } = {}) {
  let port = 40_000;
  let last: RoutedCall;
  const time = { nowMs: 0 };
  const clock: Clock = {
    nowMs: () => time.nowMs,
    monotonicMs: () => time.nowMs,
    every: () => () => {},
    after: (ms, fire) => {
      queueMicrotask(() => {
        time.nowMs += ms;
        fire();
      });
      return () => {};
    },
  };
  const health = {
    canServe: false,
    degradation: "cutOff",
    healthyPeers: [],
    onChange: () => () => {},
    withdraw: () => {},
  } as unknown as Health;
  const forwarder = {
    setEndpoints: () => {},
    isReachable: () => isJoining,
    lacksLogin: () => false,
  } as unknown as Forwarder;
  const policy = new DegradedPolicy(
    { requestTimeoutMs: 7_000 },
    {
      health,
      gate: { admits: () => true, onChange: () => {} },
      refusesCalls: () => false,
      isJoining: () => isJoining,
      clock,
      forwarder,
    },
  );
  /** One attempt of clientv3. Resolves with its error. */
  const attempt = (
    timeoutMs: number | undefined,
    path: MethodPath = "/etcdserverpb.KV/Put",
  ): Promise<unknown> => {
    const routed: RoutedCall = {
      method: { kind: "unary", path },
      call: {
        ...patientCall,
        timeoutMs,
        ...(isBehindNginx && { peer: `[::1]:${port++}`, opensConnection: true }),
        metadata: (key) => ({ "client-api-version": "3.7", hasleader: hasLeader })[key],
      },
      need: "primary",
      request: utf8Bytes("k"),
      isForwarded: false,
    };
    last = routed;
    return policy.redirect(routed).catch((error: unknown) => policy.finalError(routed, error));
  };
  const finalError = (error: unknown) => policy.finalError(last, error);
  return { time, attempt, failForward: () => policy.redirect(last, { objection: undefined }), finalError };
}

test.each([undefined, 60_000])(
  "a call with the deadline %s times out as it would without redirects",
  async (deadlineMs) => {
    const { time, attempt } = cutOff();
    let error: unknown = noConnection;
    for (let attempts = 0; attempts < 100 && error === noConnection; attempts++) {
      error = await attempt(deadlineMs && deadlineMs - time.nowMs);
      time.nowMs += 25;
    }
    expect(isStoreError(error, "Timeout")).toBe(true);
    expect(time.nowMs).toBeGreaterThanOrEqual(7_000);
    expect(time.nowMs).toBeLessThan(8_000);
  },
);

test("the 100 attempts of a read last for minutes, although it is repeated after each timeout", async () => {
  const { time, attempt } = cutOff();
  for (let attempts = 0; attempts < 100; attempts++) {
    await attempt(600_000 - time.nowMs, "/etcdserverpb.KV/Range");
    time.nowMs += 25;
  }
  expect(time.nowMs).toBeGreaterThan(60 * 7_000);
});

test("a loop of equal reads without deadlines never waits longer than a tenth of the timeout", async () => {
  const { time, attempt } = cutOff();
  for (let attempts = 0; attempts < 100; attempts++) {
    const startedMs = time.nowMs;
    await attempt(undefined, "/etcdserverpb.KV/Range");
    expect(time.nowMs - startedMs).toBeLessThanOrEqual(701);
    time.nowMs += 25;
  }
});

test("a login never times out, because that would close the watches which wait for it", async () => {
  const { time, attempt } = cutOff();
  for (let attempts = 0; attempts < 100; attempts++) {
    expect(await attempt(undefined, "/etcdserverpb.Auth/Authenticate")).toBe(noConnection);
    time.nowMs += 25;
  }
});

test.each([1, 25, 100])(
  "equal calls with deadlines of their own, %d ms apart, are all redirected at once",
  async (pauseMs) => {
    const { time, attempt } = cutOff();
    for (let call = 1; call <= 500; call++) {
      expect(await attempt(5_000)).toBe(noConnection);
      time.nowMs += pauseMs;
    }
    expect(time.nowMs).toBe(500 * pauseMs);
  },
);

test("a tight loop of equal calls without a deadline is rarely delayed, and never fails", async () => {
  const { time, attempt } = cutOff();
  let delayed = 0;
  for (let call = 0; call < 10_000; call++) {
    const startedMs = time.nowMs;
    expect(await attempt(undefined)).toBe(noConnection);
    expect(time.nowMs - startedMs).toBeLessThanOrEqual(100);
    if (time.nowMs > startedMs) delayed++;
    time.nowMs += 1;
  }
  expect(delayed).toBeLessThan(100);
});

test("concurrent equal calls are not taken for such a loop", async () => {
  const { time, attempt } = cutOff();
  let errors: unknown[] = [];
  for (let attempts = 0; attempts < 100 && errors.every((error) => error === noConnection); attempts++) {
    errors = await Promise.all([attempt(undefined), attempt(undefined), attempt(undefined)]);
    time.nowMs += 25;
  }
  expect(errors.some((error) => isStoreError(error, "Timeout"))).toBe(true);
});

test("behind nginx, the attempts of a call without a deadline outlast a timeout, and each is redirected soon", async () => {
  const { time, attempt } = cutOff({ isBehindNginx: true });
  for (let attempts = 0; attempts < 100; attempts++) {
    const startedMs = time.nowMs;
    expect(await attempt(undefined)).toBe(noConnection);
    expect(time.nowMs - startedMs).toBeLessThan(100);
    time.nowMs += 25;
  }
  expect(time.nowMs).toBeGreaterThan(7_000);
});

test.each([
  ["has a deadline", 5_000, "", "/etcdserverpb.KV/Put"],
  ["requires a leader", undefined, "true", "/etcdserverpb.KV/Put"],
  ["renews a lease", undefined, "", "/etcdserverpb.Lease/LeaseKeepAlive"],
] as const)(
  "behind nginx, a new call that %s is redirected at once",
  async (_, timeoutMs, hasLeader, path) => {
    const { time, attempt } = cutOff({ isBehindNginx: true, hasLeader });
    expect(await attempt(timeoutMs, path)).toBe(noConnection);
    expect(time.nowMs).toBe(0);
  },
);

test("a joining member that can forward redirects first, and forwards a call that keeps coming back", async () => {
  const { time, attempt, failForward } = cutOff({ isJoining: true });
  let outcome = await attempt(2_000);
  expect(outcome).toBe(noConnection);
  while (outcome === noConnection && time.nowMs < 500) {
    time.nowMs += 25;
    outcome = await attempt(2_000 - time.nowMs);
  }
  expect(outcome).toBe("forward");
  const failedMs = time.nowMs;
  await expect(failForward()).rejects.toBe(noConnection);
  expect(time.nowMs).toBeGreaterThan(failedMs);
});

test("a call whose forward keeps failing times out, and does not use up its attempts", async () => {
  const { time, attempt, failForward } = cutOff({ isJoining: true });
  let outcome: unknown = noConnection;
  for (let attempts = 0; attempts < 100 && outcome === noConnection; attempts++) {
    outcome = await attempt(60_000 - time.nowMs);
    if (outcome === "forward") outcome = await failForward().catch((error: unknown) => error);
    time.nowMs += 25;
  }
  expect(isStoreError(outcome, "Timeout")).toBe(true);
});

test.each([true, false])(
  "only a member that has joined says that it has no leader (joining: %s)",
  async (isJoining) => {
    const { attempt, finalError } = cutOff({ isJoining, hasLeader: "true" });
    await attempt(2_000);
    const noLeader = storeError("NoLeader");
    expect(finalError(noLeader)).toBe(isJoining ? noConnection : noLeader);
  },
);

test("a joining member passes on other errors than that of no leader", async () => {
  const { attempt, finalError } = cutOff({ isJoining: true });
  await attempt(2_000);
  const denied = storeError("PermissionDenied");
  expect(finalError(denied)).toBe(denied);
});
