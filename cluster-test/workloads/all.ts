/** The workloads of a mixed run. */
import type { QuorateClient } from "../../src/client/index.js";
import { deferred } from "../../test/support/cleanup.js";
import { type Access, isPlain } from "../../test/support/clients/access.js";
import { GoClients } from "../clients/go-client.js";
import { JsonKvClient } from "../clients/json-client.js";
import { type KvClient, OwnKvClient } from "../clients/kv-client.js";
import type { Compactions } from "../faults/kinds/kind.js";
import type { HistorySink } from "../reports/history-file.js";
import type { Judged } from "../scenarios/judged.js";
import { Appends } from "./appends.js";
import { Bank } from "./bank.js";
import { Chapters, type CheckedWorkload } from "./chapters.js";
import { Copies } from "./copies.js";
import { Elections } from "./elections.js";
import { FreshReads } from "./fresh-reads.js";
import { Leases } from "./leases.js";
import { Locks } from "./locks.js";
import { RebootSlots } from "./reboot-slots.js";
import { Registers } from "./registers.js";
import { Seams } from "./seams.js";
import { ServiceNames } from "./service-names.js";
import { Sets } from "./sets.js";
import { UniqueIds } from "./unique-ids.js";
import { Watches } from "./watches.js";
import { connectTo, ofOneMember, type Workload } from "./workload.js";

/** Long enough for several bouts of faults, and short enough that the history of all workloads stays small. */
const chapterMsDefault = 120_000;

interface Tools {
  readonly access: Access;
  readonly compactions: Compactions;
  /** Undefined if Go is not installed. */
  readonly go: GoClients | undefined;
  /** Opens client `at` of a workload. */
  own(at: number): QuorateClient;
  /** A third of the clients is of each kind, and each member has all kinds. */
  any(at: number): KvClient;
}

const kinds: Readonly<Record<string, (prefix: string, tools: Tools) => Workload>> = {
  appends: (prefix, { any }) => new Appends(prefix, any),
  registers: (prefix, { any }) => new Registers(prefix, any),
  sets: (prefix, { any }) => new Sets(prefix, any),
  bank: (prefix, { any }) => new Bank(prefix, any),
  watches: (prefix, tools) => new Watches(prefix, tools),
  seams: (prefix, { own }) => new Seams(prefix, own),
  reads: (prefix, { access }) => new FreshReads(prefix, access),
  copies: (prefix, { access, own }) => new Copies(prefix, access.endpoints.length, own),
  ids: (prefix, { own }) => new UniqueIds(prefix, own),
  leases: (prefix, { own }) => new Leases(prefix, own),
  locks: (prefix, { own }) => new Locks(prefix, own),
  elections: (prefix, { own }) => new Elections(prefix, own),
  services: (prefix, { own }) => new ServiceNames(prefix, own),
};
/** FleetLock has no users, and its machines no certificates. */
const plainKinds: typeof kinds = { reboots: (prefix, { access }) => new RebootSlots(prefix, access) };

/** Each has keys that begin with its name and a slash. */
export const workloadNames: readonly string[] = Object.keys(kinds);

export interface WorkloadsOptions {
  /** Undefined: all that the cluster can have. */
  readonly names?: readonly string[];
  readonly chapterMs?: number;
  /** Undefined: nobody compacts what the workloads write. */
  readonly compactions?: Compactions;
  /** Undefined: the operations are forgotten when they were checked. */
  readonly history?: HistorySink;
  /** More workloads, by their names. */
  readonly more?: Readonly<Record<string, () => Workload>>;
}

export class Workloads {
  private constructor(
    private readonly chapters: readonly Chapters[],
    /** Undefined if Go is not installed. */
    readonly go: GoClients | undefined,
  ) {}

  /** `accessOf` returns how the clients of a workload reach the cluster. */
  static async start(
    accessOf: (name: string) => Access,
    {
      names,
      chapterMs = chapterMsDefault,
      compactions = { before: 0 },
      history = { note: () => {} },
      more = {},
    }: WorkloadsOptions = {},
  ): Promise<Workloads> {
    const go = await GoClients.start();
    const isPlainCluster = isPlain(accessOf(workloadNames[0]!));
    const all = Object.entries({ ...kinds, ...(isPlainCluster ? plainKinds : {}), ...more });
    const chapters = all
      .filter(([name]) => names === undefined || names.includes(name))
      .map(([name, begin]) => {
        const access = accessOf(name);
        const tools = { ...toolsFor(access, go), compactions };
        return new Chapters({ name, access, chapterMs, history, begin: (prefix) => begin(prefix, tools) });
      });
    return new Workloads(chapters, go);
  }

  /** True if a chapter that is over has broken a promise. */
  get isBroken(): boolean {
    return this.chapters.some((chapter) => chapter.isBroken);
  }

  /** The answered operations of each workload. `checked`: the result of `finish`. */
  judgedOf(checked: readonly CheckedWorkload[]): Judged {
    return {
      ...Object.fromEntries(checked.map(({ name, timeline }) => [name, timeline.answered])),
      ...(this.go === undefined && { clientv3: { missing: "go is not in PATH" } }),
    };
  }

  /** Resolves when all clients have ended. */
  async stop(): Promise<void> {
    await Promise.all(this.chapters.map((chapter) => chapter.stop()));
  }

  /** Call it after `stop`. Without a client, the checkers cannot read the last state. */
  async finish(client: QuorateClient | undefined): Promise<readonly CheckedWorkload[]> {
    await using _go = deferred(() => this.go?.stop());
    return await Promise.all(this.chapters.map((chapter) => chapter.finish(client)));
  }
}

function toolsFor(access: Access, go: GoClients | undefined): Omit<Tools, "compactions"> {
  const own = (at: number): QuorateClient => connectTo(ofOneMember(access, at));
  const any = (at: number): KvClient => {
    const one = ofOneMember(access, at);
    const kind = (at + Math.floor(at / access.endpoints.length)) % 3;
    if (kind === 1) return new JsonKvClient(one);
    return (kind === 2 ? go?.open(one) : undefined) ?? new OwnKvClient(own(at));
  };
  return { access, go, own, any };
}
