/** The tokens that clients get for their password (--auth-token). */
import { randomBytes } from "node:crypto";
import type { Revision } from "../../../base/brand.js";
import { storeError } from "../../../base/etcd/errors.js";
import type { Identity } from "../../../core/auth/caller.js";
import type { Member } from "../../../member/contract.js";

export interface AcceptedLogin {
  readonly name: string;
  readonly authRevision: Revision;
  /** The one that the password was checked against. */
  readonly passwordHash: Uint8Array;
  /** The token that went through the log with the login, so that all members know it; "" if tokens are signed. */
  readonly token: string;
}

export interface Tokens {
  /**
   * The random part of the next token, which goes through the log; "" where tokens are signed. Throws the error for the client
   * if this member gives no tokens.
   */
  draft(): string;
  /** The token for a user that has logged in. */
  issue(user: AcceptedLogin): string | Promise<string>;
  identify(token: string): Identity | undefined;
  /** True if this member may know the token once it has applied more of the log. */
  mayComeLater(token: string): boolean;
  /** Asks other members or another cluster about a token that this member does not know. Undefined: there is nothing to ask. */
  lookUp?(token: string): Promise<void> | undefined;
}

/** Tokens that another cluster has issued. */
export type ForeignTokens = Required<Pick<Tokens, "identify" | "lookUp">> & { has(token: string): boolean };

/** Asks `foreign` only about a token that `own` does not know. */
export function withForeignTokens(own: Tokens, foreign: ForeignTokens): Tokens {
  const lookUpForeign = (token: string) =>
    own.identify(token) === undefined ? foreign.lookUp(token) : undefined;
  return {
    draft: () => own.draft(),
    issue: (user) => own.issue(user),
    identify: (token) => own.identify(token) ?? foreign.identify(token),
    mayComeLater: (token) => !foreign.has(token) && own.mayComeLater(token),
    lookUp: (token) => own.lookUp?.(token)?.then(() => lookUpForeign(token)) ?? lookUpForeign(token),
  };
}

const draftLetters = 16;
const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
const simpleToken = /^[a-zA-Z]{16}\.(\d{1,15})$/;

/** `<16 letters>.<index of the login, or of the entry before>`. Every member keeps these in memory (auth/sessions.ts). */
export function simpleTokens(member: Pick<Member, "access">): Tokens {
  return {
    // Not quite uniform, but 16 letters hold more than 90 random bits in any case.
    draft: () => Array.from(randomBytes(draftLetters), (byte) => letters[byte % letters.length]).join(""),
    issue: ({ token }) => token,
    identify: (token) => {
      const { sessions, auth } = member.access;
      const name = sessions.use(token);
      return name === undefined ? undefined : { kind: "user", name, authRevision: auth.revision };
    },
    mayComeLater: (token) => {
      const index = simpleToken.exec(token)?.[1];
      const { applied, sessions } = member.access;
      if (index === undefined || Number(index) < applied) return false;
      return Number(index) > applied || sessions.use(token) === undefined;
    },
  };
}

/** --auth-token without a value: nobody can log in, and as in etcd every password counts as wrong. */
export const noTokens: Tokens = {
  draft: () => {
    throw storeError("AuthFailed");
  },
  issue: () => "",
  identify: () => undefined,
  mayComeLater: () => false,
};
