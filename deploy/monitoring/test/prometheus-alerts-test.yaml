# Tests for the alerting rules: promtool test rules prometheus-alerts-test.yaml
rule_files: [ ../prometheus-alerts.yaml ]
evaluation_interval: 1m
tests:
  - name: a virtual cluster has failed for longer than a minute, its neighbour serves
    interval: 1m
    input_series:
      - { series: 'sluice_virtual_cluster_state{instance="a:9190",virtual_cluster="orders",state="failed"}', values: "0 1x10" }
      - { series: 'sluice_virtual_cluster_state{instance="a:9190",virtual_cluster="payments",state="failed"}', values: "0x10" }
    alert_rule_test:
      - { alertname: SluiceVirtualClusterFailed, eval_time: 1m, exp_alerts: [] }
      - alertname: SluiceVirtualClusterFailed
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, instance: "a:9190", virtual_cluster: orders, state: failed }
            exp_annotations:
              summary: "orders has failed and serves nobody"
              description: "`sluice status orders` says why. Nothing of it is held any more; the others are not concerned."
              runbook: docs/troubleshooting.md#a-virtual-cluster-has-failed

  - name: a virtual cluster fails again and again
    interval: 5m
    input_series:
      - { series: 'sluice_virtual_cluster_transitions_total{instance="a:9190",virtual_cluster="orders",from="initializing",to="failed"}', values: "1+1x10" }
    alert_rule_test:
      - { alertname: SluiceVirtualClusterFailingRepeatedly, eval_time: 5m, exp_alerts: [] }
      - alertname: SluiceVirtualClusterFailingRepeatedly
        eval_time: 40m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190", virtual_cluster: orders }
            exp_annotations:
              summary: "orders has failed 6 times in half an hour"
              runbook: docs/troubleshooting.md#a-virtual-cluster-has-failed

  - name: a virtual cluster is initializing, and one is draining, for longer than they should
    interval: 1m
    input_series:
      - { series: 'sluice_virtual_cluster_state{instance="a:9190",virtual_cluster="orders",state="initializing"}', values: "1x20" }
      - { series: 'sluice_virtual_cluster_state{instance="a:9190",virtual_cluster="payments",state="draining"}', values: "1x20" }
    alert_rule_test:
      - { alertname: SluiceVirtualClusterInitializing, eval_time: 1m, exp_alerts: [] }
      - alertname: SluiceVirtualClusterInitializing
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190", virtual_cluster: orders, state: initializing }
            exp_annotations:
              summary: "orders has been initializing for two minutes"
              runbook: docs/troubleshooting.md#a-virtual-cluster-stays-initializing
      - { alertname: SluiceVirtualClusterDraining, eval_time: 9m, exp_alerts: [] }
      - alertname: SluiceVirtualClusterDraining
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190", virtual_cluster: payments, state: draining }
            exp_annotations:
              summary: "payments has been draining for ten minutes"
              runbook: docs/troubleshooting.md#a-drain-takes-long

  - name: nobody serves
    interval: 1m
    input_series:
      - { series: 'sluice_proxy_state{instance="a:9190",state="unavailable"}', values: "0 1x5" }
    alert_rule_test:
      - { alertname: SluiceUnavailable, eval_time: 1m, exp_alerts: [] }
      - alertname: SluiceUnavailable
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, instance: "a:9190", state: unavailable }
            exp_annotations:
              summary: "No virtual cluster of a:9190 serves"
              runbook: docs/troubleshooting.md#the-proxy-is-not-ready

  # The metrics disappear with the proxy. A target that was never a proxy must not fire the alert.
  - name: a proxy ends, and so does something else
    interval: 1m
    input_series:
      - { series: 'up{job="sluice",instance="a:9190"}', values: "1x4 0x10" }
      - { series: 'sluice_proxy_state{job="sluice",instance="a:9190",state="serving"}', values: "1x4 stale" }
      - { series: 'up{job="sluice",instance="b:9190"}', values: "1x14" }
      - { series: 'sluice_proxy_state{job="sluice",instance="b:9190",state="serving"}', values: "1x14" }
      - { series: 'up{job="node",instance="c:9100"}', values: "0x14" }
    alert_rule_test:
      - { alertname: SluiceDown, eval_time: 6m, exp_alerts: [] }
      - alertname: SluiceDown
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: critical, job: sluice, instance: "a:9190" }
            exp_annotations:
              summary: "a:9190 does not answer: it has ended, or cannot be reached"
              description: "The last lines of its log say why it ended; with `serve: none` it does so when one virtual cluster has failed."
              runbook: docs/troubleshooting.md#the-proxy-ends-with-status-1

  - name: connections are cut for want of memory; elsewhere it only is kept to be used again
    interval: 1m
    input_series:
      - { series: 'sluice_disconnects_total{instance="a:9190",virtual_cluster="orders",cause="out_of_memory"}', values: "0x4 3x30" }
      - { series: 'sluice_disconnects_total{instance="b:9190",virtual_cluster="orders",cause="out_of_memory"}', values: "0x34" }
      - { series: 'sluice_buffer_memory_bytes{instance="b:9190"}', values: "99x34" }
      - { series: 'sluice_buffer_memory_limit_bytes{instance="b:9190"}', values: "100x34" }
    alert_rule_test:
      - { alertname: SluiceBufferMemoryExhausted, eval_time: 4m, exp_alerts: [] }
      - alertname: SluiceBufferMemoryExhausted
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190" }
            exp_annotations:
              summary: "a:9190 cuts connections: it has no memory left for bytes on their way"
              description: "Slow readers hold it. Raise -XX:MaxDirectMemorySize in JAVA_OPTS, or lower limits.maxConnections."
              runbook: docs/troubleshooting.md#clients-connect-and-are-closed-at-once
      - { alertname: SluiceBufferMemoryExhausted, eval_time: 25m, exp_alerts: [] }

  # The series of an API is created by its first unanswered request, so its initial value counts.
  - name: a drain cut connections and left a request unanswered, which is over after a quarter of an hour
    interval: 1m
    input_series:
      - { series: 'sluice_drain_connections_total{instance="a:9190",virtual_cluster="orders",outcome="force_closed"}', values: "0x4 2x30" }
      - { series: 'sluice_drain_connections_total{instance="a:9190",virtual_cluster="orders",outcome="quiesced"}', values: "0x4 50x30" }
      - { series: 'sluice_drain_unanswered_requests_total{instance="a:9190",virtual_cluster="orders",api="PRODUCE"}', values: "_x4 1x30" }
    alert_rule_test:
      - { alertname: SluiceDrainForceClosedConnections, eval_time: 4m, exp_alerts: [] }
      - { alertname: SluiceDrainUnansweredRequests, eval_time: 3m, exp_alerts: [] }
      - alertname: SluiceDrainForceClosedConnections
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190", virtual_cluster: orders }
            exp_annotations:
              summary: "A drain of orders cut connections with requests in flight"
              runbook: docs/troubleshooting.md#a-drain-closed-connections-by-force
      - alertname: SluiceDrainUnansweredRequests
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190", virtual_cluster: orders }
            exp_annotations:
              summary: "A drain of orders left requests without an answer"
              runbook: docs/troubleshooting.md#a-drain-closed-connections-by-force
      - { alertname: SluiceDrainForceClosedConnections, eval_time: 30m, exp_alerts: [] }
      - { alertname: SluiceDrainUnansweredRequests, eval_time: 30m, exp_alerts: [] }

  - name: one reload is applied, one is refused
    interval: 1m
    input_series:
      - { series: 'sluice_reloads_total{instance="a:9190",outcome="applied"}', values: "0 1x10" }
      - { series: 'sluice_reloads_total{instance="a:9190",outcome="invalid"}', values: "0x4 1x10" }
    alert_rule_test:
      - { alertname: SluiceReloadFailing, eval_time: 4m, exp_alerts: [] }
      - alertname: SluiceReloadFailing
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190", outcome: invalid }
            exp_annotations:
              summary: "A reload of a:9190 came to invalid: what runs is not what is configured"
              runbook: docs/troubleshooting.md#a-reload-does-not-take-the-change

  - name: brokers cannot be reached, and one has too many clients
    interval: 1m
    input_series:
      - { series: 'sluice_disconnects_total{instance="a:9190",virtual_cluster="orders",cause="upstream_unreachable"}', values: "0+3x20" }
      - { series: 'sluice_disconnects_total{instance="a:9190",virtual_cluster="payments",cause="too_many_connections"}', values: "0+3x20" }
      - { series: 'sluice_disconnects_total{instance="a:9190",virtual_cluster="orders",cause="client_closed"}', values: "0+3x20" }
    alert_rule_test:
      - { alertname: SluiceKafkaUnreachable, eval_time: 4m, exp_alerts: [] }
      - alertname: SluiceKafkaUnreachable
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: critical, instance: "a:9190", virtual_cluster: orders }
            exp_annotations:
              summary: "Clients of orders lose their connections, as brokers cannot be reached"
              runbook: docs/troubleshooting.md#clients-connect-and-are-closed-at-once
      - alertname: SluiceTooManyConnections
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190", virtual_cluster: payments }
            exp_annotations:
              summary: "payments has as many connections as it may have, and turns clients away"
              runbook: docs/troubleshooting.md#clients-connect-and-are-closed-at-once

  - name: nearly as many connections as there may be, which is held against its own limit
    interval: 1m
    input_series:
      - { series: 'sluice_client_connections{instance="a:9190",virtual_cluster="orders"}', values: "95x10" }
      - { series: 'sluice_limit{instance="a:9190",virtual_cluster="orders",limit="maxConnections"}', values: "100x10" }
      - { series: 'sluice_client_connections{instance="a:9190",virtual_cluster="payments"}', values: "95x10" }
      - { series: 'sluice_limit{instance="a:9190",virtual_cluster="payments",limit="maxConnections"}', values: "10000x10" }
    alert_rule_test:
      - alertname: SluiceConnectionsNearLimit
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190", virtual_cluster: orders }
            exp_annotations:
              summary: "orders is at 95% of its limits.maxConnections"
              runbook: docs/troubleshooting.md#clients-connect-and-are-closed-at-once

  - name: out of file descriptors once, and a message lost
    interval: 1m
    input_series:
      - { series: 'sluice_accept_pauses_total{instance="a:9190"}', values: "0 1x10" }
      - { series: 'sluice_escalations_total{instance="a:9190",outcome="failed"}', values: "0 1x10" }
      - { series: 'sluice_escalations_total{instance="a:9190",outcome="delivered"}', values: "0 1x10" }
    alert_rule_test:
      - alertname: SluiceCannotAccept
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, instance: "a:9190" }
            exp_annotations:
              summary: "a:9190 could not accept connections: it is out of file descriptors, or memory"
              runbook: docs/troubleshooting.md#clients-connect-and-nothing-follows
      - { alertname: SluiceCannotAccept, eval_time: 9m, exp_alerts: [] }
      - alertname: SluiceEscalationLost
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190", outcome: failed }
            exp_annotations:
              summary: "A message about a failed virtual cluster never arrived"
              runbook: docs/troubleshooting.md#an-escalation-does-not-arrive

  # The test clock starts at the epoch, and the certificate expires 8 days later.
  - name: certificates expire in less than a week
    interval: 1h
    input_series:
      - { series: 'sluice_gateway_certificate_expiration_timestamp_seconds{instance="a:9190",virtual_cluster="orders",gateway="tls"}', values: "691200x48" }
      - { series: 'sluice_management_certificate_expiration_timestamp_seconds{instance="a:9190"}', values: "691200x48" }
    alert_rule_test:
      - { alertname: SluiceCertificateExpiring, eval_time: 23h, exp_alerts: [] }
      - alertname: SluiceCertificateExpiring
        eval_time: 25h
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190", virtual_cluster: orders, gateway: tls }
            exp_annotations:
              summary: "What orders shows its clients at gateway tls expires within a week"
              description: "`sluice status orders` says when. A file that is replaced is taken within seconds; no restart is needed."
              runbook: docs/troubleshooting.md#a-certificate-expires
      - alertname: SluiceManagementCertificateExpiring
        eval_time: 25h
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190" }
            exp_annotations:
              summary: "What the management API of a:9190 shows its callers expires within a week"
              runbook: docs/troubleshooting.md#a-certificate-expires

  - name: a roll has halted, which its file tells when it is over
    interval: 1m
    input_series:
      - { series: 'sluice_roll_state{instance="r:9191",state="halted"}', values: "0 1x2 _x10" }
      - { series: 'sluice_roll_outcome{instance="n:9100",outcome="halted"}', values: "0x3 1x20" }
    alert_rule_test:
      - { alertname: SluiceRollHalted, eval_time: 0m, exp_alerts: [] }
      - alertname: SluiceRollHalted
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: critical, instance: "r:9191", state: halted }
            exp_annotations: &halted
              summary: "A roll of Kafka has halted: it is not safe to go on"
              runbook: docs/troubleshooting.md#a-roll-has-halted
      - alertname: SluiceRollHalted
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: critical, instance: "n:9100", outcome: halted }
            exp_annotations: *halted

  - name: a roll waits, blocked by partitions, with a server away
    interval: 1m
    input_series:
      - { series: 'sluice_roll_state{instance="r:9191",state="waiting"}', values: "1x40" }
      - { series: 'sluice_roll_blocked_partitions{instance="r:9191"}', values: "3x40" }
      - { series: 'sluice_roll_node_state{instance="r:9191",node_id="2",state="not_ready"}', values: "1x40" }
      - { series: 'sluice_roll_node_state{instance="r:9191",node_id="1",state="ready"}', values: "1x40" }
    alert_rule_test:
      - { alertname: SluiceRollWaiting, eval_time: 29m, exp_alerts: [] }
      - alertname: SluiceRollWaiting
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "r:9191", state: waiting }
            exp_annotations:
              summary: "A roll of Kafka has been waiting for half an hour"
              runbook: docs/troubleshooting.md#a-roll-waits
      - alertname: SluiceRollBlockedByPartitions
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "r:9191" }
            exp_annotations:
              summary: "3 partitions have forbidden any action for half an hour"
              runbook: docs/troubleshooting.md#a-roll-waits
      - { alertname: SluiceRollNodeNotReady, eval_time: 9m, exp_alerts: [] }
      - alertname: SluiceRollNodeNotReady
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: critical, instance: "r:9191", node_id: "2", state: not_ready }
            exp_annotations:
              summary: "Server 2 has been not_ready for ten minutes"
              runbook: docs/troubleshooting.md#a-roll-has-halted
