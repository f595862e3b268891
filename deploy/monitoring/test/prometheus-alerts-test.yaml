# Tests for the alerting rules: promtool test rules prometheus-alerts-test.yaml
rule_files: [ ../prometheus-alerts.yaml ]
evaluation_interval: 1m
tests:
  - name: a virtual cluster has failed for longer than a minute while another is serving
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
              summary: "Virtual cluster orders has failed and is not serving clients"
              description: "Run `sluice status orders` to see the cause."
              runbook: docs/proxy/troubleshooting.md#a-virtual-cluster-has-failed

  - name: a virtual cluster fails repeatedly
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
              summary: "orders has failed 6 times in 30 minutes"
              runbook: docs/proxy/troubleshooting.md#a-virtual-cluster-has-failed

  - name: virtual clusters are stuck initializing and draining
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
              summary: "orders has been initializing for 2 minutes"
              runbook: docs/proxy/troubleshooting.md#the-proxy-is-not-ready
      - { alertname: SluiceVirtualClusterDraining, eval_time: 9m, exp_alerts: [] }
      - alertname: SluiceVirtualClusterDraining
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190", virtual_cluster: payments, state: draining }
            exp_annotations:
              summary: "payments has been draining for 10 minutes"
              runbook: docs/proxy/troubleshooting.md#a-drain-is-slow-or-force-closes-connections

  - name: instances differ for longer than a rollout
    interval: 1m
    input_series:
      - { series: 'sluice_proxy_state{job="east",instance="a",state="serving"}', values: "1x30" }
      - { series: 'sluice_proxy_state{job="east",instance="b",state="serving"}', values: "1x30" }
      - { series: 'sluice_proxy_state{job="west",instance="c",state="serving"}', values: "1x30" }
      - { series: 'sluice_virtual_cluster_config_hash{job="east",instance="a",virtual_cluster="same"}', values: "7x30" }
      - { series: 'sluice_virtual_cluster_config_hash{job="east",instance="b",virtual_cluster="same"}', values: "7x30" }
      - { series: 'sluice_virtual_cluster_config_hash{job="west",instance="c",virtual_cluster="same"}', values: "8x30" }
      - { series: 'sluice_virtual_cluster_config_hash{job="east",instance="a",virtual_cluster="rolled"}', values: "1 2x29" }
      - { series: 'sluice_virtual_cluster_config_hash{job="east",instance="b",virtual_cluster="rolled"}', values: "1x10 2x19" }
      - { series: 'sluice_virtual_cluster_config_hash{job="east",instance="a",virtual_cluster="stale"}', values: "281474976710655x30" }
      - { series: 'sluice_virtual_cluster_config_hash{job="east",instance="b",virtual_cluster="stale"}', values: "281474976710654x30" }
      - { series: 'sluice_virtual_cluster_config_hash{job="east",instance="a",virtual_cluster="missing"}', values: "7x30" }
      - { series: 'sluice_virtual_cluster_config_hash{job="east",instance="a",virtual_cluster="ports"}', values: "7x30" }
      - { series: 'sluice_virtual_cluster_config_hash{job="east",instance="b",virtual_cluster="ports"}', values: "7x30" }
      - { series: 'sluice_gateway_broker_port{job="east",instance="a",virtual_cluster="same",gateway="local",node_id="1"}', values: "9194x30" }
      - { series: 'sluice_gateway_broker_port{job="east",instance="b",virtual_cluster="same",gateway="local",node_id="1"}', values: "9194x30" }
      - { series: 'sluice_gateway_broker_port{job="east",instance="b",virtual_cluster="same",gateway="local",node_id="2"}', values: "9195x30" }
      - { series: 'sluice_gateway_broker_port{job="east",instance="a",virtual_cluster="ports",gateway="local",node_id="1"}', values: "9194x30" }
      - { series: 'sluice_gateway_broker_port{job="east",instance="b",virtual_cluster="ports",gateway="local",node_id="1"}', values: "9230x30" }
    alert_rule_test:
      - { alertname: SluiceInstancesDiffer, eval_time: 14m, exp_alerts: [] }
      - alertname: SluiceInstancesDiffer
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: east, virtual_cluster: stale }
            exp_annotations:
              summary: "The instances of east differ in the configuration or broker ports of stale"
              runbook: docs/proxy/troubleshooting.md#instances-differ
          - exp_labels: { severity: warning, job: east, virtual_cluster: missing }
            exp_annotations:
              summary: "The instances of east differ in the configuration or broker ports of missing"
              runbook: docs/proxy/troubleshooting.md#instances-differ
          - exp_labels: { severity: warning, job: east, virtual_cluster: ports }
            exp_annotations:
              summary: "The instances of east differ in the configuration or broker ports of ports"
              runbook: docs/proxy/troubleshooting.md#instances-differ

  - name: an edit is never reloaded
    interval: 1m
    input_series:
      - { series: 'sluice_unapplied_files{instance="a:9190"}', values: "0 1x20" }
    alert_rule_test:
      - { alertname: SluiceFilesNotApplied, eval_time: 10m, exp_alerts: [] }
      - alertname: SluiceFilesNotApplied
        eval_time: 17m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190" }
            exp_annotations:
              summary: "a:9190 does not run the current content of its files, but a restart would"
              runbook: docs/proxy/troubleshooting.md#a-configuration-change-is-not-applied

  - name: a broker login is revoked
    interval: 1m
    input_series:
      - { series: 'sluice_login_problems{instance="a:9190",virtual_cluster="orders"}', values: "0 1x10" }
    alert_rule_test:
      - { alertname: SluiceLoginsFailing, eval_time: 2m, exp_alerts: [] }
      - alertname: SluiceLoginsFailing
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, instance: "a:9190", virtual_cluster: orders }
            exp_annotations:
              summary: "Some clients of orders cannot log in"
              description: "Run `sluice status orders` to see the clients and the cause."
              runbook: docs/proxy/logins.md#check-that-logins-work

  - name: one broker stays unreachable while another restarts
    interval: 1m
    input_series:
      - { series: 'sluice_upstream_broker_reachable{instance="a:9190",virtual_cluster="orders",node_id="1",address="kafka-1:9092"}', values: "1 0x10" }
      - { series: 'sluice_upstream_broker_reachable{instance="a:9190",virtual_cluster="orders",node_id="2",address="kafka-2:9092"}', values: "1 1 0 0 1x7" }
      - { series: 'sluice_upstream_broker_reachable{instance="a:9190",virtual_cluster="orders",node_id="3",address="kafka-3:9092"}', values: "1x11" }
    alert_rule_test:
      - { alertname: SluiceBrokerUnreachable, eval_time: 3m, exp_alerts: [] }
      - { alertname: SluiceAllBrokersUnreachable, eval_time: 3m, exp_alerts: [] }
      - alertname: SluiceBrokerUnreachable
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190", virtual_cluster: orders, node_id: "1", address: "kafka-1:9092" }
            exp_annotations:
              summary: "Broker kafka-1:9092 of orders does not respond to the proxy"
              description: "Run `sluice status orders` to see the error."
              runbook: docs/proxy/troubleshooting.md#a-broker-is-unreachable

  - name: no bootstrap server of one virtual cluster responds
    interval: 1m
    input_series:
      - { series: 'sluice_upstream_broker_reachable{instance="a:9190",virtual_cluster="orders",address="kafka-1:9092"}', values: "1 0x10" }
      - { series: 'sluice_upstream_broker_reachable{instance="a:9190",virtual_cluster="orders",address="kafka-2:9092"}', values: "0x11" }
      - { series: 'sluice_upstream_broker_reachable{instance="a:9190",virtual_cluster="payments",address="other:9092"}', values: "1x11" }
    alert_rule_test:
      - { alertname: SluiceAllBrokersUnreachable, eval_time: 1m, exp_alerts: [] }
      - alertname: SluiceAllBrokersUnreachable
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, instance: "a:9190", virtual_cluster: orders }
            exp_annotations:
              summary: "No broker of orders responds to the proxy"
              description: "Run `sluice status orders` to see the errors."
              runbook: docs/proxy/troubleshooting.md#a-broker-is-unreachable

  - name: no virtual cluster is serving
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
              summary: "No virtual cluster on a:9190 is serving"
              runbook: docs/proxy/troubleshooting.md#the-proxy-is-not-ready

  # The metrics disappear with the proxy. A target that was never a proxy must not fire the alert.
  - name: a proxy and an unrelated target go down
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
              summary: "Proxy a:9190 is down or unreachable"
              description: "Check the end of the proxy log. By default, the proxy exits when any virtual cluster fails. Set proxy.onVirtualClusterFailure.serve to remaining to keep serving the others."
              runbook: docs/proxy/troubleshooting.md#the-proxy-exits-or-does-not-start

  - name: buffer memory is exhausted on one proxy and only pooled on another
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
              summary: "a:9190 is closing connections because it ran out of buffer memory"
              description: "A virtual cluster far exceeded limits.maxMemory, or the JVM ran out of memory. Raise -Xmx in JAVA_OPTS, or lower limits.maxConnections."
              runbook: docs/proxy/troubleshooting.md#clients-are-disconnected
      - { alertname: SluiceBufferMemoryExhausted, eval_time: 25m, exp_alerts: [] }

  - name: alerts for a forced drain resolve after 15 minutes
    interval: 1m
    input_series:
      - { series: 'sluice_drain_connections_total{instance="a:9190",virtual_cluster="orders",outcome="force_closed"}', values: "0x4 2x30" }
      - { series: 'sluice_drain_connections_total{instance="a:9190",virtual_cluster="orders",outcome="closed"}', values: "0x4 50x30" }
      - { series: 'sluice_drain_lost_requests_total{instance="a:9190",virtual_cluster="orders"}', values: "0x4 1x30" }
    alert_rule_test:
      - { alertname: SluiceDrainForceClosedConnections, eval_time: 4m, exp_alerts: [] }
      - { alertname: SluiceDrainLostRequests, eval_time: 3m, exp_alerts: [] }
      - alertname: SluiceDrainForceClosedConnections
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190", virtual_cluster: orders }
            exp_annotations:
              summary: "A drain of orders force-closed connections with requests in flight"
              runbook: docs/proxy/troubleshooting.md#a-drain-is-slow-or-force-closes-connections
      - alertname: SluiceDrainLostRequests
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190", virtual_cluster: orders }
            exp_annotations:
              summary: "A drain of orders closed connections before all responses were delivered"
              runbook: docs/proxy/troubleshooting.md#a-drain-is-slow-or-force-closes-connections
      - { alertname: SluiceDrainForceClosedConnections, eval_time: 30m, exp_alerts: [] }
      - { alertname: SluiceDrainLostRequests, eval_time: 30m, exp_alerts: [] }

  - name: one reload is applied, one is rejected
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
              summary: "A reload of a:9190 was not fully applied (outcome: invalid)"
              runbook: docs/proxy/troubleshooting.md#a-configuration-change-is-not-applied

  - name: disconnects while every broker responds
    interval: 1m
    input_series:
      - { series: 'sluice_disconnects_total{instance="a:9190",virtual_cluster="orders",cause="upstream_unreachable"}', values: "0+3x20" }
      - { series: 'sluice_upstream_broker_reachable{instance="a:9190",virtual_cluster="orders",address="kafka:9092"}', values: "1x20" }
    alert_rule_test:
      - { alertname: SluiceKafkaUnreachable, eval_time: 10m, exp_alerts: [] }

  - name: unreachable brokers and too many connections
    interval: 1m
    input_series:
      - { series: 'sluice_disconnects_total{instance="a:9190",virtual_cluster="orders",cause="upstream_unreachable"}', values: "0+3x20" }
      - { series: 'sluice_disconnects_total{instance="a:9190",virtual_cluster="payments",cause="too_many_connections"}', values: "0+3x20" }
      - { series: 'sluice_disconnects_total{instance="a:9190",virtual_cluster="orders",cause="client_closed"}', values: "0+3x20" }
      - { series: 'sluice_disconnects_total{instance="a:9190",virtual_cluster="orders",cause="wrong_cluster"}', values: "0x4 1x15" }
    alert_rule_test:
      - { alertname: SluiceWrongKafkaCluster, eval_time: 4m, exp_alerts: [] }
      - alertname: SluiceWrongKafkaCluster
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, instance: "a:9190", virtual_cluster: orders }
            exp_annotations:
              summary: "The proxy has kept clients of orders away from a Kafka cluster that they must not use"
              runbook: docs/proxy/troubleshooting.md#a-broker-belongs-to-another-cluster
      - { alertname: SluiceKafkaUnreachable, eval_time: 4m, exp_alerts: [] }
      - alertname: SluiceKafkaUnreachable
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: critical, instance: "a:9190", virtual_cluster: orders }
            exp_annotations:
              summary: "Clients of orders are being disconnected because the proxy cannot reach the brokers"
              runbook: docs/proxy/troubleshooting.md#clients-are-disconnected
      - alertname: SluiceTooManyConnections
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190", virtual_cluster: payments }
            exp_annotations:
              summary: "payments has reached a connection limit and is rejecting clients"
              runbook: docs/proxy/troubleshooting.md#clients-are-disconnected

  - name: connections approach the virtual cluster's limit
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
              runbook: docs/proxy/troubleshooting.md#clients-are-disconnected

  - name: file descriptor exhaustion and a lost notification
    interval: 1m
    input_series:
      - { series: 'sluice_accept_pauses_total{instance="a:9190"}', values: "0 1x10" }
      - { series: 'sluice_failure_webhooks_total{instance="a:9190",outcome="failed"}', values: "0 1x10" }
      - { series: 'sluice_failure_webhooks_total{instance="a:9190",outcome="delivered"}', values: "0 1x10" }
    alert_rule_test:
      - alertname: SluiceCannotAccept
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, instance: "a:9190" }
            exp_annotations:
              summary: "a:9190 could not accept connections because it ran out of file descriptors or memory"
              runbook: docs/proxy/troubleshooting.md#new-connections-hang
      - { alertname: SluiceCannotAccept, eval_time: 9m, exp_alerts: [] }
      - alertname: SluiceFailureWebhookNotDelivered
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190", outcome: failed }
            exp_annotations:
              summary: "A webhook notification about a failed virtual cluster was not delivered"
              runbook: docs/proxy/troubleshooting.md#a-virtual-cluster-has-failed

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
              summary: "The TLS certificate of orders on gateway tls expires within a week"
              description: "Run `sluice status orders` to see the expiration time. Replace the certificate files; no restart is needed."
              runbook: docs/proxy/troubleshooting.md#a-certificate-is-about-to-expire
      - alertname: SluiceManagementCertificateExpiring
        eval_time: 25h
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190" }
            exp_annotations:
              summary: "The management API certificate of a:9190 expires within a week"
              runbook: docs/proxy/troubleshooting.md#a-certificate-is-about-to-expire

  - name: log lines are dropped
    interval: 1m
    input_series:
      - { series: 'sluice_log_dropped_lines_total{instance="a:9190"}', values: "0x4 7x30" }
    alert_rule_test:
      - alertname: SluiceLogLinesDropped
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190" }
            exp_annotations:
              summary: "a:9190 dropped log lines"
              runbook: docs/proxy/troubleshooting.md#the-log-collector-falls-behind
      - alertname: SluiceLogLinesDropped
        eval_time: 30m
        exp_alerts: []

  - name: only lasting errors of Kafka itself page
    interval: 1m
    input_series:
      - { series: 'sluice_kafka_errors_total{job="p",virtual_cluster="outage",api="Produce",error="NOT_ENOUGH_REPLICAS"}', values: "0+60x10 600x10" }
      - { series: 'sluice_kafka_errors_total{job="p",virtual_cluster="roll",api="Produce",error="NOT_LEADER_OR_FOLLOWER"}', values: "0+5000x20" }
      - { series: 'sluice_kafka_errors_total{job="p",virtual_cluster="acl",api="Fetch",error="TOPIC_AUTHORIZATION_FAILED"}', values: "0+600x20" }
      - { series: 'sluice_kafka_errors_total{job="p",virtual_cluster="blip",api="Produce",error="REQUEST_TIMED_OUT"}', values: "0x5 400x15" }
      - { series: 'sluice_kafka_errors_total{job="p",virtual_cluster="roll",api="Produce",error="NOT_ENOUGH_REPLICAS"}', values: "0+5x20" }
      - { series: 'sluice_requests_total{job="p",virtual_cluster="outage",api="Produce"}', values: "0+100x20" }
      - { series: 'sluice_requests_total{job="p",virtual_cluster="roll",api="Produce"}', values: "0+100x20" }
      - { series: 'sluice_requests_total{job="p",virtual_cluster="acl",api="Fetch"}', values: "0+600x20" }
      - { series: 'sluice_requests_total{job="p",virtual_cluster="blip",api="Produce"}', values: "0+100x20" }
    alert_rule_test:
      - alertname: SluiceKafkaErrors
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: critical, job: p, virtual_cluster: outage, api: Produce }
            exp_annotations:
              summary: "Kafka keeps failing the Produce requests of outage"
              description: "Run `sluice status outage` to see the error and the client."
              runbook: docs/proxy/troubleshooting.md#writes-or-reads-are-failing
      - { alertname: SluiceKafkaErrors, eval_time: 14m, exp_alerts: [] }

  - name: the audit log stalls
    interval: 1m
    input_series:
      - { series: 'sluice_audit_log_wait_seconds{instance="a:9190"}', values: "1 40 0" }
    alert_rule_test:
      - { alertname: SluiceAuditLogStalled, eval_time: 0m, exp_alerts: [] }
      - alertname: SluiceAuditLogStalled
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "a:9190" }
            exp_annotations:
              summary: "a:9190 cannot write its audit log, so audited requests wait"
              runbook: docs/proxy/troubleshooting.md#the-log-collector-falls-behind

  - name: the metrics file reports a halted roll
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
              summary: "A Kafka rolling restart has halted because it is not safe to continue"
              runbook: docs/roller/troubleshooting.md#a-roll-has-halted
      - alertname: SluiceRollHalted
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: critical, instance: "n:9100", outcome: halted }
            exp_annotations: *halted

  - name: a roll is blocked by partitions while a node is not ready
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
              summary: "A Kafka rolling restart has been waiting for 30 minutes"
              runbook: docs/roller/troubleshooting.md#a-roll-is-waiting
      - alertname: SluiceRollBlockedByPartitions
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "r:9191" }
            exp_annotations:
              summary: "3 partitions have blocked the rolling restart for 30 minutes"
              runbook: docs/roller/troubleshooting.md#a-roll-is-waiting
      - { alertname: SluiceRollNodeNotReady, eval_time: 9m, exp_alerts: [] }
      - alertname: SluiceRollNodeNotReady
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: critical, instance: "r:9191", node_id: "2", state: not_ready }
            exp_annotations:
              summary: "Kafka node 2 has been not_ready for 10 minutes"
              runbook: docs/roller/troubleshooting.md#a-roll-has-halted
