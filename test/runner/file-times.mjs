/** A reporter for vitest that writes the seconds of each file to `--outputFile.times`. The JSON report lacks those of imports and hooks. */
import { writeFileSync } from "node:fs";
import { relative } from "node:path";

export default class FileTimes {
  onInit({ config }) {
    this.config = config;
  }

  onTestRunEnd(modules) {
    const times = modules.map((module) => {
      const { setupDuration, collectDuration, duration } = module.diagnostic();
      return [
        relative(this.config.root, module.moduleId),
        (setupDuration + collectDuration + duration) / 1000,
      ];
    });
    writeFileSync(this.config.outputFile.times, JSON.stringify(times));
  }
}
