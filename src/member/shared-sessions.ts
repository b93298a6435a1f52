/**
 * Keeps the simple token of an open stream valid at the other members. When the stream breaks, its client opens it again at any member,
 * and npm's etcd3 does not log in for that.
 *
 * - Three times within --auth-token-ttl, a member asks the others for the sessions that their streams hold, and renews them.
 * - After a start or a snapshot, a member knows no earlier login, so it asks for all sessions. It repeats that where it has failed, for one
 *   --auth-token-ttl: by then, a token that nobody has used here would have expired here anyway.
 *
 * The other member may not have applied what has ended a token, such as a new password. So its answer counts only if both members have the
 * same revision of the users.
 */

import type { MemberId } from "../base/brand.js";
import { isStoreError } from "../base/etcd/errors.js";
import { limits } from "../base/limits.js";
import type { Logger } from "../base/logger.js";
import type { SharedSession } from "../core/auth/sessions.js";
import type { Clock } from "../core/ports/clock.js";
import type { ListedSessions, PeerAsker } from "../core/ports/peer-rpcs.js";
import type { Access, Cluster, Gate } from "./contract.js";
import type { Driver } from "./driver.js";
import { formatId } from "./ids.js";
import type { Settings } from "./settings.js";

/** So a token outlasts one question that gets no answer. */
const renewalsPerTtl = 3;

export interface SharedSessionsDeps {
  readonly member: {
    readonly memberId: MemberId;
    readonly access: Pick<Access, "auth" | "sessions">;
    readonly cluster: Pick<Cluster, "members">;
    readonly gate: Pick<Gate, "admits">;
    readonly parts: { readonly peers: PeerAsker; readonly driver: Pick<Driver, "onTick"> };
  };
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Logger;
}

export class SharedSessions {
  private askedMs = Number.NEGATIVE_INFINITY;
  /** Set until the first copy has brought sessions, or has ended at all members. */
  private copying: Promise<void> | undefined;
  /** Copies that have failed, and when each is due again. */
  private readonly retries = new Map<MemberId, number>();
  private retriesEndMs = 0;
  /** Members whose last exchange has failed. The log has each once. */
  private readonly failing = new Set<MemberId>();

  constructor(
    private readonly options: Settings<"sessionTtlMs" | "requestTimeoutMs">,
    private readonly deps: SharedSessionsDeps,
  ) {
    deps.member.parts.driver.onTick(() => this.tick());
  }

  /** Returns a promise if this member may learn `token` from the others in a moment. It never rejects. */
  lookUp(token: string): Promise<void> | undefined {
    this.copyIfEmptied();
    const { sessions } = this.deps.member.access;
    return this.copying && sessions.use(token) === undefined ? this.copying : undefined;
  }

  private get others(): readonly MemberId[] {
    const { memberId, cluster } = this.deps.member;
    return cluster.members().flatMap(({ id }) => (id === memberId ? [] : id));
  }

  private tick(): void {
    this.copyIfEmptied();
    if (!this.deps.member.access.auth.enabled) return;
    const nowMs = this.deps.clock.monotonicMs();
    for (const [id, dueMs] of this.retries) {
      if (nowMs < dueMs) continue;
      this.retries.delete(id);
      if (nowMs < this.retriesEndMs) void this.ask(id, "all");
    }
    if (nowMs - this.askedMs < this.options.sessionTtlMs / renewalsPerTtl) return;
    this.askedMs = nowMs;
    for (const id of this.others) void this.ask(id, "held");
  }

  private copyIfEmptied(): void {
    const { access, gate } = this.deps.member;
    if (!access.sessions.wasEmptied || !gate.admits("current")) return;
    access.sessions.wasEmptied = false;
    if (!access.auth.enabled) return;
    this.retriesEndMs = this.deps.clock.monotonicMs() + this.options.sessionTtlMs;
    // Clients wait only for the first answer that has sessions, so that a frozen member holds up none.
    const answers = this.others.map(async (id) => (await this.ask(id, "all")) || Promise.reject());
    const end = (): void => {
      if (this.copying === copying) this.copying = undefined;
    };
    const copying = Promise.any(answers).then(end, end);
    this.copying = copying;
  }

  /** Resolves with true if it has adopted sessions. */
  private async ask(id: MemberId, which: "held" | "all"): Promise<boolean> {
    const { access, parts } = this.deps.member;
    try {
      const { sessions, authRevision } = await parts.peers.ask(
        id,
        "sessions",
        which,
        this.options.requestTimeoutMs,
      );
      if (!access.auth.enabled) return false;
      if (sessions.length > 0 && authRevision !== access.auth.revision)
        throw new Error("one of the two members has yet to apply a change of the users");
      this.failing.delete(id);
      for (const session of sessions) access.sessions.adopt(session);
      return sessions.length > 0;
    } catch (error) {
      this.noteFailure(id, which, error);
      return false;
    }
  }

  private noteFailure(id: MemberId, which: "held" | "all", error: unknown): void {
    const { member, clock, logger } = this.deps;
    // etcd and older releases lack the RPC.
    if (which === "all" && !isStoreError(error, "NotCapable"))
      this.retries.set(id, clock.monotonicMs() + this.options.requestTimeoutMs);
    // A member that starts has no links yet, and its copy is still to come.
    if (this.failing.has(id) || !member.gate.admits("current")) return;
    this.failing.add(id);
    logger.warn(
      "member/sessions",
      "failed to get the tokens of a member; its clients may have to log in again here",
      {
        "remote-peer-id": formatId(id),
        error,
      },
    );
  }
}

/** The answer to another member. */
export function sessionsToShare(
  which: "held" | "all",
  { auth, sessions }: Pick<Access, "auth" | "sessions">,
): ListedSessions {
  const shared: SharedSession[] = [];
  let bytes = 0;
  for (const session of sessions.list(which)) {
    bytes += session.token.length + session.user.length;
    if (bytes > limits.sharedSessionsBytesMax) break;
    shared.push(session);
  }
  return { sessions: shared, authRevision: auth.revision };
}
