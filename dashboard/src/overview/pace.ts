/** The work of the members since the last request of the page, and their busiest users and prefixes. `quorate top` measures the same. */
import type {
  BrokenLink,
  BusyCaller,
  JoiningMember,
  MemberPace,
} from "../../../src/diagnosis/cluster-view.js";
import { busiestOf, type LoadCounts, loadBetween, paceOf } from "../../../src/diagnosis/rates.js";
import type { CertificateFaults, CertificateReport, StuckWatchers } from "../../../src/gen/quorate.js";
import { fromBase64, shownKey } from "../api/bytes.js";
import { type CallOptions, call } from "../api/gateway.js";

interface JsonBusyName {
  readonly name?: string;
  readonly requests_per_second?: number;
}

/** Zeros and empty lists are left out. */
interface JsonLoad {
  readonly uptime_ms?: string;
  readonly processor_ms?: string;
  readonly processor_wait_ms?: string;
  readonly syncing_ms?: string;
  readonly reads?: readonly string[];
  readonly writes?: readonly string[];
  readonly syncs?: readonly string[];
  readonly busy_prefixes?: readonly JsonBusyName[];
  readonly busy_users?: readonly JsonBusyName[];
  readonly busy_addresses?: readonly JsonBusyName[];
  readonly busy_calls?: { readonly names?: readonly JsonBusyName[] };
  readonly stuck_watchers?: JsonStuckWatchers;
  readonly clocks?: readonly { readonly member: string; readonly ahead_ms?: string }[];
  readonly peer_exposure?: string;
  readonly joining?: {
    readonly members?: readonly {
      readonly member: string;
      readonly name?: string;
      readonly is_rebuilt?: boolean;
    }[];
  };
  readonly certificates?: JsonCertificates;
  readonly broken_links?: readonly {
    readonly member: string;
    readonly reason?: string;
    readonly is_refusal?: boolean;
    readonly is_tls_failure?: boolean;
    readonly relay?: string;
  }[];
}

interface JsonStuckWatchers {
  readonly count?: number;
  readonly watchers?: readonly {
    readonly client?: string;
    readonly address?: string;
    readonly user?: string;
    readonly watch?: {
      readonly key?: string;
      readonly range_end?: string;
      readonly revisions?: number;
      readonly stalled_ms?: number;
    };
  }[];
}

interface JsonCertificates {
  readonly now_ms: number;
  readonly own?: readonly {
    readonly file: string;
    readonly subject?: string;
    readonly is_ca?: boolean;
    readonly is_automatic?: boolean;
    readonly end_ms?: number;
    readonly due_ms?: number;
    readonly awaits_first_renewal?: boolean;
  }[];
  readonly clients?: readonly {
    readonly user?: string;
    readonly address?: string;
    readonly end_ms: number;
  }[];
  readonly more_clients?: number;
  readonly unreadable?: readonly string[];
  readonly faults?: {
    readonly unusable?: CertificateFaults["unusable"];
    readonly failed_handshakes?: CertificateFaults["failedHandshakes"];
    readonly is_changing?: boolean;
  };
}

interface MemberWork {
  /** The load since the previous answer; undefined for the first one. */
  readonly pace: MemberPace | undefined;
  /** Prefixes, users, addresses and calls. */
  readonly callers: readonly (readonly BusyCaller[])[];
  /** How far the clocks of other members are ahead of this member's, in ms, by member id. */
  readonly clocks: ReadonlyMap<string, number>;
  readonly brokenLinks: ReadonlyMap<string, BrokenLink>;
  readonly peerExposure: string | undefined;
  readonly stuckWatchers: StuckWatchers;
  /** The learners that it reports, by id. */
  readonly learners: ReadonlyMap<string, JoiningMember>;
  readonly certificates: CertificateReport | undefined;
}

/** The counters of the previous answer, by member id. */
const known = new Map<string, LoadCounts>();

/** Fetches a member's load; undefined for a member of etcd, or if it does not answer. */
export async function workOf(id: string, options: CallOptions): Promise<MemberWork | undefined> {
  const load = await call<JsonLoad>("member/load", {}, options).catch(() => undefined);
  if (load === undefined) return undefined;
  const now = countsOf(load);
  const before = known.get(id);
  known.set(id, now);
  const work = before && loadBetween(now, before);
  return {
    pace: work && paceOf(work),
    clocks: new Map(load.clocks?.map(({ member, ahead_ms = 0 }) => [member, Number(ahead_ms)])),
    learners: new Map(
      load.joining?.members?.map(({ member, name = "", is_rebuilt: isRebuilt = false }) => [
        member,
        { name, isRebuilt },
      ]),
    ),
    peerExposure: load.peer_exposure || undefined,
    stuckWatchers: stuckWatchersOf(load.stuck_watchers),
    certificates: load.certificates && certificatesOf(load.certificates),
    brokenLinks: new Map(
      load.broken_links?.map(
        ({ member, reason = "", is_refusal = false, is_tls_failure = false, relay = 0 }) => [
          member,
          { reason, isRefusal: is_refusal, isTlsFailure: is_tls_failure, relay: BigInt(relay) },
        ],
      ),
    ),
    callers: [
      callersOf("prefix", load.busy_prefixes),
      callersOf("user", load.busy_users),
      callersOf("address", load.busy_addresses),
      callersOf("call", load.busy_calls?.names),
    ],
  };
}

/** The busiest of all members together. */
export function busiestCallers(works: readonly (MemberWork | undefined)[]): readonly BusyCaller[] {
  return [0, 1, 2, 3].flatMap((kind) => busiestOf(works.map((work) => work?.callers[kind] ?? [])));
}

function stuckWatchersOf({ count = 0, watchers = [] }: JsonStuckWatchers = {}): StuckWatchers {
  return {
    count,
    watchers: watchers.map(({ client = "", address = "", user = "", watch }) => ({
      client,
      address,
      user,
      watch: watch && {
        key: fromBase64(watch.key),
        rangeEnd: fromBase64(watch.range_end),
        revisions: watch.revisions ?? 0,
        stalledMs: watch.stalled_ms ?? 0,
        isStuck: true,
      },
    })),
  };
}

function certificatesOf({
  now_ms,
  own = [],
  clients = [],
  more_clients = 0,
  unreadable = [],
  faults: { unusable = [], failed_handshakes = [], is_changing = false } = {},
}: JsonCertificates): CertificateReport {
  return {
    nowMs: now_ms,
    own: own.map((one) => ({
      file: one.file,
      subject: one.subject ?? "",
      isCa: one.is_ca ?? false,
      isAutomatic: one.is_automatic ?? false,
      endMs: one.end_ms ?? 0,
      dueMs: one.due_ms ?? 0,
      awaitsFirstRenewal: one.awaits_first_renewal ?? false,
    })),
    clients: clients.map(({ user = "", address = "", end_ms: endMs }) => ({ user, address, endMs })),
    moreClients: more_clients,
    unreadable: [...unreadable],
    faults: { unusable, failedHandshakes: failed_handshakes, isChanging: is_changing },
  };
}

function countsOf(load: JsonLoad): LoadCounts {
  const counts = (texts: readonly string[] = []): bigint[] => texts.map(BigInt);
  return {
    uptimeMs: BigInt(load.uptime_ms ?? 0),
    processorMs: BigInt(load.processor_ms ?? 0),
    processorWaitMs: BigInt(load.processor_wait_ms ?? 0),
    syncingMs: BigInt(load.syncing_ms ?? 0),
    reads: counts(load.reads),
    writes: counts(load.writes),
    syncs: counts(load.syncs),
  };
}

function callersOf(kind: BusyCaller["kind"], names: readonly JsonBusyName[] = []): readonly BusyCaller[] {
  return names.map(({ name, requests_per_second: requestsPerSecond = 0 }) => {
    const bytes = fromBase64(name);
    return { kind, name: shownKey(bytes), bytes, requestsPerSecond };
  });
}
