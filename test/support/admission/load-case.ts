/**
 * The clients and conditions that a seed draws, for the simulator and for real processes. Rates are parts of the capacity, which is the
 * number of such calls that the cluster serves in a second under `usualConditions`.
 */
import { Dice } from "../dice.js";

/** "list" is a serializable read of many keys. "connect" opens a connection for one such read of a single key. */
type CallKind = "put" | "get" | "list" | "connect";

export type Pace =
  /** Calls arrive as a Poisson process, at this part of the capacity. */
  | { readonly kind: "open"; readonly part: number }
  /** Each caller waits for its answer. */
  | { readonly kind: "closed"; readonly callers: number }
  /** All calls start at once, as many as the cluster serves in this time. */
  | { readonly kind: "burst"; readonly workMs: number };

/** Each client has a host of its own. */
export interface ClientPlan {
  readonly kind: CallKind;
  readonly valueBytes: number;
  readonly deadlineMs: number | undefined;
  readonly pace: Pace;
  readonly fromMs: number;
  /** The member of each connection. Member 0 leads at the start. */
  readonly members: readonly number[];
}

export interface Conditions {
  /** All work takes so many times as long. */
  readonly cpuSlowdown: number;
  readonly syncMs: number;
  /** One sync in `stallEvery` takes this much longer. */
  readonly stallMs: number;
  /** The members whose disks have `syncMs` and `stallMs`. */
  readonly disksOf: readonly number[];
  /** Between members, in each direction. */
  readonly distanceMs: number;
  /** Of the links to each member. Undefined: no limit. Members take a link with less than 100 kB a second for broken. */
  readonly linkBytesPerSecond: number | undefined;
}

export interface LoadCase {
  readonly seed: number;
  readonly clients: readonly ClientPlan[];
  readonly before: Conditions;
  readonly changeMs: number;
  readonly after: Conditions;
}

/** No call starts later. */
export const loadMs = 6_000;
export const stallEvery = 5;
const all = [0, 1, 2];

export const usualConditions: Conditions = {
  cpuSlowdown: 1,
  syncMs: 1,
  stallMs: 0,
  disksOf: all,
  distanceMs: 0,
  linkBytesPerSecond: undefined,
};

/** Every case has this client, which asks for little. */
const bystander: ClientPlan = {
  kind: "put",
  valueBytes: 100,
  deadlineMs: 2_000,
  pace: { kind: "open", part: 0.07 },
  fromMs: 0,
  members: all,
};

export function loadCaseOf(seed: number): LoadCase {
  const dice = Dice.of(seed, "load case");
  const clients = Array.from({ length: 1 + dice.below(3) }, () => drawClient(dice));
  const before = dice.chance(0.6) ? usualConditions : drawConditions(dice);
  const after = dice.pick([before, usualConditions, drawConditions(dice), drawConditions(dice)]);
  // A patient one lets a cluster without rules serve a long backlog.
  const first = { ...bystander, deadlineMs: dice.pick([bystander.deadlineMs, 30_000]) };
  return { seed, clients: [first, ...clients], before, changeMs: 1_000 + dice.below(loadMs / 2), after };
}

function drawClient(dice: Dice): ClientPlan {
  const kind = dice.pick<CallKind>(["put", "put", "put", "put", "get", "list", "connect"]);
  const paces: readonly Pace[] = [
    { kind: "open", part: dice.pick([0.1, 0.3, 0.6]) },
    { kind: "open", part: dice.pick([0.3, 0.6, 2]) },
    { kind: "closed", callers: dice.pick(kind === "put" ? [1, 10, 50] : [1, 4]) },
    { kind: "burst", workMs: dice.pick([500, 2_000, 6_000]) },
  ];
  const places = dice.pick([all, all, [0], [1]]);
  return {
    kind,
    valueBytes: kind === "put" ? dice.pick([100, 100, 4_000, 32_000]) : 0,
    deadlineMs: dice.pick([1_000, 2_000, 5_000, 30_000, 30_000, undefined]),
    pace: dice.pick(paces),
    fromMs: dice.pick([0, dice.below(loadMs / 2)]),
    members: Array.from({ length: dice.pick([1, 3, 12]) }, (_, at) => places[at % places.length]!),
  };
}

/** Most cases differ from the usual conditions in one respect, because a second one can hide its effect. */
function drawConditions(dice: Dice): Conditions {
  const disksOf = dice.pick([all, all, [0], [1, 2]]);
  const changes: readonly Partial<Conditions>[] = [
    { cpuSlowdown: dice.pick([2, 4]) },
    { syncMs: dice.pick([20, 100, 300]), disksOf },
    { stallMs: dice.pick([100, 400]), disksOf },
    { distanceMs: dice.pick([10, 40, 100]) },
    { linkBytesPerSecond: dice.pick([200_000, 800_000]) },
  ];
  return { ...usualConditions, ...dice.pick(changes), ...(dice.chance(0.25) && dice.pick(changes)) };
}

export function describeCase({ clients, before, changeMs, after }: LoadCase): string {
  const differences = (conditions: Conditions): string =>
    Object.entries(conditions)
      .filter(([name, value]) => String(value) !== String(usualConditions[name as keyof Conditions]))
      .map(([name, value]) => `${name} ${value}`)
      .join(", ") || "usual conditions";
  const lines = clients.map(
    ({ kind, valueBytes, deadlineMs, pace, fromMs, members }, at) =>
      `client ${at}: ${kind} of ${valueBytes} bytes, ${Object.values(pace).join(" ")}, deadline ${deadlineMs ?? "none"}, ` +
      `from ${fromMs} ms, ${members.length} connections to ${[...new Set(members)]}`,
  );
  return [`${differences(before)}; from ${changeMs} ms: ${differences(after)}`, ...lines].join("\n");
}
