/** A standby that cannot check the primary's signature. If this fails, a token that is in use never expires there. */
import { createSecretKey } from "node:crypto";
import { expect, test } from "vitest";
import { SessionTable } from "../../../src/core/auth/sessions.js";
import { StandbyTokenUserResponse } from "../../../src/gen/quorate.js";
import type { Member } from "../../../src/member/contract.js";
import { JwtTokens, jwtMethods } from "../../../src/net/api/auth/jwt.js";
import { noTokens } from "../../../src/net/api/auth/tokens.js";
import type { Forwarder } from "../../../src/net/api/routing/forwarder.js";
import { PrimaryTokens } from "../../../src/replication/standby/primary-tokens.js";

test("a signed token of the primary expires at the standby too, and a simple one lasts while it is used or held", async () => {
  let nowMs = 0;
  const clock = { nowMs: () => nowMs, monotonicMs: () => nowMs };
  const ttlMs = 300_000;
  const key = createSecretKey(Buffer.from("of the primary"));
  const signer = new JwtTokens(
    { algorithm: "HS256", method: jwtMethods.get("HS256")!, key, ttlMs },
    { clock },
  );
  const channel = { unary: async () => StandbyTokenUserResponse.encode({ name: "app" }).finish() };
  const primary = { isReachable: () => true, connected: async () => channel } as unknown as Forwarder;
  const auth = { enabled: true, revision: 3, user: () => ({ passwordHash: new Uint8Array(1) }) };
  const sessions = new SessionTable({ ttlMs, nowMs });
  const member = { access: { auth, sessions } } as unknown as Member;
  const tokens = new PrimaryTokens({ ttlMs }, { own: noTokens, member, issuer: () => primary, clock });

  const both = [await signer.issue({ name: "app", authRevision: 3 }), "abcdefghijklmnop.7"];
  for (const token of both) await tokens.lookUp(token);
  const areValid = () => both.map((token) => tokens.identify(token) !== undefined);
  nowMs = ttlMs - 1;
  expect(areValid()).toEqual([true, true]);
  nowMs = ttlMs;
  expect(areValid()).toEqual([false, true]);
  const release = sessions.hold(both[1]!);
  nowMs += ttlMs;
  expect(areValid()).toEqual([false, true]);
  release();
  nowMs += ttlMs;
  expect(areValid()).toEqual([false, false]);
});
