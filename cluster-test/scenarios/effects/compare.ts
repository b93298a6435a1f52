/**
 * Sends the same random requests to quorate and to etcd, and compares all answers and then the whole state. Each request has its own
 * seed, so that a failed run can be repeated with fewer requests until none can be left out.
 */
import { inspect, isDeepStrictEqual } from "node:util";
import { type Random, seededRandom } from "../../../src/base/prng.js";
import { startAll } from "../../../test/support/cleanup.js";
import { isAtLeast, type ServerBinary } from "../../../test/support/processes/server-binary.js";
import { type Drawn, drawRequest, type Seen } from "./draw.js";
import type { Fields } from "./methods.js";
import { type Answer, Program } from "./program.js";

export interface Binaries {
  readonly ours: ServerBinary;
  readonly etcd: ServerBinary;
}

/** The seeds of the requests of a run. */
export function requestSeeds(seed: number, count: number): readonly number[] {
  const random: Random = seededRandom(seed);
  return Array.from({ length: count }, () => random.below(2 ** 32));
}

/** The first request that the programs answered differently. */
export interface Difference {
  /** How many requests were sent before. */
  readonly at: number;
  readonly request: Drawn;
  readonly ours: Answer;
  readonly etcds: Answer;
  /** The requests that changed something, or gave the difference. */
  readonly history: readonly Drawn[];
}

/** Undefined if all answers and the state at the end are equal. */
export async function findDifference(
  binaries: Binaries,
  seeds: readonly number[],
): Promise<Difference | undefined> {
  const { version } = binaries.etcd;
  const learnersMax = isAtLeast(version, 3, 6) ? 2 : 1;
  await using programs = await startAll([binaries.ours, binaries.etcd], (binary) =>
    Program.start(binary, learnersMax),
  );
  return await new Comparison(programs, version).run(seeds);
}

/** Both refuse, but we check the caller before the costly checks of a request (docs/reference/compatibility.md). */
function isCallerCheckedFirst(ours: Answer, etcds: Answer): boolean {
  return (
    /(user name is empty|permission denied|invalid auth token)$/.test(String(ours)) &&
    /(duplicate key given in txn request|given member URLs are invalid)$/.test(String(etcds))
  );
}

class Comparison {
  private seen: Seen = { revision: 1n, hasAuth: false, alarms: new Set(), learners: [] };
  private readonly history: Drawn[] = [];

  constructor(
    private readonly programs: readonly Program[],
    private readonly etcdVersion: string | undefined,
  ) {}

  async run(seeds: readonly number[]): Promise<Difference | undefined> {
    let at = 0;
    for (const seed of seeds) {
      const request = drawRequest(seededRandom(seed), this.seen);
      const difference = this.raisesSecondAlarm(request) ? undefined : await this.ask(request, at);
      at++;
      if (difference !== undefined) return difference;
    }
    return this.compareState(at);
  }

  private async ask(request: Drawn, at: number): Promise<Difference | undefined> {
    const [ours, etcds] = await Promise.all(this.programs.map((program) => program.ask(request)));
    this.history.push(request);
    const isSame = isDeepStrictEqual(ours, etcds) || isCallerCheckedFirst(ours!, etcds!);
    if (!isSame && !this.isOldAnswer(request, ours!, etcds!))
      return { at, request, ours: ours!, etcds: etcds!, history: this.history };
    if (typeof etcds !== "string") this.learn(request, etcds!);
    return undefined;
  }

  /** In etcd 3.5, the alarm NOSPACE ends the effect of CORRUPT. */
  private raisesSecondAlarm({ fields }: Drawn): boolean {
    return !isAtLeast(this.etcdVersion, 3, 6) && fields.action === 1 && this.seen.alarms.size > 0;
  }

  /** True for answers that have changed since that release, without another effect. */
  private isOldAnswer({ method, fields }: Drawn, ours: Answer, etcds: Answer): boolean {
    if (isAtLeast(this.etcdVersion, 3, 7)) return false;
    if (method === "Auth/AuthStatus" && this.seen.hasAuth) return true;
    const areRefusals = typeof ours === "string" && typeof etcds === "string";
    // A refused transaction names another of its mistakes.
    if (method === "KV/Txn" && areRefusals) return true;
    if (isAtLeast(this.etcdVersion, 3, 6)) return false;
    if (typeof ours === "string" || typeof etcds === "string") return areRefusals;
    if (method === "Auth/RoleGet") return fields.role === "root";
    if (method === "Maintenance/Alarm")
      return isDeepStrictEqual(new Set(ours.alarms as Fields[]), new Set(etcds.alarms as Fields[]));
    return method === "Maintenance/HashKV" && isDeepStrictEqual({ ...ours, hashRevision: 0n }, etcds);
  }

  private learn({ method, fields }: Drawn, { header, members }: Fields): void {
    const { revision = this.seen.revision } = (header ?? {}) as { readonly revision?: bigint };
    const hasAuth = method === "Auth/AuthEnable" || (this.seen.hasAuth && method !== "Auth/AuthDisable");
    const alarms = new Set(this.seen.alarms);
    if (fields.action === 1 && fields.alarm !== 0) alarms.add(fields.alarm as number);
    if (fields.action === 2) alarms.delete(fields.alarm as number);
    const learners = Array.isArray(members)
      ? members.filter(({ isLearner }) => isLearner).map(({ peerURLs }) => peerURLs[0])
      : this.seen.learners;
    const newest = revision > this.seen.revision ? revision : this.seen.revision;
    this.seen = { revision: newest, hasAuth, alarms, learners };
  }

  /** All that the log has built: no hash covers more than the keys. */
  private async compareState(at: number): Promise<Difference | undefined> {
    const off = {
      method: "Auth/AuthDisable",
      fields: {},
      user: this.seen.hasAuth ? "root" : undefined,
    } as const;
    const all = { key: Buffer.of(0), rangeEnd: Buffer.of(0) };
    const names = ["root", "u", "v", "r", "s"];
    const questions: readonly Omit<Drawn, "user">[] = [
      { method: "Maintenance/Alarm", fields: {} },
      { method: "Maintenance/Alarm", fields: { action: 2, memberID: 7n, alarm: 1 } },
      { method: "Maintenance/Alarm", fields: { action: 2, memberID: 7n, alarm: 2 } },
      { method: "KV/Range", fields: all },
      ...Array.from({ length: 14 }, (_, back) => {
        const revision = this.seen.revision + 1n - BigInt(back);
        return { method: "Maintenance/HashKV", fields: { revision } } as const;
      }),
      { method: "Auth/AuthStatus", fields: {} },
      { method: "Lease/LeaseLeases", fields: {} },
      ...[1n, 2n, -3n].map(
        (ID) => ({ method: "Lease/LeaseTimeToLive", fields: { ID, keys: true } }) as const,
      ),
      ...names.map((name) => ({ method: "Auth/UserGet", fields: { name } }) as const),
      ...names.map((role) => ({ method: "Auth/RoleGet", fields: { role } }) as const),
      { method: "Cluster/MemberList", fields: {} },
    ];
    for (const question of [off, ...questions.map((asked) => ({ ...asked, user: undefined }))]) {
      const difference = await this.ask(question, at);
      if (difference !== undefined) return difference;
    }
    return undefined;
  }
}

/** Leaves out requests, in ever smaller parts, as long as a difference remains. */
export async function shorten(
  binaries: Binaries,
  failing: readonly number[],
  triesMax: number,
): Promise<Difference | undefined> {
  let seeds = failing;
  let shortest: Difference | undefined;
  let part = Math.ceil(seeds.length / 2);
  for (let tries = 0, from = 0; tries < triesMax && seeds.length > 1; tries++) {
    const fewer = [...seeds.slice(0, from), ...seeds.slice(from + part)];
    const difference = await findDifference(binaries, fewer);
    if (difference !== undefined) {
      shortest = difference;
      seeds = fewer.slice(0, difference.at + 1);
    } else from += part;
    if (from < seeds.length) continue;
    if (part === 1) break;
    from = 0;
    part = Math.ceil(part / 2);
  }
  return shortest;
}

export function describeDifference({ request, ours, etcds, history }: Difference): string {
  const show = (value: unknown): string =>
    inspect(value, { depth: 20, breakLength: Number.POSITIVE_INFINITY }).replace(
      /<Buffer ([^>]*)>/g,
      (_, hex) => JSON.stringify(Buffer.from(hex.replaceAll(" ", ""), "hex").toString("latin1")),
    );
  const line = ({ method, fields, user }: Drawn): string => `  ${user ?? "-"} ${method} ${show(fields)}`;
  return [
    "after these requests:",
    ...history.slice(0, -1).slice(-40).map(line),
    "the answers differ to",
    line(request),
    `ours: ${show(ours)}`,
    `etcd: ${show(etcds)}`,
  ].join("\n");
}
