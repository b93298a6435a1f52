/** `npm run cluster-test -- effects`: random requests have the same effects as in etcd. */
import { type EtcdRelease, etcdOf, etcdReleases } from "../../../test/support/tools/go-tools.js";
import { required } from "../../cluster/prerequisites.js";
import type { Scenario } from "../scenario.js";
import { type Binaries, describeDifference, findDifference, requestSeeds, shorten } from "./compare.js";

export interface EffectsOptions {
  readonly seed: number;
  /** Requests that are sent to both programs. */
  readonly requests: number;
  /** Runs after a failure that look for a shorter list of requests. */
  readonly shorterTries: number;
}

/** Throws an error with the seed and a short list of requests if an answer or the state at the end differs. */
export async function compareEffects(
  binaries: Binaries,
  { seed, requests, shorterTries }: EffectsOptions,
): Promise<void> {
  const seeds = requestSeeds(seed, requests);
  const found = await findDifference(binaries, seeds);
  if (found === undefined) return;
  const shortest = await shorten(binaries, seeds.slice(0, found.at + 1), shorterTries);
  throw new Error(`with seed ${seed}, ${describeDifference(shortest ?? found)}`);
}

const requestsPerRound = 2_000;

export const effects: Scenario = {
  name: "effects",
  about:
    "random requests of all kinds, drawn from --seed, have the same answers and the same state in etcd 3.5, 3.6 and 3.7",
  run: async ({ binary, rounds = 20, seed = Date.now() % 1_000_000_000, log }) => {
    for (const release of Object.keys(etcdReleases) as EtcdRelease[]) {
      const etcd = required(await etcdOf(release));
      for (let round = 0; round < rounds; round++) {
        log(`etcd ${release}, seed ${seed + round}`);
        const options = { seed: seed + round, requests: requestsPerRound, shorterTries: 100 };
        await compareEffects({ ours: binary, etcd }, options);
      }
    }
    return { rounds, requests: rounds * requestsPerRound };
  },
};
