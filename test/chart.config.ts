/** The tests of `npm run chart-test`. They run only inside the namespaces of chart/rig/cluster.sh. */
import { defineConfig } from "vitest/config";
import all from "../vitest.config.js";

export default defineConfig({
  ...all,
  test: {
    ...all.test,
    include: ["test/chart/*.check.ts"],
    // The files share the nodes, and mostly wait for DNS and the kubelets.
    poolOptions: { forks: { maxForks: 4 } },
    // Ten rollouts wait for DNS thirty times.
    testTimeout: 3_600_000,
    reporters: ["verbose"],
    expect: { poll: { ...all.test?.expect?.poll, interval: 1000 } },
  },
});
