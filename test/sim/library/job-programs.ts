/**
 * Programs far from the members that add jobs to one work queue and work on them, and of which one leads. They stop and crash, and their
 * handlers throw and hang. Each completion writes a key with the number of its job, so a second version shows a second completion.
 */
import { outcomeOf } from "../../../cluster-test/workloads/workload.js";
import { utf8Text } from "../../../src/base/bytes.js";
import { pause } from "../../../src/base/timers.js";
import { put, type QuorateClient } from "../../../src/client/index.js";
import {
  type Holding,
  type JobContext,
  RecipeError,
  WorkQueue,
  whileLeader,
} from "../../../src/client/recipes/index.js";
import { Dice } from "../../support/dice.js";
import { clientIn, type Ground, type Programs, untilAnswered } from "./ground.js";
import { Meter } from "./meter.js";

const queueName = "queue";
const donePrefix = "done/";
const thinkUs = 400_000;
const lifeUs = 8_000_000;
const lookUs = 500_000;
/** After the faults, the queue is empty within this time. It allows for leases that expire, and for the delays of failed jobs. */
const drainUsMax = 120_000_000;
/** By then, each call has ended, and a session no longer looks for keys that appear late. */
const quietUs = 20_000_000;

export class JobPrograms implements Programs {
  /** What `add` has said about each job, by its number. */
  private readonly additions: ("done" | "failed" | "unknown")[] = [];
  /** What `complete` has said, by the text that it was to write. */
  private readonly completions = new Map<string, { readonly job: number; readonly isDone: boolean }>();
  /** The programs whose function of the leader runs, by its signal. */
  private readonly leaders = new Map<AbortSignal, string>();
  private readonly leaving = new AbortController();
  private attempts = 0;
  private isCalm = false;
  private adding: readonly Promise<void>[] = [];
  private working: readonly Promise<void>[] = [];

  constructor(
    private readonly names: readonly string[],
    private readonly ground: Ground,
  ) {}

  start(): void {
    this.adding = this.names.map((name) => this.add(name));
    this.working = this.names.map((name) => this.live(name));
  }

  stop(): void {
    this.isCalm = true;
  }

  async finish(): Promise<void> {
    const { world, broken } = this.ground;
    await Promise.all(this.adding);
    const client = clientIn("a", this.ground);
    const read = async (prefix: string) =>
      (await untilAnswered(world, () => client.kv.get(prefix, { prefix: true }))).kvs;
    const startedUs = world.scheduler.nowUs;
    while ((await read(`${queueName}/jobs/`)).length > 0 || this.leaders.size === 0) {
      if (world.scheduler.nowUs - startedUs > drainUsMax)
        return this.leaders.size === 0
          ? broken("one leader", "nobody leads")
          : broken("no lost job", "jobs still wait");
      await world.pause(lookUs);
    }
    this.leaving.abort();
    await Promise.all(this.working);
    const done = new Map<number, string>();
    for (const { key, value, version } of await read(donePrefix)) {
      if (version > 1n) broken("one completion", `${utf8Text(key)} was written ${version} times`);
      done.set(Number(utf8Text(key).slice(donePrefix.length)), utf8Text(value));
    }
    this.judge(done);
    const [left] = await read(`${queueName}/`);
    if (left !== undefined) broken("nothing left", `${utf8Text(left.key)} is still there`);
  }

  private judge(done: ReadonlyMap<number, string>): void {
    const { broken } = this.ground;
    for (const [job, addition] of this.additions.entries()) {
      if (addition === "done" && !done.has(job)) broken("no lost job", `job ${job} was never completed`);
      if (addition === "failed" && done.has(job))
        broken("true outcome", `job ${job} was refused, and completed`);
    }
    for (const [text, { job, isDone }] of this.completions)
      if (isDone !== (done.get(job) === text))
        broken("one completion", `${text} was told ${isDone}, and job ${job} has ${done.get(job)}`);
  }

  private async add(name: string): Promise<void> {
    const { world, options } = this.ground;
    const dice = Dice.of(options.seed, `jobs of ${name}`);
    const queue = new WorkQueue(clientIn(dice.pick(["a", "b"] as const), this.ground), queueName, {
      codec: Number,
    });
    while (!this.isCalm) {
      await world.pause(dice.exponential(thinkUs));
      const job = this.additions.push("unknown") - 1;
      this.additions[job] = (
        await outcomeOf(queue.add(job, { timeoutMs: dice.pick([10, 300, 5_000]) }))
      ).kind;
    }
  }

  /** Starts one process after the other. */
  private async live(name: string): Promise<void> {
    const { world, options, journal } = this.ground;
    const dice = Dice.of(options.seed, `worker ${name}`);
    const { signal: leaving } = this.leaving;
    while (!leaving.aborted) {
      const meter = new Meter(name, this.ground);
      const client = withLeaseIds(clientIn(dice.pick(["a", "b", "b"] as const), this.ground, meter), dice);
      const onError = ({ message }: Error): void => {
        meter.calls++;
        world.trace.detail(`${name}: ${message}`);
      };
      const taskOptions = { ttlSeconds: dice.pick([3, 8]), onError };
      const handler = (job: number, context: JobContext): Promise<void> => {
        meter.calls++;
        return this.handle(job, context, name, dice);
      };
      const queue = new WorkQueue(client, queueName, { codec: Number });
      const tasks = [
        ...Array.from({ length: 1 + dice.below(2) }, () => queue.work(handler, taskOptions)),
        whileLeader(client, "leader", (holding) => this.lead(holding, name), taskOptions),
      ];
      meter.calls += tasks.length;
      await pause(dice.exponential(lifeUs) / 1_000, leaving);
      if (this.isCalm) await pause(Number.POSITIVE_INFINITY, leaving);
      // A closed client sends nothing more, like a process that has crashed.
      const isCrash = !leaving.aborted && dice.chance(0.5);
      if (isCrash) await client.close();
      const stopped = Promise.all(tasks.map((task) => task.stop()));
      await (isCrash ? Promise.allSettled([stopped, ...tasks.map(({ done }) => done)]) : stopped);
      if (!leaving.aborted) continue;
      await world.pause(quietUs);
      meter.check(meter.calls * journal.changedBytes);
      meter.checkReleased(client, undefined);
    }
  }

  private async handle(
    job: number,
    { attempt, signal, complete }: JobContext,
    name: string,
    dice: Dice,
  ): Promise<void> {
    const { world } = this.ground;
    const workUs = dice.exponential(dice.chance(0.03) && !this.isCalm ? 4_000_000 : 20_000);
    if (dice.chance(0.5)) await world.pause(workUs);
    else {
      await pause(workUs / 1_000, signal);
      if (signal.aborted) return;
    }
    if (attempt < 3 && dice.chance(0.1)) throw new Error("the handler has failed");
    const [key, text] = [donePrefix + job, `attempt ${++this.attempts} by ${name}`];
    try {
      await (dice.chance(0.7) ? complete(put(key, text)) : complete((tx) => tx.put(key, text)));
      this.completions.set(text, { job, isDone: true });
    } catch (error) {
      if (error instanceof RecipeError) this.completions.set(text, { job, isDone: false });
      throw error;
    }
  }

  private async lead({ signal }: Holding, name: string): Promise<void> {
    for (const [other, otherName] of this.leaders)
      if (!other.aborted)
        this.ground.broken("one leader", `${name} leads, and ${otherName} has not been told`);
    this.leaders.set(signal, name);
    await pause(Number.POSITIVE_INFINITY, signal);
    this.leaders.delete(signal);
  }
}

/** A member would choose random ids, and the run would not repeat. */
function withLeaseIds(client: QuorateClient, dice: Dice): QuorateClient {
  const { leases } = client;
  const grant = leases.grant.bind(leases);
  leases.grant = (ttlSeconds, options) => grant(ttlSeconds, { ...options, id: dice.below(2 ** 31) + 1 });
  return client;
}
