/**
 * Signed tokens (RFC 7519). The claims name the user and the auth revision of the login, so a member needs only the key to
 * check them. Supported are the methods of RFC 7518 with RSA, elliptic curves and shared secrets, and EdDSA of RFC 8037.
 *
 * Calls of administrators accept an old auth revision, because each of them raises it. So a third claim, `login`, ends a token with its
 * password or its user. etcd ignores that claim.
 */
import {
  constants,
  createHash,
  createHmac,
  createPublicKey,
  type KeyObject,
  type SignKeyObjectInput,
  sign,
  timingSafeEqual,
  verify,
} from "node:crypto";
import { promisify } from "node:util";
import { limits } from "../../../base/limits.js";
import type { AuthStore } from "../../../core/auth/auth-store.js";
import type { Identity } from "../../../core/auth/caller.js";
import type { Clock } from "../../../core/ports/clock.js";
import { RpcStatus, StatusCode } from "../../../http2/rpc.js";
import type { AcceptedLogin, Tokens } from "./tokens.js";

type Family = "rsa" | "rsaPss" | "ec" | "ed25519" | "secret";

export interface JwtMethod {
  readonly family: Family;
  /** Undefined for EdDSA, which has its own. */
  readonly hash: string | undefined;
  /** Name in OpenSSL of the curve that the method demands. */
  readonly curve?: string;
}

export const jwtMethods: ReadonlyMap<string, JwtMethod> = new Map<string, JwtMethod>([
  ...["256", "384", "512"].flatMap((bits): [string, JwtMethod][] => {
    const hash = `sha${bits}`;
    const curve = { 256: "prime256v1", 384: "secp384r1", 512: "secp521r1" }[bits]!;
    return [
      [`RS${bits}`, { family: "rsa", hash }],
      [`PS${bits}`, { family: "rsaPss", hash }],
      [`ES${bits}`, { family: "ec", hash, curve }],
      [`HS${bits}`, { family: "secret", hash }],
    ];
  }),
  ["EdDSA", { family: "ed25519", hash: undefined }],
]);

export interface JwtOptions {
  /** A name in `jwtMethods`. */
  readonly algorithm: string;
  readonly method: JwtMethod;
  /** The private key or the shared secret; a public key alone checks tokens and makes none. */
  readonly key: KeyObject;
  readonly ttlMs: number;
}

interface VerifiedToken {
  readonly identity: Extract<Identity, { readonly kind: "user" }>;
  /** `loginOf` the password that it was issued for. Undefined in the tokens of other issuers. */
  readonly login: unknown;
  /** The token counts in this time, in seconds since 1970. */
  readonly notBefore: number;
  readonly expires: number;
}

interface JwtDeps {
  readonly clock: Pick<Clock, "nowMs">;
  readonly auth: Pick<AuthStore, "revision" | "user">;
}

const signAsync = promisify<string | undefined, Buffer, SignKeyObjectInput, Buffer>(sign);

export class JwtTokens implements Tokens {
  private readonly header: string;
  private readonly checkKey: KeyObject;
  /** A signature is checked once for each token; the oldest leave first. */
  private readonly checked = new Map<string, VerifiedToken>();

  constructor(
    private readonly options: JwtOptions,
    private readonly deps: JwtDeps,
  ) {
    const { algorithm, key } = options;
    this.header = encode({ alg: algorithm, typ: "JWT" });
    this.checkKey = key.type === "private" ? createPublicKey(key) : key;
  }

  /** Errors: RpcStatus Unknown with a public key alone. */
  draft(): string {
    if (this.options.key.type === "public") {
      const text = "auth: token signing attempted with verify-only key";
      throw new RpcStatus(StatusCode.Unknown, text);
    }
    return "";
  }

  async issue({ name, authRevision, passwordHash }: Omit<AcceptedLogin, "token">): Promise<string> {
    const expires = Math.floor((this.deps.clock.nowMs() + this.options.ttlMs) / 1_000);
    const claims = { exp: expires, login: loginOf(passwordHash), revision: authRevision, username: name };
    const signed = `${this.header}.${encode(claims)}`;
    return `${signed}.${(await this.signatureOf(signed)).toString("base64url")}`;
  }

  identify(token: string): Identity | undefined {
    let checked = this.checked.get(token);
    if (checked === undefined) {
      checked = this.check(token);
      if (checked === undefined) return undefined;
      if (this.checked.size >= limits.tokensCheckedMax)
        this.checked.delete(this.checked.keys().next().value!);
      this.checked.set(token, checked);
    }
    const now = this.deps.clock.nowMs() / 1_000;
    const isInTime = now >= checked.notBefore && now < checked.expires;
    return isInTime && !this.hasEnded(checked) ? checked.identity : undefined;
  }

  mayComeLater(): boolean {
    return false;
  }

  /** A member that lags behind the token cannot tell, and catches up first (identification.ts). */
  private hasEnded({ identity, login }: VerifiedToken): boolean {
    const { auth } = this.deps;
    if (login === undefined || identity.authRevision >= auth.revision) return false;
    const user = auth.user(identity.name);
    return user === undefined || login !== loginOf(user.passwordHash);
  }

  private async signatureOf(text: string): Promise<Buffer> {
    const { method, key } = this.options;
    if (method.family === "secret") return createHmac(method.hash!, key).update(text).digest();
    return signAsync(method.hash, Buffer.from(text), { key, ...signOptions(method) });
  }

  private check(token: string): VerifiedToken | undefined {
    const parts = token.split(".");
    const [header, claims, signature] = parts;
    if (parts.length !== 3 || decode(header!)?.alg !== this.options.algorithm) return undefined;
    if (!this.isSignature(`${header}.${claims}`, Buffer.from(signature!, "base64url"))) return undefined;
    return checkedClaims(decode(claims!));
  }

  private isSignature(text: string, signature: Buffer): boolean {
    const { method, key } = this.options;
    if (method.family === "secret") {
      const expected = createHmac(method.hash!, key).update(text).digest();
      return signature.length === expected.length && timingSafeEqual(signature, expected);
    }
    const options = signOptions(method, constants.RSA_PSS_SALTLEN_AUTO);
    return verify(method.hash, Buffer.from(text), { key: this.checkKey, ...options }, signature);
  }
}

/** A bcrypt hash has a random salt, so this digest helps nobody to guess the password. */
function loginOf(passwordHash: Uint8Array): string {
  return createHash("sha256").update(passwordHash).digest().subarray(0, 12).toString("base64url");
}

/** A check accepts every length of the salt, as etcd does: some libraries use the longest. */
function signOptions(
  { family }: JwtMethod,
  saltLength = constants.RSA_PSS_SALTLEN_DIGEST,
): Omit<SignKeyObjectInput, "key"> {
  if (family === "ec") return { dsaEncoding: "ieee-p1363" };
  if (family !== "rsaPss") return {};
  return { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength };
}

/** When a signed token expires, in ms since 1970; never for any other token. It does not check the signature. */
export function expiryOf(token: string): number {
  const [, claims, signature] = token.split(".");
  const exp = signature === undefined ? undefined : decode(claims!)?.exp;
  return typeof exp === "number" ? exp * 1_000 : Number.POSITIVE_INFINITY;
}

/** A token without a user or a revision is not valid. One without times never expires. */
function checkedClaims(claims: Readonly<Record<string, unknown>> | undefined): VerifiedToken | undefined {
  const { username, revision, nbf = Number.NEGATIVE_INFINITY, exp = Number.POSITIVE_INFINITY } = claims ?? {};
  if (typeof username !== "string" || typeof revision !== "number" || !(revision >= 1)) return undefined;
  if (typeof nbf !== "number" || typeof exp !== "number" || !Number.isSafeInteger(Math.floor(revision)))
    return undefined;
  const identity = { kind: "user", name: username, authRevision: Math.floor(revision) } as const;
  return { identity, login: claims?.login, notBefore: nbf, expires: exp };
}

function encode(part: object): string {
  return Buffer.from(JSON.stringify(part)).toString("base64url");
}

function decode(part: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(Buffer.from(part, "base64url").toString());
    return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}
