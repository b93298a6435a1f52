/**
 * The users that have logged in and were given a simple token. The log begins and ends sessions, so each member knows the same
 * tokens. The time since the last use is counted by each member alone, and not while a stream holds the token (member/access/shared-sessions.ts).
 *
 * An entry has no time, and a member may apply it long after its token has expired: at its start, when it joins, or after a partition. So a
 * login begins a session only if this member had caught up within the time to live. The login is younger than that, so its token cannot have
 * expired. Other tokens come from the other members, which know their age.
 */
import { assert } from "../../base/assert.js";
import { limits } from "../../base/limits.js";

export interface Sessions {
  begin(token: string, user: string): void;
  /** The user was deleted or has a new password. */
  endOf(user: string): void;
  endAll(): void;
}

/** A session as another member gets it. */
export interface SharedSession {
  readonly token: string;
  readonly user: string;
  /** The time since its last use; 0 while a stream holds it. */
  readonly idleMs: number;
}

interface Session {
  readonly user: string;
  usedMs: number;
}

export class SessionTable implements Sessions {
  /** The sessions in the order of their last use, or of their adoption. */
  private readonly sessions = new Map<string, Session>();
  /** The number of open streams by token. A token may become known after its stream has opened. */
  private readonly holds = new Map<string, number>();
  private nowMs: number;
  private caughtUpMs = Number.NEGATIVE_INFINITY;
  /** Set when all sessions end, or a login is left out. Whoever asks the other members for their sessions clears it. */
  isIncomplete = true;
  /** How often all sessions have ended. */
  generation = 0;
  /** How often the log has ended sessions, of one user or of all. */
  endings = 0;

  constructor(
    /** `nowMs`: the time at the start, on the clock that `tick` follows. */
    private readonly options: { readonly ttlMs: number; readonly nowMs: number },
  ) {
    this.nowMs = options.nowMs;
  }

  get ttlMs(): number {
    return this.options.ttlMs;
  }

  /** This member has applied all that is committed. */
  noteCaughtUp(): void {
    this.caughtUpMs = this.nowMs;
  }

  /** No entry that this member has yet to apply is older. Infinite after a start. */
  get lagMsMax(): number {
    return this.nowMs - this.caughtUpMs;
  }

  begin(token: string, user: string): void {
    if (this.lagMsMax < this.options.ttlMs) this.add(token, { user, usedMs: this.nowMs });
    else this.isIncomplete = true;
  }

  /** Takes a session from another member, with its age. Only one that a stream holds there renews a known one. */
  adopt({ token, user, idleMs }: SharedSession): void {
    // A stream may hold an expired token here, which would revive it.
    if (idleMs >= this.options.ttlMs || (idleMs > 0 && this.sessions.has(token))) return;
    this.sessions.delete(token);
    this.add(token, { user, usedMs: this.nowMs - idleMs });
  }

  private add(token: string, session: Session): void {
    this.sessions.set(token, session);
    if (this.sessions.size <= limits.sessionsMax) return;
    const [unused] = this.sessions.keys();
    this.sessions.delete(unused!);
  }

  endOf(user: string): void {
    this.endings++;
    for (const [token, session] of this.sessions) if (session.user === user) this.sessions.delete(token);
  }

  endAll(): void {
    this.sessions.clear();
    this.isIncomplete = true;
    this.generation++;
    this.endings++;
  }

  /** Returns the user of a token, and renews it; undefined for an unknown one. */
  use(token: string): string | undefined {
    const session = this.sessions.get(token);
    if (session === undefined) return undefined;
    if (session.usedMs !== this.nowMs) {
      this.sessions.delete(token);
      // `tick` ends an adopted session only after those before it.
      if (this.nowMs - session.usedMs >= this.options.ttlMs && !this.isHeld(token)) return undefined;
      session.usedMs = this.nowMs;
      this.sessions.set(token, session);
    }
    return session.user;
  }

  /** Keeps a token from expiring until the result is called, once. */
  hold(token: string): () => void {
    const { holds } = this;
    holds.set(token, (holds.get(token) ?? 0) + 1);
    return () => {
      const left = holds.get(token)! - 1;
      if (left === 0) holds.delete(token);
      else holds.set(token, left);
    };
  }

  isHeld(token: string): boolean {
    return this.holds.has(token);
  }

  /** Yields the held sessions first, and then the others, from the last use backwards. */
  *list(which: "held" | "all"): Generator<SharedSession> {
    for (const token of this.holds.keys()) {
      const session = this.sessions.get(token);
      if (session !== undefined) yield { token, user: session.user, idleMs: 0 };
    }
    if (which === "held") return;
    for (const [token, { user, usedMs }] of [...this.sessions].reverse())
      if (!this.isHeld(token)) yield { token, user, idleMs: this.nowMs - usedMs };
  }

  /** Ends the sessions that were not used for the time to live. Call it at every heartbeat. */
  tick(nowMs: number): void {
    assert(nowMs >= this.nowMs, "sessions are in the order of their last use, so time never goes back");
    this.nowMs = nowMs;
    for (const [token, { usedMs }] of this.sessions) {
      if (nowMs - usedMs < this.options.ttlMs) return;
      if (this.isHeld(token)) this.use(token);
      else this.sessions.delete(token);
    }
  }
}
