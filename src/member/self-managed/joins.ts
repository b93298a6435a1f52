/** Answers the processes that ask to join (core/self-managed/join.ts). */
import { limits } from "../../base/limits.js";
import type { Caller } from "../../core/auth/caller.js";
import { readPeerUrls } from "../../core/membership/change.js";
import { type Blocker, flagsBlocker } from "../../core/self-managed/blockers.js";
import type { JoinAnswer, JoinRequest } from "../../core/self-managed/join.js";
import { joinStep } from "../../core/self-managed/leader-steps.js";
import { formatId } from "../cluster/ids.js";
import {
  failureReason,
  type ManagedLog,
  type SelfManagedDeps,
  type SelfManagedOptions,
} from "./managed-log.js";

/** Requests in progress, and waiting processes that are reported: more than a cluster has members. */
const joinersMax = 16;

export class Joins {
  /** The last answers that were "wait", by name. */
  private readonly waits = new Map<string, { readonly reason: string; readonly untilMs: number }>();
  private inProgress = 0;

  constructor(
    private readonly options: SelfManagedOptions,
    private readonly deps: SelfManagedDeps & { readonly log: ManagedLog },
  ) {}

  async answer(asked: JoinRequest): Promise<JoinAnswer> {
    const { clock } = this.deps;
    const { requestTimeoutMs } = this.options;
    const redirected = redirection(asked, this.options, this.deps);
    if (redirected !== undefined) return redirected;
    const request = validated(asked);
    if (request === undefined) return { kind: "wait", reason: "its name or its peer URLs are invalid" };
    if (this.inProgress >= joinersMax) return { kind: "wait", reason: "too many processes ask to join" };
    this.inProgress++;
    const answer = await this.decide(request).finally(() => this.inProgress--);
    this.waits.delete(request.name);
    if (answer.kind === "wait" && this.waits.size < joinersMax)
      this.waits.set(request.name, {
        reason: answer.reason,
        untilMs: clock.monotonicMs() + requestTimeoutMs,
      });
    return answer;
  }

  /** One sentence for each process that still asks. */
  waiting(): readonly string[] {
    const nowMs = this.deps.clock.monotonicMs();
    for (const [name, { untilMs }] of this.waits) if (untilMs < nowMs) this.waits.delete(name);
    return [...this.waits].map(([name, { reason }]) => `${name} waits to join: ${reason}`).sort();
  }

  flagsBlocker(joiner: Pick<JoinRequest, "token" | "peerUrls">): Blocker | undefined {
    const { core, port } = this.deps;
    const peerUrls = core.state.membership.member(this.options.memberId)?.peerUrls ?? [];
    return flagsBlocker(joiner, { token: port.token, peerUrls });
  }

  /** A joiner gets all data, so it is root. Rejects while the CAs of the peer port are unknown. */
  async certificateBlocker(): Promise<Blocker | undefined> {
    const { core, port } = this.deps;
    const risk = core.state.auth.enabled ? await port.peerPortRisk() : undefined;
    if (risk === undefined) return undefined;
    const reason = `with authentication on, automatic joins need a peer certificate that no client can have; the leader's peer port admits clients: ${risk}; "member repair" and "member add" work without one`;
    return { cause: "peer_port", reason };
  }

  private async decide(request: JoinRequest): Promise<JoinAnswer> {
    const { log } = this.deps;
    const reason = (await this.refusalOf(request)) ?? (await this.callBack(request));
    if (reason !== undefined) return { kind: "wait", reason };
    try {
      return await log.asLeader(this.options.requestTimeoutMs, (caller) => this.admit(request, caller));
    } catch (error) {
      return { kind: "wait", reason: failureReason(error) };
    }
  }

  private async refusalOf(request: JoinRequest): Promise<string | undefined> {
    // An operator may have added it. Otherwise no client may choose where the leader connects.
    const isListed = this.deps.cluster
      .members()
      .some(({ peerUrls }) => peerUrls.join() === request.peerUrls.join());
    return this.flagsBlocker(request)?.reason ?? (isListed ? undefined : this.certificateRefusal());
  }

  /** What is unknown admits nobody. */
  private certificateRefusal(): Promise<string | undefined> {
    return this.certificateBlocker().then(
      (blocker) => blocker?.reason,
      (error: Error) => `the leader cannot check whom its peer port admits: ${error.message}`,
    );
  }

  /** Returns why the peer URLs are not shown to lead to the process that asks. */
  private async callBack({ peerUrls, nonce }: JoinRequest): Promise<string | undefined> {
    for (const url of peerUrls) {
      try {
        if (!(await this.deps.port.confirmJoinAt(url, nonce))) return `${url} leads to another process`;
      } catch (error) {
        return `the leader cannot reach it at ${url}: ${error instanceof Error ? error.message : error}`;
      }
    }
    return undefined;
  }

  private async admit(request: JoinRequest, caller: Caller): Promise<JoinAnswer> {
    const { core, log } = this.deps;
    const reason = await this.certificateRefusal();
    while (core.raft.state.role === "leader") {
      const { progress } = core.raft.state.tracker;
      const step = joinStep(request, log.view(), (id) => (progress.get(id)?.match ?? 0) > 0);
      if (step.kind === "change") {
        if (reason !== undefined) return { kind: "wait", reason };
        await log.carryOut(step.change, caller);
      } else if (step.kind === "grant") {
        // An operator has added it, which must also work beside etcd.
        if (core.state.membership.selfManaged === undefined) return { ...step, kind: "admitted" };
        const value = { member: step.memberId, nonce: request.nonce, name: request.name };
        await log.write({ $case: "grant", value }, caller);
      } else return step;
    }
    return { kind: "notLeader", leaderUrls: [] };
  }
}

/** Undefined at the leader of the cluster that the process has chosen. */
export function redirection(
  asked: JoinRequest,
  { clusterId, memberId }: SelfManagedOptions,
  { core, cluster }: Pick<SelfManagedDeps, "core" | "cluster">,
): JoinAnswer | undefined {
  if (asked.clusterId !== clusterId)
    return { kind: "wait", reason: `another cluster has answered: ${formatId(clusterId)}` };
  if (cluster.leader !== memberId)
    return { kind: "notLeader", leaderUrls: core.state.membership.member(cluster.leader)?.peerUrls ?? [] };
  return undefined;
}

/** Returns the request with the peer URLs as they are stored. */
function validated(request: JoinRequest): JoinRequest | undefined {
  const texts = [request.name, request.nonce, request.peerUrls.join()];
  if (texts.some((text) => text === "" || text.length > limits.peerUrlsCharactersMax)) return undefined;
  const peerUrls = readPeerUrls(request.peerUrls);
  return peerUrls && { ...request, peerUrls };
}
