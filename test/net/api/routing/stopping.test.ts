/** A member that stops. If this fails, calls fail in a rolling restart although they could have been repeated or answered. */
import { expect, test } from "vitest";
import { emptyBytes } from "../../../../src/base/bytes.js";
import type { Caller } from "../../../../src/core/auth/caller.js";
import { decide } from "../../../../src/net/api/routing/policy.js";
import { StoppingPolicy } from "../../../../src/net/api/routing/stopping.js";
import { patientCall, patientClient } from "../../../support/fakes/callers.js";

test.each([
  ["client-api-version", "3.7", "redirect"],
  ["quorate-redirect", "true", "redirect"],
  ["user-agent", "grpc-python/1.85.1 grpc-c/56.0.0", "serve"],
])("a put with %s: %s, new or waiting: %s", (name, value, route) => {
  const call = { ...patientCall, metadata: (key: string) => (key === name ? value : undefined) };
  const failures: unknown[] = [];
  const policy = new StoppingPolicy({
    withdraw: (select: (caller: Caller) => boolean, error?: Error) => {
      if (select({ ...patientClient, oneStepCall: call })) failures.push(error?.message);
    },
  });
  policy.begin();
  const method = { kind: "unary", path: "/etcdserverpb.KV/Put" } as const;
  const routed = { method, call, need: "primary", request: emptyBytes, isForwarded: false } as const;
  expect(decide(policy.routes(routed)!, routed)).toBe(route);
  expect(failures).toEqual(route === "redirect" ? ["there is no connection available"] : []);
});
