/** The tests of `npm run chart-test`. They run only inside the namespaces of chart/rig/cluster.sh. */
import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";
import all from "../../vitest.config.js";

/** A file needs two cores to meet the target for pauses. The short form has a wider bound. */
const forks = process.env.QUORATE_SHORT === "true" ? 4 : Math.ceil(availableParallelism() / 2);

export default defineConfig({
  ...all,
  test: {
    ...all.test,
    include: ["test/packaging/chart/*.check.ts"],
    // Without the minimum, the pool shrinks as files end, although others still wait.
    poolOptions: { forks: { minForks: forks, maxForks: forks } },
    // Ten rollouts wait for DNS thirty times.
    testTimeout: 3_600_000,
    reporters: ["verbose"],
    expect: { poll: { ...all.test?.expect?.poll, interval: 1000 } },
  },
});
