/** If these fail, a member starts with tokens that it cannot make or check, or does not start with valid ones. */
import { generateKeyPairSync, type KeyObject } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { type Logger, silentLogger } from "../../src/base/logger.js";
import { ConfigError } from "../../src/server/flags/config-error.js";
import { nodeClock } from "../../src/server/process/node-clock.js";
import { readTokenConfig } from "../../src/server/token-config.js";
import { tempDirForAllTests } from "../support/vitest/fixtures.js";

const at = (name: string): string => join(directory.path, name);

const directory = tempDirForAllTests("token-config");
beforeAll(() => {
  const write = (
    name: string,
    { privateKey, publicKey }: { privateKey: KeyObject; publicKey: KeyObject },
  ) => {
    writeFileSync(at(`${name}.key`), privateKey.export({ type: "pkcs8", format: "pem" }));
    writeFileSync(at(`${name}.pub`), publicKey.export({ type: "spki", format: "pem" }));
  };
  write("rsa", generateKeyPairSync("rsa", { modulusLength: 2_048 }));
  write("ec", generateKeyPairSync("ec", { namedCurve: "prime256v1" }));
  write("other", generateKeyPairSync("ec", { namedCurve: "prime256v1" }));
  writeFileSync(at("secret"), "a secret");
});

/** Names of keys stand for their paths. */
const read = (text: string, logger = silentLogger) =>
  readTokenConfig(
    text.replace(/=([a-z]+(?:\.\w+)?)(?=,|$)/g, (_all, name) => `=${at(name)}`),
    { clock: nodeClock, logger },
  );

test.each([
  "simple",
  "",
  "jwt,sign-method=RS256,priv-key=rsa.key",
  "jwt,sign-method=PS512,priv-key=rsa.key,pub-key=rsa.pub,ttl=1h30m",
  "jwt,sign-method=ES256,pub-key=ec.pub",
  "jwt,sign-method=HS384,priv-key=secret",
])("--auth-token=%s is accepted", (text) => {
  expect(read(text)).toBeTypeOf("function");
});

test.each([
  ["other", "unknown token type"],
  ["jwt", "sign-method"],
  ["jwt,sign-method=RS1,priv-key=rsa.key", "sign-method"],
  ["jwt,sign-method=RS256", "a key is missing"],
  ["jwt,sign-method=RS256,priv-key=none", /cannot use priv-key=.*none: .*no such file/],
  ["jwt,sign-method=RS256,priv-key=secret", /secret: no private key/],
  ["jwt,sign-method=RS256,priv-key=ec.key", "not one for RS256"],
  ["jwt,sign-method=ES384,priv-key=ec.key", "not one for ES384"],
  ["jwt,sign-method=ES256,priv-key=ec.key,pub-key=other.pub", "does not belong"],
  ["jwt,sign-method=HS256,pub-key=rsa.pub", "priv-key is missing"],
  ["jwt,sign-method=HS256,priv-key=secret,ttl=5", "invalid ttl"],
  ["jwt,sign-method", "invalid option"],
  ["jwt,ttl=5m,ttl=5m", "set twice"],
])("--auth-token=%s prevents the start", (text, reason) => {
  expect(() => read(text)).toThrow(ConfigError);
  expect(() => read(text)).toThrow(reason);
});

test("an unknown option causes a warning", () => {
  const warnings: string[] = [];
  const logger: Logger = { ...silentLogger, warn: (_caller, message) => void warnings.push(message) };
  read("jwt,sign-method=HS256,priv-key=secret,colour=red", logger);
  expect(warnings).toEqual(["unknown JWT options"]);
});
