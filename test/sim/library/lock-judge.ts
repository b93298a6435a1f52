/** Runs the programs with locks, and judges their locks, elections and sessions from beside the members. */
import { checkSightings, checkSuccessors } from "../../../cluster-test/workloads/elections.js";
import { checkHolds } from "../../../cluster-test/workloads/locks.js";
import { utf8Text } from "../../../src/base/bytes.js";
import { type QuorateClient, WatchCanceledError, type Watcher } from "../../../src/client/index.js";
import { Gaps } from "../../../src/core/mvcc/gaps.js";
import { gapsIn } from "../../../src/core/timelines/timelines.js";
import { clientIn, type Ground, type Programs, untilAnswered } from "./ground.js";
import { burstName, LockProgram, queueNames, sessionPrefix } from "./lock-program.js";

/** A program that has ended all its calls has left the queue after this time, or as soon as its cleaning gets an answer. */
const leaveUsMax = 15_000_000;
/** By then, a session no longer looks for keys that appear late. */
const quietUs = 20_000_000;
const lookUs = 500_000;

export class LockJudge implements Programs {
  private readonly client: QuorateClient;
  private readonly programs: readonly LockProgram[];
  private sessions: Watcher | undefined;
  private isOver = false;

  constructor(
    names: readonly string[],
    private readonly ground: Ground,
  ) {
    this.client = clientIn("a", ground);
    this.programs = names.map((name) => new LockProgram(name, ground));
  }

  start(): void {
    for (const program of this.programs) void program.run();
    void this.watchSessions();
  }

  stop(): void {
    for (const program of this.programs) program.stop();
  }

  /** When the key of a lease vanishes, its program must know that the lease is lost. */
  private async watchSessions(): Promise<void> {
    while (!this.isOver) {
      this.sessions = this.client.watch(sessionPrefix, { prefix: true, without: "put" });
      try {
        for await (const { events } of this.sessions)
          for (const { kv } of events) this.ended(utf8Text(kv.key));
      } catch (error) {
        if (!(error instanceof WatchCanceledError)) throw error;
      }
    }
  }

  private ended(key: string): void {
    const program = this.programs.find(({ sessions }) => sessions.has(key));
    if (program?.sessions.get(key)?.lost.aborted !== false) return;
    const text = `the store has ended the lease of ${key}, and ${program.name} still relies on it`;
    this.ground.broken("lease", text);
  }

  /** All faults are over, and no program wants a lock any more. */
  async finish(): Promise<void> {
    const lost = await this.lostRevisions();
    for (const name of queueNames) {
      // The manual allows a second holder only beside one whose key a failover has lost.
      const all = this.programs.flatMap(({ holds }) => holds[name]);
      const [breach] = checkHolds(all.filter(({ fence }) => !lost.has(Number(fence))));
      if (breach !== undefined) this.ground.broken("one holder", breach.what);
      await this.waitUntilFree(name);
    }
    await this.waitUntilFree(burstName);
    const leads = this.programs.flatMap(({ holds }) => holds.election);
    const sightings = this.programs.flatMap(({ sightings }) => sightings);
    const [breach] = [...checkSightings(sightings), ...checkSuccessors(leads, sightings)];
    // After a failover, an observer sees an earlier leader again.
    if (breach !== undefined && lost.isEmpty) this.ground.broken("leaders in order", breach.what);
    await this.ground.world.pause(quietUs);
    for (const program of this.programs) program.finish(this.ground.journal.changedBytes);
    this.isOver = true;
    this.sessions?.close();
  }

  private async lostRevisions(): Promise<Gaps> {
    const { world, options } = this.ground;
    if (!options.faults.includes("failover")) return new Gaps();
    // By now, one site follows the other, and both have the same timelines.
    const { standby } = world.client("a", world.clusters.a.urls);
    const { histories } = await untilAnswered(world, () => standby.status());
    return new Gaps(gapsIn(histories));
  }

  private async waitUntilFree(name: string): Promise<void> {
    const { world, broken } = this.ground;
    const startedUs = world.scheduler.nowUs;
    for (;;) {
      const { kvs } = await untilAnswered(world, () => this.client.kv.get(`${name}/`, { prefix: true }));
      const [left] = kvs;
      if (left === undefined) return;
      if (world.scheduler.nowUs - startedUs > leaveUsMax)
        return broken("given up", `nobody wants it, but ${utf8Text(left.key)} is still there`);
      await world.pause(lookUs);
    }
  }
}
