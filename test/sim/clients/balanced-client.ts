/**
 * A client that knows all endpoints, like Go's: it sends puts, linearizable reads and keep-alives to the members in turn, each at its
 * time, whatever became of those before. AvailabilityChecks judges the answers.
 *
 * Its calls go through the real router of each member (member-routers.ts).
 */
import type { LeaseId, RequestId } from "../../../src/base/brand.js";
import { latin1ToBytes } from "../../../src/base/bytes.js";
import { encodeLeaseGrant } from "../../../src/core/apply/lease-requests.js";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import { noConnection } from "../../../src/http2/rpc.js";
import { Dice } from "../../support/dice.js";
import { type AvailabilityChecks, answerBoundUs } from "../checks/availability-checks.js";
import { ttlSecondsMax } from "../checks/lease-checks.js";
import {
  brokenConnection,
  MemberRouters,
  type MemberRoutersDeps,
  type Work,
} from "../machine/member-routers.js";
import { withProposal } from "./clients.js";
import type { LeaseClientDeps } from "./lease-clients.js";
import { encodePut } from "./requests.js";

export interface BalancedClientDeps extends LeaseClientDeps, Pick<MemberRoutersDeps, "network" | "sabotage"> {
  readonly availability: AvailabilityChecks;
}

interface Call extends Work {
  isAnswered: boolean;
  attempts: number;
}

const hopUs = 150;
const sendEveryUs = 40_000;
const renewEveryUs = 500_000;
/** As in clientv3: the attempts of one call, and the pause after every second one. */
const attemptsMax = 100;
const backoffUs = 25_000;

export class BalancedClient {
  private readonly dice: Dice;
  private readonly routers: MemberRouters;
  private turn = 0;
  private count = 0;
  private lease: { readonly id: LeaseId; renewedUs: number } | undefined;
  private stopped = false;

  constructor(
    readonly name: string,
    private readonly deps: BalancedClientDeps,
  ) {
    this.dice = Dice.of(deps.options.seed, `client ${name}`);
    this.routers = new MemberRouters({ ...deps, dice: this.dice });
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
    this.send(text, "/etcdserverpb.KV/Put", async (running, caller) => {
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
    this.send(
      `get ${++this.count} of ${this.name}`,
      "/etcdserverpb.KV/Range",
      async ({ requests, core }, caller) => {
        await requests.linearize(caller);
        checks.read(core.state.mvcc.revision, startedAt, core.raft.state.id.toString(16));
      },
    );
  }

  private grant(): void {
    const { scheduler, leases } = this.deps;
    const id = BigInt(9_000_000 + ++this.count);
    const sentUs = scheduler.nowUs;
    const body = encodeLeaseGrant({ id, ttlSeconds: ttlSecondsMax });
    this.send(
      `grant ${id} of ${this.name}`,
      "/etcdserverpb.Lease/LeaseGrant",
      async ({ requests }, caller) => {
        await requests.propose(RequestField.LeaseGrant, body, caller);
        leases.promised(id, ttlSecondsMax, sentUs);
        this.lease ??= { id, renewedUs: sentUs };
      },
    );
  }

  private renew(lease: { readonly id: LeaseId; renewedUs: number }): void {
    const { scheduler, leases, availability } = this.deps;
    const sentUs = scheduler.nowUs;
    this.send(
      `keep-alive ${++this.count} of ${this.name}`,
      "/etcdserverpb.Lease/LeaseKeepAlive",
      async (running, caller) => {
        const kept = await running.leases.renew(lease.id, caller);
        if (kept !== "gone") {
          leases.promised(lease.id, kept, sentUs);
          lease.renewedUs = Math.max(lease.renewedUs, sentUs);
        } else if (this.lease === lease) {
          this.lease = undefined;
          availability.leaseLost(this.name, lease.renewedUs);
        }
      },
    );
  }

  private send(text: string, path: Call["path"], serve: Call["serve"]): void {
    const { scheduler, availability } = this.deps;
    const call: Call = { text, path, serve, isAnswered: false, attempts: 0 };
    const sentUs = scheduler.nowUs;
    scheduler.after(answerBoundUs, undefined, () => {
      if (!this.stopped) availability.due(text, sentUs, call.isAnswered);
    });
    this.toNextEndpoint(call);
  }

  private toNextEndpoint(call: Call): void {
    const processes = this.deps.processes().filter(({ running }) => running !== undefined);
    const process = processes[this.turn++ % processes.length];
    if (process === undefined) return;
    const { scheduler, coverage } = this.deps;
    scheduler.after(hopUs, process, async () => {
      const failure = await this.routers.send(call, process);
      if (failure?.message !== noConnection.message) {
        call.isAnswered = failure === undefined || failure === brokenConnection;
        return;
      }
      coverage.hit("degraded/call redirected");
      if (++call.attempts < attemptsMax && !this.stopped)
        scheduler.after(call.attempts % 2 === 0 ? backoffUs : hopUs, undefined, () =>
          this.toNextEndpoint(call),
        );
    });
  }
}
