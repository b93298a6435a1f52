/** The tests of `npm run chart-test`. They run only inside the namespaces of chart/rig/cluster.sh. */
import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";
import all from "../vitest.config.js";

export default defineConfig({
  ...all,
  test: {
    ...all.test,
    include: ["test/chart/*.check.ts"],
    // A file needs two cores to meet the target for pauses. The short form has a wider bound.
    poolOptions: {
      forks: { maxForks: process.env.QUORATE_SHORT === "true" ? 4 : Math.ceil(availableParallelism() / 2) },
    },
    // Ten rollouts wait for DNS thirty times.
    testTimeout: 3_600_000,
    reporters: ["verbose"],
    expect: { poll: { ...all.test?.expect?.poll, interval: 1000 } },
  },
});
