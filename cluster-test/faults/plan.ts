/**
 * Draws the faults of a run. The seed alone decides the plan, so the same seed gives the same faults at the same times.
 *
 * A run is a row of bouts. In a bout several faults overlap; then all of them end, and the cluster must recover before the
 * next bout begins. At most one fault of a bout stops a member. Other faults can hit it at the same time.
 *
 * Every fourth bout only degrades a minority of the members, for their whole length. In those, availability is checked too.
 * The bout after it begins with the upgrade or the wipe that the run asks for, until each member has had one.
 */
import { Dice } from "../../test/support/dice.js";
import { kindNamed, otherKinds, standbyKinds, stoppingKinds } from "./kinds/all.js";
import type { DrawingField, Fault, FaultKind, Setting } from "./kinds/kind.js";
import { upgrade } from "./kinds/restarts.js";
import { wipe } from "./kinds/wipe.js";

export interface TimedFault {
  readonly fault: Fault;
  /** Since the beginning of the bout. */
  readonly startMs: number;
  readonly lastsMs: number;
}

/** Its faults are in the bouts, beside those of the cluster. */
export interface StandbyPlan {
  readonly clockRate: number;
  /** How it is promoted in the end: in a switchover, or after the loss of the primary. */
  readonly isPlanned: boolean;
}

/** Plain data, so that a plan can be saved as JSON and repeated. */
export interface MixPlan {
  /** Each bout lasts at least this long. The recovery after it is not counted. */
  readonly boutMs: number;
  readonly setting: Setting;
  /** The commit of the release that the members begin with. Undefined: they begin with the one under test. */
  readonly from?: string | undefined;
  /** So many members run etcd; the last ones. */
  readonly etcd?: number | undefined;
  /** The one-way delay of all links between members, for the whole run. Undefined: none. */
  readonly linkDelayMs?: number | undefined;
  /** How fast the timers and the monotonic clock of each member run. 1 is right. Has no effect on members of etcd. */
  readonly clockRates: readonly number[];
  /** Undefined: no standby follows the cluster. */
  readonly standby?: StandbyPlan | undefined;
  readonly bouts: readonly (readonly TimedFault[])[];
}

export interface PlanOptions {
  readonly seed: number;
  readonly members: number;
  readonly bouts: number;
  readonly boutMs: number;
  /** A commit to upgrade from. */
  readonly from?: string | undefined;
  /** Members that run etcd. Default: none. */
  readonly etcd?: number | undefined;
  /** A standby follows the cluster. The faults of the cluster stay the same. */
  readonly standby?: boolean | undefined;
  /** Adds the faults that only a self-managed cluster survives. Not with `from` or `etcd`. */
  readonly selfManaged?: boolean | undefined;
  /** Kinds of faults to choose from. Undefined: all. */
  readonly faults?: readonly string[] | undefined;
}

const faultsMin = 3;
const faultsMax = 7;
/** Not left to chance, so that a short run checks availability too. It starts with the second bout, when the members are warm. */
const isDegradedBout = (at: number): boolean => at % 4 === 1;
/** etcd asks for clocks that differ by less; leases are counted by the leader's clock. */
const driftMax = 0.03;

export function drawPlan(options: PlanOptions): MixPlan {
  const clocks = Dice.of(options.seed, "clocks");
  const dice = Dice.of(options.seed, "setting");
  const [tls, users, signedTokens] = [dice.chance(0.5), dice.chance(0.5), dice.chance(0.5)];
  const setting = {
    // etcd reads an authority only at its start, and the certificates of these runs change.
    tls: tls && options.etcd === undefined,
    users,
    signedTokens: users && signedTokens,
    upgrades: options.from !== undefined,
    // With users, automatic joins need peer certificates.
    ...(options.selfManaged && { selfManaged: true, tls: tls || users }),
  };
  return {
    from: options.from,
    etcd: options.etcd,
    boutMs: options.boutMs,
    setting,
    clockRates: Array.from({ length: options.members }, () => clocks.between(1 - driftMax, 1 + driftMax)),
    standby: options.standby ? drawStandby(Dice.of(options.seed, "standby")) : undefined,
    // Each bout has its own dice: it stays the same in a longer run.
    bouts: Array.from({ length: options.bouts }, (_, at) =>
      [
        ...(drawDegradedBout(at, options, setting) ?? drawBout(at, options, setting)),
        ...(options.standby ? drawAtStandby(Dice.of(options.seed, `standby ${at}`), options, setting) : []),
      ].sort((one, other) => one.startMs - other.startMs),
    ),
  };
}

function drawStandby(dice: Dice): StandbyPlan {
  return { clockRate: dice.between(1 - driftMax, 1 + driftMax), isPlanned: dice.chance(0.5) };
}

/** In half of the bouts nothing stops the standby, so that it feels all that happens to the primary. */
function drawAtStandby(dice: Dice, options: PlanOptions, setting: Setting): readonly TimedFault[] {
  const field: DrawingField = { members: 1, free: [0], disksToLose: 1 };
  return Object.values(standbyKinds).flatMap((kinds) => {
    const fitting = kinds.filter((kind) => fits(kind, options, setting));
    if (fitting.length === 0 || dice.chance(0.5)) return [];
    const kind = dice.pick(fitting);
    const fault: Fault = { kind: kind.name, ...kind.draw(dice, field), atStandby: true };
    return [{ fault, ...drawTimes(dice, options.boutMs) }];
  });
}

function fits(
  { name, needs, withEtcd }: FaultKind,
  { etcd, faults }: PlanOptions,
  setting: Setting,
): boolean {
  return (
    (needs === undefined || setting[needs] === true) &&
    (etcd === undefined || withEtcd === true) &&
    (faults === undefined || faults.includes(name))
  );
}

function drawTimes(dice: Dice, boutMs: number): Omit<TimedFault, "fault"> {
  const startMs = Math.round(dice.between(0, boutMs / 2));
  return { startMs, lastsMs: Math.round(dice.between(boutMs / 8, boutMs - startMs)) };
}

/** Undefined if this bout is an ordinary one. If only kinds that degrade were chosen, none is. */
function drawDegradedBout(
  bout: number,
  options: PlanOptions,
  setting: Setting,
): readonly TimedFault[] | undefined {
  const { members, boutMs, faults } = options;
  const dice = Dice.of(options.seed, `degraded ${bout}`);
  const kinds = otherKinds.filter((kind) => kind.degrades && fits(kind, options, setting));
  const minority = Math.floor((members - 1) / 2);
  const isDrawn = faults?.every((name) => kindNamed(name).degrades) || isDegradedBout(bout);
  if (!isDrawn || kinds.length === 0 || minority === 0) return undefined;
  const first = dice.below(members);
  return Array.from({ length: 1 + dice.below(minority) }, (_, at) => {
    const kind = dice.pick(kinds);
    const member = (first + at) % members;
    const data = kind.draw(dice, { members, free: [member], disksToLose: 0 });
    const startMs = Math.round(dice.between(boutMs / 20, boutMs / 10));
    return { fault: { kind: kind.name, ...data, member }, startMs, lastsMs: boutMs - startMs };
  });
}

/** Not left to chance, so that a short run finishes its upgrade, and rebuilds each member. Call it first in a bout. */
function drawOwed(
  bout: number,
  dice: Dice,
  field: DrawingField,
  kinds: readonly FaultKind[],
): Fault | undefined {
  const [kind, member] = [kinds[0], Math.floor(bout / 4)];
  if (kind === undefined || !isDegradedBout(bout - 1) || member >= field.members) return undefined;
  const others = field.free.splice(0, field.members, member).filter((other) => other !== member);
  const data = kind.draw(dice, field);
  field.free.push(...others);
  return data && { kind: kind.name, ...data };
}

function drawBout(bout: number, options: PlanOptions, setting: Setting): readonly TimedFault[] {
  const { members, boutMs } = options;
  const dice = Dice.of(options.seed, `bout ${bout}`);
  const owedKinds = [upgrade, wipe].filter((kind) => fits(kind, options, setting));
  const drawn = new Set<string>();
  const drawOne = (kinds: readonly FaultKind[]): Fault | undefined => {
    const fitting = kinds.filter(
      (one) => fits(one, options, setting) && !(one.isRare && drawn.has(one.name)),
    );
    if (fitting.length === 0) return undefined;
    const kind = dice.pick(fitting);
    drawn.add(kind.name);
    const data = kind.draw(dice, field);
    return data && { kind: kind.name, ...data };
  };
  const field: DrawingField = {
    members,
    free: Array.from({ length: members }, (_, at) => at),
    disksToLose: Math.floor((members - 1) / 2),
  };
  const count = faultsMin + dice.below(faultsMax - faultsMin + 1);
  const faults = Array.from({ length: count }, (_, at): readonly TimedFault[] => {
    const times = drawTimes(dice, boutMs);
    const owed = at === 0 ? drawOwed(bout, dice, field, owedKinds) : undefined;
    const stops = owed ?? (at === 0 || dice.chance(0.25) ? drawOne(stoppingKinds) : undefined);
    const fault = stops ?? drawOne(otherKinds);
    return fault === undefined ? [] : [{ fault, ...times }];
  });
  return faults.flat();
}

/** One line for the log and the report. Members are named from m1 on. */
export function describeFault(fault: Fault): string {
  const member = fault.member === undefined ? "" : `m${fault.member + 1}`;
  const details = kindNamed(fault.kind).describe?.(fault) ?? "";
  return [fault.kind, fault.atStandby ? "standby" : member, details].filter((part) => part !== "").join(" ");
}

/** The kind of cluster, by which runs are added up: "3 members, TLS, users, standby". */
export function describeCluster({ clockRates, setting, etcd, from, standby, linkDelayMs }: MixPlan): string {
  const parts = [
    `${clockRates.length} members`,
    etcd !== undefined && `${etcd} of etcd`,
    setting.selfManaged && "self-managed",
    setting.tls && "TLS",
    setting.users && "users",
    from !== undefined && `upgraded from ${from}`,
    standby && "standby",
    linkDelayMs !== undefined && `links of ${linkDelayMs} ms`,
  ];
  return parts.filter(Boolean).join(", ");
}
