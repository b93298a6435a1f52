/** Prometheus watches members, and says which alerts fire. */

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { freePorts } from "../../../test/support/network/ports.js";
import { TestProcess } from "../../../test/support/processes/child-process.js";
import { makeTempDir, type TempDir } from "../../../test/support/temp-dir.js";
import { goTool } from "../../../test/support/tools/go-tools.js";
import type { Alert } from "./rules.js";

interface RulesAnswer {
  readonly data: {
    readonly groups: readonly {
      readonly rules: readonly {
        readonly name: string;
        readonly state: "inactive" | "pending" | "firing";
        readonly labels: Alert["labels"];
        readonly lastError?: string;
      }[];
    }[];
  };
}

const startMsMax = 60_000;
const pollMs = 250;
const stopMsMax = 5_000;

export class Prometheus implements AsyncDisposable {
  private constructor(
    private readonly process: TestProcess,
    private readonly directory: TempDir,
    private readonly url: string,
  ) {}

  /** `sites`: the endpoints of each. */
  static async start(
    job: string,
    { sites, alerts }: { readonly sites: readonly (readonly string[])[]; readonly alerts: readonly Alert[] },
  ): Promise<Prometheus> {
    const program = await goTool("prometheus");
    const directory = await makeTempDir("prometheus");
    const [port] = await freePorts(1);
    const file = (name: string): string => join(directory.path, name);
    // Prometheus reads YAML, and JSON is YAML.
    const config = {
      global: { scrape_interval: "1s", scrape_timeout: "1s", evaluation_interval: "1s" },
      rule_files: [file("rules.json")],
      scrape_configs: [
        {
          job_name: job,
          static_configs: sites.map((targets, at) => ({ targets, labels: { site: `${at}` } })),
        },
      ],
    };
    await writeFile(file("rules.json"), JSON.stringify({ groups: [{ name: "all", rules: alerts }] }));
    await writeFile(file("prometheus.json"), JSON.stringify(config));
    const address = `127.0.0.1:${port}`;
    const args = [
      `--config.file=${file("prometheus.json")}`,
      `--storage.tsdb.path=${file("data")}`,
      `--web.listen-address=${address}`,
      "--log.level=warn",
    ];
    const started = new Prometheus(
      new TestProcess(program, args, { cwd: directory.path }),
      directory,
      `http://${address}/api/v1/rules`,
    );
    await started.ready();
    return started;
  }

  /** The alerts that fire now, as "name severity". Throws if a rule cannot be evaluated. */
  async firing(): Promise<ReadonlySet<string>> {
    const { data } = (await (await fetch(this.url)).json()) as RulesAnswer;
    const rules = data.groups.flatMap((group) => group.rules);
    const failed = rules.find(({ lastError }) => lastError !== undefined && lastError !== "");
    if (failed !== undefined) throw new Error(`the rule ${failed.name} fails: ${failed.lastError}`);
    return new Set(
      rules.filter(({ state }) => state === "firing").map(({ name, labels }) => `${name} ${labels.severity}`),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process.stop(stopMsMax);
    await this.directory.remove();
  }

  private async ready(): Promise<void> {
    const deadline = Date.now() + startMsMax;
    while (true) {
      const isReady = await this.firing().then(
        () => true,
        () => false,
      );
      if (isReady) return;
      if (!this.process.running || Date.now() > deadline) {
        await this[Symbol.asyncDispose]();
        throw new Error(`Prometheus does not start:\n${this.process.stderr.tail(20)}`);
      }
      await delay(pollMs);
    }
  }
}
