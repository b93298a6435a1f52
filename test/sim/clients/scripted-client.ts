/** A client for faults that follow a script. The script chooses the member and the moment of each call. */
import type { LeaseId } from "../../../src/base/brand.js";
import { StoreError } from "../../../src/base/etcd/errors.js";
import { encodeLeaseGrant, encodeLeaseId } from "../../../src/core/apply/lease-requests.js";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import type { Caller } from "../../../src/core/auth/caller.js";
import type { RenewalOutcome } from "../../../src/core/lease/renewal.js";
import type { LeaseChecks } from "../checks/lease-checks.js";
import type { NemesisDeps } from "../faults/nemesis.js";
import type { MemberProcess } from "../machine/member-process.js";
import type { Running } from "../machine/process.js";
import { attempt } from "./clients.js";
import { encodePut } from "./requests.js";

export interface ScriptDeps extends NemesisDeps {
  readonly leases: LeaseChecks;
}

const hopUs = 150;

/** Each call resolves with undefined or false if it fails, and never if its member crashes. */
export class ScriptedClient {
  constructor(
    private nextLease: LeaseId,
    private readonly deps: ScriptDeps,
  ) {}

  /** The member that leads in the highest term. */
  get leader(): MemberProcess | undefined {
    const term = ({ running }: MemberProcess): number => running!.core.raft.state.term;
    const leaders = this.deps.machines.processes().filter(({ role }) => role === "leader");
    return leaders.sort((a, b) => term(b) - term(a))[0];
  }

  othersThan(process: MemberProcess): MemberProcess[] {
    return this.deps.machines.processes().filter((other) => other !== process && other.running !== undefined);
  }

  /** True if `forUs` from now is still before the end of all faults. */
  hasTime(forUs: number): boolean {
    return this.deps.scheduler.nowUs + forUs < this.deps.options.durationMs * 1_000;
  }

  sleep(delayUs: number): Promise<void> {
    return new Promise((resolve) => this.deps.scheduler.after(delayUs, undefined, resolve));
  }

  put(at: MemberProcess, bytes: number): Promise<boolean> {
    const body = encodePut("s", new Uint8Array(bytes), { prevKv: false, lease: 0n });
    return this.write(at, RequestField.Put, body);
  }

  async read(at: MemberProcess): Promise<boolean> {
    const answer = await this.call(at, async ({ requests }, caller) => {
      await requests.linearize(caller);
      return true;
    });
    return answer === true;
  }

  async grant(at: MemberProcess, ttlSeconds: number): Promise<LeaseId | undefined> {
    const id = this.nextLease++;
    const sentUs = this.deps.scheduler.nowUs;
    if (!(await this.write(at, RequestField.LeaseGrant, encodeLeaseGrant({ id, ttlSeconds }))))
      return undefined;
    this.deps.leases.promised(id, ttlSeconds, sentUs);
    return id;
  }

  revoke(at: MemberProcess, id: LeaseId): Promise<boolean> {
    this.deps.leases.revokedByClient(id);
    return this.write(at, RequestField.LeaseRevoke, encodeLeaseId(id));
  }

  async renew(at: MemberProcess, id: LeaseId): Promise<RenewalOutcome | undefined> {
    const sentUs = this.deps.scheduler.nowUs;
    const kept = await this.call(at, ({ leases }, caller) => leases.renew(id, caller));
    if (kept === "gone") this.deps.leases.answeredGone(id);
    else if (kept !== undefined) this.deps.leases.promised(id, kept, sentUs);
    return kept;
  }

  list(at: MemberProcess): Promise<readonly LeaseId[] | undefined> {
    return this.call(at, ({ leases }) => leases.list());
  }

  async remove(at: MemberProcess, { machine: { id } }: MemberProcess): Promise<boolean> {
    const changed = await this.call(at, ({ member }, caller) =>
      member.changes.change({ kind: "remove", id }, caller),
    );
    return changed !== undefined;
  }

  async write(at: MemberProcess, field: RequestField, body: Uint8Array): Promise<boolean> {
    return (
      (await this.call(at, ({ requests }, caller) => requests.propose(field, body, caller))) !== undefined
    );
  }

  call<Answer>(
    at: MemberProcess,
    serve: (running: Running, caller: Caller) => PromiseLike<Answer>,
  ): Promise<Answer | undefined> {
    const { scheduler } = this.deps;
    return new Promise((resolve) => {
      const back = (answer: Answer | undefined): void => {
        if (at.alive) scheduler.after(hopUs, undefined, () => resolve(answer));
      };
      scheduler.after(hopUs, at, () => {
        const running = at.running!;
        attempt(() => serve(running, running.services.callerOf("root"))).then(back, (error: unknown) => {
          if (!(error instanceof StoreError)) throw error;
          back(undefined);
        });
      });
    });
  }
}
