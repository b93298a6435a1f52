/** The errors of a cluster that is not the primary. If this fails, some clients never find the primary, and people do not read where it is. */
import { expect, test } from "vitest";
import { utf8Bytes } from "../../../src/base/bytes.js";
import { StoreError } from "../../../src/base/etcd/errors.js";
import { Refusals } from "../../../src/extensions/standby/refusals.js";
import {
  type CallContext,
  noConnection,
  RefusedStatus,
  RpcStatus,
  StatusCode,
} from "../../../src/http2/rpc.js";
import type { RoutedCall } from "../../../src/net/api/routing/policy.js";
import { patientCall } from "../../support/fakes/callers.js";

const text = "etcdserver: this cluster is a standby; the primary is http://10.1.0.1:2379";
const refusal = new StoreError({ code: "Other", status: "FailedPrecondition", text });
const unavailable = new RpcStatus(StatusCode.Unavailable, text);

let nowMs = 0;
const newRefusals = (): Refusals => new Refusals({ monotonicMs: () => nowMs });

const sending = (key: string, value: string, timeoutMs?: number): CallContext => ({
  ...patientCall,
  timeoutMs,
  metadata: (asked) => (asked === key ? value : undefined),
});
const fromGo = (timeoutMs?: number): CallContext => sending("client-api-version", "3.7", timeoutMs);

function put(call: CallContext, request = "k"): RoutedCall {
  const method = { kind: "unary", path: "/etcdserverpb.KV/Put" } as const;
  return { method, call, need: "primary", request: utf8Bytes(request), isForwarded: false };
}

test.each([5_000, 60_000])("etcdctl with one endpoint and %d ms reads where the primary is", (timeoutMs) => {
  const refusals = newRefusals();
  const deadlineMs = nowMs + timeoutMs;
  let answer: Error = noConnection;
  let attempts = 0;
  while (answer !== refusal && attempts < 100) {
    const isRepeatedByGrpc = answer instanceof RefusedStatus;
    nowMs += isRepeatedByGrpc ? 1 : 25;
    if (!isRepeatedByGrpc) attempts++;
    const lateMs = attempts > 6 && attempts % 3 === 0 ? 60 : 0;
    answer = refusals.ofNewCall(refusal, put(fromGo(deadlineMs - nowMs + lateMs)));
  }
  expect(answer).toBe(refusal);
  expect(attempts).toBeGreaterThan(40);
  expect(attempts).toBeLessThan(50);
});

test("a busy program with clientv3 always continues at its next endpoint", () => {
  const refusals = newRefusals();
  for (const pauseMs of [0.1, 1, 10, 25, 300])
    for (let call = 0; call < 1_000; call++) {
      nowMs += pauseMs;
      expect(refusals.ofNewCall(refusal, put(fromGo(5_000)))).toBe(noConnection);
    }
});

test.each([1, 20, 25, 100])(
  "so do calls under one context, %d ms apart, also if they are equal",
  (pauseMs) => {
    for (const requestOf of [(call: number) => `k${call}`, () => "k"]) {
      const refusals = newRefusals();
      const deadlineMs = nowMs + 301 * pauseMs;
      let wasRefused = false;
      for (let call = 0; call < 300; call++) {
        nowMs += pauseMs;
        const answer = refusals.ofNewCall(refusal, put(fromGo(deadlineMs - nowMs), requestOf(call)));
        // gRPC repeats a refused call, but only once.
        if (wasRefused || !(answer instanceof RefusedStatus)) expect(answer).toBe(noConnection);
        wasRefused = answer instanceof RefusedStatus;
      }
    }
  },
);

test("a RangeStream is refused, so that gRPC repeats it, and gets the text if it comes back", () => {
  const refusals = newRefusals();
  const list = {
    ...put(fromGo()),
    method: { kind: "serverStream", path: "/etcdserverpb.KV/RangeStream" },
  } as const;
  expect(refusals.ofNewCall(refusal, list)).toBeInstanceOf(RefusedStatus);
  expect(refusals.ofNewCall(refusal, list)).toBe(refusal);
});

test("the next RangeStream is refused too, but a repetition from far away gets the text", () => {
  const refusals = newRefusals();
  const method = { kind: "serverStream", path: "/etcdserverpb.KV/RangeStream" } as const;
  const answers = [5_000, 5_000, 5_000, 4_960].map((timeoutMs) => {
    nowMs += 40;
    return refusals.ofNewCall(refusal, { ...put(fromGo(timeoutMs)), method });
  });
  expect(answers.map((answer) => answer instanceof RefusedStatus)).toEqual([true, true, true, false]);
  expect(answers[3]).toBe(refusal);
});

test("other clients read at once where the primary is, with the code after which they try another endpoint", () => {
  const refusals = newRefusals();
  const watch = { ...put(patientCall), method: { kind: "bidi", path: "/etcdserverpb.Watch/Watch" } } as const;
  expect(refusals.ofNewCall(refusal, put(patientCall))).toBe(refusal);
  for (const routed of [
    put({ ...patientCall, way: "json" }),
    put(sending("user-agent", "grpc-node-js/1.14")),
    watch,
  ]) {
    const { code, message } = refusals.ofNewCall(refusal, routed) as RpcStatus;
    expect({ code, message }).toEqual({ code: unavailable.code, message: text });
  }
});

test("a login is sent on, and is served here if its client has no other endpoint", () => {
  const refusals = newRefusals();
  const answers = Array.from({ length: 10 }, () => {
    nowMs += 25;
    return refusals.insistsOnLogin(put(fromGo()));
  });
  expect(answers.indexOf(true)).toBe(8);
  expect(answers[9]).toBe(false);
});
