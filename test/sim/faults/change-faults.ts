/**
 * Faults of a follower that lags by several membership changes. Independent faults almost never line up like this, so each one is an
 * episode of several steps. Other faults continue meanwhile, and may spoil an episode.
 *
 * - "tornChange": the follower gets the changes in one write, which a power failure tears. It restarts among a quorum of its old
 *   configuration.
 * - "applyBacklog": the follower has committed the changes but not applied them when a snapshot arrives.
 */
import type { Index, MemberId } from "../../../src/base/brand.js";
import { emptyBytes } from "../../../src/base/bytes.js";
import type { ApplyQueueDeps } from "../../../src/core/member/apply-queue.js";
import { encodeChangeContext } from "../../../src/core/membership/member-record.js";
import { type ConfChange, ConfChangeType } from "../../../src/core/raft/changes/conf-change.js";
import { EntryType } from "../../../src/core/raft/types.js";
import { Dice } from "../../support/dice.js";
import type { Place } from "../machine/machines.js";
import type { MemberProcess } from "../machine/member-process.js";
import { electionTimeoutMs } from "../machine/process.js";
import { changeFaults } from "../options.js";
import type { NemesisDeps } from "./nemesis.js";

/** Yields the conditions that it waits for. If one is not reached in time, the episode ends there and runs its `finally` blocks. */
type Episode = Generator<() => boolean, void, void>;

const stepUsMax = 6_000_000;
const lookUs = 10_000;
const meanPauseUs = 1_000_000;
/** Above the ids of the initial members. */
const firstId = 0x100n;

export class ChangeFaults {
  private readonly dice: Dice;
  private nextId = firstId;

  constructor(private readonly deps: NemesisDeps) {
    this.dice = Dice.of(deps.options.seed, "change faults");
  }

  start(): void {
    const { scheduler, options } = this.deps;
    const kinds = changeFaults.filter((kind) => options.faults.has(kind));
    if (kinds.length === 0 || this.isOver) return;
    scheduler.after(this.dice.exponential(meanPauseUs), undefined, () =>
      this.run(this.episode(this.dice.pick(kinds)), () => true, Number.POSITIVE_INFINITY),
    );
  }

  private get isOver(): boolean {
    return this.deps.scheduler.nowUs >= this.deps.options.durationMs * 1_000;
  }

  private get leader(): MemberProcess | undefined {
    return this.deps.machines.processes().find(({ role }) => role === "leader");
  }

  private run(episode: Episode, isReached: () => boolean, limitUs: number): void {
    const { scheduler } = this.deps;
    const isLate = this.isOver || scheduler.nowUs > limitUs;
    if (!isLate && !isReached()) {
      scheduler.after(lookUs, undefined, () => this.run(episode, isReached, limitUs));
      return;
    }
    const step = isLate ? episode.return() : episode.next();
    if (step.done === true) this.start();
    else this.run(episode, step.value, scheduler.nowUs + stepUsMax);
  }

  private *episode(kind: (typeof changeFaults)[number]): Episode {
    const { machines, history } = this.deps;
    yield () => this.leader !== undefined && machines.isSettled();
    const followers = history.configuration.voters
      .map((id) => machines.places.get(id)!)
      .filter(({ process, machine }) => process !== this.leader && machine.id < firstId);
    const victim = this.dice.pick(followers);
    if (victim?.process?.running === undefined) return;
    if (kind === "applyBacklog") yield* this.applyBacklog(victim.process);
    else
      yield* this.tornChange(
        victim,
        followers.filter((other) => other !== victim),
      );
  }

  private *tornChange(victim: Place, others: readonly Place[]): Episode {
    const { machines, history } = this.deps;
    // With the victim, they are a quorum of the configuration before the changes.
    const allies = others.slice(0, Math.floor(history.configuration.voters.length / 2));
    const ids = allies.map(({ machine }) => machine.id);
    const undo: (() => void)[] = [() => machines.start(victim)];
    try {
      machines.crash(victim, { power: false, why: "to miss changes of the members" });
      yield* this.changeTwice();
      undo.push(this.cutOff(ids));
      yield this.after(this.dice.between(200_000, 800_000));
      undo.push(this.tearChanges(victim));
      machines.start(victim);
      yield () => victim.state !== "up" || this.hasConfiguration(victim.machine.id);
      if (victim.state === "up") return;
      for (const action of undo.splice(0)) action();
      undo.push(this.cutOff([victim.machine.id, ...ids]));
      yield this.after(this.dice.between(2_000_000, 5_000_000));
    } finally {
      for (const action of undo) action();
    }
  }

  /** Cuts the power in a write that has several changes. Call the result to stop waiting for one. */
  private tearChanges(place: Place): () => void {
    const { scheduler, machines, coverage } = this.deps;
    const { book, disk } = place.machine;
    const { written } = book;
    book.written = (append) => {
      written.call(book, append);
      if (append.entries.filter(({ type }) => type !== EntryType.Normal).length < 2) return;
      scheduler.after(1, place.process, () => {
        if (this.isOver || ![...disk.log.names.values()].some((file) => file.tear(this.dice))) return;
        coverage.hit("log/write of several membership changes torn");
        machines.crash(place, { power: true, why: "in a write of several membership changes" });
      });
    };
    return () => {
      book.written = written;
    };
  }

  private *applyBacklog(victim: MemberProcess): Episode {
    const { scheduler, coverage } = this.deps;
    const { core, driver } = victim.running!;
    const { log } = core.raft.state;
    const { deps } = (core as unknown as { committed: { deps: Pick<ApplyQueueDeps, "mayApply"> } }).committed;
    const { mayApply } = deps;
    const undo = [
      (): void => {
        Object.assign(deps, { mayApply });
        scheduler.after(0, victim, () => driver.schedule());
      },
    ];
    try {
      // A slow member applies a part of its backlog in each turn. This one waits for the turn in which the snapshot comes.
      Object.assign(deps, { mayApply: () => log.firstIndex() > core.applied + 1 && mayApply() });
      yield* this.changeTwice();
      const { applied } = core;
      undo.push(this.cutOff([victim.machine.id]));
      yield* this.compactAbove(log.lastIndex());
      undo.pop()!();
      yield () => core.applied > applied || !victim.alive;
      if (victim.alive) coverage.hit("snapshot/replaced a backlog of membership changes");
    } finally {
      for (const action of undo) action();
    }
  }

  /** Appends empty entries until the leader drops the entry after `index`. */
  private *compactAbove(index: Index): Episode {
    const { scheduler, options } = this.deps;
    // Until then, the leader keeps the entries that a silent follower needs.
    yield this.after(2 * electionTimeoutMs * 1_000);
    yield () => this.leader !== undefined;
    const leader = this.leader!;
    const { core, driver } = leader.running!;
    scheduler.after(0, leader, () => {
      core.raft.propose(Array(options.snapshotCount + options.catchUpEntries).fill(emptyBytes));
      driver.schedule();
    });
    yield () => core.raft.state.log.firstIndex() > index + 1;
  }

  /** Adds two voters, or removes two that were added. The strict checks would refuse that while a voter lags, so Raft gets it directly. */
  private *changeTwice(): Episode {
    const { machines, history, scheduler, options, trace } = this.deps;
    const voters = (): readonly MemberId[] => history.configuration.voters;
    const added = voters().filter((id) => id >= firstId && id < this.nextId);
    const removes = added.length >= 2 && voters().length >= options.members + 2;
    for (let count = 0; count < 2; count++) {
      // With a damaged disk, the new configuration could lack a quorum for ever.
      const isSound = ({ state, machine }: Place): boolean =>
        state === "removed" || machine.disk.damaged === undefined || !voters().includes(machine.id);
      yield () =>
        this.leader?.running?.core.raft.takesConfChange === true &&
        [...machines.places.values()].every(isSound);
      const { leader } = this;
      const id = removes ? added[count]! : this.nextId++;
      const change = removes ? removal(id) : addition(id);
      trace.event(`${leader!.name} is asked to ${removes ? "remove" : "add"} the voter ${id.toString(16)}`);
      machines.changingUntil(scheduler.nowUs + stepUsMax);
      scheduler.after(0, leader, () =>
        leader!.running!.driver.push({ type: "proposeConfChange", id: 0n, change }),
      );
      yield () => voters().includes(id) !== removes;
      machines.startNewcomers(history.configuration);
      yield () => removes || this.hasConfiguration(id);
    }
    machines.changingUntil(scheduler.nowUs);
  }

  private hasConfiguration(id: MemberId): boolean {
    const { machines, history } = this.deps;
    return (machines.processOf(id)?.running?.core.applied ?? 0) >= history.configurationIndex;
  }

  /** Separates `ids` from all other members. Call the result to connect them again. */
  private cutOff(ids: readonly MemberId[]): () => void {
    const { machines, network, trace } = this.deps;
    const others = [...machines.places.keys()].filter((id) => !ids.includes(id));
    const links = ids.flatMap((id) =>
      others.flatMap((other) => [[id, other] as const, [other, id] as const]),
    );
    trace.event(`partition: around ${ids}`);
    for (const [from, to] of links) network.block(from, to);
    return () => {
      for (const [from, to] of links) network.unblock(from, to);
    };
  }

  private after(delayUs: number): () => boolean {
    const { scheduler } = this.deps;
    const dueUs = scheduler.nowUs + delayUs;
    return () => scheduler.nowUs >= dueUs;
  }
}

function addition(nodeId: MemberId): ConfChange {
  const peerUrls = [`http://m${nodeId}:2380`];
  const described = { peerUrls, isLearner: false, name: "", isPromote: false, plan: undefined };
  const context = encodeChangeContext(nodeId, described);
  return { version: 1, id: 0n, type: ConfChangeType.AddNode, nodeId, context };
}

function removal(nodeId: MemberId): ConfChange {
  return { version: 1, id: 0n, type: ConfChangeType.RemoveNode, nodeId, context: emptyBytes };
}
