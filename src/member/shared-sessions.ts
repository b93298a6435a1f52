/**
 * Keeps the simple token of an open stream valid at the other members. When the stream breaks, its client opens it again at any member,
 * and npm's etcd3 does not log in for that.
 *
 * - Three times within --auth-token-ttl, a member asks the others for the sessions that their streams hold, and renews them.
 * - After a start or a snapshot, a member knows no earlier login, so it asks for all sessions.
 *
 * The other member may not have applied a new password yet. So a session comes with a checksum of its user's password hash, which has a
 * random salt, and counts only if this member has the same.
 */
import type { MemberId } from "../base/brand.js";
import { crc32c } from "../base/crc32c.js";
import { limits } from "../base/limits.js";
import type { PeerAsker, SharedSession } from "../core/ports/peer-rpcs.js";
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
    const { memberId, cluster, parts } = this.deps;
    const others = cluster.members().filter(({ id }) => id !== memberId);
    const answers = others.map(async ({ id }) => {
      const sessions = await parts.peers.ask(id, "sessions", which, this.options.requestTimeoutMs);
      for (const session of sessions) this.adopt(session);
      if (sessions.length === 0) throw new Error("the member has no sessions");
    });
    // The others are down, run etcd or an older release, or have nothing to tell.
    await Promise.any(answers).catch(() => {});
  }

  private adopt({ token, user: name, passwordChecksum }: SharedSession): void {
    const { auth, sessions } = this.deps.access;
    if (!auth.enabled || sessions.use(token) !== undefined) return;
    const user = auth.user(name);
    if (user !== undefined && crc32c(user.passwordHash) === passwordChecksum)
      sessions.begin(token, user.name);
  }
}

/** The answer to another member. */
export function sessionsToShare(
  which: "held" | "all",
  { auth, sessions }: Pick<Access, "auth" | "sessions">,
): readonly SharedSession[] {
  const shared: SharedSession[] = [];
  let bytes = 0;
  for (const [token, name] of sessions.list(which)) {
    bytes += token.length + name.length;
    if (bytes > limits.sharedSessionsBytesMax) break;
    const user = auth.user(name);
    if (user !== undefined) shared.push({ token, user: name, passwordChecksum: crc32c(user.passwordHash) });
  }
  return shared;
}
