/**
 * A story of two sites, told in lines. Each line says who does what, and what comes of it:
 *
 *   standby: follow
 *   first: put a 1
 *   standby: get a -> 1
 *
 * "first" and "standby" name sites, and keep their names when the clusters change their roles. Without an arrow, a command must succeed. A
 * question is asked again until it has the expected answer, for some simulated seconds.
 */
import { utf8Text } from "../../../src/base/bytes.js";
import type { QuorateClient } from "../../../src/client/client.js";
import { GrpcCode, QuorateClientError } from "../../../src/client/errors.js";
import { compare, put } from "../../../src/client/services/operation.js";
import { optionsOf, type SimOptions } from "../options.js";
import { outsidePromises } from "../scheduler.js";
import type { SimulatedCluster } from "../sites/cluster.js";
import { differenceBetween } from "../sites/equal-stores.js";
import { otherSite, type SiteName } from "../sites/link.js";
import { World } from "../sites/world.js";
import { watchFrom } from "./watch-from.js";

interface Line {
  readonly who: string;
  readonly what: string;
  readonly expected: string;
}

const sites: Readonly<Record<string, SiteName>> = { first: "a", standby: "b" };
const done = "done";
/** For each line. */
const patienceMs = 20_000;
const callMs = 5_000;
/** Enough for the log of the primary to lose its beginning in a story of a few lines. */
const shortLog = { snapshotCount: 20, catchUpEntries: 5 };

/** Returns the lines up to the first one that came out otherwise, with what came of it. So a story that holds comes back as it is. */
export async function play(text: string, { verbose }: Pick<SimOptions, "verbose">): Promise<string> {
  const options = { ...optionsOf(1), faults: new Set<never>(), members: 3, verbose, ...shortLog };
  const world = new World({ a: options, b: options });
  const told: string[] = [];
  let isOver = false;
  const act = (): void => {
    world.clusters.a.start();
    world.scheduler.after(1e6, undefined, () => {
      void tell(new Storyteller(world), text, told).finally(() => {
        isOver = true;
      });
    });
    world.until(() => isOver, 600e6);
  };
  await outsidePromises(() => world.supervise(act));
  if (verbose) told.unshift(...world.trace.last(Number.POSITIVE_INFINITY));
  if (world.violation !== undefined) told.push(world.violation.message);
  return told.join("\n");
}

async function tell(teller: Storyteller, text: string, told: string[]): Promise<void> {
  for (const line of text.split("\n")) {
    const [, who, what, expected = done] = /^(\w+): (.*?)(?: -> (.*))?$/.exec(line) ?? [];
    if (who === undefined || what === undefined) {
      told.push(line);
      continue;
    }
    teller.world.trace.event(line);
    const answer = await teller.act({ who, what, expected });
    told.push(answer === expected ? line : `${who}: ${what} -> ${answer}`);
    if (answer !== expected) return;
  }
}

type Verb = (site: SiteName, words: readonly string[]) => Promise<string | undefined>;

class Storyteller {
  constructor(readonly world: World) {}

  async act({ who, what, expected }: Line): Promise<string> {
    const { world } = this;
    const words = what.split(" ");
    if (what === "stays so for 10 s") {
      await world.pause(10e6);
      return done;
    }
    if (who === "link") return this.change(what);
    if (who === "both") return this.askUntil(expected, async () => (await differenceBetween(world)) ?? done);
    const site = sites[who]!;
    const question = this.questions[words[0]!];
    if (question !== undefined) return this.askUntil(expected, () => question(site, words.slice(1)));
    const command = this.commands[words[0]!];
    if (command === undefined) throw new Error(`a story has no words for "${what}"`);
    return (await this.answerOf(() => command(site, words.slice(1)))) ?? done;
  }

  private readonly questions: Readonly<Record<string, Verb>> = {
    get: async (site, [key = ""]) => {
      const { kvs } = await this.client(site).kv.get(key, { serializable: true, timeoutMs: callMs });
      return kvs[0] === undefined ? "nothing" : utf8Text(kvs[0].value);
    },
    /** From the revision on that comes after this one. */
    watch: (site, [, revision = ""]) => watchFrom(this.world, site, Number(revision) + 1),
    is: async (site) => {
      const { role, rivals } = await this.client(site).standby.status({ timeoutMs: callMs });
      return rivals.length === 0 ? role : `${role}, and so is the other one`;
    },
    saved: async (site, [key = ""]) => {
      const saved = this.cluster(site).savedTexts();
      return saved.some((text) => text.includes(`"key":"${key}"`)) ? "yes" : "no";
    },
  };

  private readonly commands: Readonly<Record<string, Verb>> = {
    put: async (site, [key = "", value = "", , , , revision]) => {
      const { kv } = this.client(site);
      if (revision === undefined) {
        await kv.put(key, value, { timeoutMs: callMs });
        return undefined;
      }
      const txn = this.client(site)
        .txn()
        .if(compare(key, "mod", "=", Number(revision)));
      const { succeeded } = await txn.then(put(key, value)).commit({ timeoutMs: callMs });
      return succeeded ? undefined : "another revision";
    },
    fill: async (site, [count = ""]) => {
      for (let at = 0; at < Number(count); at++)
        await this.client(site).kv.put(`filled/${at % 10}`, "x".repeat(1_000));
      return undefined;
    },
    compact: async (site) => {
      const { kv } = this.client(site);
      const { header } = await kv.get("a", { timeoutMs: callMs });
      await kv.compact(header!.revision, { timeoutMs: callMs });
      return undefined;
    },
    /** The members start with the flag if they do not run. */
    follow: async (site) => {
      const cluster = this.cluster(site);
      const { urls } = this.cluster(otherSite(site));
      if (cluster.running.length === 0) cluster.restart(urls);
      else await this.client(site).standby.begin(urls, { timeoutMs: callMs });
      return undefined;
    },
    promote: async (site, words) => {
      const afterLastWrite = words.join(" ") === "after the last write";
      await this.client(site).standby.promote({ afterLastWrite }, { timeoutMs: patienceMs });
      return undefined;
    },
    resume: async (site) => {
      await this.client(site).standby.handOver([], { timeoutMs: callMs });
      return undefined;
    },
    lose: async (site) => {
      this.cluster(site).lose();
      return undefined;
    },
    start: async (site) => {
      this.cluster(site).standbyOf = [];
      this.cluster(site).comeBack();
      return undefined;
    },
  };

  private change(what: string): string {
    const { link } = this.world;
    if (what === "cut") link.cut();
    else if (what === "heal") link.heal();
    else link.conditions.bytesPerSecond = 5_000;
    return done;
  }

  private async askUntil(expected: string, ask: () => Promise<string | undefined>): Promise<string> {
    const { world } = this;
    const untilMs = world.nowMs + patienceMs;
    for (;;) {
      const answer = (await this.answerOf(ask)) ?? done;
      if (answer === expected || world.nowMs > untilMs) return answer;
      await world.pause(100_000);
    }
  }

  /** Members that have just started are asked again. */
  private async answerOf(ask: () => Promise<string | undefined>): Promise<string | undefined> {
    const { world } = this;
    const untilMs = world.nowMs + patienceMs;
    for (;;) {
      try {
        return await ask();
      } catch (error) {
        if (!(error instanceof QuorateClientError)) throw error;
        if (error.code !== GrpcCode.Unavailable) return "refused";
        if (world.nowMs > untilMs) return `no answer: ${error.message}`;
        await world.pause(100_000);
      }
    }
  }

  private cluster(site: SiteName): SimulatedCluster {
    return this.world.clusters[site];
  }

  private client(site: SiteName): QuorateClient {
    return this.world.client(site, this.cluster(site).urls);
  }
}
