/** Reads --auth-token: `simple`, nothing, or `jwt,sign-method=…,priv-key=…,pub-key=…,ttl=5m`, and the files that it names. */
import { createPublicKey, createSecretKey, type KeyObject } from "node:crypto";
import { parseDurationMs } from "../base/go/values.js";
import type { Logger } from "../base/logger.js";
import type { Clock } from "../core/ports/clock.js";
import type { SharedSessions } from "../member/access/shared-sessions.js";
import type { Member } from "../member/contract.js";
import { type JwtMethod, type JwtOptions, JwtTokens, jwtMethods } from "../net/api/auth/jwt.js";
import { noTokens, simpleTokens, type Tokens } from "../net/api/auth/tokens.js";
import { loadPem, type PemFile, readPrivateKey } from "../tls/pem.js";
import { ConfigError, orConfigError } from "./flags/config-error.js";

const jwtOptionNames = ["sign-method", "priv-key", "pub-key", "ttl"];
const defaultTtl = "5m";

/** Returns what makes the tokens of a member. `share` starts the exchange of simple tokens. Errors: ConfigError. */
export function readTokenConfig(
  text: string,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): (member: Member, share: () => Pick<SharedSessions, "lookUp">) => Tokens {
  const [kind, ...pairs] = text.split(",");
  if (kind === "simple")
    return (member, share) => {
      const shared = share();
      return { ...simpleTokens(member), lookUp: (token) => shared.lookUp(token) };
    };
  if (kind === "") return () => noTokens;
  if (kind !== "jwt") throw new ConfigError(`--auth-token: unknown token type ${JSON.stringify(kind)}`);
  const options = jwtOptions(parsePairs(pairs), logger);
  return (member) => new JwtTokens(options, { clock, auth: member.access.auth });
}

function parsePairs(pairs: readonly string[]): ReadonlyMap<string, string> {
  const options = new Map<string, string>();
  for (const pair of pairs) {
    const [name, value, ...rest] = pair.split("=");
    if (value === undefined || rest.length > 0)
      throw new ConfigError(`--auth-token: invalid option ${JSON.stringify(pair)}`);
    if (options.has(name!)) throw new ConfigError(`--auth-token: ${name} is set twice`);
    options.set(name!, value);
  }
  return options;
}

function jwtOptions(options: ReadonlyMap<string, string>, logger: Logger): JwtOptions {
  const unknown = [...options.keys()].filter((name) => !jwtOptionNames.includes(name));
  if (unknown.length > 0) logger.warn("server/auth", "unknown JWT options", { keys: unknown });
  const algorithm = options.get("sign-method") ?? "";
  const method = jwtMethods.get(algorithm);
  if (method === undefined)
    throw new ConfigError(`--auth-token: unknown or missing sign-method ${JSON.stringify(algorithm)}`);
  const ttl = options.get("ttl") || defaultTtl;
  const ttlMs = orConfigError("--auth-token: invalid ttl", () => parseDurationMs(ttl));
  return { algorithm, method, key: readKey(algorithm, method, options), ttlMs };
}

function readKey(algorithm: string, method: JwtMethod, options: ReadonlyMap<string, string>): KeyObject {
  const file = (
    name: "priv-key" | "pub-key",
    parse: (content: PemFile) => KeyObject,
  ): KeyObject | undefined => {
    const path = options.get(name) ?? "";
    if (path === "") return undefined;
    return orConfigError(`--auth-token: cannot use ${name}=${path}`, () => parse(loadPem(path)));
  };
  const isSecret = method.family === "secret";
  const privateKey = file("priv-key", isSecret ? ({ bytes }) => createSecretKey(bytes) : readPrivateKey);
  const publicKey = isSecret ? undefined : file("pub-key", ({ bytes }) => createPublicKey(bytes));
  const key = privateKey ?? publicKey;
  if (key === undefined) throw new ConfigError(`--auth-token: ${isSecret ? "priv-key" : "a key"} is missing`);
  if (!fits(method, key)) throw new ConfigError(`--auth-token: the key is not one for ${algorithm}`);
  if (privateKey !== undefined && publicKey !== undefined && !createPublicKey(privateKey).equals(publicKey))
    throw new ConfigError("--auth-token: pub-key does not belong to priv-key");
  return key;
}

function fits({ family, curve }: JwtMethod, { asymmetricKeyType, asymmetricKeyDetails }: KeyObject): boolean {
  switch (family) {
    case "secret":
      return true;
    case "rsa":
    case "rsaPss":
      return asymmetricKeyType === "rsa";
    case "ec":
      return asymmetricKeyType === "ec" && asymmetricKeyDetails?.namedCurve === curve;
    case "ed25519":
      return asymmetricKeyType === "ed25519";
  }
}
