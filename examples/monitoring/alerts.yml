# Rules for members of the job "quorate". Metrics have etcd's names, except those that begin with "quorate".
# Each "runbook" is a path in the manual.
groups:
  - name: quorate
    rules:
      - alert: NoQuorum
        # A process that waits to become a member is up, but has no vote.
        expr: sum by (job, site) (0 * quorate_start_waiting{job="quorate"} or ignoring (reason) up{job="quorate"}) < floor(count by (job, site) (up{job="quorate"}) / 2) + 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The cluster has lost its quorum and accepts no writes."
          runbook: docs/operate/troubleshooting.md#writes-fail

      - alert: MemberDown
        expr: up{job="quorate"} == 0 or max without (reason) (quorate_start_waiting{job="quorate"})
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer, or waits to become a member."
          runbook: docs/operate/troubleshooting.md#a-member-is-down

      - alert: NoLeader
        expr: etcd_server_has_leader{job="quorate"} == 0 unless ignoring (reason) quorate_start_waiting{job="quorate"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no leader."
          runbook: docs/operate/troubleshooting.md#writes-fail

      # As in etcd, the counter includes the leader that a member finds at its start, which is no change. increase() extrapolates.
      - alert: ManyLeaderChanges
        expr: round(increase(clamp_min(etcd_server_leader_changes_seen_total{job="quorate"} - 1, 0)[15m:1m])) > 4
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The leader changes often. Look at the network, the disks and the load of the members."
          runbook: docs/operate/troubleshooting.md#writes-are-slow

      - alert: MembersDisconnected
        expr: etcd_network_active_peers{job="quorate"} == 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.Local }} cannot reach {{ $labels.Remote }}."
          runbook: docs/operate/troubleshooting.md#a-member-is-down

      - alert: SlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="quorate"}[5m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} takes {{ $value | humanizeDuration }} for an fsync of the write-ahead log."
          runbook: docs/operate/troubleshooting.md#writes-are-slow

      # The threshold is etcd's. A write that its client cancels counts too, so a healthy cluster has some.
      - alert: FailedProposals
        expr: rate(etcd_server_proposals_failed_total{job="quorate"}[15m]) > 5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} fails {{ $value | humanize }} writes a second."
          runbook: docs/operate/troubleshooting.md#writes-fail

      # Clients may notice nothing, but the cluster has no member to spare.
      - alert: MemberDegraded
        expr: avg_over_time(quorate_member_degraded{job="quorate"}[10m]) > 0.3
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is degraded ({{ $labels.cause }}). See quorate why."
          runbook: docs/operate/troubleshooting.md#writes-are-slow

      # A rolling restart that changes flags or the release blocks rebuilds for a while.
      - alert: RebuildBlocked
        expr: quorate_rebuild_blocked{job="quorate"} == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} would not rebuild a member that loses its data ({{ $labels.cause }}). See quorate why."
          runbook: docs/operate/troubleshooting.md#a-member-is-down

      - alert: Overloaded
        expr: rate(quorate_admission_refused_total{job="quorate"}[2m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} refuses calls because of overload. quorate why names the client."
          runbook: docs/operate/troubleshooting.md#writes-are-slow

      # Members fill the labels address, user and range only with --metrics-name-clients, because /metrics needs no login.
      - alert: WatcherStuck
        expr: quorate_stuck_watcher_seconds{job="quorate"} > 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: >-
            A watch of the connection {{ $labels.client }} to {{ $labels.instance }} stays behind.
            {{ if $labels.address }}It is from {{ $labels.address }}{{ with $labels.user }}, user {{ . }}{{ end }}, on {{ $labels.range }}.
            {{- else }}quorate why names its address, user and keys.{{ end }}
          runbook: docs/operate/troubleshooting.md#a-client-sees-no-changes

      - alert: StoreAlmostFull
        expr: >-
          etcd_mvcc_db_total_size_in_use_in_bytes{job="quorate"}
          / (etcd_server_quota_backend_bytes{job="quorate"} > 0) > 0.85
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota. Delete keys and compact the history."
          runbook: docs/operate/troubleshooting.md#the-disk-fills

      - alert: AlarmRaised
        expr: etcd_debugging_server_alarms{job="quorate"} > 0
        labels: { severity: critical }
        annotations:
          summary: "The alarm {{ $labels.alarm_type }} is raised for member {{ $labels.server_id }}."
          runbook: docs/operate/troubleshooting.md#writes-fail

      # For --backup-interval 24h. Only members with --backup-dir have this metric.
      - alert: BackupTooOld
        expr: min by (job) (quorate_backup_age_seconds{job="quorate"}) > 1.5 * 24 * 3600
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The newest backup is older than 36 hours. Look for the log line "backup failed".'
          runbook: docs/operate/troubleshooting.md#backups-fail

      # An idle cluster writes to a bucket less than once a minute.
      - alert: ArchivedLogTooOld
        expr: min by (job) (quorate_backup_log_age_seconds{job="quorate"}) > 180
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "A restore would lose the writes of the last {{ $value | humanizeDuration }}. Run quorate why."
          runbook: docs/operate/troubleshooting.md#backups-fail

      # A certificate is due in its last 30 days, and a CA in its last 90, but only in the last quarter of its lifetime.
      - alert: CertificateExpiresSoon
        expr: >-
          quorate_certificate_expiration_timestamp_seconds{job="quorate"} - time() > 0
          and quorate_certificate_renewal_due_timestamp_seconds{job="quorate"} <= time()
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.subject }} in {{ $labels.file }} at {{ $labels.instance }} expires in {{ $value | humanizeDuration }}. Run quorate setup renew, or ask your CA."
          runbook: docs/operate/troubleshooting.md#clients-cannot-connect

      - alert: CertificateExpired
        expr: >-
          quorate_certificate_expiration_timestamp_seconds{job="quorate"} <= time()
          and quorate_certificate_renewal_due_timestamp_seconds{job="quorate"}
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.subject }} in {{ $labels.file }} at {{ $labels.instance }} has expired, so new connections fail. Run quorate setup renew, or ask your CA."
          runbook: docs/operate/troubleshooting.md#clients-cannot-connect

      # A rotation reaches the hosts one after the other.
      - alert: CertificateFileUnusable
        expr: quorate_certificate_problems{job="quorate"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} {{ if $labels.peer }}cannot connect to {{ $labels.peer }} again, because of a certificate{{ else }}cannot use {{ $labels.file }}{{ end }}. Run quorate why before you restart a member."
          runbook: docs/operate/troubleshooting.md#clients-cannot-connect

      - alert: FewFileDescriptors
        expr: process_open_fds{job="quorate"} / process_max_fds{job="quorate"} > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors."
          runbook: docs/operate/troubleshooting.md#clients-cannot-connect

      - alert: MachineDidNotComeBack
        expr: max by (group) (quorate_reboot_overdue_machines{job="quorate"}) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} machines of the group {{ $labels.group }} did not come back from their reboot. See quorate reboot status."
          runbook: docs/operate/troubleshooting.md#other-alerts

      # These two name the host and the service if the members have --metrics-name-clients.
      - alert: MachineDidNotRecover
        expr: max by (group, host, service, problem) (quorate_reboot_recovery_seconds{job="quorate"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A machine {{ $labels.host }} of the group {{ $labels.group }} has rebooted, and its service {{ $labels.service }} is {{ $labels.problem }}. Other machines wait. See quorate reboot status."
          runbook: docs/operate/troubleshooting.md#other-alerts

      - alert: ServiceDown
        expr: max by (service) (quorate_services_down{job="quorate"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "A service {{ $labels.service }} has no healthy instance. See quorate service list."
          runbook: docs/operate/troubleshooting.md#other-alerts

      # A machine waits up to a week for its maintenance window. Without windows, a day is enough.
      - alert: MachineWaitsToReboot
        expr: max by (group) (quorate_reboot_longest_wait_seconds{job="quorate"}) > 7 * 24 * 3600
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A machine of the group {{ $labels.group }} has waited {{ $value | humanizeDuration }} to reboot."
          runbook: docs/operate/troubleshooting.md#other-alerts

      # The next three are for two sites (docs/recover/standby.md). Scrape the members of both, and give each site its own
      # value of the label "site": NoQuorum counts by it.
      - alert: StandbyLagging
        expr: quorate_standby_age_seconds{job="quorate"} > 30
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The standby {{ $labels.instance }} is {{ $value | humanizeDuration }} behind. A failover would lose those writes."
          runbook: docs/operate/troubleshooting.md#other-alerts

      - alert: SplitBrain
        expr: quorate_standby_split_brain{job="quorate"} > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Both sites accept writes. Run quorate why at {{ $labels.instance }}, and choose the one to keep."
          runbook: docs/operate/troubleshooting.md#other-alerts

      # A restart of the other site, or a switchover, is a risk for a moment.
      - alert: FailoverAtRisk
        expr: quorate_standby_failover_risks{job="quorate"} > 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "A failover or a failback would fail. Run quorate why at {{ $labels.instance }}."
          runbook: docs/operate/troubleshooting.md#other-alerts
