# Prometheus alerting rules: `rule_files: [ prometheus-alerts.yaml ]`.
# `runbook` refers to a section of the documentation. A test checks the metric names and labels.
groups:
  - name: sluice-proxy
    rules:
      - alert: SluiceVirtualClusterFailed
        expr: sluice_virtual_cluster_state{state="failed"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Virtual cluster {{ $labels.virtual_cluster }} has failed and is not serving clients"
          description: "Run `sluice status {{ $labels.virtual_cluster }}` to see the cause."
          runbook: docs/proxy/troubleshooting.md#a-virtual-cluster-has-failed

      - alert: SluiceVirtualClusterFailingRepeatedly
        expr: sum by (instance, virtual_cluster) (increase(sluice_virtual_cluster_transitions_total{to="failed"}[30m])) > 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.virtual_cluster }} has failed {{ $value | humanize }} times in 30 minutes"
          runbook: docs/proxy/troubleshooting.md#a-virtual-cluster-has-failed

      - alert: SluiceVirtualClusterInitializing
        expr: sluice_virtual_cluster_state{state="initializing"} == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.virtual_cluster }} has been initializing for 2 minutes"
          runbook: docs/proxy/troubleshooting.md#the-proxy-is-not-ready

      - alert: SluiceVirtualClusterDraining
        expr: sluice_virtual_cluster_state{state="draining"} == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.virtual_cluster }} has been draining for 10 minutes"
          runbook: docs/proxy/troubleshooting.md#a-drain-is-slow-or-force-closes-connections

      - alert: SluiceUnavailable
        expr: sluice_proxy_state{state="unavailable"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No virtual cluster on {{ $labels.instance }} is serving"
          runbook: docs/proxy/troubleshooting.md#the-proxy-is-not-ready

      - alert: SluiceDown
        # The metrics disappear when the proxy exits, for example after a failure with `serve: none`.
        expr: up == 0 and on (job, instance) last_over_time(sluice_proxy_state{state="serving"}[1d])
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Proxy {{ $labels.instance }} is down or unreachable"
          description: "Check the end of the proxy log. By default, the proxy exits when any virtual cluster fails. Set proxy.onVirtualClusterFailure.serve to remaining to keep serving the others."
          runbook: docs/proxy/troubleshooting.md#the-proxy-exits-or-does-not-start

      - alert: SluiceDrainForceClosedConnections
        expr: sum by (instance, virtual_cluster) (increase(sluice_drain_connections_total{outcome="force_closed"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "A drain of {{ $labels.virtual_cluster }} force-closed connections with requests in flight"
          runbook: docs/proxy/troubleshooting.md#a-drain-is-slow-or-force-closes-connections

      - alert: SluiceDrainLostRequests
        expr: sum by (instance, virtual_cluster) (increase(sluice_drain_lost_requests_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "A drain of {{ $labels.virtual_cluster }} closed connections before all responses were delivered"
          runbook: docs/proxy/troubleshooting.md#a-drain-is-slow-or-force-closes-connections

      - alert: SluiceCertificateExpiring
        expr: sluice_gateway_certificate_expiration_timestamp_seconds - time() < 7 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The TLS certificate of {{ $labels.virtual_cluster }} on gateway {{ $labels.gateway }} expires within a week"
          description: "Run `sluice status {{ $labels.virtual_cluster }}` to see the expiration time. Replace the certificate files; no restart is needed."
          runbook: docs/proxy/troubleshooting.md#a-certificate-is-about-to-expire

      - alert: SluiceManagementCertificateExpiring
        expr: sluice_management_certificate_expiration_timestamp_seconds - time() < 7 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The management API certificate of {{ $labels.instance }} expires within a week"
          runbook: docs/proxy/troubleshooting.md#a-certificate-is-about-to-expire

      - alert: SluiceLogLinesDropped
        expr: increase(sluice_log_dropped_lines_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} dropped log lines"
          runbook: docs/proxy/troubleshooting.md#the-log-collector-falls-behind

      - alert: SluiceAuditLogStalled
        expr: sluice_audit_log_wait_seconds > 10
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot write its audit log, so audited requests wait"
          runbook: docs/proxy/troubleshooting.md#the-log-collector-falls-behind

      - alert: SluiceReloadFailing
        expr: sum by (instance, outcome) (increase(sluice_reloads_total{outcome=~"partially_applied|failed|invalid|restart_required"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "A reload of {{ $labels.instance }} was not fully applied (outcome: {{ $labels.outcome }})"
          runbook: docs/proxy/troubleshooting.md#a-configuration-change-is-not-applied

      - alert: SluiceFilesNotApplied
        expr: sluice_unapplied_files > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not run the current content of its files, but a restart would"
          runbook: docs/proxy/troubleshooting.md#a-configuration-change-is-not-applied

      - alert: SluiceInstancesDiffer
        # The instances of one job are one deployment. `for` must be longer than a rollout.
        # The hashes differ, an instance lacks the virtual cluster, or a broker has different ports.
        expr: >-
          max by (job, virtual_cluster) (sluice_virtual_cluster_config_hash) != min by (job, virtual_cluster) (sluice_virtual_cluster_config_hash)
          or count by (job, virtual_cluster) (sluice_virtual_cluster_config_hash) < on (job) group_left count by (job) (sluice_proxy_state{state="serving"})
          or count by (job, virtual_cluster) (
          max by (job, virtual_cluster, gateway, node_id) (sluice_gateway_broker_port) != min by (job, virtual_cluster, gateway, node_id) (sluice_gateway_broker_port))
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The instances of {{ $labels.job }} differ in the configuration or broker ports of {{ $labels.virtual_cluster }}"
          runbook: docs/proxy/troubleshooting.md#instances-differ

      - alert: SluiceKafkaErrors
        # Leaves out the errors of a moving leader, which every roll causes, and a client's own, such as a missing ACL.
        # A roll or a client can cause a few of the listed errors too, so they must exceed a tenth of the requests.
        expr: >-
          sum by (job, virtual_cluster, api) (rate(sluice_kafka_errors_total{error=~"NOT_ENOUGH_REPLICAS|NOT_ENOUGH_REPLICAS_AFTER_APPEND|REQUEST_TIMED_OUT|KAFKA_STORAGE_ERROR|UNKNOWN_SERVER_ERROR"}[2m]))
          > 0.1 * sum by (job, virtual_cluster, api) (rate(sluice_requests_total[2m]))
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Kafka keeps failing the {{ $labels.api }} requests of {{ $labels.virtual_cluster }}"
          description: "Run `sluice status {{ $labels.virtual_cluster }}` to see the error and the client."
          runbook: docs/proxy/troubleshooting.md#writes-or-reads-are-failing

      - alert: SluiceLoginsFailing
        expr: sluice_login_problems > 0
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "Some clients of {{ $labels.virtual_cluster }} cannot log in"
          description: "Run `sluice status {{ $labels.virtual_cluster }}` to see the clients and the cause."
          runbook: docs/proxy/logins.md#check-that-logins-work

      - alert: SluiceBrokerUnreachable
        expr: sluice_upstream_broker_reachable == 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "Broker {{ $labels.address }} of {{ $labels.virtual_cluster }} does not respond to the proxy"
          description: "Run `sluice status {{ $labels.virtual_cluster }}` to see the error."
          runbook: docs/proxy/troubleshooting.md#a-broker-is-unreachable

      - alert: SluiceAllBrokersUnreachable
        expr: max by (instance, virtual_cluster) (sluice_upstream_broker_reachable) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No broker of {{ $labels.virtual_cluster }} responds to the proxy"
          description: "Run `sluice status {{ $labels.virtual_cluster }}` to see the errors."
          runbook: docs/proxy/troubleshooting.md#a-broker-is-unreachable

      - alert: SluiceKafkaUnreachable
        # Any client can cause a disconnect, so the proxy's own probes must not contradict it.
        expr: |
          sum by (instance, virtual_cluster) (rate(sluice_disconnects_total{cause="upstream_unreachable"}[5m])) > 0
          unless min by (instance, virtual_cluster) (sluice_upstream_broker_reachable) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Clients of {{ $labels.virtual_cluster }} are being disconnected because the proxy cannot reach the brokers"
          runbook: docs/proxy/troubleshooting.md#clients-are-disconnected

      - alert: SluiceWrongKafkaCluster
        expr: sum by (instance, virtual_cluster) (increase(sluice_disconnects_total{cause="wrong_cluster"}[10m])) > 0
        labels: { severity: critical }
        annotations:
          summary: "The proxy has kept clients of {{ $labels.virtual_cluster }} away from a Kafka cluster that they must not use"
          runbook: docs/proxy/troubleshooting.md#a-broker-belongs-to-another-cluster

      - alert: SluiceTooManyConnections
        expr: sum by (instance, virtual_cluster) (rate(sluice_disconnects_total{cause="too_many_connections"}[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.virtual_cluster }} has reached a connection limit and is rejecting clients"
          runbook: docs/proxy/troubleshooting.md#clients-are-disconnected

      - alert: SluiceConnectionsNearLimit
        expr: sluice_client_connections / ignoring(limit) sluice_limit{limit="maxConnections"} > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.virtual_cluster }} is at {{ $value | humanizePercentage }} of its limits.maxConnections"
          runbook: docs/proxy/troubleshooting.md#clients-are-disconnected

      - alert: SluiceCannotAccept
        expr: increase(sluice_accept_pauses_total[5m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} could not accept connections because it ran out of file descriptors or memory"
          runbook: docs/proxy/troubleshooting.md#new-connections-hang

      - alert: SluiceBufferMemoryExhausted
        # Ignores pooled memory, which is retained for reuse and stays near the limit after a peak.
        expr: sum by (instance) (increase(sluice_disconnects_total{cause="out_of_memory"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is closing connections because it ran out of buffer memory"
          description: "A virtual cluster far exceeded limits.maxMemory, or the JVM ran out of memory. Raise -Xmx in JAVA_OPTS, or lower limits.maxConnections."
          runbook: docs/proxy/troubleshooting.md#clients-are-disconnected

      - alert: SluiceFailureWebhookNotDelivered
        expr: sum by (instance, outcome) (increase(sluice_failure_webhooks_total{outcome=~"failed|dropped"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "A webhook notification about a failed virtual cluster was not delivered"
          runbook: docs/proxy/troubleshooting.md#a-virtual-cluster-has-failed

  - name: sluice-roll
    rules:
      - alert: SluiceRollHalted
        expr: sluice_roll_state{state="halted"} == 1 or sluice_roll_outcome{outcome="halted"} == 1
        labels: { severity: critical }
        annotations:
          summary: "A Kafka rolling restart has halted because it is not safe to continue"
          runbook: docs/roller/troubleshooting.md#a-roll-has-halted

      - alert: SluiceRollWaiting
        expr: sluice_roll_state{state="waiting"} == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "A Kafka rolling restart has been waiting for 30 minutes"
          runbook: docs/roller/troubleshooting.md#a-roll-is-waiting

      - alert: SluiceRollBlockedByPartitions
        expr: sluice_roll_blocked_partitions > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions have blocked the rolling restart for 30 minutes"
          runbook: docs/roller/troubleshooting.md#a-roll-is-waiting

      - alert: SluiceRollNodeNotReady
        expr: sluice_roll_node_state{state=~"not_running|not_ready|unknown"} == 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "Kafka node {{ $labels.node_id }} has been {{ $labels.state }} for 10 minutes"
          runbook: docs/roller/troubleshooting.md#a-roll-has-halted
