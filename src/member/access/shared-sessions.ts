/**
 * Keeps the simple token of an open stream valid at the other members. When the stream breaks, its client opens it again at any member,
 * and npm's etcd3 does not log in for that.
 *
 * - Three times within --auth-token-ttl, a member asks the others for the sessions that their streams hold, and renews them. It also makes
 *   a linearizable read that often, unless its clients do, so that it can trust the logins in its log (core/auth/sessions.ts).
 * - After a start, a snapshot or a long partition, a member lacks logins, so it asks for all sessions. It repeats that where it has failed,
 *   for one --auth-token-ttl: by then, a token that nobody has used here would have expired here anyway.
 *
 * The other member may not have applied what has ended a token, such as a new password. So its answer counts only if this member has
 * reached its revision of the users, and has ended no session since.
 */

import { anyResolvesTrue } from "../../base/async/some-holds.js";
import type { MemberId } from "../../base/brand.js";
import { isStoreError } from "../../base/etcd/errors.js";
import type { MetricRegistry } from "../../base/etcd/metrics.js";
import { limits } from "../../base/limits.js";
import { LoggedReasons } from "../../base/logged-reasons.js";
import type { Logger } from "../../base/logger.js";
import { ownServer } from "../../core/auth/caller.js";
import type { SessionTable, SharedSession } from "../../core/auth/sessions.js";
import type { Clock } from "../../core/ports/clock.js";
import type { ListedSessions, PeerAsker } from "../../core/ports/peer-rpcs.js";
import { formatId } from "../cluster/ids.js";
import type { PartContext } from "../context.js";
import type { Access, Cluster, Gate, Requests } from "../contract.js";
import type { Driver } from "../driver.js";
import { News } from "../news.js";
import type { Settings } from "../settings.js";

/** With so many renewals, a token outlasts one RPC that gets no answer. */
const renewalsPerTtl = 3;
const caller = "member/sessions";

type SessionScope = "held" | "all";

export interface SharedSessionsDeps {
  readonly member: {
    readonly memberId: MemberId;
    readonly access: Pick<Access, "auth" | "sessions">;
    readonly cluster: Pick<Cluster, "members">;
    readonly gate: Pick<Gate, "admits">;
    readonly requests: Pick<Requests, "linearize">;
    readonly parts: { readonly peers: PeerAsker; readonly driver: Pick<Driver, "onTick"> };
  };
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Logger;
  readonly registry: MetricRegistry;
}

interface Failure {
  readonly sinceMs: number;
  /** It has outlasted a renewal, which a restart of that member does not. The log and the metric have only these. */
  isLasting: boolean;
}

export class SharedSessions {
  private askedMs = Number.NEGATIVE_INFINITY;
  /** Set until the first copy has brought sessions, or has ended at all members. */
  private copying: Promise<void> | undefined;
  /** The linearizable read that is under way. It never rejects. */
  private reading: Promise<void> | undefined;
  /** Copies that have failed, and when each is due again. */
  private readonly retries = new Map<MemberId, number>();
  private retriesEndMs = 0;
  /** Members whose last exchange has failed. */
  private readonly failures = new Map<MemberId, Failure>();

  constructor(
    private readonly options: Settings<"sessionTtlMs" | "requestTimeoutMs">,
    private readonly deps: SharedSessionsDeps,
  ) {
    deps.member.parts.driver.onTick(() => this.tick());
    deps.registry
      .gauge("quorate_token_exchange_failing_peers")
      .follow(() => this.others.filter((id) => this.failures.get(id)?.isLasting).length);
  }

  /** Returns a promise if this member may learn `token` from the others in a moment. It never rejects. */
  lookUp(token: string): Promise<void> | undefined {
    const { sessions } = this.deps.member.access;
    if (sessions.isIncomplete && this.reading && sessions.use(token) === undefined)
      return this.reading.then(() => this.awaitCopy(token));
    return this.awaitCopy(token);
  }

  private awaitCopy(token: string): Promise<void> | undefined {
    this.copyIfIncomplete();
    const { sessions } = this.deps.member.access;
    return this.copying && sessions.use(token) === undefined ? this.copying : undefined;
  }

  private get others(): readonly MemberId[] {
    const { memberId, cluster } = this.deps.member;
    return cluster.members().flatMap(({ id }) => (id === memberId ? [] : id));
  }

  private get renewalMs(): number {
    return this.options.sessionTtlMs / renewalsPerTtl;
  }

  private tick(): void {
    const { access, gate } = this.deps.member;
    this.copyIfIncomplete();
    if (!access.auth.enabled) {
      this.failures.clear();
      return;
    }
    // A member that starts has no links yet, and its copy is still to come.
    if (!gate.admits("current")) return;
    if (access.sessions.lagMsMax >= this.renewalMs) this.reading ??= this.read();
    const nowMs = this.deps.clock.monotonicMs();
    for (const [id, dueMs] of this.retries) {
      if (nowMs < dueMs) continue;
      this.retries.delete(id);
      if (nowMs < this.retriesEndMs) void this.ask(id, "all");
    }
    if (nowMs - this.askedMs < this.renewalMs) return;
    this.askedMs = nowMs;
    for (const id of this.others) void this.ask(id, "held");
  }

  /** It fails without a quorum, which has reports of its own. */
  private read(): Promise<void> {
    const end = (): void => {
      this.reading = undefined;
    };
    return Promise.try(() => this.deps.member.requests.linearize(ownServer)).then(end, end);
  }

  private copyIfIncomplete(): void {
    const { access, gate } = this.deps.member;
    const { sessions, auth } = access;
    // A member that is still catching up would leave out more logins after the copy.
    if (!sessions.isIncomplete || !gate.admits("current") || sessions.lagMsMax >= sessions.ttlMs) return;
    sessions.isIncomplete = false;
    const { others } = this;
    if (!auth.enabled || others.length === 0) return;
    this.retriesEndMs = this.deps.clock.monotonicMs() + this.options.sessionTtlMs;
    // Clients wait only for the first answer that has sessions, so that a frozen member holds up none.
    const answers = others.map((id) => this.ask(id, "all"));
    const end = (): void => {
      if (this.copying === copying) this.copying = undefined;
      if (others.every((id) => this.failures.has(id)))
        this.deps.logger.warn(
          caller,
          "got the tokens of no other member; clients may have to log in again here",
        );
    };
    const copying = anyResolvesTrue(answers).then(end);
    this.copying = copying;
  }

  /** Resolves with true if it has adopted sessions. */
  private async ask(id: MemberId, which: SessionScope): Promise<boolean> {
    const { member, clock, logger } = this.deps;
    const { access, parts } = member;
    const askedMs = clock.monotonicMs();
    const before = { revision: access.auth.revision, endings: access.sessions.endings };
    try {
      const { sessions, authRevision } = await parts.peers.ask(
        id,
        "sessions",
        which,
        this.options.requestTimeoutMs,
      );
      if (sessions.length > 0 && authRevision > access.auth.revision)
        await member.requests.linearize(ownServer);
      if (!access.auth.enabled) return false;
      const oldest = access.sessions.endings === before.endings ? before.revision : access.auth.revision;
      if (sessions.length > 0 && (authRevision < oldest || authRevision > access.auth.revision))
        throw new Error("one of the two members has yet to apply a change of the users");
      if (this.failures.get(id)?.isLasting)
        logger.info(caller, "gets the tokens of a member again", { "remote-peer-id": formatId(id) });
      this.failures.delete(id);
      for (const session of sessions) access.sessions.adopt(session);
      return sessions.length > 0;
    } catch (error) {
      // etcd lacks the RPC.
      if (which === "all" && !isStoreError(error, "NotCapable"))
        this.retries.set(id, clock.monotonicMs() + this.options.requestTimeoutMs);
      this.noteFailure(id, askedMs, error);
      return false;
    }
  }

  private noteFailure(id: MemberId, askedMs: number, error: unknown): void {
    const failure = this.failures.getOrInsert(id, { sinceMs: askedMs, isLasting: false });
    if (failure.isLasting || askedMs - failure.sinceMs < this.renewalMs) return;
    failure.isLasting = true;
    this.deps.logger.warn(
      caller,
      "failed to get the tokens of a member; its clients may have to log in again here",
      { "remote-peer-id": formatId(id), error },
    );
  }
}

/** Tells `sessions` when this member has caught up: with each linearizable read, and at any time if it needs no other member for that. */
export function noteCatchUps(
  sessions: SessionTable,
  { core, driver, gate }: PartContext<"core" | "driver"> & { readonly gate: Pick<Gate, "onChange"> },
): void {
  const noteIfAlone = (): void => {
    if (core.decidesAlone) sessions.noteCaughtUp();
  };
  driver.on("note", News.Reads, () => sessions.noteCaughtUp());
  driver.onTick(noteIfAlone);
  gate.onChange(noteIfAlone);
}

/** Returns the handler of the other members' RPC. */
export function sessionsAnswer({
  access,
  requests,
  logger,
}: {
  readonly access: Pick<Access, "auth" | "sessions">;
  readonly requests: Pick<Requests, "linearize">;
  readonly logger: Logger;
}): (which: SessionScope) => Promise<ListedSessions> {
  const truncated = new LoggedReasons();
  return async (which) => {
    // The other member may have left out a login that this one has yet to apply.
    if (which === "all") await requests.linearize(ownServer);
    const sessions: SharedSession[] = [];
    let bytes = 0;
    for (const session of access.sessions.list(which)) {
      bytes += session.token.length + session.user.length;
      if (bytes > limits.sharedSessionsBytesMax) break;
      sessions.push(session);
    }
    if (bytes > limits.sharedSessionsBytesMax && truncated.isNew(which))
      logger.warn(
        caller,
        "has too many tokens to send all; some clients must log in again at other members",
        {
          tokens: which === "held" ? "of open streams" : "all",
          sent: sessions.length,
        },
      );
    return { sessions, authRevision: access.auth.revision };
  };
}
