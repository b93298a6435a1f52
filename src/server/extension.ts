/**
 * Whatever etcd does not have is an extension, with a folder of its own in src/extensions/. The rest of the code does not know its
 * name. extensions.ts lists them all, and a member works without any of them.
 *
 * A member goes through three steps with each extension: `configure` reads its flags, `open` comes before the member opens its data, and
 * `join` when the member works but no client has come yet.
 */
import type { Index } from "../base/brand.js";
import type { DurationCounts } from "../base/collections/duration-counts.js";
import type { MetricCatalogue } from "../base/etcd/metric-catalogue.js";
import type { MetricRegistry } from "../base/etcd/metrics.js";
import type { FlagGroup } from "../base/flags/flag-spec.js";
import type { Environment } from "../base/flags/variables.js";
import type { Logger } from "../base/logger.js";
import type { Random } from "../base/prng.js";
import type { AppliedRequest } from "../core/apply/applier.js";
import type { Effects } from "../core/member/events.js";
import type { Clock } from "../core/ports/clock.js";
import type { Safeguards } from "../gen/quorate.js";
import type { ErrorMapper } from "../http2/rpc.js";
import type { ClientConnections } from "../http2/server/client-connections.js";
import type { Member, Requests } from "../member/contract.js";
import type { MemberPorts } from "../member/ports.js";
import type { Timers } from "../member/settings.js";
import type { Memory } from "../memory/memory.js";
import type { MemoryPort } from "../memory/port.js";
import type { Tokens } from "../net/api/auth/tokens.js";
import type { Endpoint } from "../net/api/http/health.js";
import type { RoutingPolicy } from "../net/api/routing/policy.js";
import type { ServiceMethod } from "../net/api/service.js";
import type { SlowRequests } from "../net/api/slow-requests.js";
import type { Checker } from "./check/checker.js";
import type { StoredBackups } from "./data-dir/stored-backups.js";
import type { MemberSettings } from "./flags/member-settings.js";
import type { OwnUrls } from "./flags/own-urls.js";
import type { ServerUrl } from "./flags/urls.js";
import type { CertificateInventory } from "./tls/certificate-inventory.js";

export interface Extension {
  readonly flags?: FlagGroup;
  /** An extension uses them through `registry.with`. Those without labels are shown from the start. */
  readonly metrics?: MetricCatalogue;
  /** Called once in a process that a member has to itself, before the member starts. Errors: ConfigError. */
  readonly prepareProcess?: (environment: Environment, log: Logger) => Promise<unknown>;
  /** Reads its settings. Errors: ConfigError. */
  readonly configure: (values: MemberSettings) => OpenExtension;
  /**
   * --check-config calls it after `configure`. It judges the files and addresses that `open` and `join` would use. It neither writes nor
   * connects. Errors: ConfigError.
   */
  readonly check?: (values: MemberSettings, checker: Checker) => unknown;
  /** Gives access to backups in a process that has no member yet. One extension at most has it. */
  readonly storedBackups?: (values: MemberSettings) => StoredBackups;
  /** True if, with these flags, an empty cluster gets its store from another one, and serves no data until then. */
  readonly copiesStore?: (values: MemberSettings) => boolean;
}

/** Errors: ConfigError, and those of the system. The member then does not start. */
type OpenExtension = (context: ExtensionContext) => ExtensionInstance | Promise<ExtensionInstance>;

/** Returns how to open an extension with the settings of the flags. Its metrics are shown also if these switch it off. Errors: ConfigError. */
export function opener({ configure, metrics = {} }: Extension, values: MemberSettings): OpenExtension {
  const open = configure(values);
  return (context) => {
    context.registry.with(metrics);
    return open(context);
  };
}

/** What the server gives to an extension. */
export interface ExtensionContext {
  readonly clock: Clock;
  readonly memory: MemoryPort & Pick<Memory, "copiedBytes">;
  /** Waits for other members derive from them (`scaledWaitMs`). */
  readonly timers: Timers;
  readonly ownUrls: OwnUrls;
  /** Gives other numbers at each start. Not for secrets. */
  readonly random: Random;
  readonly logger: Logger;
  readonly registry: MetricRegistry;
  readonly measured: Measurements;
  /** The file system with the member's data. Rejects if the system does not say it. */
  readonly disk: () => Promise<{ readonly sizeBytes: number; readonly freeBytes: number }>;
  /** Why the peer port admits the member's clients; undefined if it does not. */
  readonly peerExposure: () => Promise<string | undefined>;
  /** An extension that loads a certificate or a CA adds it, so that its end is announced. */
  readonly certificates: CertificateInventory;
  readonly connections: ClientConnections;
  /** Call this after all extensions are open. */
  readonly safeguards: () => Safeguards | undefined;
  /** Turns an error into a status. Stops the member if its data are damaged. */
  readonly mapError: ErrorMapper;
  /** Receives an error after which the member cannot continue. */
  readonly fail: (error: unknown) => void;
}

export interface MemberExtensionContext extends ExtensionContext {
  readonly member: Member;
}

/** How long requests took, and syncs of the Raft log. */
export interface Measurements {
  readonly reads: DurationCounts;
  readonly writes: DurationCounts;
  /** `beganMs`: when the sync that is in progress began, on the monotonic clock. */
  readonly syncs: DurationCounts & { readonly beganMs: number | undefined };
  readonly slowest: SlowRequests;
}

/** Where a member is after a turn. */
export interface TurnState {
  readonly isLeader: boolean;
  /** Index of the newest entry that is on its disk. */
  readonly durableIndex: Index;
  /** Index of the newest entry that a quorum has, as far as it knows. */
  readonly quorumIndex: Index;
}

/** An open extension. Each part is optional. */
export interface ExtensionInstance {
  /** Archives the log of the member. One extension at most does. */
  readonly backups?: MemberPorts["backups"];
  /** While the extension sets this, requests cost it nothing: `turned` and the result of `wrapRequests` are skipped. */
  readonly isIdle?: boolean;
  /** Called after each turn of the member, with the entries that it applied. */
  turned?(effects: Effects, state: () => TurnState): void;
  /** Called for each request that is applied, with the time that this took. */
  applied?(request: AppliedRequest, tookMs: number): void;
  /** Returns what the services and the extensions use to read and write, so that the extension sees what they change. */
  wrapRequests?(requests: Requests): Requests;
  /** Why this member accepts no writes; undefined: it does, as far as the extension knows. Load balancers then send no clients here. */
  refusal?(): string | undefined;
  /** Returns what the client API uses to issue and check tokens. */
  wrapTokens?(tokens: Tokens, member: Member): Tokens;
  /** Sends the calls that this cluster cannot serve to another one. */
  readonly routingPolicy?: RoutingPolicy;
  /** Called for each method of the API. The result replaces it. It may see or refuse the calls: `withRequestListener`, net/api/hear.ts. */
  wrapMethod?(method: ServiceMethod, member: Member): ServiceMethod;
  /**
   * The calls that the extension adds to the API. They are asked for without a running member too, so this starts nothing: `join` does. A
   * call that flags switch off is served, and refuses its callers.
   */
  methods?(context: MemberExtensionContext): readonly ServiceMethod[];
  join?(context: MemberExtensionContext): ExtensionHooks | Promise<ExtensionHooks>;
  /** Called when the member has ended. */
  close?(): unknown;
}

/** Returns `inner` as the extension wraps it, whenever that is not idle. */
export function requestsThrough(inner: Requests, instance: ExtensionInstance): Requests {
  const outer = instance.wrapRequests?.(inner) ?? inner;
  if (instance.isIdle === undefined || outer === inner) return outer;
  return {
    propose: (field, body, caller) => (instance.isIdle ? inner : outer).propose(field, body, caller),
    linearize: (caller) => (instance.isIdle ? inner : outer).linearize(caller),
  };
}

/** The hooks of an extension beside its RPCs. */
export interface ExtensionHooks {
  /** They stand beside `join`. */
  readonly methods?: never;
  /**
   * HTTP endpoints at the client URLs, by path. Like those of `ownPort`, they wait at the member's gate unless `ungatedEndpoints` exempts
   * them.
   */
  readonly endpoints?: Endpoints;
  /** URLs that have only these endpoints, beside /metrics and the health endpoints. A first segment "*" of a path stands for any. */
  readonly ownPort?: {
    readonly urls: readonly ServerUrl[];
    readonly endpoints: Endpoints;
    /** True if the endpoints check their callers. The port then asks for no client certificate, and has no others. */
    readonly isPublic?: boolean;
  };
  /** True: browsers show pages of this member, so `--cors=*` allows no other website. */
  readonly hasPages?: boolean;
  /** Called when the member has a leader. It is ready once this resolves. */
  ready?(): Promise<void>;
  /** Called before a request for /metrics waits for its share of a turn. It must not wait long, and never rejects. */
  prepareMetrics?(): Promise<void>;
  /** Called before each answer of /metrics. */
  refreshMetrics?(): void;
  /** Called before the member ends. */
  close?(): unknown;
}

export type Endpoints = ReadonlyMap<string, Endpoint>;
