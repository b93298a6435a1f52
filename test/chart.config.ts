/** The tests of `npm run chart-test`. They run only inside the namespaces of chart/rig/isolate.ts. */
import { defineConfig } from "vitest/config";
import all from "../vitest.config.js";

export default defineConfig({
  ...all,
  test: {
    ...all.test,
    include: ["test/chart/*.check.ts"],
    fileParallelism: false,
    reporters: ["verbose"],
    expect: { poll: { ...all.test?.expect?.poll, interval: 500 } },
  },
});
