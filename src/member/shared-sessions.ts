/**
 * Keeps the simple token of an open stream valid at the other members. When the stream breaks, its client opens it again at any member,
 * and npm's etcd3 does not log in for that.
 *
 * - Three times within --auth-token-ttl, a member asks the others for the sessions that their streams hold, and renews them.
 * - After a start or a snapshot, a member knows no earlier login, so it asks for all sessions.
 *
 * The other member may not have applied what has ended a token, such as a new password. So its answer counts only if both members have the
 * same revision of the users.
 */
import type { MemberId } from "../base/brand.js";
import { limits } from "../base/limits.js";
import type { SharedSession } from "../core/auth/sessions.js";
import type { ListedSessions, PeerAsker } from "../core/ports/peer-rpcs.js";
import type { Access, Cluster, Gate } from "./contract.js";
import type { Driver } from "./driver.js";
import type { Settings } from "./settings.js";

/** So a token outlasts one question that gets no answer. */
const renewalsPerTtl = 3;

export interface SharedSessionsDeps {
  readonly memberId: MemberId;
  readonly access: Pick<Access, "auth" | "sessions">;
  readonly cluster: Pick<Cluster, "members">;
  readonly gate: Pick<Gate, "admits">;
  readonly parts: { readonly peers: PeerAsker; readonly driver: Pick<Driver, "onTick"> };
}

export class SharedSessions {
  private askedMs = Number.NEGATIVE_INFINITY;
  /** Set while the others are asked for all their sessions. */
  private copying: Promise<void> | undefined;

  constructor(
    private readonly options: Settings<"sessionTtlMs" | "requestTimeoutMs">,
    private readonly deps: SharedSessionsDeps,
  ) {
    deps.parts.driver.onTick((nowMs) => this.tick(nowMs));
  }

  /** Returns a promise if this member may learn `token` from the others in a moment. It never rejects. */
  lookUp(token: string): Promise<void> | undefined {
    this.copyIfEmptied();
    return this.copying && this.deps.access.sessions.use(token) === undefined ? this.copying : undefined;
  }

  private tick(nowMs: number): void {
    this.copyIfEmptied();
    if (!this.deps.access.auth.enabled || nowMs - this.askedMs < this.options.sessionTtlMs / renewalsPerTtl)
      return;
    this.askedMs = nowMs;
    void this.ask("held");
  }

  private copyIfEmptied(): void {
    const { access, gate } = this.deps;
    if (!access.sessions.wasEmptied || !gate.admits("current")) return;
    access.sessions.wasEmptied = false;
    if (!access.auth.enabled) return;
    const copying = this.ask("all").then(() => {
      if (this.copying === copying) this.copying = undefined;
    });
    this.copying = copying;
  }

  /** Resolves with the first answer that has sessions, so that a frozen member holds up no client. Later answers count too. */
  private async ask(which: "held" | "all"): Promise<void> {
    const { memberId, access, cluster, parts } = this.deps;
    const others = cluster.members().filter(({ id }) => id !== memberId);
    const answers = others.map(async ({ id }) => {
      const { sessions, authRevision } = await parts.peers.ask(
        id,
        "sessions",
        which,
        this.options.requestTimeoutMs,
      );
      if (sessions.length === 0 || !access.auth.enabled || authRevision !== access.auth.revision)
        throw new Error("the member has no sessions of these users");
      for (const session of sessions) access.sessions.adopt(session);
    });
    // The others are down, run etcd or an older release, or have nothing to tell.
    await Promise.any(answers).catch(() => {});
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
