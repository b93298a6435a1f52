/**
 * A client that lists both sites has one token for both. It logs in at the primary, and may then watch or ask for the status at a standby.
 * A replicated login may come late, or have expired here, so a member that is not the primary asks the primary whose token it is, once.
 */
import { limits } from "../../base/limits.js";
import type { Logger } from "../../base/logger.js";
import { anonymous, type Identity } from "../../core/auth/caller.js";
import type { Clock } from "../../core/ports/clock.js";
import { StandbyDefinition, StandbyTokenUserRequest, StandbyTokenUserResponse } from "../../gen/quorate.js";
import { pathOf } from "../../http2/grpc/generated-codec.js";
import { RpcStatus } from "../../http2/rpc.js";
import type { Member } from "../../member/contract.js";
import { expiryOf } from "../../net/api/auth/jwt.js";
import type { ForeignTokens, Tokens } from "../../net/api/auth/tokens.js";
import type { Forwarder } from "../../net/api/routing/forwarder.js";
import { handBackUnlessServing } from "../../net/api/routing/hand-back.js";
import { type ServiceMethod, unary } from "../../net/api/service.js";
import { standbyLimits } from "./limits.js";

interface Session {
  readonly name: string;
  /** Compared by identity: setting a password ends the user's sessions, here as at the primary, also if the hash is equal. */
  readonly passwordHash: Uint8Array;
  /** The generation of the member's own sessions, all of which `auth disable` ends. So does a snapshot or a resync, which may hide that entry. */
  readonly generation: number;
  /** The token's expiry on the wall clock. Use does not extend the life of a signed token. */
  readonly expiresMs: number;
  usedMs: number;
}

interface PrimaryTokensDeps {
  readonly member: Pick<Member, "access">;
  readonly issuer: () => Forwarder | undefined;
  readonly clock: Pick<Clock, "monotonicMs" | "nowMs">;
  readonly logger: Logger;
}

/** The tokens of the primary that were used here. */
export class PrimaryTokens implements ForeignTokens {
  /** The one that was learned first comes first. */
  private readonly sessions = new Map<string, Session>();
  private readonly lookUps = new Map<string, Promise<void>>();
  /** The log has one line until the primary answers again. */
  private isFailing = false;

  /** `ttlMs`: --auth-token-ttl. */
  constructor(
    private readonly options: { readonly ttlMs: number },
    private readonly deps: PrimaryTokensDeps,
  ) {}

  has(token: string): boolean {
    return this.sessions.has(token);
  }

  lookUp(token: string): Promise<void> | undefined {
    const { member, issuer } = this.deps;
    if (!member.access.auth.enabled) return undefined;
    const primary = issuer();
    if (primary?.isReachable() !== true || this.identify(token) !== undefined) return undefined;
    const running =
      this.lookUps.get(token) ?? this.ask(token, primary).finally(() => this.lookUps.delete(token));
    this.lookUps.set(token, running);
    return running;
  }

  identify(token: string): Identity | undefined {
    const session = this.sessions.get(token);
    if (session === undefined) return undefined;
    const { auth, sessions } = this.deps.member.access;
    const user = auth.user(session.name);
    const nowMs = this.deps.clock.monotonicMs();
    if (
      user?.passwordHash !== session.passwordHash ||
      session.generation !== sessions.generation ||
      this.deps.clock.nowMs() >= session.expiresMs ||
      (nowMs - session.usedMs >= this.options.ttlMs && !sessions.isHeld(token))
    ) {
      this.sessions.delete(token);
      return undefined;
    }
    session.usedMs = nowMs;
    return { kind: "user", name: session.name, authRevision: auth.revision };
  }

  /** Asks the primary whose token this is. Without an answer the token stays unknown, and its client logs in again. */
  private async ask(token: string, primary: Forwarder): Promise<void> {
    const { member, clock, logger } = this.deps;
    const { auth } = member.access;
    const { revision } = auth;
    let answer: Uint8Array;
    try {
      const request = StandbyTokenUserRequest.encode({ token }).finish();
      const path = pathOf(StandbyDefinition, "standbyTokenUser");
      answer = await primary.read(path, request, standbyLimits.primaryAnswerMsMax);
    } catch (error) {
      if (!(error instanceof RpcStatus)) throw error;
      if (!this.isFailing)
        logger.warn(
          "extras/standby",
          "failed to ask the primary about a token; its clients must log in again here",
          { error },
        );
      this.isFailing = true;
      return;
    }
    this.isFailing = false;
    const { name } = StandbyTokenUserResponse.decode(answer);
    const user = auth.user(name);
    // A password that has changed meanwhile may be newer than the answer.
    if (user === undefined || auth.revision !== revision) return;
    this.sessions.set(token, {
      name,
      passwordHash: user.passwordHash,
      generation: member.access.sessions.generation,
      expiresMs: expiryOf(token),
      usedMs: clock.monotonicMs(),
    });
    const [oldest] = this.sessions.keys();
    if (this.sessions.size > limits.sessionsMax) this.sessions.delete(oldest!);
  }
}

/**
 * The primary's RPC that names a token's user. It reveals no more than any call with that token would. `own`: the tokens that this cluster has
 * issued.
 */
export function tokenUserMethod(member: Member, own: () => Tokens | undefined): ServiceMethod {
  return unary(StandbyDefinition, "standbyTokenUser", {
    json: [],
    needs: { voter: false, caller: "nothing", waitsAtGate: false },
    effect: "read",
    recheck: "never",
    logged: "refusals",
    handle: async ({ token }, caller) => {
      if (own()?.mayComeLater(token)) {
        handBackUnlessServing(member);
        await member.requests.linearize(caller);
      }
      await own()?.lookUp?.(token);
      const identity = own()?.identify(token) ?? anonymous;
      // A signed token from before a change of users is no longer good.
      const isValid = identity.kind === "user" && identity.authRevision === member.access.auth.revision;
      return { name: isValid ? identity.name : "" };
    },
  });
}
