# Turns on each optional part of the chart.
image: { repository: registry.example.com/quorate/etcd, tag: other, pullSecrets: [registry] }
persistence: { storageClass: fast }
tls: { certManager: true }
auth: { rootPasswordSecret: root }
backup:
  url: "s3://bucket/a prefix: with +"
  credentialsSecret: bucket
  region: north
  endpoint: https://s3.example.com
  caSecret: bucket-ca
  recipients: [age1first, age1second]
  maxAge: 720h
  verify: { schedule: "0 4 * * *", identitySecret: private-key }
networkPolicy:
  enabled: true
  peersFrom: [{ podSelector: { matchLabels: { app: etcd } } }]
  clientsFrom: [{ podSelector: { matchLabels: { app: shop } } }]
  metricsFrom: [{ namespaceSelector: { matchLabels: { team: monitoring } } }]
monitoring: { serviceMonitor: true, alerts: true, labels: { release: prometheus } }
antiAffinity: preferred
nodeSelector: { disk: ssd }
tolerations: [{ key: storage, operator: Exists }]
priorityClassName: high
serviceAccountName: backups
podAnnotations: { owner: storage }
podLabels: { team: storage }
extraArgs: [--audit-log=/audit/log]
extraEnv: [{ name: TZ, value: UTC }]
extraVolumes: [{ name: audit, emptyDir: {} }]
extraVolumeMounts: [{ name: audit, mountPath: /audit }]
