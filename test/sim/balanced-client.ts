/**
 * A client that knows all endpoints, like Go's: it sends puts, linearizable reads and keep-alives to the members in turn, each at its
 * time, whatever became of those before. AvailabilityChecks judges the answers.
 *
 * Members decide with the real health and the real `decide`. The transport of a forwarded or redirected call is modelled here.
 */
import type { LeaseId, RequestId } from "../../src/base/brand.js";
import { latin1ToBytes } from "../../src/base/bytes.js";
import { StoreError } from "../../src/base/etcd/errors.js";
import { encodeLeaseGrant } from "../../src/core/apply/lease-requests.js";
import { RequestField } from "../../src/core/apply/raft-request.js";
import type { Caller } from "../../src/core/auth/caller.js";
import { degradedObstacle, type Route } from "../../src/net/api/routing/decide.js";
import { type AvailabilityChecks, answerBoundUs } from "./availability-checks.js";
import { attempt, withProposal } from "./clients.js";
import { Dice } from "./dice.js";
import { ttlSecondsMax } from "./lease-checks.js";
import type { LeaseClientDeps } from "./lease-clients.js";
import type { MemberProcess } from "./member-process.js";
import type { Network } from "./network.js";
import type { Running } from "./process.js";
import { encodePut } from "./requests.js";
import type { Sabotage } from "./sabotage.js";
import { Violation } from "./violation.js";

export interface BalancedClientDeps extends LeaseClientDeps {
  readonly availability: AvailabilityChecks;
  readonly network: Network;
  readonly decide: Sabotage["decide"];
}

interface Call {
  readonly text: string;
  /** Does the work at the member that serves it. */
  readonly serve: (running: Running, caller: Caller) => PromiseLike<unknown>;
  /** A keep-alive may be sent again at any time. */
  readonly isRepeatable: boolean;
  isAnswered: boolean;
  redirects: number;
}

const hopUs = 150;
const sendEveryUs = 40_000;
const renewEveryUs = 500_000;
/** After so many redirects, the call waits at the member that it has reached. */
const redirectsMax = 8;

export class BalancedClient {
  private readonly dice: Dice;
  private turn = 0;
  private count = 0;
  private lease: { readonly id: LeaseId; renewedUs: number } | undefined;
  private stopped = false;

  constructor(
    readonly name: string,
    private readonly deps: BalancedClientDeps,
  ) {
    this.dice = Dice.of(deps.options.seed, `client ${name}`);
  }

  start(): void {
    this.repeat(sendEveryUs, () => (this.dice.chance(0.5) ? this.put() : this.get()));
    this.repeat(renewEveryUs, () => (this.lease === undefined ? this.grant() : this.renew(this.lease)));
  }

  stop(): void {
    this.stopped = true;
  }

  private repeat(everyUs: number, action: () => void): void {
    this.deps.scheduler.after(everyUs * this.dice.between(0.5, 1.5), undefined, () => {
      if (this.stopped) return;
      action();
      this.repeat(everyUs, action);
    });
  }

  private put(): void {
    const { checks, availability } = this.deps;
    const text = `put ${++this.count} of ${this.name}`;
    const body = encodePut(`b${this.dice.below(3)}`, latin1ToBytes(text), { prevKv: false, lease: 0n });
    const startedAt = checks.begin();
    const ids: RequestId[] = [];
    availability.write(text, ids);
    this.send(text, false, async (running, caller) => {
      const proposal = withProposal(
        running,
        (id) => ids.push(id),
        () => running.requests.propose(RequestField.Put, body, caller),
      );
      const open = checks.proposed(ids.at(-1)!, startedAt, text);
      checks.answered(open, await proposal);
    });
  }

  private get(): void {
    const { checks } = this.deps;
    const startedAt = checks.begin();
    this.send(`get ${++this.count} of ${this.name}`, false, async ({ requests, core }, caller) => {
      await requests.linearize(caller);
      checks.read(core.state.mvcc.revision, startedAt, core.raft.state.id.toString(16));
    });
  }

  private grant(): void {
    const { scheduler, leases } = this.deps;
    const id = BigInt(9_000_000 + ++this.count);
    const sentUs = scheduler.nowUs;
    const body = encodeLeaseGrant({ id, ttlSeconds: ttlSecondsMax });
    this.send(`grant ${id} of ${this.name}`, false, async ({ requests }, caller) => {
      await requests.propose(RequestField.LeaseGrant, body, caller);
      leases.promised(id, ttlSecondsMax, sentUs);
      this.lease ??= { id, renewedUs: sentUs };
    });
  }

  private renew(lease: { readonly id: LeaseId; renewedUs: number }): void {
    const { scheduler, leases, availability } = this.deps;
    const sentUs = scheduler.nowUs;
    this.send(`keep-alive ${++this.count} of ${this.name}`, true, async (running, caller) => {
      const kept = await running.leases.renew(lease.id, caller);
      if (kept !== "gone") {
        leases.promised(lease.id, kept, sentUs);
        lease.renewedUs = Math.max(lease.renewedUs, sentUs);
      } else if (this.lease === lease) {
        this.lease = undefined;
        availability.leaseLost(this.name, lease.renewedUs);
      }
    });
  }

  private send(text: string, isRepeatable: boolean, serve: Call["serve"]): void {
    const { scheduler, availability } = this.deps;
    const call: Call = { text, serve, isRepeatable, isAnswered: false, redirects: 0 };
    const sentUs = scheduler.nowUs;
    scheduler.after(answerBoundUs, undefined, () => {
      if (!this.stopped) availability.due(text, sentUs, call.isAnswered);
    });
    this.toNextEndpoint(call);
  }

  private toNextEndpoint(call: Call): void {
    const processes = this.deps.processes().filter(({ running }) => running !== undefined);
    const process = processes[this.turn++ % processes.length];
    if (process !== undefined) this.deps.scheduler.after(hopUs, process, () => this.arrive(call, process, 0));
  }

  private arrive(call: Call, process: MemberProcess, hops: number): void {
    if (hops > 1) throw new Violation("one hop", `${call.text} was forwarded ${hops} times`);
    const { trace } = this.deps;
    const route = this.route(call, process, hops, false);
    if (trace.verbose) trace.detail(`${process.name} decides to ${route} ${call.text}`);
    if (route === "serve") this.serve(call, process, hops);
    else this.passOn(call, process, hops, route);
  }

  private route(call: Call, process: MemberProcess, hops: number, mayHaveEffect: boolean): Route {
    const { canServe, healthyPeers } = process.running!.health;
    return this.deps.decide(canServe ? undefined : degradedObstacle(healthyPeers.length > 0), {
      need: "primary",
      isForwarded: hops > 0,
      mayHaveEffect,
      followsRedirects: call.redirects < redirectsMax,
    });
  }

  private passOn(call: Call, process: MemberProcess, hops: number, route: Route): void {
    const { scheduler, network, coverage } = this.deps;
    coverage.hit(route === "forward" ? "degraded/call forwarded" : "degraded/call redirected");
    if (route === "redirect") {
      call.redirects++;
      scheduler.after(hopUs, undefined, () => this.toNextEndpoint(call));
      return;
    }
    const id = this.dice.pick(process.running!.health.healthyPeers);
    const target = this.deps.processes().find(({ machine }) => machine.id === id);
    // The connection to a dead member is refused, so the call has had no effect.
    if (target?.running === undefined) this.passOn(call, process, hops, "redirect");
    else if (network.reaches(process.machine.id, id))
      scheduler.after(network.conditions.delayUs, target, () => this.arrive(call, target, hops + 1));
  }

  /** If the member stops serving while the call waits, it decides again. */
  private serve(call: Call, process: MemberProcess, hops: number): void {
    const running = process.running!;
    const { health } = running;
    let caller: Caller | undefined;
    let isOver = false;
    const decideAgain = (mayHaveEffect: boolean): void => {
      const route = isOver ? "serve" : this.route(call, process, hops, mayHaveEffect);
      if (route === "serve") return;
      end();
      this.passOn(call, process, hops, route);
    };
    const stopListening = health.onChange(() => {
      if (this.route(call, process, hops, false) === "serve") return;
      health.withdraw((each) => each === caller);
      // A withdrawn request has ended by then.
      setImmediate(() => decideAgain(!call.isRepeatable));
    });
    const end = (): void => {
      isOver = true;
      stopListening();
    };
    attempt(() => {
      caller = running.services.callerOf("root");
      return call.serve(running, caller);
    }).then(
      () => {
        call.isAnswered = true;
        end();
      },
      (error: unknown) => {
        if (!(error instanceof StoreError)) throw error;
        if ("hadNoEffect" in error.detail) decideAgain(false);
        end();
      },
    );
  }
}
