/**
 * The routing policy of a cluster that is not the primary (net/api/routing/policy.ts). Only the primary can answer writes, keep-alives and
 * linearizable reads: with --standby-forward they go there, and otherwise their clients do. A standby serves watches and all other reads.
 *
 * In a switchover, calls that last end, and writes that were on their way are refused when they are applied (core/timelines/state.ts).
 */

import { StoreError, storeError } from "../../base/etcd/errors.js";
import { clientHas } from "../../base/etcd/known-clients.js";
import { ownServer } from "../../core/auth/caller.js";
import { decodeRangeRequest } from "../../core/mvcc/codec.js";
import type { Clock } from "../../core/ports/clock.js";
import { WritesElsewhereError } from "../../core/timelines/errors.js";
import type { CallContext } from "../../http2/rpc.js";
import { noConnection } from "../../http2/rpc.js";
import type { Member } from "../../member/contract.js";
import { wantsLeader } from "../../net/api/leader-loss.js";
import { isLogin } from "../../net/api/routing/clients.js";
import type { Forwarder } from "../../net/api/routing/forwarder.js";
import type { Need } from "../../net/api/routing/needs.js";
import type { FailedForward, RoutedCall, Routes, RoutingPolicy } from "../../net/api/routing/policy.js";
import { isUntraceable } from "../../net/api/routing/retries.js";
import { WaitingCalls } from "../../net/api/routing/waits.js";
import { standbyLimits } from "./limits.js";
import { Refusals } from "./refusals.js";
import type { RoleMachine } from "./role-machine.js";
import { isUrl } from "./steps.js";

export interface Forwarding {
  /** Leads to the primary while one is known and heard. */
  readonly target: Forwarder;
  /** --standby-forward */
  readonly isOn: boolean;
  /** True if this member shows the primary a certificate, which may be all that a client needs there. */
  readonly hasCertificate: boolean;
}

const notForwardedText =
  "the call is not forwarded, because a client without a certificate would get the rights of --standby-cert-file";

export class StandbyPolicy implements RoutingPolicy {
  readonly reason = "standby";
  readonly forwardMsMax = standbyLimits.primaryAnswerMsMax;
  readonly forwarder: Forwarder | undefined;
  private site: { readonly member: Member; readonly roles: RoleMachine } | undefined;
  private readonly refusals: Refusals;
  private readonly waits: WaitingCalls;
  private listener: (() => void) | undefined;
  /** All that the decisions depend on. The role machine also reports each sign of life of the primary. */
  private seen = "";
  /** How often that has changed. */
  private changes = 0;
  /** The time since which this cluster has accepted no writes; undefined while it accepts them. */
  private closedMs: number | undefined;
  /** The last primary other than this cluster. */
  private former: readonly string[] = [];
  /** Set when this cluster has become the primary: until when, and with which users, the tokens of `former` are good here. */
  private grace: { readonly untilMs: number; readonly authRevision: number } | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly forwarding: Forwarding | undefined,
  ) {
    this.forwarder = forwarding?.target;
    this.refusals = new Refusals(clock);
    this.waits = new WaitingCalls(clock);
  }

  /** Subscribes to changes of the role. Call it before `roles` starts. */
  follow(member: Member, roles: RoleMachine): void {
    roles.onChange(() => {
      this.site ??= { member, roles };
      this.update();
    });
  }

  get isActive(): boolean {
    return this.site !== undefined && this.site.roles.role.kind !== "standalone";
  }

  /** Why this cluster accepts no writes; undefined if it does. */
  get refusal(): StoreError | undefined {
    if (this.site === undefined) return undefined;
    const { standby } = this.site.member.access;
    const { awaited } = this.site.roles;
    return awaited === undefined && !standby.isReadOnly ? undefined : standby.elsewhere(awaited);
  }

  /** Set at a new standby, which has neither the keys nor the users of its primary. */
  get emptyReason(): string | undefined {
    const { member, roles } = this.site!;
    if (roles.role.kind === "joining") return notReadyText(roles.awaited!);
    const { standby } = member.access;
    if (!standby.isPartial) return undefined;
    return `${notReadyText(standby.others)}; to name another source, restart it with that --standby-of`;
  }

  /**
   * The cluster whose tokens are good here: the primary, and for a moment the former one. A client may log in there just before a
   * switchover, and clientv3 ends a watch whose token is refused.
   */
  tokenIssuer(): Forwarder | undefined {
    const { grace } = this;
    const hasSameUsers = grace?.authRevision === this.site?.member.access.auth.revision;
    if (grace !== undefined && (!hasSameUsers || this.clock.monotonicMs() > grace.untilMs)) {
      this.grace = undefined;
      this.forwarding?.target.setEndpoints([]);
    }
    return this.forwarding?.target;
  }

  routes(routed: RoutedCall): Routes | undefined {
    const { member, roles } = this.site!;
    const { isReadOnly, isPartial, follows } = member.access.standby;
    if (!isReadOnly && roles.awaited === undefined) return undefined;
    const blocks: Need[] = ["primary", "preferPrimary"];
    if (isPartial) blocks.push("copy");
    // A watch at a cluster that follows nobody would stay silent.
    if (isPartial || !follows || this.hasLostLeader(routed)) blocks.push("updates");
    if (!blocks.includes(routed.need)) return undefined;
    const { call, need } = routed;
    const isRetriedLogin = isLogin(routed) && clientHas(call, "retriesBlindly");
    // Nothing would show that its client has no other endpoint, so it could be redirected for ever.
    const isStuck = isRetriedLogin && isUntraceable(call);
    const mayForward =
      isStuck || (this.forwarding?.isOn && !this.wouldGainRights(call) && !isHealthCheck(routed));
    const forward = mayForward === true && this.forwarder?.isReachable() === true;
    return {
      serve: need === "preferPrimary",
      forward,
      redirect: isRetriedLogin && this.primary().length > 0,
    };
  }

  async redirect(routed: RoutedCall, failed?: FailedForward): Promise<"serve" | "again"> {
    const { call, need } = routed;
    if (need === "preferPrimary") {
      if (this.refusals.insistsOnLogin(routed)) return "serve";
      throw noConnection;
    }
    if (isHealthCheck(routed)) return this.answerHealthCheck(call);
    const error = this.errorFor(routed, "ofNewCall", failed?.objection);
    const holdMs = this.holdMs(routed);
    if (holdMs > 0) {
      const { changes } = this;
      await this.waits.atMost(holdMs);
      // The fence may have ended and begun again, or have ended in a demotion, which has another error.
      if (this.refusal === undefined || this.changes !== changes) return "again";
    }
    throw error;
  }

  interruption(routed: RoutedCall): unknown {
    const isBlocked = this.routes(routed) !== undefined;
    // A member that only asks who the primary is keeps its calls.
    const mustEnd = this.site!.member.access.standby.isReadOnly && isBlocked;
    return mustEnd ? this.errorFor(routed, "ofOpenCall") : undefined;
  }

  forwardedInterruption(routed: RoutedCall): unknown {
    const text = "etcdserver: this member no longer forwards to the cluster that had this call";
    return this.refusals.ofOpenCall(new StoreError({ code: "Other", status: "Unavailable", text }), routed);
  }

  isLateRefusal(error: unknown): boolean {
    return error instanceof WritesElsewhereError;
  }

  onChange(listener: () => void): void {
    this.listener = listener;
  }

  close(): void {
    this.forwarding?.target.close();
    this.waits.release();
  }

  private update(): void {
    const { member, roles } = this.site!;
    const { isReadOnly, isPartial } = member.access.standby;
    const primary = this.primary();
    const seen = [roles.role.kind, this.isPrimarySilent, isReadOnly, isPartial, primary].join();
    if (seen === this.seen) return;
    const wasFenced = this.seen.startsWith("fenced");
    this.seen = seen;
    this.changes++;
    this.closedMs = isReadOnly ? (this.closedMs ?? this.clock.monotonicMs()) : undefined;
    this.forwarding?.target.setEndpoints(primary);
    this.listener?.();
    if (this.refusal === undefined || wasFenced) this.waits.release();
    this.grace = undefined;
    if (!isReadOnly && this.former.length > 0) {
      const untilMs = this.clock.monotonicMs() + standbyLimits.formerTokensMs;
      this.grace = { untilMs, authRevision: member.access.auth.revision };
      this.forwarding?.target.setEndpoints(this.former);
    }
    this.former = primary;
  }

  /** The primary's client URLs; empty if it is unknown or silent. */
  private primary(): readonly string[] {
    return this.isPrimarySilent ? [] : this.site!.roles.primaryEndpoints.filter(isUrl);
  }

  private get isPrimarySilent(): boolean {
    return this.site?.roles.isPrimarySilent === true;
  }

  /** A standby that has lost the primary is like a member without a leader: it would keep such a watch from the newest state. */
  private hasLostLeader({ call, need }: RoutedCall): boolean {
    return need === "updates" && this.isPrimarySilent && wantsLeader(call);
  }

  /**
   * True if forwarding would lend the caller this member's certificate. With users, the primary checks each caller itself
   * (server/compose-routing.ts). Without users, the certificate is the only check.
   */
  private wouldGainRights(call: CallContext): boolean {
    if (!this.forwarding?.hasCertificate || this.site!.member.access.auth.enabled) return false;
    // A call that another member has forwarded has only the name.
    return (call.certificate ?? call.certificateCommonName) === undefined;
  }

  /** The client also connects again: its name for the server may lead to the other site by now. */
  private errorFor(routed: RoutedCall, kind: "ofNewCall" | "ofOpenCall", objection?: string): Error {
    if (this.hasLostLeader(routed)) return storeError("NoLeader");
    const { isPartial, others } = this.site!.member.access.standby;
    const { call, method, need } = routed;
    if (isPartial && need !== "primary") return notReady(others);
    const { sendAwayMsMin, keepAwayMs } = standbyLimits;
    const mayReturn = clientHas(call, "rotatesEndpoints") && method.kind === "bidi";
    const closedForMs = this.clock.monotonicMs() - (this.closedMs ?? Number.NEGATIVE_INFINITY);
    call.sendAway({
      ageMsMin: Math.min(closedForMs, mayReturn ? keepAwayMs : sendAwayMsMin),
      awayMs: mayReturn ? keepAwayMs : 0,
    });
    const refusal = this.refusal!;
    const reason = this.forwarding?.isOn && this.wouldGainRights(call) ? notForwardedText : objection;
    return this.refusals[kind](reason === undefined ? refusal : withReason(refusal, reason), routed);
  }

  /** How long a call waits before it is refused. It is served if this cluster accepts writes again meanwhile. */
  private holdMs({ call, method }: RoutedCall): number {
    if (method.kind !== "unary" || clientHas(call, "hasOtherEndpoint") || wantsLeader(call)) return 0;
    const { member, roles } = this.site!;
    const { timeoutMs = Number.POSITIVE_INFINITY } = call;
    // A fence ends by itself once there is a leader, for which the call would wait anyway. clientv3 waits by repeating it.
    if (roles.awaited !== undefined && roles.role.kind !== "joining")
      return clientHas(call, "retriesBlindly") ? standbyLimits.fencedAttemptMs : standbyLimits.fencedHoldMs;
    const wouldAvoidPrimary = clientHas(call, "hasCircuitBreaker") && member.access.standby.isDemoted;
    if (!wouldAvoidPrimary || this.closedMs === undefined) return 0;
    return Math.min(this.closedMs + standbyLimits.breakerMs - this.clock.monotonicMs(), timeoutMs / 2);
  }

  /** `etcdctl endpoint health` takes PermissionDenied for a yes, and that is the truth: the member works, but nobody may read here. */
  private async answerHealthCheck({ timeoutMs = Number.POSITIVE_INFINITY }: CallContext): Promise<never> {
    await this.site!.member.requests.linearize({
      ...ownServer,
      untilMs: this.clock.monotonicMs() + timeoutMs,
    });
    throw storeError("PermissionDenied");
  }
}

/** True for the read by which `etcdctl endpoint health` asks whether a member takes part in its own cluster. */
function isHealthCheck({ method, call, need, request }: RoutedCall): boolean {
  if (method.path !== "/etcdserverpb.KV/Range" || need !== "primary" || !clientHas(call, "readsHealthKey"))
    return false;
  const { key, rangeEnd } = decodeRangeRequest(request);
  return rangeEnd.length === 0 && key.length === 6 && String.fromCharCode(...key) === "health";
}

function notReadyText(others: readonly string[]): string {
  return `this standby is still taking over the store of ${others.join(",")}`;
}

function notReady(others: readonly string[]): StoreError {
  const text = `etcdserver: ${notReadyText(others)}`;
  return new StoreError({ code: "Other", status: "Unavailable", text });
}

function withReason({ shown: [status, text] }: StoreError, reason: string): StoreError {
  return new StoreError({ code: "Other", status, text: `${text}; ${reason}` });
}
