/**
 * The lasting connections of a member to the other sites, one for each known URL. Over each, it asks for the status there, and sends its
 * own when that site has to stop, is a second primary, or waits for an answer. Both sites do so, and either direction is enough (fence.ts).
 *
 * Asking needs no user, so a wrong password hides no primary; the answer counts because this cluster has chosen the URL. Only a user learns
 * which third site another one names. Telling needs the role root, like every other way to demote a cluster.
 */
import { StoreError } from "../../base/etcd/errors.js";
import type { QuorateClient } from "../../client/client.js";
import type { Clock } from "../../core/ports/clock.js";
import { supersedes } from "../../core/timelines/precedence.js";
import { StandbyDefinition, type StandbyStatusResponse } from "../../gen/quorate.js";
import type { Member } from "../../member/contract.js";
import { administration } from "../../net/api/call-row.js";
import { type ServiceMethod, unary } from "../../net/api/service.js";
import type { Conditions } from "./conditions.js";
import { type Fence, hasReplaced, type SiteState } from "./fence.js";
import { standbyLimits } from "./limits.js";
import { askStatus, currentSites, isOtherTimeline, type SiteAnswer, siteOf } from "./other-site.js";
import type { Access, StandbyPorts } from "./ports.js";
import type { Risks } from "./risks.js";
import type { RoleMachine } from "./role-machine.js";

/** The pause between two calls, after an answer and after a failure. Both are well below `fenceMsMax`, for which a site waits for news. */
const pauseMs = { answer: 1_000, failure: 200 } as const;
/** A site that is silent for so long is reported. Its connection stays, so a slow one answers a later call. */
const timeoutMs = 5_000;

interface ProbeDeps extends Pick<StandbyPorts, "connect"> {
  readonly member: Member;
  readonly clock: Clock;
  readonly conditions: Conditions;
  readonly roles: Pick<RoleMachine, "sites" | "probedSites" | "yields">;
  readonly fence: Pick<Fence, "learn">;
  readonly risks: Pick<Risks, "note" | "noteCaller" | "reset" | "isFailing" | "mayLogIn">;
  readonly own: () => SiteState;
}

export class Probe {
  /** Identifies the last time that this member asked. An answer that was on its way by then may be older than a promotion. 0: never. */
  round = 0n;
  /** The answers of the current round, by URL. */
  private readonly answers = new Map<string, StandbyStatusResponse>();

  constructor(private readonly deps: ProbeDeps) {}

  get method(): ServiceMethod {
    return unary(StandbyDefinition, "standbyFence", {
      json: [],
      ...administration,
      limited: false,
      handle: async ({ status, endpoints: urls, round }) => {
        if (status === undefined) return {};
        const { roles, risks } = this.deps;
        const known = roles.probedSites.flat().filter((url) => urls.includes(url));
        risks.noteCaller({ status, urls });
        await this.hear({ status, urls }, known, round);
        return {};
      },
    });
  }

  /** Returns what the other sites say from now on: as soon as each has answered, and at the latest after `fenceMsMax`. */
  async ask(signal?: AbortSignal): Promise<readonly Pick<SiteAnswer, "url" | "status">[]> {
    const { clock, conditions, roles, risks } = this.deps;
    // The clock makes it differ from those before a restart.
    this.round = BigInt(Math.max(Number(this.round) + 1, Math.round(clock.nowMs())));
    this.answers.clear();
    conditions.check();
    // The first member to answer may be one that has missed the promotion.
    const hasAnswered = (urls: readonly string[]): boolean =>
      urls.some((url) => this.answers.has(url)) &&
      urls.every((url) => this.answers.has(url) || risks.isFailing(url));
    const limits = { signal, limitMs: standbyLimits.fenceMsMax };
    const awaited = () => currentSites(roles.yields ? roles.probedSites : roles.sites);
    await conditions.until(() => awaited().every(hasAnswered), limits);
    return [...this.answers].map(([url, status]) => ({ url, status }));
  }

  async run(signal: AbortSignal): Promise<void> {
    const { conditions, roles, risks } = this.deps;
    while (!signal.aborted) {
      const sites = roles.probedSites;
      const outdated = new AbortController();
      const changed = conditions.until(() => roles.probedSites !== sites, { signal });
      await Promise.all([
        this.keepLinks(sites.flat(), outdated.signal),
        changed.then(() => outdated.abort()),
      ]);
      risks.reset();
    }
  }

  /** Resolves when `signal` aborts. */
  private async keepLinks(urls: readonly string[], signal: AbortSignal): Promise<void> {
    await Promise.all([...new Set(urls)].map((url) => this.keepLink(url, signal)));
  }

  private async keepLink(url: string, signal: AbortSignal): Promise<void> {
    const { member, conditions, roles, risks } = this.deps;
    const urls = siteOf(url, roles.probedSites);
    const link: Link = { url, urls, signal, clients: new Map(), answeredRound: 0n };
    while (!signal.aborted) {
      const { round } = this;
      const { timelines } = member.access.standby;
      const options = { signal, timeoutMs };
      const outcome = await askStatus(url, () => this.clientOf(link, "anonymous"), this.deps, options);
      if (signal.aborted) break;
      risks.note(outcome, timelines);
      if ("status" in outcome) {
        const status = await this.withAddresses(link, outcome);
        await this.hear({ status, urls }, [url], round).catch(ignoreRefusal);
        await this.tell(link, outcome);
      } else if (outcome.error.cause !== undefined) {
        // A client pauses longer after each refused connection. One without a cause may still be in a slow handshake, and stays.
        await closeClients(link);
      }
      conditions.check();
      const isOutdated = (): boolean => this.round !== round || member.access.standby.timelines !== timelines;
      await conditions.until(isOutdated, {
        signal,
        limitMs: pauseMs["status" in outcome ? "answer" : "failure"],
      });
    }
    await closeClients(link);
  }

  /** Asks again with a login if the site may testify for a third one, and has hidden which. Where that fails, the first answer stands. */
  private async withAddresses(link: Link, answer: SiteAnswer): Promise<StandbyStatusResponse> {
    const { member, risks } = this.deps;
    const { status } = answer;
    const { follows, timelines } = member.access.standby;
    const isHidden = status.role !== "active" && status.others.length === 0;
    const matters = !follows && supersedes(status.histories, timelines);
    if (!isHidden || !matters || !risks.mayLogIn(answer)) return status;
    const client = this.clientOf(link, "replication");
    return client.standby.status({ signal: link.signal, timeoutMs }).catch(() => status);
  }

  private clientOf({ url, clients }: Link, access: Access): QuorateClient {
    return clients.getOrInsertComputed(access, () => this.deps.connect([url], access));
  }

  /** `from`: the URLs for which it answers. Errors: as of `Fence.learn`. */
  private async hear(other: SiteState, from: readonly string[], round: bigint): Promise<void> {
    const learned = this.deps.fence.learn(other);
    if (round === this.round) for (const url of from) this.answers.set(url, other.status);
    this.deps.conditions.check();
    await learned;
  }

  /** A failure needs no report of its own: risks.ts has the login and the split brain. The next status repeats the call. */
  private async tell(link: Link, answer: SiteAnswer): Promise<void> {
    const { member, risks } = this.deps;
    const own = this.deps.own();
    const theirs = answer.status;
    const { round } = theirs;
    // Without a leader, this member may have missed a promotion.
    const isAsked = round !== link.answeredRound && member.cluster.leader !== 0n;
    const isRival = own.status.role === "active" && isOtherTimeline(theirs.histories, own.status.histories);
    const mustKnow =
      theirs.role === "active" && (isRival || hasReplaced(own, { status: theirs, urls: link.urls }));
    if (!(isAsked || mustKnow) || !risks.mayLogIn(answer)) return;
    const client = this.clientOf(link, theirs.authRevision === 0n ? "anonymous" : "replication");
    const request = { status: own.status, endpoints: [...own.urls], round: isAsked ? round : 0n };
    await client.standby.fence(request, { signal: link.signal, timeoutMs }).catch(() => {});
    if (isAsked) link.answeredRound = round;
  }
}

interface Link {
  readonly url: string;
  /** All URLs of its site. */
  readonly urls: readonly string[];
  readonly signal: AbortSignal;
  readonly clients: Map<Access, QuorateClient>;
  /** The last round of the other member that this one has answered. */
  answeredRound: bigint;
}

async function closeClients({ clients }: Link): Promise<void> {
  await Promise.all([...clients.values()].map((client) => client.close()));
  clients.clear();
}

/** The fence keeps its evidence, and tries again with the next answer. */
function ignoreRefusal(error: unknown): void {
  if (!(error instanceof StoreError)) throw error;
}
