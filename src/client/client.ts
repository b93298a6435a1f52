/** The client: one connection and one object for each service. */
import { concatBytes, emptyBytes } from "../base/bytes.js";
import { KeyPrefix } from "../base/key-prefix.js";
import { connectGrpc } from "../http2/client/client.js";
import { type BytesLike, toBytes } from "./bytes.js";
import type { Connection } from "./connection/connection.js";
import { GrpcConnection } from "./connection/grpc-connection.js";
import { optionsFromEnv } from "./env-options.js";
import { GrpcCode, unsentError } from "./errors.js";
import { clientSource, decoderOf, type LiveDecoder } from "./live/client-source.js";
import { LiveCopies } from "./live/live-copies.js";
import type { LiveCopy, LiveOptions } from "./live/live-copy.js";
import { NamespaceConnection } from "./namespace/namespace-connection.js";
import type { ConnectOptions } from "./options.js";
import { Auth } from "./services/auth.js";
import { Cluster } from "./services/cluster.js";
import { Kv } from "./services/kv.js";
import { Leases } from "./services/lease.js";
import { ElectionService, LockService } from "./services/lock-services.js";
import { Maintenance } from "./services/maintenance.js";
import { Clients, KeyLists, Limits, Load, Records } from "./services/quorate-services.js";
import { StandbyCalls } from "./services/standby.js";
import { Timelines } from "./services/timelines.js";
import type { TxnBuilder } from "./services/txn.js";
import { checkConnectOptions, checkOptions } from "./unknown-options.js";
import { Watches, type WatchOptions } from "./watch/watch.js";
import type { Watcher } from "./watch/watcher.js";

/** A client of one cluster, created by `connect`. Share one client in the whole process and close it once. */
export class QuorateClient implements AsyncDisposable {
  readonly kv: Kv;
  readonly keys: KeyLists;
  readonly cluster: Cluster;
  readonly auth: Auth;
  readonly limits: Limits;
  readonly load: Load;
  readonly clients: Clients;
  readonly maintenance: Maintenance;
  readonly records: Records;
  readonly standby: StandbyCalls;
  readonly timelines: Timelines;
  readonly watches: Watches;
  readonly leases: Leases;
  /**
   * The server's own lock service. The locks of `quorate/recipes` need no such service and last as long as a
   * session.
   */
  readonly lockService: LockService;
  /** The server's own election service. The elections of `quorate/recipes` need no such service. */
  readonly electionService: ElectionService;
  private readonly copies: LiveCopies;

  constructor(
    private readonly connection: Connection,
    /** The endpoints that were passed to `connect`. */
    readonly endpoints: readonly string[] = [],
    /** The prefix of each key of this client in the store: those of all its namespaces, joined. Empty for a client from `connect`. */
    readonly keyPrefix: Uint8Array = emptyBytes,
  ) {
    this.leases = new Leases(connection);
    this.kv = new Kv(connection, this.leases);
    this.keys = new KeyLists(connection);
    this.cluster = new Cluster(connection);
    this.auth = new Auth(connection);
    this.limits = new Limits(connection);
    this.load = new Load(connection);
    this.clients = new Clients(connection);
    this.maintenance = new Maintenance(connection);
    this.records = new Records(connection);
    this.standby = new StandbyCalls(connection);
    this.timelines = new Timelines(connection);
    this.watches = new Watches(connection, this.kv, this.timelines);
    this.lockService = new LockService(connection);
    this.electionService = new ElectionService(connection);
    this.copies = new LiveCopies(clientSource(this.kv, this.watches, this.maintenance, this.timelines));
  }

  /** The endpoints to which a call may go now: `endpoints`, and those that the client has learned from the member list. */
  get knownEndpoints(): readonly string[] {
    return this.connection.openEndpoints();
  }

  /** Watches a key or a range of keys. Same as `watches.watch()`. */
  watch(key: BytesLike, options: WatchOptions = {}): Watcher {
    return this.watches.watch(key, options);
  }

  /**
   * Keeps a copy of all keys with a prefix in memory, for programs that read them all the time. It resolves when the copy has all
   * changes that were made before the call. All copies of a prefix share one watch. Errors: `QuorateClientError`, with the code
   * ResourceExhausted if the keys take more than `bytesMax`.
   *
   *     await using config = await client.live("app/config/", { decode: JSON.parse });
   *     config.get("limits");
   */
  live<Value>(prefix: BytesLike, options: LiveOptions & LiveDecoder<Value>): Promise<LiveCopy<Value>>;
  live(prefix: BytesLike, options?: LiveOptions): Promise<LiveCopy<string>>;
  live<Value>(
    prefix: BytesLike,
    options: LiveOptions & Partial<LiveDecoder<Value>> = {},
  ): Promise<LiveCopy<Value>> {
    checkOptions(options);
    return this.copies.open(prefix, decoderOf(options), options);
  }

  /** Begins a transaction. Same as `kv.txn()`. */
  txn(): TxnBuilder {
    return this.kv.txn();
  }

  /**
   * Returns a client for the keys with a prefix, on the same connection. It puts the prefix before the keys and the names of locks and
   * elections in its requests, and removes it from responses. No range leaves the prefix. Permissions, limits and the other calls of
   * administrators still have the keys of the whole cluster. Errors: `QuorateClientError` InvalidArgument for a prefix of a wrong type.
   *
   *     const shop = client.namespace("shop/");
   *     await shop.kv.put("open", "yes"); // The store has shop/open.
   */
  namespace(prefix: BytesLike): QuorateClient {
    // A copy, because the caller may reuse its buffer.
    const own = new KeyPrefix(Buffer.from(toBytes(prefix)));
    const connection = new NamespaceConnection(this.connection, own);
    return new QuorateClient(connection, this.endpoints, concatBytes([this.keyPrefix, own.bytes]));
  }

  /**
   * Closes all connections. Calls in progress fail with `Canceled` or `Unavailable`. A namespace ends only its own calls, watches, live
   * copies and renewals of leases, and those of the namespaces inside it.
   */
  close(): Promise<void> {
    return this.connection.close();
  }

  /** `await using client = connect(…)` closes the client at the end of the block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/**
 * Creates a client of the cluster behind `endpoints`. It connects at the first call, so an unreachable
 * cluster shows there and not here. Errors: `QuorateClientError` InvalidArgument for a missing or empty list, an
 * unknown URL scheme, a timeout that is NaN, or a certificate, key or token that cannot be used.
 */
export function connect(options: ConnectOptions): QuorateClient {
  // A program without types may give one endpoint as a string, as npm's `etcd3` allows.
  const endpoints: unknown = options?.endpoints;
  if (!Array.isArray(endpoints) || endpoints.some((endpoint) => typeof endpoint !== "string")) {
    const mistake =
      endpoints === undefined ? "endpoints are missing" : "endpoints must be an array of strings";
    throw unsentError(GrpcCode.InvalidArgument, `${mistake}: connect({ endpoints: ["host:2379"] })`);
  }
  checkConnectOptions(options);
  return new QuorateClient(new GrpcConnection(options, connectGrpc), [...options.endpoints]);
}

/**
 * Creates a client from the `client.env` that `quorate setup app` writes, or without `file` from this process's variables: ETCDCTL_ENDPOINTS,
 * _CACERT, _CERT, _KEY, _USER, _PASSWORD and _AUTH_JWT_TOKEN. Renewed files are used from the next connection on. `options` take precedence.
 * Errors: those of `connect`, also for a file that cannot be read.
 */
export function connectFromEnv(file?: string | URL, options: Partial<ConnectOptions> = {}): QuorateClient {
  const { endpoints, tls, auth } = optionsFromEnv(file);
  return connect({
    ...options,
    endpoints: options.endpoints ?? endpoints,
    tls: options.tls ?? tls,
    auth: options.auth ?? auth,
  });
}
