import {
  choiceFlag,
  durationFlag,
  type FlagGroup,
  inertFlag,
  listFlag,
  secretFlag,
  switchFlag,
  textFlag,
  urlsFlag,
} from "../../../base/flags/flag-spec.js";

export const clusteringFlags: FlagGroup = {
  title: "Clustering",
  flags: [
    urlsFlag(
      "initial-advertise-peer-urls",
      "URLs at which other members reach this one.",
      "http://localhost:2380",
    ),
    textFlag(
      "initial-cluster",
      "Members of a new cluster: name=url,name=url.",
      "default=http://localhost:2380",
    ),
    choiceFlag(
      "initial-cluster-state",
      "new: form a cluster; existing: join one; both are ignored if the member has data. auto (not in etcd): self-managed membership.",
      ["new", "existing", "auto"],
      "new",
    ),
    urlsFlag(
      "peer-service-url",
      "With the state auto: a peer URL whose host name resolves to all members. Not in etcd.",
    ),
    textFlag(
      "cluster-size-file",
      "With the state auto: file with the wanted number of members. Not in etcd.",
    ),
    textFlag(
      "restore-from",
      "With the state auto: backup directory, URL or snapshot file to restore if all members are empty. Not in etcd.",
    ),
    textFlag(
      "restore-accept-revision",
      "Lets --restore-from restore the state of this revision, if the archived log is damaged or missing after it. Not in etcd.",
    ),
    textFlag(
      "restore-as-primary",
      "Lets --restore-from restore the state of this revision, although it names a standby or another primary. Not in etcd.",
    ),
    textFlag(
      "restore-request-dir",
      'Without --restore-from: directory whose files "from" and "identity" give a waiting member that location and its private key. Not in etcd.',
    ),
    textFlag("initial-cluster-token", "Distinguishes clusters that have the same URLs.", "etcd-cluster"),
    urlsFlag("advertise-client-urls", "URLs at which clients reach this member.", "http://localhost:2379"),
    textFlag("discovery", "Discovery service of etcd 2. Not supported; must be empty."),
    textFlag("discovery-token", "Token under which the new cluster registers with the v3 discovery service."),
    listFlag("discovery-endpoints", "Endpoints of the v3 discovery service."),
    durationFlag("discovery-dial-timeout", "Dial timeout for the discovery service.", "2s"),
    durationFlag("discovery-request-timeout", "Request timeout for the discovery service.", "5s"),
    durationFlag(
      "discovery-keepalive-time",
      "Idle time before a keepalive ping to the discovery service.",
      "2s",
    ),
    durationFlag(
      "discovery-keepalive-timeout",
      "Timeout for a keepalive ping to the discovery service.",
      "6s",
    ),
    switchFlag(
      "discovery-insecure-transport",
      "Connect to the discovery service without TLS, unless a certificate is given.",
      true,
    ),
    switchFlag(
      "discovery-insecure-skip-tls-verify",
      "Do not verify the discovery service's certificate. For tests only.",
    ),
    textFlag("discovery-cert", "Client certificate for the discovery service."),
    textFlag("discovery-key", "Private key of --discovery-cert."),
    textFlag("discovery-cacert", "CA bundle that verifies the discovery service."),
    secretFlag("discovery-user", "User at the discovery service: name or name:password."),
    secretFlag("discovery-password", "Password of --discovery-user."),
    choiceFlag(
      "discovery-fallback",
      "What to do if discovery fails. Only exit is supported.",
      ["exit", "proxy"],
      "exit",
    ),
    textFlag("discovery-proxy", "Discovery service of etcd 2. Not supported; must be empty."),
    textFlag("discovery-srv", "DNS domain whose SRV records list the members of a new cluster."),
    textFlag("discovery-srv-name", "Suffix of the service name in the DNS query."),
    switchFlag("strict-reconfig-check", "Reject membership changes that would lose the quorum.", true),
    choiceFlag(
      "cluster-version-max",
      "Keep the cluster at this version, so that etcd members of that release can still join. Not in etcd.",
      ["3.5", "3.6", "3.7"],
      "3.7",
    ),
    switchFlag(
      "allow-untested-etcd",
      "Work with etcd members of a release that this one was not tested with. Not in etcd.",
    ),
    switchFlag(
      "degraded-mitigation",
      "While this member is degraded, move its leadership and its clients' calls to healthy members. Not in etcd.",
      true,
    ),
    switchFlag("pre-vote", "Run a pre-vote before increasing the term (Raft thesis, section 9.6).", true),
    textFlag(
      "auto-compaction-retention",
      "History that auto-compaction keeps: a duration or a number of revisions; 0: no auto-compaction.",
      "0",
    ),
    textFlag(
      "auto-compaction-mode",
      "periodic: keep a duration (hours if no unit is given); revision: keep a number of revisions.",
      "periodic",
    ),
    {
      ...inertFlag("v2-deprecation", "choice", "write-only", "there is no v2 store"),
      notice:
        "--v2-deprecation is deprecated and scheduled for removal in v3.8. The default value is enforced, ignoring user input.",
      choices: ["not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone"],
    },
  ],
};
