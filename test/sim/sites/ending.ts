/** The checks after all faults have ended: one cluster accepts the writes, the other one follows it, and both have the same store. */

import { utf8Text } from "../../../src/base/bytes.js";
import { QuorateClientError } from "../../../src/client/errors.js";
import type { RangeResponse } from "../../../src/gen/etcdserver.js";
import type { StandbyStatusResponse } from "../../../src/gen/quorate.js";
import { seconds } from "./chronicle.js";
import type { ProgramDeps } from "./clients.js";
import { differenceBetween } from "./equal-stores.js";
import { otherSite, type SiteName } from "./link.js";
import type { Operator } from "./operator.js";
import { markPrefix } from "./origins.js";
import type { Restores } from "./restores.js";

const recoveryMs = 40_000;
const equalMs = 5_000;
/** Clusters ask each other every 5 s. */
const noticeMs = 12_000;

export class SitesEnding {
  constructor(
    private readonly deps: ProgramDeps & { readonly operator: Operator; readonly restores: Restores },
  ) {}

  async run(): Promise<void> {
    const { world, operator, findings, options, restores } = this.deps;
    await this.checkRivals();
    await operator.settle();
    const { active } = operator;
    const untilMs = world.nowMs + recoveryMs;
    let state = "nobody answers";
    while (world.nowMs < untilMs) {
      await world.pause(500_000);
      const first = await operator.status(active);
      const standby = await operator.status(otherSite(active));
      state = `${active} is ${describe(first)}, ${otherSite(active)} is ${describe(standby)}`;
      // A restart during the resync ends the effect of `standby follow`.
      if (standby?.waits) await operator.askToFollow(otherSite(active), active);
      const isEqual = first?.header?.revision === standby?.header?.revision;
      if (first?.role === "active" && standby?.role === "standby" && isEqual && standby.problem === "") {
        const difference = await this.lastDifference();
        if (difference !== undefined) findings.add("hashes", difference);
        await this.checkGivenUp(active);
        if (options.faults.includes("backups")) await restores.checkBackups(active);
        return;
      }
    }
    findings.add("way back", state);
  }

  /** Before anybody chooses, both clusters must have noticed that the other one accepts writes, too. */
  private async checkRivals(): Promise<void> {
    const { world, operator, findings } = this.deps;
    const untilMs = world.nowMs + noticeMs;
    for (;;) {
      const seen = [await operator.status("a"), await operator.status("b")];
      if (seen.some((status) => status?.role !== "active")) {
        // Members may still be starting.
        if (world.nowMs > untilMs || seen.every((status) => status !== undefined)) return;
      } else if (seen.every((status) => status!.rivals.length > 0)) return;
      else if (world.nowMs > untilMs) {
        const silent = seen[0]!.rivals.length === 0 ? "a" : "b";
        findings.add("two active", `${silent} does not say that the other cluster accepts writes, too`);
        return;
      }
      await world.pause(500_000);
    }
  }

  /** A compaction may still be on its way. */
  private async lastDifference(): Promise<string | undefined> {
    const { world } = this.deps;
    const untilMs = world.nowMs + equalMs;
    for (;;) {
      const difference = await differenceBetween(world);
      if (difference === undefined || world.nowMs > untilMs) return difference;
      await world.pause(500_000);
    }
  }

  /** A primary is fenced for a moment after a start. */
  private async marksAt(site: SiteName): Promise<RangeResponse> {
    const { world } = this.deps;
    const { kv } = world.client(site, world.clusters[site].urls);
    for (const untilMs = world.nowMs + equalMs; ; await world.pause(500_000)) {
      try {
        return await kv.get(markPrefix, { prefix: true });
      } catch (error) {
        if (!(error instanceof QuorateClientError) || world.nowMs > untilMs) throw error;
      }
    }
  }

  /** A write that is not there must be in a file of a member. */
  private async checkGivenUp(active: SiteName): Promise<void> {
    const { world, chronicle, findings } = this.deps;
    const { kvs } = await this.marksAt(active);
    const found = new Set(kvs.map(({ key }) => utf8Text(key).slice(markPrefix.length)));
    const missing = chronicle.all.filter(({ tag, sentMs }) => !found.has(tag) && sentMs > chronicle.wipedMs);
    if (missing.length === 0) return;
    const saved = [world.clusters.a, world.clusters.b].flatMap((cluster) => cluster.savedTexts());
    const dropped = missing.filter(({ tag }) => !saved.some((text) => text.includes(`${markPrefix}${tag}`)));
    const [one] = dropped;
    if (one === undefined) return;
    const text = `${dropped.length} acknowledged writes are nowhere, such as ${one.tag} of revision ${one.revision}, acknowledged at ${seconds(one.atMs)}`;
    findings.add("given up", text);
  }
}

function describe(status: StandbyStatusResponse | undefined): string {
  if (status === undefined) return "silent";
  const { role, header, problem } = status;
  return `${role} at revision ${header?.revision}${problem === "" ? "" : ` (${problem})`}`;
}
