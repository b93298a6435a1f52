/** Links between members that are cut, slow or lose data. */
import type { Dice } from "../../../test/support/dice.js";
import type { Route } from "../network/links.js";
import type { FaultKind } from "./kind.js";

export const cut: FaultKind<{ readonly routes: readonly Route[] }> = {
  name: "cut",
  withEtcd: true,
  draw: (dice, { members }) => ({ routes: drawRoutes(dice, members) }),
  describe: ({ routes }) => routes.map(([from, to]) => `m${from + 1}>m${to + 1}`).join(" "),
  async begin({ routes }, { environment }) {
    return environment.links.cut(routes);
  },
};

interface SlowNetwork {
  readonly delayMs: number;
  readonly jitterMs: number;
  /** The part of the data that must be sent twice. */
  readonly lossRate: number;
}

/** All links between members. */
export const slowNetwork: FaultKind<SlowNetwork> = {
  name: "slow-network",
  withEtcd: true,
  draw: (dice) => ({ delayMs: dice.below(60), jitterMs: dice.below(100), lossRate: dice.between(0, 0.2) }),
  describe: ({ delayMs, jitterMs, lossRate }) =>
    `${delayMs} to ${delayMs + jitterMs} ms, ${Math.round(100 * lossRate)} % lost`,
  async begin({ delayMs, jitterMs, lossRate }, { cluster, environment }) {
    const all = Array.from({ length: cluster.count }, (_, at) => at);
    const routes = all.flatMap((from) => cluster.others(from).map((to): Route => [from, to]));
    return environment.links.impose({ routes, cut: false, delayMs, jitterMs, lossRate });
  },
};

/** Cuts one link or one direction of it, or separates some members from the rest, in both directions or in one. */
function drawRoutes(dice: Dice, members: number): readonly Route[] {
  const order = Array.from({ length: members }, (_, at) => at);
  for (let at = members - 1; at > 0; at--) {
    const other = dice.below(at + 1);
    [order[at], order[other]] = [order[other]!, order[at]!];
  }
  const links = dice.chance(0.4)
    ? [[order[0]!, order[1]!] as const]
    : separate(order, 1 + dice.below(Math.floor(members / 2)));
  return dice.chance(0.4)
    ? links
    : links.flatMap(([from, to]): Route[] => [
        [from, to],
        [to, from],
      ]);
}

function separate(order: readonly number[], size: number): readonly Route[] {
  return order.slice(0, size).flatMap((from) => order.slice(size).map((to): Route => [from, to]));
}
