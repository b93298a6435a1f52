/** A standby that cannot check the primary's signature. If this fails, a token that is in use never expires there. */
import { createSecretKey } from "node:crypto";
import { expect, test, vi } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { SessionTable } from "../../../src/core/auth/sessions.js";
import { PrimaryTokens } from "../../../src/extensions/standby/primary-tokens.js";
import { StandbyTokenUserResponse } from "../../../src/gen/quorate.js";
import { noConnection } from "../../../src/http2/rpc.js";
import type { Member } from "../../../src/member/contract.js";
import { JwtTokens, jwtMethods } from "../../../src/net/api/auth/jwt.js";
import type { Forwarder } from "../../../src/net/api/routing/forwarder.js";
import { freshAccess } from "../../support/fakes/access.js";

test("a signed token of the primary expires at the standby too, and a simple one lasts while it is used or held", async () => {
  let nowMs = 0;
  const clock = { nowMs: () => nowMs, monotonicMs: () => nowMs };
  const ttlMs = 300_000;
  const key = createSecretKey(Buffer.from("of the primary"));
  const signer = new JwtTokens(
    { algorithm: "HS256", method: jwtMethods.get("HS256")!, key, ttlMs },
    { clock, auth: { revision: 3, user: () => undefined } },
  );
  const read = async () => StandbyTokenUserResponse.encode({ name: "app" }).finish();
  const primary = { isReachable: () => true, read } as unknown as Forwarder;
  const user = { passwordHash: new Uint8Array(1) };
  const auth = { enabled: true, revision: 3, user: () => user };
  const sessions = new SessionTable({ ttlMs, nowMs });
  const member = { access: { auth, sessions } } as unknown as Member;
  const tokens = new PrimaryTokens({ ttlMs }, { member, issuer: () => primary, clock, logger: silentLogger });

  const both = [
    await signer.issue({ name: "app", authRevision: 3, passwordHash: new Uint8Array(1) }),
    "abcdefghijklmnop.7",
  ];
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

/** A standby with the user root, whose primary answers as `read` does. */
function standbyWith(read: () => Promise<Uint8Array>) {
  const access = freshAccess();
  access.auth.addUser({ name: "root", passwordHash: new Uint8Array(1), noPassword: false });
  access.auth.grantRole("root", "root");
  access.auth.enable();
  const primary = { isReachable: () => true, read } as unknown as Forwarder;
  const clock = { nowMs: () => 0, monotonicMs: () => 0 };
  const logger = { ...silentLogger, warn: vi.fn() };
  const deps = { member: { access }, issuer: () => primary, clock, logger };
  return { tokens: new PrimaryTokens({ ttlMs: 300_000 }, deps), auth: access.auth, warn: logger.warn };
}

const ofRoot = async () => StandbyTokenUserResponse.encode({ name: "root" }).finish();

test("a token of the primary does not come back when authentication is enabled again", async () => {
  const { tokens, auth } = standbyWith(ofRoot);
  await tokens.lookUp("token");
  expect(tokens.identify("token")).toMatchObject({ name: "root" });
  auth.disable();
  auth.enable();
  expect(tokens.identify("token")).toBeUndefined();
});

test("a token of the primary outlasts a grant, and ends when the same password is set again", async () => {
  const { tokens, auth } = standbyWith(ofRoot);
  await tokens.lookUp("token");
  auth.addRole("other");
  auth.grantRole("root", "other");
  expect(tokens.identify("token")).toMatchObject({ name: "root" });
  auth.changePassword("root", new Uint8Array(1));
  expect(tokens.identify("token")).toBeUndefined();
});

test("a primary that does not answer about tokens is logged once for each outage", async () => {
  let isDown = true;
  const { tokens, warn } = standbyWith(() => (isDown ? Promise.reject(noConnection) : ofRoot()));
  for (const [at, down] of [true, true, false, true].entries()) {
    isDown = down;
    await tokens.lookUp(`token ${at}`);
  }
  expect(warn).toHaveBeenCalledTimes(2);
});
