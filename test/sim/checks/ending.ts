/**
 * The checks after all faults have ended. The cluster must elect a leader, all members must reach the same state and accept
 * new writes, and all keys must match the history.
 */

import type { Index, MemberId } from "../../../src/base/brand.js";
import { bytesToLatin1 } from "../../../src/base/bytes.js";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import { ownServer } from "../../../src/core/auth/caller.js";
import type { HashResult } from "../../../src/core/mvcc/compaction-hash.js";
import { wholeRange } from "../../../src/core/mvcc/requests.js";
import { encodePut } from "../clients/requests.js";
import type { WatchClient } from "../clients/watch-clients.js";
import type { Nemesis } from "../faults/nemesis.js";
import type { Machines } from "../machine/machines.js";
import type { MemberProcess } from "../machine/member-process.js";
import { type Running, requestTimeoutMs } from "../machine/process.js";
import type { Scheduler } from "../scheduler.js";
import type { Trace } from "../trace.js";
import type { History } from "./history.js";
import type { LeaseChecks } from "./lease-checks.js";
import type { UserChecks } from "./user-checks.js";
import { Violation } from "./violation.js";

export interface EndingDeps {
  readonly scheduler: Scheduler;
  readonly history: History;
  readonly machines: Machines;
  readonly nemesis: Nemesis;
  readonly watchers: readonly WatchClient[];
  readonly leases: LeaseChecks;
  readonly users: UserChecks;
  readonly trace: Trace;
  readonly isOver: () => boolean;
}

/** The hashes of one member, and the entries that it had applied. */
interface Hashes extends HashResult {
  readonly name: string;
  readonly store: number;
  readonly applied: Index;
}

/** Simulated time for a cluster without faults to recover: elections, snapshots for slow members, timeouts of requests. */
const recoveryLimitUs = 40_000_000;
/** Longest time from the deadline of a lease until its end is applied: ticks, slices, confirmation by a quorum, the log. */
const expiryDelayUs = 2_000_000;
const checkEveryUs = 100_000;

export class Ending {
  constructor(private readonly deps: EndingDeps) {}

  /** Throws Violation. */
  run(): void {
    this.until("convergence", () => this.isSettled());
    const probes = this.probe();
    this.until("progress", () => probes.every(({ answered, id }) => answered || !this.isAwaited(id)));
    this.expireLeases();
    this.until("convergence", () => this.isSettled());
    if (this.deps.isOver()) return;
    this.compareStates();
    this.compareHashes();
    const { watchers } = this.deps;
    this.until("watch reliable", () => watchers.every(({ isComplete }) => isComplete));
  }

  /** No client sends keep-alives any more, so every lease must expire. The limit includes the time of a last request. */
  private expireLeases(): void {
    const { leases } = this.deps;
    const limitUs = requestTimeoutMs * 1_000 + leases.longestSeconds * 1e6 + expiryDelayUs;
    this.until("leases expire", () => leases.livingCount === 0, limitUs);
  }

  private until(what: string, reached: () => boolean, withinUs = recoveryLimitUs): void {
    const { scheduler, isOver, nemesis } = this.deps;
    const limitUs = scheduler.nowUs + withinUs;
    while (!isOver() && !reached()) {
      if (scheduler.nowUs >= limitUs)
        throw new Violation(what, `not reached within ${withinUs / 1e6} s: ${this.describe()}`);
      scheduler.run(scheduler.nowUs + checkEveryUs, isOver);
      // Heal again, because a process may have failed or been removed in the meantime.
      nemesis.heal();
    }
  }

  /** The members with an undamaged disk. The others may answer with an error about damaged data. */
  private undamaged(): MemberProcess[] {
    return this.members().filter(({ machine }) => machine.disk.damaged === undefined);
  }

  /** The members with a living process. */
  private members(): MemberProcess[] {
    const ids = this.ids();
    return this.deps.machines.processes().filter(({ machine }) => ids.has(machine.id));
  }

  /** The ids of the current members. An earlier request may still remove one. */
  private ids(): ReadonlySet<MemberId> {
    const { voters, learners, votersOutgoing } = this.deps.history.configuration;
    return new Set([...voters, ...learners, ...votersOutgoing]);
  }

  /** False if the member was removed, or if it found damage on its disk only now. Nobody replaces it any more. */
  private isAwaited(id: MemberId): boolean {
    return this.ids().has(id) && this.deps.machines.places.get(id)?.state !== "lost";
  }

  private isSettled(): boolean {
    const members = this.members();
    const { voters, learners } = this.deps.history.configuration;
    const awaited = [...voters, ...learners].filter((id) => this.isAwaited(id));
    if (members.length < awaited.length) return false;
    const leaders = members.filter(({ role }) => role === "leader");
    if (leaders.length !== 1) return false;
    const last = leaders[0]!.running!.core.raft.state.log.lastIndex();
    return members.every(({ running }) => running?.core.applied === last);
  }

  /** Sends one write and one read to each member. */
  private probe(): { answered: boolean; readonly id: MemberId }[] {
    const { scheduler } = this.deps;
    return this.members().map((process) => {
      const probe = { answered: false, id: process.machine.id };
      const ask = ({ requests }: Running): void => {
        const body = encodePut(`probe${process.name}`, new Uint8Array(3), { prevKv: false, lease: 0n });
        requests
          .propose(RequestField.Put, body, ownServer)
          .then(() => requests.linearize(ownServer))
          .then(
            () => {
              probe.answered = true;
            },
            // Try again. The cluster was not ready yet.
            () => scheduler.after(100_000, process, () => ask(process.running!)),
          );
      };
      scheduler.after(0, process, () => ask(process.running!));
      return probe;
    });
  }

  private compareStates(): void {
    const { history } = this.deps;
    for (const { name, running } of this.undamaged()) {
      const { mvcc, auth } = running!.core.state;
      this.deps.users.check(name, auth, running!.core.applied);
      this.deps.leases.checkLeaseTable(name, running!.core.state, {
        index: running!.core.applied,
        revision: mvcc.revision,
      });
      if (mvcc.revision !== history.revision) {
        throw new Violation(
          "convergence",
          `${name} is at revision ${mvcc.revision}, the history is at ${history.revision}`,
        );
      }
      const allKeys = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
      const request = { ...wholeRange, ...allKeys, serializable: true };
      const found = mvcc.range(request).kvs.map((pair) => bytesToLatin1(pair));
      const expected = history.read("", "\xff", history.revision).map((pair) => bytesToLatin1(pair));
      if (found.join("\n") === expected.join("\n")) continue;
      throw new Violation("acknowledged writes", `the keys of ${name} differ from the history`);
    }
  }

  /**
   * Members with the same compacted revision must have the same hash of the keys. Those that have applied the same entries
   * must have the same hash of the whole store.
   */
  private compareHashes(): void {
    const { scheduler, isOver } = this.deps;
    const hashes: Hashes[] = [];
    const members = this.undamaged();
    for (const process of members) {
      scheduler.after(0, process, () => {
        const { member, core } = process.running!;
        const { applied } = core;
        void Promise.all([member.upkeep.hashKv(0), member.upkeep.hash()]).then(([keys, store]) =>
          hashes.push({ ...keys, store, applied, name: process.name }),
        );
      });
    }
    this.until("hash", () => hashes.length === members.length);
    if (isOver()) return;
    const [first, ...others] = hashes;
    for (const other of others) {
      const comparable =
        other.hashRevision === first!.hashRevision && other.compactRevision === first!.compactRevision;
      if (comparable && other.hash !== first!.hash) {
        throw new Violation(
          "hash",
          `${other.name} has hash ${other.hash}, ${first!.name} has ${first!.hash}`,
        );
      }
      if (other.applied === first!.applied && other.store !== first!.store) {
        const text = `the store of ${other.name} has hash ${other.store}, that of ${first!.name} ${first!.store}`;
        throw new Violation("hash", text);
      }
    }
  }

  private describe(): string {
    const { voters, learners, votersOutgoing } = this.deps.history.configuration;
    const processes = this.deps.machines
      .processes()
      .map(({ name, role, running }) => {
        if (running === undefined) return `${name} is starting`;
        const { log, term } = running.core.raft.state;
        return `${name} ${role} term ${term} applied ${running.core.applied} commit ${log.committed} last ${log.lastIndex()}`;
      })
      .join("; ");
    const late = this.deps.watchers
      .filter(({ isComplete }) => !isComplete)
      .map((client) => client.describe());
    return `voters ${voters}, outgoing ${votersOutgoing}, learners ${learners}: ${processes}; ${late.join("; ")}; leases ${this.deps.leases.describe()}`;
  }
}
