image:
  # Required: where you have pushed the image, such as registry.example.com/quorate/etcd.
  repository: ""
  # Default: the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# The number of members: odd, from initialMembers to 2 × initialMembers − 1. A change restarts no pod. 0 pauses the cluster.
replicas: 3
# The number of members that bootstrap the cluster. Never change it after the installation.
initialMembers: 3

# The name of the StatefulSet and of the clients' Service. Default: that of the release, with "-quorate" if it lacks this word.
fullnameOverride: ""
# Replaces "quorate" in that default. Never change either after the installation: the volumes have the name too.
nameOverride: ""
clusterDomain: cluster.local

# Without compaction, the history grows until the cluster rejects writes (NOSPACE). "0" turns it off.
autoCompactionRetention: 1h

# Kubernetes refuses a change of these after the installation.
persistence:
  size: 8Gi
  # Empty: the default class.
  storageClass: ""

resources:
  requests: { cpu: 250m, memory: 256Mi }
  # A member refuses writes before its keys fill this memory.
  limits: { memory: 2Gi }

# Each Secret has tls.crt, tls.key and ca.crt. Both certificates must allow server and client authentication.
tls:
  # Creates two CAs and both Secrets with cert-manager.
  certManager: false
  # For the client port. Valid for 127.0.0.1, *.<name>-members.<namespace>.svc, and the names that clients use.
  serverSecret: ""
  # For the peer port, from a CA that signs nothing else. Valid for <name>-members and *.<name>-members.
  peerSecret: ""
  # The members get that Secret, but still accept peers without TLS: the first step of adding it to a running release.
  peerPlaintext: false
  # Clients of a port with TLS need a certificate.
  clientCertAuth: true

auth:
  # Has the password or its bcrypt hash. Turns authentication on before the first client is served. Needs TLS at the peer port.
  rootPasswordSecret: ""
  rootPasswordKey: password

backup:
  # s3://bucket/prefix
  url: ""
  # Instead of a bucket: a ReadWriteMany claim, which is mounted at /backups.
  existingClaim: ""
  # Its keys become variables, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Pods read it at their start.
  credentialsSecret: ""
  region: ""
  # The URL of a provider other than AWS.
  endpoint: ""
  # Has the endpoint's private CA as ca.crt.
  caSecret: ""
  # Public keys of age. Empty: backups are not encrypted.
  recipients: []
  # As --backup-interval, --backup-keep and --backup-max-age.
  interval: 24h
  keep: 7
  maxAge: ""
  # A CronJob that runs `quorate backup verify`.
  verify:
    # Such as "0 4 * * *". Empty: none.
    schedule: ""
    # The job fails if the backups end longer ago. Those of an idle cluster do not age. Empty: any age.
    maxAge: 1h
    # Has a private key of age as "identity". Only this job mounts it.
    identitySecret: ""

# Only members reach the peer port. The chart adds no policy where one of yours already limits who reaches the members.
networkPolicy:
  # true: always add the policy, and also close all ports but 2379, 2380 and 2381. false: add none.
  # enabled: true
  # Who else reaches the peer port, as "from" of an ingress rule: for example etcd's members, during a live migration.
  peersFrom: []
  # Who reaches the client port and the metrics port. Empty: everybody.
  clientsFrom: []
  metricsFrom: []

# For the Prometheus Operator.
monitoring:
  serviceMonitor: false
  alerts: false
  # The labels by which your Prometheus selects both.
  labels: {}

# required: each member needs a node of its own. preferred: members may share one.
antiAffinity: required
nodeSelector: {}
tolerations: []
priorityClassName: ""
# An existing one, for example with a web identity for the bucket.
serviceAccountName: ""
podAnnotations: {}
podLabels: {}
podSecurityContext:
  runAsNonRoot: true
  # OpenShift assigns the group, so this default is left out there, unless you set runAsUser.
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

# More flags of the members, such as --quota-backend-bytes=4294967296.
extraArgs: []
# For the members and the CronJob.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
