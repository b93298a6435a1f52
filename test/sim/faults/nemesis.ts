/** Causes faults, chosen by the seed, and ends all of them at the end of the run. */
import { bytesToLatin1 } from "../../../src/base/bytes.js";
import { recordKinds } from "../../../src/storage/leveldb/keys.js";
import { RecordType, readFrame, usedEnd } from "../../../src/storage/wal/record.js";
import { sectorBytes } from "../../../src/storage/wal/tail.js";
import { Dice } from "../../support/dice.js";
import { simulatedFailpoints } from "../checks/coverage.js";
import { clockRates } from "../machine/local-clock.js";
import type { ClusterContext, Machines, Place } from "../machine/machines.js";
import type { MemberProcess } from "../machine/member-process.js";
import type { Network } from "../machine/network.js";
import type { Fault } from "../options.js";

export interface NemesisDeps extends ClusterContext {
  readonly machines: Machines;
  readonly network: Network;
}

const seldomReached = simulatedFailpoints.filter((name) => /Snap|compact/.test(name));

export class Nemesis {
  private readonly dice: Dice;
  private stopped = false;
  /** Number of partitions so far. It prevents that the end of an old partition ends a newer one. */
  private partitions = 0;

  constructor(private readonly deps: NemesisDeps) {
    this.dice = Dice.of(deps.options.seed, "nemesis");
  }

  start(): void {
    const { options, network } = this.deps;
    const { dice } = this;
    const { conditions } = network;
    conditions.delayUs = dice.pick([200, 500, 3_000]);
    if (options.faults.has("loss")) conditions.loss = dice.pick([0.01, 0.05, 0.2]);
    if (options.faults.has("duplication")) conditions.duplicated = dice.pick([0.02, 0.2]);
    if (options.faults.has("delay")) conditions.late = dice.pick([0.005, 0.05]);
    for (const { machine } of this.places()) machine.disk.conditions.syncUs = dice.pick([100, 300, 4_000]);
    this.wait();
  }

  /** Ends all faults and starts all machines that can run. */
  heal(): void {
    const { network, machines, history } = this.deps;
    this.stopped = true;
    network.heal();
    machines.heal();
    machines.startNewcomers(history.configuration);
    Object.assign(network.conditions, { delayUs: 300, distanceUs: 0, loss: 0, duplicated: 0, late: 0 });
    for (const place of this.places()) {
      Object.assign(place.machine.disk.conditions, { syncUs: 200, full: false, failSync: false });
      place.armed = undefined;
      this.wake(place);
      const { voters, learners, votersOutgoing } = history.configuration;
      const isMember = [...voters, ...learners, ...votersOutgoing].includes(place.machine.id);
      const leaves = !isMember && place.lives > 0;
      if (!(leaves && machines.retire(place))) machines.start(place);
    }
  }

  /** Ends the pause of a process, and runs its waiting timers and messages. */
  private wake({ process, machine }: Place): void {
    const { scheduler } = this.deps;
    machine.clock.resume(scheduler.nowUs);
    if (process === undefined || process.pausedUntilUs <= scheduler.nowUs) return;
    process.pausedUntilUs = 0;
    scheduler.wake(process);
  }

  private wait(): void {
    const { scheduler, options } = this.deps;
    scheduler.after(this.dice.exponential(options.faultEveryMs * 1_000), undefined, () => {
      if (this.stopped) return;
      const possible = acts.filter(([fault]) => options.faults.has(fault));
      if (possible.length > 0) this.act(this.dice.pick(possible)[0]);
      this.wait();
    });
  }

  private act(fault: Fault): void {
    const place = this.dice.pick(this.places().filter(({ state }) => state === "up" || state === "down"));
    if (place === undefined) return;
    acts.find(([name]) => name === fault)![1](this, place);
  }

  places(): Place[] {
    return [...this.deps.machines.places.values()];
  }

  crash(place: Place, power: boolean, why: string): void {
    const { machines } = this.deps;
    machines.crash(place, { power, why });
    machines.startAfter(this.dice.exponential(1_000_000), place);
  }

  /** Stops the member as SIGTERM does. Other faults may end it earlier. */
  stop(place: Place): void {
    const { process } = place;
    const { scheduler, machines } = this.deps;
    if (process?.running === undefined) return;
    const ended = (): void => {
      machines.ended(place);
      machines.startAfter(this.dice.exponential(1_000_000), place);
    };
    scheduler.as(process, () => process.stop(ended));
  }

  cutPower(place: Place): void {
    if (!this.dice.chance(0.2)) {
      this.crash(place, true, "power cut");
      return;
    }
    this.deps.coverage.hit("disk/power cut on all machines");
    for (const other of this.places())
      if (other.state === "up") this.crash(other, true, "power cut everywhere");
  }

  /** An armed failpoint usually stays armed until the process reaches it, because some are rarely reached. */
  armFailpoint(place: Place): void {
    if (place.armed !== undefined && this.dice.chance(0.7)) return;
    const name = this.dice.pick(this.dice.chance(0.3) ? seldomReached : simulatedFailpoints);
    place.armed = { name, hitsLeft: 1 + this.dice.below(3), power: this.dice.chance(0.5) };
  }

  partition(): void {
    const { network, scheduler, trace, coverage } = this.deps;
    const { dice } = this;
    const ids = this.places()
      .filter(({ state }) => state !== "removed")
      .map(({ machine }) => machine.id);
    const turn = ++this.partitions;
    network.heal();
    const shape = dice.pick(["isolate", "isolate", "halves", "oneWay", "oneWay", "ring"] as const);
    const victim = dice.pick(ids);
    const half = new Set(ids.filter(() => dice.chance(0.5)));
    const isInward = dice.chance(0.5);
    ids.forEach((from, at) => {
      ids.forEach((to, other) => {
        if (from === to) return;
        const blocked =
          shape === "isolate"
            ? from === victim || to === victim
            : shape === "halves"
              ? half.has(from) !== half.has(to)
              : shape === "oneWay"
                ? (isInward ? to : from) === victim
                : Math.abs(at - other) !== 1 && Math.abs(at - other) !== ids.length - 1;
        if (blocked) network.block(from, to);
      });
    });
    coverage.hit(
      shape === "oneWay" ? "network/one way" : shape === "ring" ? "network/ring" : "network/partitioned",
    );
    // A firewall that rejects makes a live member look dead.
    if (shape === "isolate" && dice.chance(0.3)) network.closePort(victim, this.deps.machines.processes());
    trace.event(`partition: ${shape} around ${victim}`);
    scheduler.after(dice.exponential(2_500_000), undefined, () => {
      if (turn === this.partitions) network.heal();
    });
  }

  reset(): void {
    this.deps.coverage.hit("network/reset");
    this.deps.network.reset();
    for (const process of this.deps.machines.processes()) {
      for (const { machine } of this.places()) {
        if (machine.id === process.machine.id) continue;
        this.deps.scheduler.after(0, process, () =>
          process.running?.driver.push({ type: "unreachable", peer: machine.id }),
        );
      }
    }
  }

  pause(place: Place): void {
    const { process } = place;
    if (process === undefined) return;
    this.deps.coverage.hit("process/paused");
    this.hold(place, process, [50_000, 800_000, 3_000_000]);
  }

  /** The same for the whole machine: its steady clock stands still too. */
  suspend(place: Place): void {
    const { process, machine } = place;
    // A clock that stood still for a part of the pause would go back.
    if (process === undefined || process.pausedUntilUs > this.deps.scheduler.nowUs) return;
    this.deps.coverage.hit("process/machine suspended");
    this.hold(place, process, [800_000, 3_000_000, 10_000_000]);
    machine.clock.suspend(this.deps.scheduler.nowUs, process.pausedUntilUs);
  }

  private hold(place: Place, process: MemberProcess, meanUs: readonly number[]): void {
    const forUs = this.dice.exponential(this.dice.pick(meanUs));
    // A new pause must not shorten a longer one. Otherwise timers would still wait while messages are already handled.
    process.pausedUntilUs = Math.max(process.pausedUntilUs, this.deps.scheduler.nowUs + forUs);
    this.deps.trace.event(`${place.machine.name} is paused for ${Math.round(forUs / 1_000)} ms`);
  }

  moveClock({ machine }: Place): void {
    this.deps.coverage.hit("process/clock jumped");
    machine.clock.wallMs += Math.round(this.dice.between(-60_000, 60_000));
    const rate = this.dice.between(clockRates.slowest, clockRates.fastest);
    machine.clock.changeRate(rate, this.deps.scheduler.nowUs);
  }

  slowDisk({ machine }: Place): void {
    const { conditions } = machine.disk;
    const usual = conditions.syncUs;
    conditions.syncUs = this.dice.pick([20_000, 100_000, 400_000]);
    this.deps.scheduler.after(this.dice.exponential(2_000_000), undefined, () => {
      conditions.syncUs = Math.min(usual, 4_000);
    });
  }

  fillDisk({ machine }: Place): void {
    machine.disk.conditions.full = true;
    this.deps.trace.event(`the disk of ${machine.name} is full`);
    this.deps.scheduler.after(this.dice.exponential(1_500_000), undefined, () => {
      machine.disk.conditions.full = false;
    });
  }

  /** Damages a disk, but only if the cluster must survive the loss of this member. */
  damage(place: Place, kind: "flip" | "misdirected"): void {
    const { machines, history, options } = this.deps;
    const { voters } = history.configuration;
    // Count damaged learners too, because a pending entry may promote them.
    const isBad = ({ state, machine }: Place): boolean =>
      state !== "removed" && (state === "lost" || machine.disk.damaged !== undefined);
    const bad = this.places().filter(isBad);
    // During a change of members, the loss of one more disk could cost one of the configurations its quorum.
    if (!machines.isSettled() || voters.length < options.members) return;
    if (bad.length >= Math.floor((voters.length - 1) / 2) || place.state !== "up") return;
    const { machine } = place;
    const atRest = this.dice.chance(0.6);
    if (atRest) this.crash(place, false, "to damage its disk");
    const done = kind === "flip" ? this.flip(place, atRest) : atRest && this.misdirect(place);
    if (!done) return;
    machine.disk.damaged = kind;
    this.deps.trace.event(`the disk of ${machine.name} is damaged: ${kind}`);
  }

  private flip({ machine }: Place, atRest: boolean): boolean {
    const { dice } = this;
    const flipIn = (bytes: Uint8Array, end: number): void => {
      bytes[dice.below(end)]! ^= 1 << dice.below(8);
    };
    if (dice.chance(0.6) || !atRest) {
      const kind = dice.chance(0.7) ? recordKinds.block : recordKinds.state;
      return machine.disk.store.damage(kind, dice, (value) => flipIn(value, value.length));
    }
    const { names } = machine.disk.log;
    const segments = [...names].filter(([name]) => name.endsWith(".wal"));
    if (segments.length === 0) return false;
    const [, file] = dice.pick(segments);
    file.damage((bytes) => flipIn(bytes, usedEnd(bytes, 0)));
    return true;
  }

  /** Writes one sector of a segment to the wrong place, over another sector. */
  private misdirect({ machine }: Place): boolean {
    const { dice } = this;
    const segments = [...machine.disk.log.names].filter(([name]) => name.endsWith(".wal"));
    if (segments.length === 0) return false;
    const [, file] = dice.pick(segments);
    // Do not damage the last write. It would look like a torn write, which is not acknowledged (storage/wal/tail.ts).
    const sectors = Math.floor(lastWriteAt(file.pages) / sectorBytes);
    if (sectors < 3) return false;
    const from = dice.below(sectors) * sectorBytes;
    const to = dice.below(sectors) * sectorBytes;
    const sector = (at: number): string => bytesToLatin1(file.pages, at, at + sectorBytes);
    if (sector(from) === sector(to)) return false;
    file.damage((bytes) => bytes.copyWithin(to, from, from + sectorBytes));
    return true;
  }
}

/** The offset of the last write that started after everything before it was durable. */
function lastWriteAt(segment: Uint8Array): number {
  let last = 0;
  for (let at = 0, frame = readFrame(segment, at); frame.kind === "frame"; frame = readFrame(segment, at)) {
    if (frame.type === RecordType.Crc) last = at;
    at = frame.end;
  }
  return last;
}

type Act = (nemesis: Nemesis, place: Place) => void;

const acts: readonly (readonly [Fault, Act])[] = [
  ["kill", (nemesis, place) => nemesis.crash(place, false, "killed")],
  ["power", (nemesis, place) => nemesis.cutPower(place)],
  ["failpoint", (nemesis, place) => nemesis.armFailpoint(place)],
  ["stop", (nemesis, place) => nemesis.stop(place)],
  ["partition", (nemesis) => nemesis.partition()],
  ["reset", (nemesis) => nemesis.reset()],
  ["pause", (nemesis, place) => nemesis.pause(place)],
  ["suspend", (nemesis, place) => nemesis.suspend(place)],
  ["clock", (nemesis, place) => nemesis.moveClock(place)],
  ["slowDisk", (nemesis, place) => nemesis.slowDisk(place)],
  ["fullDisk", (nemesis, place) => nemesis.fillDisk(place)],
  [
    "failedSync",
    (_, { machine }) => {
      machine.disk.conditions.failSync = true;
    },
  ],
  ["flip", (nemesis, place) => nemesis.damage(place, "flip")],
  ["misdirect", (nemesis, place) => nemesis.damage(place, "misdirected")],
];
