/**
 * Clients with leases. Each client has one lease at a time. It keeps the lease alive for a while through different members,
 * attaches keys to it and queries it. At the end it revokes the lease or lets it expire. LeaseChecks verifies the answers.
 */

import type { LeaseId } from "../../../src/base/brand.js";
import { StoreError } from "../../../src/base/etcd/errors.js";
import { encodeLeaseGrant, encodeLeaseId } from "../../../src/core/apply/lease-requests.js";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import type { ApplyResult } from "../../../src/core/apply/result.js";
import {
  LeaseGrantResponse,
  LeaseKeepAliveResponse,
  LeaseLeasesResponse,
  LeaseRevokeResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
} from "../../../src/gen/etcdserver.js";
import { Dice } from "../../support/dice.js";
import { patientClient } from "../../support/fakes/callers.js";
import type { OpenWrite } from "../checks/client-checks.js";
import { type LeaseChecks, ttlSecondsMax } from "../checks/lease-checks.js";
import { Violation } from "../checks/violation.js";
import type { MemberProcess } from "../machine/member-process.js";
import type { Running } from "../machine/process.js";
import { type ClientDeps, withProposal } from "./clients.js";
import { encodePut } from "./requests.js";
import { nearRoute, StreamCall } from "./stream-call.js";

export interface LeaseClientDeps extends ClientDeps {
  readonly leases: LeaseChecks;
}

interface HeldLease {
  readonly id: LeaseId;
  /** False until the answer to the grant arrives. Until then the client does not know if the lease exists. */
  granted: boolean;
  /** Number of keep-alives still to send. After them the client lets the lease expire. */
  renewalsLeft: number;
}

/** A stream of keep-alives. */
interface Stream {
  readonly call: StreamCall;
  /** The unanswered keep-alives, with the time when they were sent. */
  readonly sent: { readonly id: LeaseId; readonly atUs: number }[];
}

const hopUs = 150;
/** Pause between the keep-alives of a burst. The leader answers most of them without a question to the others. */
const burstPauseUs = 60_000;
const actEveryUs = 350_000;
/** If a keep-alive has no answer after this time, the client opens a new stream at another member. */
const renewalTimeoutUs = 1_500_000;

export class LeaseClient {
  private readonly dice: Dice;
  /** Its own, so that the other choices of existing seeds stay. */
  private readonly bursts: Dice;
  private lease: HeldLease | undefined;
  private stream: Stream | undefined;
  private count = 0;
  private stopped = false;

  constructor(
    readonly name: string,
    private readonly at: number,
    private readonly deps: LeaseClientDeps,
  ) {
    // The random numbers of existing seeds depend on this name.
    this.dice = Dice.of(deps.options.seed, `lessee ${name}`);
    this.bursts = Dice.of(deps.options.seed, `bursts of ${name}`);
  }

  start(): void {
    this.deps.scheduler.after(this.dice.exponential(actEveryUs), undefined, () => this.act());
  }

  /** The client stops. Its lease expires. */
  stop(): void {
    this.stopped = true;
    this.stream?.call.leave();
    this.stream = undefined;
  }

  private act(): void {
    if (this.stopped) return;
    const { scheduler } = this.deps;
    const process = this.someProcess();
    if (process !== undefined) this.actAt(process);
    scheduler.after(this.dice.exponential(actEveryUs), undefined, () => this.act());
  }

  private someProcess(): MemberProcess | undefined {
    const ready = this.deps.processes().filter(({ running }) => running !== undefined);
    return ready.length === 0 ? undefined : this.dice.pick(ready);
  }

  private actAt(process: MemberProcess): void {
    const { lease, dice } = this;
    if (lease === undefined) {
      this.grant(process);
      return;
    }
    // The answer to the grant may be lost. Then the client forgets the lease, and nobody keeps it alive.
    if (!lease.granted) {
      if (dice.chance(0.1)) this.lease = undefined;
      return;
    }
    if (lease.renewalsLeft > 0) {
      lease.renewalsLeft--;
      this.renew(process, lease.id);
    } else if (dice.chance(0.15)) this.lease = undefined;
    const also = dice.pick(["put", "put", "times", "list", "revoke", "none", "none", "none"] as const);
    if (also === "put") this.put(process, lease.id);
    else if (also === "times") this.askTimes(process, lease.id);
    else if (also === "list") this.list(process);
    else if (also === "revoke" && dice.chance(0.3)) this.revoke(process, lease.id);
  }

  private grant(process: MemberProcess): void {
    const { dice, deps } = this;
    const number = BigInt(this.at + 1) * 100_000n + BigInt(++this.count);
    const id = dice.chance(0.1) ? -number : number;
    const ttlSeconds = dice.pick([1, 2, 2, 3, ttlSecondsMax]);
    const lease: HeldLease = { id, granted: false, renewalsLeft: dice.chance(0.3) ? 0 : 1 + dice.below(25) };
    this.lease = lease;
    const sentUs = deps.scheduler.nowUs;
    this.write(process, `grant ${id} for ${ttlSeconds} s`, async ({ services }) => {
      const answer = LeaseGrantResponse.decode(await services.grant(encodeLeaseGrant({ id, ttlSeconds })));
      const granted = { kind: "leaseGrant", id: answer.ID, ttlSeconds: Number(answer.TTL) } as const;
      const arrived = (): void => {
        lease.granted = true;
        deps.leases.promised(id, granted.ttlSeconds, sentUs);
        // Go's client sends the first keep-alive at once, and may reach a member that has not applied the grant.
        const next = this.someProcess();
        if (next !== undefined && lease.renewalsLeft > 0 && !this.stopped) this.renew(next, id);
      };
      return { result: granted, arrived };
    });
  }

  private revoke(process: MemberProcess, id: LeaseId): void {
    this.lease = undefined;
    this.deps.leases.revokedByClient(id);
    this.write(process, `revoke ${id}`, async ({ services }) => {
      const { header } = LeaseRevokeResponse.decode(await services.revoke(encodeLeaseId(id)));
      const result = { kind: "leaseRevoke", id, keys: [], revision: Number(header!.revision) } as const;
      return { result, arrived: () => {} };
    });
  }

  private put(process: MemberProcess, id: LeaseId): void {
    const { dice, deps } = this;
    // Some keys belong to this client. The others are written by all clients.
    const key = dice.chance(0.5) ? `l${this.at}${dice.below(3)}` : `k${dice.below(deps.options.keys)}`;
    const body = encodePut(key, new Uint8Array(dice.below(40)), { prevKv: false, lease: id });
    this.write(process, `put ${key} on lease ${id}`, async ({ requests, services }) => ({
      result: await requests.propose(RequestField.Put, body, services.callerOf("root")),
      arrived: () => {},
    }));
  }

  /** Sends a request that goes through the log. ClientChecks checks it like the requests of other clients. */
  private write(
    process: MemberProcess,
    text: string,
    call: (running: Running) => Promise<{ readonly result: ApplyResult; readonly arrived: () => void }>,
  ): void {
    const { scheduler, checks, trace } = this.deps;
    const startedAt = checks.begin();
    scheduler.after(hopUs, process, () => {
      const running = process.running!;
      if (trace.verbose) trace.detail(`${this.name} -> ${process.name} ${text}`);
      let open: OpenWrite | undefined;
      const proposed = (id: bigint): void => {
        open = checks.proposed(id, startedAt, text);
      };
      // The call must propose at once, so its wait at the gate comes first.
      const { gate } = running.member;
      const send = (): ReturnType<typeof call> =>
        gate.admits("current")
          ? withProposal(running, proposed, () => call(running))
          : gate.pass("current", patientClient).then(send);
      send().then(
        ({ result, arrived }) => {
          if (!process.alive) return;
          checks.answered(open!, result);
          if (trace.verbose) trace.detail(`${this.name} <- ${process.name} answer to ${text}`);
          scheduler.after(hopUs, undefined, arrived);
        },
        (error: unknown) => {
          if (!(error instanceof StoreError)) throw error;
          if (open !== undefined) checks.answered(open, error);
        },
      );
    });
  }

  private renew(process: MemberProcess, id: LeaseId): void {
    const { scheduler } = this.deps;
    const oldest = this.stream?.sent[0];
    const isSlow = oldest !== undefined && scheduler.nowUs - oldest.atUs > renewalTimeoutUs;
    if (this.stream?.call.process.alive === false || isSlow || this.dice.chance(0.1)) {
      this.stream?.call.leave();
      this.stream = undefined;
    }
    this.stream ??= this.openStream(process);
    this.keepAlive(this.stream, id);
  }

  private keepAlive(stream: Stream, id: LeaseId): void {
    const { scheduler } = this.deps;
    stream.sent.push({ id, atUs: scheduler.nowUs });
    stream.call.send(encodeLeaseId(id));
    if (!this.bursts.chance(0.7)) return;
    scheduler.after(this.bursts.exponential(burstPauseUs), undefined, () => {
      if (!this.stopped && this.stream === stream) this.keepAlive(stream, id);
    });
  }

  private openStream(process: MemberProcess): Stream {
    const { scheduler, trace } = this.deps;
    const received = ({ bytes }: { readonly bytes: Uint8Array }): void => this.renewed(stream, bytes);
    const ended = (): void => {
      if (this.stream === stream) this.stream = undefined;
    };
    const call = new StreamCall(
      process,
      { windowBytes: 65_536 },
      { route: nearRoute(scheduler, process), trace, received, ended },
    );
    const stream: Stream = { call, sent: [] };
    call.start((running) => running.services.keepAlive);
    return stream;
  }

  private renewed(stream: Stream, bytes: Uint8Array): void {
    const { leases, coverage, trace } = this.deps;
    const { ID, TTL } = LeaseKeepAliveResponse.decode(bytes);
    const { process } = stream.call;
    const asked = stream.sent.shift();
    if (trace.verbose) trace.detail(`${this.name} <- ${process.name} lease ${ID} is alive for ${TTL} s`);
    if (asked?.id !== ID)
      throw new Violation("lease answers", `${this.name} got an answer for lease ${ID} without a request`);
    if (TTL > 0n) {
      coverage.hit(
        process.role === "leader" ? "lease/kept alive at the leader" : "lease/kept alive at another member",
      );
      leases.promised(ID, Number(TTL), asked.atUs);
      return;
    }
    coverage.hit("lease/kept alive too late");
    leases.answeredGone(ID);
    if (this.lease?.id === ID) this.lease = undefined;
  }

  private askTimes(process: MemberProcess, id: LeaseId): void {
    const { leases, coverage } = this.deps;
    const promisedUntilUs = leases.promisedUntilUs(id);
    this.ask(process, async ({ services }) => {
      const { TTL, grantedTTL, keys } = LeaseTimeToLiveResponse.decode(
        await services.times(LeaseTimeToLiveRequest.encode({ ID: id, keys: true }).finish()),
      );
      return () => {
        if (TTL < 0n) leases.answeredGone(id);
        else {
          coverage.hit("lease/times answered");
          const [remainingSeconds, grantedSeconds] = [Number(TTL), Number(grantedTTL)];
          leases.answeredTimes(id, { remainingSeconds, grantedSeconds, keys }, promisedUntilUs);
        }
      };
    });
  }

  private list(process: MemberProcess): void {
    const { leases } = this.deps;
    this.ask(process, async ({ services }) => {
      const listed = LeaseLeasesResponse.decode(await services.list(new Uint8Array(0)));
      return () => leases.answeredList(listed.leases.map(({ ID }) => ID));
    });
  }

  /** Sends a query. The function that `query` resolves with runs when the answer reaches the client. */
  private ask(process: MemberProcess, query: (running: Running) => Promise<() => void>): void {
    const { scheduler } = this.deps;
    scheduler.after(hopUs, process, () => {
      query(process.running!).then(
        (arrived) => {
          if (process.alive) scheduler.after(hopUs, undefined, arrived);
        },
        (error: unknown) => {
          if (!(error instanceof StoreError)) throw error;
        },
      );
    });
  }
}
