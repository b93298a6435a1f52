# promtool test rules alerts.test.yml. The clock of these tests starts at 0.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: a certificate for one hour that nobody renews
    interval: 1m
    input_series:
      - series: 'quorate_certificate_expiration_timestamp_seconds{job="quorate",instance="m1",file="tls.crt",kind="certificate",subject="CN=m1"}'
        values: 3600x70
      - series: 'quorate_certificate_renewal_due_timestamp_seconds{job="quorate",instance="m1",file="tls.crt",kind="certificate",subject="CN=m1"}'
        values: 2700x70
    alert_rule_test:
      - { eval_time: 44m, alertname: CertificateExpiresSoon, exp_alerts: [] }
      - eval_time: 50m
        alertname: CertificateExpiresSoon
        exp_alerts:
          - exp_labels:
              {
                severity: warning,
                job: quorate,
                instance: m1,
                file: tls.crt,
                kind: certificate,
                subject: CN=m1,
              }
            exp_annotations:
              summary: "CN=m1 in tls.crt at m1 expires in 10m 0s. Run quorate setup renew, or ask your CA."
              runbook: docs/operate/troubleshooting.md#clients-cannot-connect
      - { eval_time: 59m, alertname: CertificateExpired, exp_alerts: [] }
      - { eval_time: 61m, alertname: CertificateExpiresSoon, exp_alerts: [] }
      - eval_time: 61m
        alertname: CertificateExpired
        exp_alerts:
          - exp_labels:
              {
                severity: critical,
                job: quorate,
                instance: m1,
                file: tls.crt,
                kind: certificate,
                subject: CN=m1,
              }
            exp_annotations:
              summary: "CN=m1 in tls.crt at m1 has expired, so new connections fail. Run quorate setup renew, or ask your CA."
              runbook: docs/operate/troubleshooting.md#clients-cannot-connect

  - name: one that is renewed after 40 minutes, and an old CA that nothing needs
    interval: 1m
    input_series:
      - series: 'quorate_certificate_expiration_timestamp_seconds{job="quorate",kind="certificate"}'
        values: 3600x40 6000x30
      - series: 'quorate_certificate_renewal_due_timestamp_seconds{job="quorate",kind="certificate"}'
        values: 2700x40 5100x30
      - series: 'quorate_certificate_expiration_timestamp_seconds{job="quorate",kind="ca"}'
        values: 3600x70
    alert_rule_test:
      - { eval_time: 40m, alertname: CertificateExpiresSoon, exp_alerts: [] }
      - { eval_time: 50m, alertname: CertificateExpiresSoon, exp_alerts: [] }
      - { eval_time: 70m, alertname: CertificateExpired, exp_alerts: [] }

  - name: a member that starts again and again, and one that sees four changes besides its start
    interval: 1m
    input_series:
      - series: 'etcd_server_leader_changes_seen_total{job="quorate",instance="m1"}'
        values: 1 0 1 0 1 0 1 0 1 0 1x20
      - series: 'etcd_server_leader_changes_seen_total{job="quorate",instance="m2"}'
        values: 3x15 4 5 1 2 3x20
    alert_rule_test:
      - { eval_time: 16m, alertname: ManyLeaderChanges, exp_alerts: [] }
      - { eval_time: 27m, alertname: ManyLeaderChanges, exp_alerts: [] }

  - name: five changes of the leader, around a restart
    interval: 1m
    input_series:
      - series: 'etcd_server_leader_changes_seen_total{job="quorate",instance="m1"}'
        values: 3x15 4 5 1 2 3 4x20
    alert_rule_test:
      - eval_time: 27m
        alertname: ManyLeaderChanges
        exp_alerts:
          - exp_labels: { severity: warning, job: quorate, instance: m1 }
            exp_annotations:
              summary: "The leader changes often. Look at the network, the disks and the load of the members."
              runbook: docs/operate/troubleshooting.md#writes-are-slow

  - name: a standby that restarts, and is lost later
    interval: 1m
    input_series:
      - series: 'quorate_standby_failover_risks{job="quorate",instance="m1"}'
        values: 0 1 0 0 1x10
    alert_rule_test:
      - { eval_time: 1m, alertname: FailoverAtRisk, exp_alerts: [] }
      - eval_time: 7m
        alertname: FailoverAtRisk
        exp_alerts:
          - exp_labels: { severity: warning, job: quorate, instance: m1 }
            exp_annotations:
              summary: "A failover or a failback would fail. Run quorate why at m1."
              runbook: docs/operate/troubleshooting.md#other-alerts

  - name: a key that comes two minutes after its certificate, and later one that never does
    interval: 1m
    input_series:
      - series: 'quorate_certificate_problems{job="quorate",instance="m1",file="server.crt"}'
        values: 1 1 stale _ 1x10
      - series: 'quorate_certificate_problems{job="quorate",instance="m1",file="ca.crt",peer="m2"}'
        values: _x4 1x10
    alert_rule_test:
      - { eval_time: 6m, alertname: CertificateFileUnusable, exp_alerts: [] }
      - eval_time: 9m
        alertname: CertificateFileUnusable
        exp_alerts:
          - exp_labels: { severity: warning, job: quorate, instance: m1, file: server.crt }
            exp_annotations:
              summary: "m1 cannot use server.crt. Run quorate why before you restart a member."
              runbook: docs/operate/troubleshooting.md#clients-cannot-connect
          - exp_labels: { severity: warning, job: quorate, instance: m1, file: ca.crt, peer: m2 }
            exp_annotations:
              summary: "m1 cannot connect to m2 again, because of a certificate. Run quorate why before you restart a member."
              runbook: docs/operate/troubleshooting.md#clients-cannot-connect

  - name: a watcher that recovers, and two that stay behind, one at a member that names its clients
    interval: 1m
    input_series:
      - series: 'quorate_stuck_watcher_seconds{job="quorate",instance="m1",client="a1-1"}'
        values: 10 70 stale
      - series: 'quorate_stuck_watcher_seconds{job="quorate",instance="m1",client="a1-2"}'
        values: _ 10+60x5
      - series: 'quorate_stuck_watcher_seconds{job="quorate",instance="m2",client="b2-7",address="10.0.0.7:51234",user="shop",range="prefix shop/"}'
        values: _ 10+60x5
    alert_rule_test:
      - { eval_time: 3m, alertname: WatcherStuck, exp_alerts: [] }
      - eval_time: 5m
        alertname: WatcherStuck
        exp_alerts:
          - exp_labels: { severity: warning, job: quorate, instance: m1, client: a1-2 }
            exp_annotations:
              summary: "A watch of the connection a1-2 to m1 stays behind. quorate why names its address, user and keys."
              runbook: docs/operate/troubleshooting.md#a-client-sees-no-changes
          - exp_labels:
              {
                severity: warning,
                job: quorate,
                instance: m2,
                client: b2-7,
                address: "10.0.0.7:51234",
                user: shop,
                range: prefix shop/,
              }
            exp_annotations:
              summary: "A watch of the connection b2-7 to m2 stays behind. It is from 10.0.0.7:51234, user shop, on prefix shop/."
              runbook: docs/operate/troubleshooting.md#a-client-sees-no-changes
