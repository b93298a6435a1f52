/** Looks at one site all the time, as readers and monitoring do, and compares what it says with what the clients know. */

import { utf8Text } from "../../../src/base/bytes.js";
import { QuorateClientError } from "../../../src/client/errors.js";
import { Gaps } from "../../../src/core/mvcc/gaps.js";
import { gapsIn } from "../../../src/core/timelines/timelines.js";
import type { RangeResponse } from "../../../src/gen/etcdserver.js";
import type { StandbyStatusResponse, StoreHistory } from "../../../src/gen/quorate.js";
import { TimelineVerdict } from "../../../src/gen/timeline.js";
import { Dice } from "../../support/dice.js";
import { seconds } from "./chronicle.js";
import type { ProgramDeps } from "./clients.js";
import type { SiteName } from "./link.js";
import { keptRevisions } from "./options.js";
import { markPrefix } from "./origins.js";

const lookEveryUs = 400_000;
const timeoutMs = 1_000;
/** The clocks of all members are right to this degree, and an answer takes time. */
const slackMs = 50;

export class Observer {
  private readonly dice: Dice;
  private stopped = false;

  constructor(
    private readonly site: SiteName,
    private readonly deps: ProgramDeps,
  ) {
    this.dice = Dice.of(deps.options.seed, `observer ${site}`);
  }

  stop(): void {
    this.stopped = true;
  }

  async run(): Promise<void> {
    const { world } = this.deps;
    while (!this.stopped) {
      await world.pause(this.dice.exponential(lookEveryUs));
      try {
        const url = this.dice.pick(world.clusters[this.site].urls);
        await this.look(url);
        if (this.dice.chance(0.5)) await this.askAboutWrite(url);
        if (this.deps.options.faults.includes("retention") && this.dice.chance(0.3))
          await this.checkRetention(url);
      } catch (error) {
        if (!(error instanceof QuorateClientError)) throw error;
      }
    }
  }

  private async look(url: string): Promise<void> {
    const { kv, standby } = this.deps.world.client(this.site, [url]);
    const before = await standby.status({ timeoutMs });
    const marks = await kv.get(markPrefix, { prefix: true, serializable: true, timeoutMs });
    const after = await standby.status({ timeoutMs });
    const isSame = namesOf(before.histories) === namesOf(after.histories) && before.role === after.role;
    if (isSame) this.checkWhole(url, marks, before);
    this.checkAge(url, after);
  }

  /** Asks whether an earlier write is on the timeline, waits for it, and compares both answers with the store. */
  private async askAboutWrite(url: string): Promise<void> {
    const { world, chronicle, findings } = this.deps;
    const { kv, standby, timelines } = world.client(this.site, [url]);
    const before = await standby.status({ timeoutMs });
    const included = new Set(chronicle.expected(before.histories, Number.POSITIVE_INFINITY));
    // Lost writes are few.
    const lost = chronicle.all.filter((write) => !included.has(write));
    const write = this.dice.pick(lost.length > 0 && this.dice.chance(0.5) ? lost : chronicle.all);
    if (write === undefined) return;
    const { timeline, revision } = chronicle.positionOf(write);
    const { verdict } = await timelines.check({ timeline, revision: BigInt(revision) }, { timeoutMs });
    const isConfirmed = await standby.wait(revision, { timeoutMs }).then(
      () => true,
      (error: unknown) => (error instanceof QuorateClientError ? false : Promise.reject(error)),
    );
    const isThere = (await kv.get(`${markPrefix}${write.tag}`, { timeoutMs })).kvs.length > 0;
    const after = await standby.status({ timeoutMs });
    if (namesOf(before.histories) !== namesOf(after.histories) || before.role !== after.role) return;
    const about = `${write.tag} of revision ${revision}, which it ${isThere ? "has" : "lacks"}`;
    if (isConfirmed && !isThere) findings.add("lost wait", `${url} confirms ${about}`);
    if (verdict === (isThere ? TimelineVerdict.DIVERGED : TimelineVerdict.INCLUDED))
      findings.add("timeline", `${url} says ${TimelineVerdict[verdict]} of ${about}`);
  }

  /** Each write leaves one mark. */
  private async checkRetention(url: string): Promise<void> {
    const { world, chronicle, findings } = this.deps;
    const { kv, standby, maintenance } = world.client(this.site, [url]);
    const before = await standby.status({ timeoutMs });
    const { compactRevision } = await maintenance.hashKv(0, { timeoutMs });
    const { kvs } = await kv.get(markPrefix, { prefix: true, keysOnly: true, timeoutMs });
    const after = await standby.status({ timeoutMs });
    if (namesOf(before.histories) !== namesOf(after.histories)) return;
    const byOperator = [...chronicle.compactions].map((asked) => meantRevision(asked, after.histories));
    if (compactRevision <= 0n || byOperator.includes(Number(compactRevision))) return;
    const kept = kvs.filter(({ modRevision }) => modRevision > compactRevision).length;
    if (kept < keptRevisions)
      findings.add("retention", `${url} has kept ${kept} writes after ${compactRevision}`);
  }

  private checkWhole(
    url: string,
    { kvs, header }: RangeResponse,
    { histories: timelines, role }: StandbyStatusResponse,
  ): void {
    const { chronicle, findings } = this.deps;
    const revision = Number(header!.revision);
    if (role === "standby" && timelines.length === 0) {
      findings.add("whole reads", `${url} has no store yet, and answers with ${kvs.length} keys`);
      return;
    }
    const expected = chronicle.expected(timelines, revision);
    const found = new Map(
      kvs.map(({ key, modRevision }) => [utf8Text(key).slice(markPrefix.length), Number(modRevision)]),
    );
    const missing = expected.find((write) => found.get(write.tag) !== write.revision);
    if (missing === undefined) return;
    const text = `${url} shows ${kvs.length} writes at revision ${revision}, and not ${missing.tag} of revision ${missing.revision}`;
    findings.add("whole reads", text);
  }

  private checkAge(url: string, status: StandbyStatusResponse): void {
    const { chronicle, findings, world } = this.deps;
    // One without a store has nothing to show, and its age is the wait for it.
    if (status.role !== "standby" || status.histories.length === 0) return;
    const revision = Number(status.header!.revision);
    const hasUntilMs = world.nowMs - Number(status.ageMs) - slackMs;
    const written = chronicle.expected(status.histories.slice(-1), Number.POSITIVE_INFINITY);
    const missing = written.find((write) => write.revision > revision && write.atMs < hasUntilMs);
    if (missing === undefined) return;
    const text = `${url} is at revision ${revision} and says that it is ${status.ageMs} ms old, but ${missing.tag} of revision ${missing.revision} was acknowledged at ${seconds(missing.atMs)}`;
    findings.add("age", text);
  }
}

/** "The revision minus 10" may be in a gap, and then means that many writes back. */
function meantRevision(asked: number, timelines: readonly StoreHistory[]): number {
  const gaps = new Gaps(gapsIn(timelines));
  const gap = gaps.around(asked);
  return gap === undefined ? asked : gaps.writesBack(gap.next, gap.next - asked);
}

function namesOf(timelines: readonly StoreHistory[]): string {
  return timelines.map(({ id }) => id).join();
}
