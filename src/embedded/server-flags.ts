/**
 * The flags of a member as a program sets them. Made by test/embedded/server-flags.test.ts from the table of flags; do not change
 * it by hand.
 */
export interface ServerFlags {
  /** Human-readable name of this member. Default: default */
  readonly name?: string | undefined;
  /** Data directory. Default: <name>.etcd. */
  readonly dataDir?: string | undefined;
  /** Directory of the write-ahead log (WAL). Default: inside the data directory. */
  readonly walDir?: string | undefined;
  /** Number of applied entries after which the Raft log is truncated; 0: the default. Default: 10000 */
  readonly snapshotCount?: number | undefined;
  /** Milliseconds between two heartbeats of the leader. Default: 100 */
  readonly heartbeatInterval?: number | undefined;
  /** Milliseconds without a heartbeat before a member starts an election. Default: 1000 */
  readonly electionTimeout?: number | undefined;
  /** Shorten the first election timeout after the start. Default: true */
  readonly initialElectionTickAdvance?: boolean | undefined;
  /** URLs to listen on for other members. Default: http://localhost:2380 */
  readonly listenPeerUrls?: string | readonly string[] | undefined;
  /** URLs to listen on for clients, with gRPC and HTTP. Default: http://localhost:2379 */
  readonly listenClientUrls?: string | readonly string[] | undefined;
  /** URLs to listen on for HTTP only. The client URLs then serve only gRPC. */
  readonly listenClientHttpUrls?: string | readonly string[] | undefined;
  /** Refuse writes above this many bytes of live data; 0: 2 GiB; negative: no limit. Default: 0 */
  readonly quotaBackendBytes?: number | undefined;
  /** Disarm the NOSPACE alarm once there is free space again. Not in etcd. Default: true */
  readonly quotaAutoDisarm?: boolean | undefined;
  /** Maximum number of operations in a transaction. Default: 128 */
  readonly maxTxnOps?: number | undefined;
  /** Maximum size of a client request in bytes. Default: 1572864 */
  readonly maxRequestBytes?: number | undefined;
  /** Maximum number of open streams per client connection; 0: no limit. Default: 4294967295 */
  readonly maxConcurrentStreams?: number | undefined;
  /** Minimum time between two pings from a client. A duration: "1m30s". Default: 5s */
  readonly grpcKeepaliveMinTime?: string | undefined;
  /** Ping a client after this time without traffic; 0: never. A duration: "1m30s". Default: 2h */
  readonly grpcKeepaliveInterval?: string | undefined;
  /** Close a connection if a ping is not answered within this time; 0: send no pings. A duration: "1m30s". Default: 20s */
  readonly grpcKeepaliveTimeout?: string | undefined;
  /** Serve the JSON API under /v3/. Default: true */
  readonly enableGrpcGateway?: boolean | undefined;
  /** Features to enable or disable: Name=true|false, comma-separated. */
  readonly featureGates?: string | undefined;
  /** URLs at which other members reach this one. Default: http://localhost:2380 */
  readonly initialAdvertisePeerUrls?: string | readonly string[] | undefined;
  /** Members of a new cluster: name=url,name=url. Default: default=http://localhost:2380 */
  readonly initialCluster?: string | undefined;
  /** new: form a cluster; existing: join one; both are ignored if the member has data. auto (not in etcd): self-managed membership. Default: new */
  readonly initialClusterState?: "new" | "existing" | "auto" | undefined;
  /** With the state auto: a peer URL whose host name resolves to all members. Not in etcd. */
  readonly peerServiceUrl?: string | readonly string[] | undefined;
  /** With the state auto: file with the wanted number of members. Not in etcd. */
  readonly clusterSizeFile?: string | undefined;
  /** With the state auto: backup directory, URL or snapshot file to restore if all members are empty. Not in etcd. */
  readonly restoreFrom?: string | undefined;
  /** Lets --restore-from restore the state of this revision, if the archived log is damaged or missing after it. Not in etcd. */
  readonly restoreAcceptRevision?: string | undefined;
  /** Lets --restore-from restore the state of this revision, although it names a standby or another primary. Not in etcd. */
  readonly restoreAsPrimary?: string | undefined;
  /** Without --restore-from: directory whose files "from" and "identity" give a waiting member that location and its private key. Not in etcd. */
  readonly restoreRequestDir?: string | undefined;
  /** Distinguishes clusters that have the same URLs. Default: etcd-cluster */
  readonly initialClusterToken?: string | undefined;
  /** URLs at which clients reach this member. Default: http://localhost:2379 */
  readonly advertiseClientUrls?: string | readonly string[] | undefined;
  /** Discovery service of etcd 2. Not supported; must be empty. */
  readonly discovery?: string | undefined;
  /** Token under which the new cluster registers with the v3 discovery service. */
  readonly discoveryToken?: string | undefined;
  /** Endpoints of the v3 discovery service. */
  readonly discoveryEndpoints?: string | readonly string[] | undefined;
  /** Dial timeout for the discovery service. A duration: "1m30s". Default: 2s */
  readonly discoveryDialTimeout?: string | undefined;
  /** Request timeout for the discovery service. A duration: "1m30s". Default: 5s */
  readonly discoveryRequestTimeout?: string | undefined;
  /** Idle time before a keepalive ping to the discovery service. A duration: "1m30s". Default: 2s */
  readonly discoveryKeepaliveTime?: string | undefined;
  /** Timeout for a keepalive ping to the discovery service. A duration: "1m30s". Default: 6s */
  readonly discoveryKeepaliveTimeout?: string | undefined;
  /** Connect to the discovery service without TLS, unless a certificate is given. Default: true */
  readonly discoveryInsecureTransport?: boolean | undefined;
  /** Do not verify the discovery service's certificate. For tests only. Default: false */
  readonly discoveryInsecureSkipTlsVerify?: boolean | undefined;
  /** Client certificate for the discovery service. */
  readonly discoveryCert?: string | undefined;
  /** Private key of --discovery-cert. */
  readonly discoveryKey?: string | undefined;
  /** CA bundle that verifies the discovery service. */
  readonly discoveryCacert?: string | undefined;
  /** User at the discovery service: name or name:password. */
  readonly discoveryUser?: string | undefined;
  /** Password of --discovery-user. */
  readonly discoveryPassword?: string | undefined;
  /** What to do if discovery fails. Only exit is supported. Default: exit */
  readonly discoveryFallback?: "exit" | "proxy" | undefined;
  /** Discovery service of etcd 2. Not supported; must be empty. */
  readonly discoveryProxy?: string | undefined;
  /** DNS domain whose SRV records list the members of a new cluster. */
  readonly discoverySrv?: string | undefined;
  /** Suffix of the service name in the DNS query. */
  readonly discoverySrvName?: string | undefined;
  /** Reject membership changes that would lose the quorum. Default: true */
  readonly strictReconfigCheck?: boolean | undefined;
  /** Keep the cluster at this version, so that etcd members of that release can still join. Not in etcd. Default: 3.7 */
  readonly clusterVersionMax?: "3.5" | "3.6" | "3.7" | undefined;
  /** Work with etcd members of a release that this one was not tested with. Not in etcd. Default: false */
  readonly allowUntestedEtcd?: boolean | undefined;
  /** While this member is degraded, move its leadership and its clients' calls to healthy members. Not in etcd. Default: true */
  readonly degradedMitigation?: boolean | undefined;
  /** Run a pre-vote before increasing the term (Raft thesis, section 9.6). Default: true */
  readonly preVote?: boolean | undefined;
  /** History that auto-compaction keeps: a duration or a number of revisions; 0: no auto-compaction. Default: 0 */
  readonly autoCompactionRetention?: string | undefined;
  /** periodic: keep a duration (hours if no unit is given); revision: keep a number of revisions. Default: periodic */
  readonly autoCompactionMode?: string | undefined;
  /** Server certificate for client connections. */
  readonly certFile?: string | undefined;
  /** Private key of --cert-file. */
  readonly keyFile?: string | undefined;
  /** Require a certificate from every client (mutual TLS). Default: false */
  readonly clientCertAuth?: boolean | undefined;
  /** With --client-cert-auth, every certificate logs JSON calls in, also that of a proxy. Otherwise only those of setup app --json do. Not in etcd. Default: false */
  readonly jsonCertAuth?: boolean | undefined;
  /** Certificate for this member's calls to itself. Default: --cert-file. */
  readonly clientCertFile?: string | undefined;
  /** Private key of --client-cert-file. */
  readonly clientKeyFile?: string | undefined;
  /** Revocation list (CRL) for client certificates. */
  readonly clientCrlFile?: string | undefined;
  /** Allowed host names in client certificates. */
  readonly clientCertAllowedHostname?: string | readonly string[] | undefined;
  /** CA bundle that verifies client certificates. */
  readonly trustedCaFile?: string | undefined;
  /** Use TLS for clients, with a certificate created at start. Default: false */
  readonly autoTls?: boolean | undefined;
  /** Server certificate for peer connections. */
  readonly peerCertFile?: string | undefined;
  /** Private key of --peer-cert-file. */
  readonly peerKeyFile?: string | undefined;
  /** Require a certificate from every other member. Default: false */
  readonly peerClientCertAuth?: boolean | undefined;
  /** Certificate for calls to other members. Default: --peer-cert-file. */
  readonly peerClientCertFile?: string | undefined;
  /** Private key of --peer-client-cert-file. */
  readonly peerClientKeyFile?: string | undefined;
  /** CA bundle that verifies peer certificates. */
  readonly peerTrustedCaFile?: string | undefined;
  /** Allowed common names in peer certificates. */
  readonly peerCertAllowedCn?: string | readonly string[] | undefined;
  /** Allowed host names in peer certificates. */
  readonly peerCertAllowedHostname?: string | readonly string[] | undefined;
  /** Use TLS between members, with certificates created at start. Default: false */
  readonly peerAutoTls?: boolean | undefined;
  /** Validity in years of certificates created at start. Default: 1 */
  readonly selfSignedCertValidity?: number | undefined;
  /** Revocation list (CRL) for peer certificates. */
  readonly peerCrlFile?: string | undefined;
  /** TLS 1.2 cipher suites by IANA name. Default: those of Node.js. */
  readonly cipherSuites?: string | readonly string[] | undefined;
  /** Origins of other websites whose pages may send requests (CORS), or * for all. */
  readonly cors?: string | readonly string[] | undefined;
  /** Allowed host names in requests without TLS. Default: * */
  readonly hostWhitelist?: string | readonly string[] | undefined;
  /** Lowest TLS version: TLS1.2 or TLS1.3. Default: TLS1.2 */
  readonly tlsMinVersion?: string | undefined;
  /** Highest TLS version: TLS1.2 or TLS1.3. */
  readonly tlsMaxVersion?: string | undefined;
  /** Type of auth tokens and its options: simple, or jwt,… Default: simple */
  readonly authToken?: string | undefined;
  /** Bcrypt cost of password hashes, 4 to 31. Default: 10 */
  readonly bcryptCost?: number | undefined;
  /** Seconds after which an unused simple token expires. Default: 300 */
  readonly authTokenTtl?: number | undefined;
  /** Serve profiles for `go tool pprof` at /debug/pprof/, to every client. Default: false */
  readonly enablePprof?: boolean | undefined;
  /** basic, or extensive to add latency histograms of gRPC calls. Default: basic */
  readonly metrics?: string | undefined;
  /** Additional URLs for /metrics and the health endpoints. */
  readonly listenMetricsUrls?: string | readonly string[] | undefined;
  /** Export traces of calls to an OpenTelemetry collector. Default: false */
  readonly enableDistributedTracing?: boolean | undefined;
  /** Address of the collector (OTLP over gRPC). Default: localhost:4317 */
  readonly distributedTracingAddress?: string | undefined;
  /** Service name in the traces; the same for all members. Default: etcd */
  readonly distributedTracingServiceName?: string | undefined;
  /** Name of this member in the traces. */
  readonly distributedTracingInstanceId?: string | undefined;
  /** Calls to sample per million, in addition to those that the client has sampled. Default: 0 */
  readonly distributedTracingSamplingRate?: number | undefined;
  /** Interval at which the leader compares the data of all members; 0: never. A duration: "1m30s". Default: 0s */
  readonly corruptCheckTime?: string | undefined;
  /** Interval at which the leader compares the members' hashes of compactions. A duration: "1m30s". Default: 1m */
  readonly compactHashCheckTime?: string | undefined;
  /** Revisions after which a compaction sleeps for --compaction-sleep-interval. Default: 1000 */
  readonly compactionBatchLimit?: number | undefined;
  /** Do not check that a member's certificate matches its address. Default: false */
  readonly peerSkipClientSanVerification?: boolean | undefined;
  /** Interval of progress notifications for idle watches; 0: the default. A duration: "1m30s". Default: 10m */
  readonly watchProgressNotifyInterval?: string | undefined;
  /** Warn if applying an entry takes longer. A duration: "1m30s". Default: 100ms */
  readonly warningApplyDuration?: string | undefined;
  /** Defragment at startup if that frees at least this much space; 0: never. Default: 0 */
  readonly bootstrapDefragThresholdMegabytes?: number | undefined;
  /** Maximum number of learners in the cluster. Default: 1 */
  readonly maxLearners?: number | undefined;
  /** Pause between compaction batches, to reduce disk load. Requests are served between batches anyway. A duration: "1m30s". Default: 0s */
  readonly compactionSleepInterval?: string | undefined;
  /** Interval at which the leader checks whether a downgrade of the cluster is complete. A duration: "1m30s". Default: 5s */
  readonly downgradeCheckTime?: string | undefined;
  /** Number of entries kept in memory for slow followers when the log is truncated. Default: 5000 */
  readonly snapshotCatchupEntries?: number | undefined;
  /** Start a new one-member cluster from this member's data, to recover from a lost quorum. A flag that stays acts again only if no other member answers, and this is one of two voters or has a newly written --config-file. A member at its stored peer URL exits instead if the others answer as a quorum, or with newer data. With the state auto, it ignores the flag if another one answers with intact data. Default: false */
  readonly forceNewCluster?: boolean | undefined;
  /** Delete this member's data at start if they have one of these IDs, from `quorate why` or the log. Not in etcd. */
  readonly discardData?: string | readonly string[] | undefined;
  /** Skip fsync: an acknowledged write can be lost. Default: false */
  readonly unsafeNoFsync?: boolean | undefined;
  /** File that gets a line for each change and each refused call. Empty: none. */
  readonly auditLog?: string | undefined;
  /** changes, or all to log reads too. Default: changes */
  readonly auditLogCalls?: "changes" | "all" | undefined;
  /** Maximum logged bytes per key. Longer keys are truncated; 0: log no keys. Default: 1024 */
  readonly auditLogKeyBytes?: number | undefined;
  /** Size at which the file is rotated. Default: 104857600 */
  readonly auditLogFileBytes?: number | undefined;
  /** Number of rotated files to keep. Default: 10 */
  readonly auditLogKeep?: number | undefined;
  /** Name stuck watchers, unhealthy services and their hosts, and the users and prefixes that have a limit, in /metrics, which needs no login. Not in etcd. Default: false */
  readonly metricsNameClients?: boolean | undefined;
  /** Directory or s3://bucket/prefix for snapshots and the log archive (point-in-time recovery). Empty: no backups. */
  readonly backupDir?: string | undefined;
  /** Time between two snapshots. A duration: "1m30s". Default: 24h */
  readonly backupInterval?: string | undefined;
  /** Number of snapshots to keep, with the log after them. Default: 7 */
  readonly backupKeep?: number | undefined;
  /** Also keep the backups that restore any state up to this age. 0: only --backup-keep counts. A duration: "1m30s". Default: 0s */
  readonly backupMaxAge?: string | undefined;
  /** Encrypt backups to the age public keys in this file. */
  readonly backupRecipientsFile?: string | undefined;
  /** File with the age private keys that read encrypted backups. Saving them needs none. */
  readonly backupIdentityFile?: string | undefined;
  /** Serve although a cluster that was restored until this time (2026-12-19T18:04:05Z) has taken over --backup-dir. */
  readonly backupIgnoreRestoresUntil?: string | undefined;
  /** Client URLs of the primary that this cluster replicates, or the directory or s3:// URL with its backups. */
  readonly standbyOf?: string | readonly string[] | undefined;
  /** Login (name:password) at the other site, of a user with the role root. */
  readonly standbyUser?: string | undefined;
  /** CA bundle that verifies the other site's certificates. */
  readonly standbyTrustedCaFile?: string | undefined;
  /** Client certificate for the other site. */
  readonly standbyCertFile?: string | undefined;
  /** Private key of --standby-cert-file. */
  readonly standbyKeyFile?: string | undefined;
  /** While this cluster is not the primary, forward to it the calls that only it can answer. Default: false */
  readonly standbyForward?: boolean | undefined;
  /** This standby is a copy for a drill: it does not count for 'standby wait', and the primary does not remember it. Default: false */
  readonly standbyPractice?: boolean | undefined;
  /** Enable authentication before serving clients. A new user root gets the password or bcrypt hash in this file. */
  readonly rootPasswordFile?: string | undefined;
  /** Groups of machines, with the number that may reboot at once: default=1,workers=2. */
  readonly fleetlockGroups?: string | readonly string[] | undefined;
  /** The user whose permissions FleetLock requests have. This alone lets in whoever reaches the port. */
  readonly fleetlockUser?: string | undefined;
  /** Serve FleetLock only under /SECRET/ at --listen-fleetlock-urls, without client certificates. One secret on each line. */
  readonly fleetlockSecretFile?: string | undefined;
  /** The id that this machine sends in FleetLock requests. Default: derived from /etc/machine-id, as in Zincati. */
  readonly fleetlockMachineId?: string | undefined;
  /** Additional URLs for FleetLock alone. The client URLs serve it under /fleetlock/. */
  readonly listenFleetlockUrls?: string | readonly string[] | undefined;
  /** IP:PORT, comma-separated, to answer DNS at, over UDP and TCP. Empty: none. */
  readonly dnsListen?: string | readonly string[] | undefined;
  /** Domains to answer for. Other names are refused. Default: skydns.local */
  readonly dnsZones?: string | readonly string[] | undefined;
  /** Prefix of the keys with the records, in SkyDNS's schema. Default: /skydns */
  readonly dnsPrefix?: string | undefined;
  /** Serve the web dashboard at /dashboard/. Not in etcd. Default: false */
  readonly enableDashboard?: boolean | undefined;
  /** Like --enable-dashboard; read-only hides everything that changes the cluster. Not in etcd. Default: off */
  readonly dashboard?: "off" | "full" | "read-only" | undefined;
}
