/**
 * A story of two places, told in lines. Each line says who does what, and what comes of it:
 *
 *   standby: follow
 *   first: put a 1
 *   standby: get a -> 1
 *
 * "first" and "standby" name places, and keep their names when the clusters change their roles. Without an arrow, a command must succeed. A
 * question is asked again until it has the expected answer, for some simulated seconds.
 */
import { utf8Text } from "../../../src/base/bytes.js";
import type { QuorateClient } from "../../../src/client/client.js";
import { GrpcCode, QuorateClientError } from "../../../src/client/errors.js";
import { compare, put } from "../../../src/client/operation.js";
import { optionsOf, type SimOptions } from "../options.js";
import type { SimulatedCluster } from "../places/cluster.js";
import { differenceBetween } from "../places/equal-stores.js";
import { otherPlace, type PlaceName } from "../places/line.js";
import { World } from "../places/world.js";
import { outsidePromises } from "../scheduler.js";
import { supervised } from "../supervised.js";
import { watchFrom } from "./watch-from.js";

interface Line {
  readonly who: string;
  readonly what: string;
  readonly expected: string;
}

const places: Readonly<Record<string, PlaceName>> = { first: "a", standby: "b" };
const done = "done";
/** For each line. */
const patienceMs = 20_000;
const callMs = 5_000;
/** Enough for the log of the first cluster to lose its beginning in a story of a few lines. */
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
  await outsidePromises(() => supervised(1, (error) => world.violated(error), act));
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

type Verb = (place: PlaceName, words: readonly string[]) => Promise<string | undefined>;

class Storyteller {
  constructor(readonly world: World) {}

  async act({ who, what, expected }: Line): Promise<string> {
    const { world } = this;
    const words = what.split(" ");
    if (what === "stays so for 10 s") {
      await world.pause(10e6);
      return done;
    }
    if (who === "line") return this.change(what);
    if (who === "both") return this.askUntil(expected, async () => (await differenceBetween(world)) ?? done);
    const place = places[who]!;
    const question = this.questions[words[0]!];
    if (question !== undefined) return this.askUntil(expected, () => question(place, words.slice(1)));
    const command = this.commands[words[0]!];
    if (command === undefined) throw new Error(`a story has no words for "${what}"`);
    return (await this.answerOf(() => command(place, words.slice(1)))) ?? done;
  }

  private readonly questions: Readonly<Record<string, Verb>> = {
    get: async (place, [key = ""]) => {
      const { kvs } = await this.client(place).kv.get(key, { serializable: true, timeoutMs: callMs });
      return kvs[0] === undefined ? "nothing" : utf8Text(kvs[0].value);
    },
    /** From the revision on that comes after this one. */
    watch: (place, [, revision = ""]) => watchFrom(this.world, place, Number(revision) + 1),
    is: async (place) => {
      const { role, rivals } = await this.client(place).standby.status({ timeoutMs: callMs });
      return rivals.length === 0 ? role : `${role}, and so is the other one`;
    },
    saved: async (place, [key = ""]) => {
      const saved = this.cluster(place).savedTexts();
      return saved.some((text) => text.includes(`"key":"${key}"`)) ? "yes" : "no";
    },
  };

  private readonly commands: Readonly<Record<string, Verb>> = {
    put: async (place, [key = "", value = "", , , , revision]) => {
      const { kv } = this.client(place);
      if (revision === undefined) {
        await kv.put(key, value, { timeoutMs: callMs });
        return undefined;
      }
      const txn = this.client(place)
        .txn()
        .if(compare(key, "mod", "=", Number(revision)));
      const { succeeded } = await txn.then(put(key, value)).commit({ timeoutMs: callMs });
      return succeeded ? undefined : "another revision";
    },
    fill: async (place, [count = ""]) => {
      for (let at = 0; at < Number(count); at++)
        await this.client(place).kv.put(`filled/${at % 10}`, "x".repeat(1_000));
      return undefined;
    },
    compact: async (place) => {
      const { kv } = this.client(place);
      const { header } = await kv.get("a", { timeoutMs: callMs });
      await kv.compact(header!.revision, { timeoutMs: callMs });
      return undefined;
    },
    /** The members start with the flag if they do not run. */
    follow: async (place) => {
      const cluster = this.cluster(place);
      const { urls } = this.cluster(otherPlace(place));
      if (cluster.running.length === 0) cluster.restart(urls);
      else await this.client(place).standby.begin(urls, { timeoutMs: callMs });
      return undefined;
    },
    promote: async (place, words) => {
      const afterLastWrite = words.join(" ") === "after the last write";
      await this.client(place).standby.promote({ afterLastWrite }, { timeoutMs: patienceMs });
      return undefined;
    },
    resume: async (place) => {
      await this.client(place).standby.handOver([], { timeoutMs: callMs });
      return undefined;
    },
    lose: async (place) => {
      this.cluster(place).lose();
      return undefined;
    },
    start: async (place) => {
      this.cluster(place).standbyOf = [];
      this.cluster(place).comeBack();
      return undefined;
    },
  };

  private change(what: string): string {
    const { line } = this.world;
    if (what === "cut") line.cut();
    else if (what === "heal") line.heal();
    else line.conditions.bytesPerSecond = 5_000;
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

  private cluster(place: PlaceName): SimulatedCluster {
    return this.world.clusters[place];
  }

  private client(place: PlaceName): QuorateClient {
    return this.world.client(place, this.cluster(place).urls);
  }
}
