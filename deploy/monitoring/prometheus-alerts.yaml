# Prometheus alerting rules: `rule_files: [ prometheus-alerts.yaml ]`.
# `runbook` refers to a section of docs/troubleshooting.md. A test checks the metric names and labels.
groups:
  - name: sluice-proxy
    rules:
      - alert: SluiceVirtualClusterFailed
        expr: sluice_virtual_cluster_state{state="failed"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.virtual_cluster }} has failed and serves nobody"
          description: "`sluice status {{ $labels.virtual_cluster }}` says why. Nothing of it is held any more; the others are not concerned."
          runbook: docs/troubleshooting.md#a-virtual-cluster-has-failed

      - alert: SluiceVirtualClusterFailingRepeatedly
        expr: sum by (instance, virtual_cluster) (increase(sluice_virtual_cluster_transitions_total{to="failed"}[30m])) > 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.virtual_cluster }} has failed {{ $value | humanize }} times in half an hour"
          runbook: docs/troubleshooting.md#a-virtual-cluster-has-failed

      - alert: SluiceVirtualClusterInitializing
        expr: sluice_virtual_cluster_state{state="initializing"} == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.virtual_cluster }} has been initializing for two minutes"
          runbook: docs/troubleshooting.md#a-virtual-cluster-stays-initializing

      - alert: SluiceVirtualClusterDraining
        expr: sluice_virtual_cluster_state{state="draining"} == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.virtual_cluster }} has been draining for ten minutes"
          runbook: docs/troubleshooting.md#a-drain-takes-long

      - alert: SluiceUnavailable
        expr: sluice_proxy_state{state="unavailable"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No virtual cluster of {{ $labels.instance }} serves"
          runbook: docs/troubleshooting.md#the-proxy-is-not-ready

      - alert: SluiceDown
        # The metrics disappear when the proxy exits, for example after a failure with `serve: none`.
        expr: up == 0 and on (job, instance) last_over_time(sluice_proxy_state{state="serving"}[1d])
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer: it has ended, or cannot be reached"
          description: "The last lines of its log say why it ended; with `serve: none` it does so when one virtual cluster has failed."
          runbook: docs/troubleshooting.md#the-proxy-ends-with-status-1

      - alert: SluiceDrainForceClosedConnections
        expr: sum by (instance, virtual_cluster) (increase(sluice_drain_connections_total{outcome="force_closed"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "A drain of {{ $labels.virtual_cluster }} cut connections with requests in flight"
          runbook: docs/troubleshooting.md#a-drain-closed-connections-by-force

      - alert: SluiceDrainUnansweredRequests
        # A series is created by its first event, which increase() does not count.
        expr: >-
          sum by (instance, virtual_cluster) (increase(sluice_drain_unanswered_requests_total[15m])) > 0
          or sum by (instance, virtual_cluster) (sluice_drain_unanswered_requests_total unless sluice_drain_unanswered_requests_total offset 15m) > 0
        labels: { severity: warning }
        annotations:
          summary: "A drain of {{ $labels.virtual_cluster }} left requests without an answer"
          runbook: docs/troubleshooting.md#a-drain-closed-connections-by-force

      - alert: SluiceCertificateExpiring
        expr: sluice_gateway_certificate_expiration_timestamp_seconds - time() < 7 * 86400
        labels: { severity: warning }
        annotations:
          summary: "What {{ $labels.virtual_cluster }} shows its clients at gateway {{ $labels.gateway }} expires within a week"
          description: "`sluice status {{ $labels.virtual_cluster }}` says when. A file that is replaced is taken within seconds; no restart is needed."
          runbook: docs/troubleshooting.md#a-certificate-expires

      - alert: SluiceManagementCertificateExpiring
        expr: sluice_management_certificate_expiration_timestamp_seconds - time() < 7 * 86400
        labels: { severity: warning }
        annotations:
          summary: "What the management API of {{ $labels.instance }} shows its callers expires within a week"
          runbook: docs/troubleshooting.md#a-certificate-expires

      - alert: SluiceReloadFailing
        expr: sum by (instance, outcome) (increase(sluice_reloads_total{outcome=~"partially_applied|failed|invalid|restart_required"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "A reload of {{ $labels.instance }} came to {{ $labels.outcome }}: what runs is not what is configured"
          runbook: docs/troubleshooting.md#a-reload-does-not-take-the-change

      - alert: SluiceKafkaUnreachable
        expr: sum by (instance, virtual_cluster) (rate(sluice_disconnects_total{cause="upstream_unreachable"}[5m])) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Clients of {{ $labels.virtual_cluster }} lose their connections, as brokers cannot be reached"
          runbook: docs/troubleshooting.md#clients-connect-and-are-closed-at-once

      - alert: SluiceTooManyConnections
        expr: sum by (instance, virtual_cluster) (rate(sluice_disconnects_total{cause="too_many_connections"}[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.virtual_cluster }} has as many connections as it may have, and turns clients away"
          runbook: docs/troubleshooting.md#clients-connect-and-are-closed-at-once

      - alert: SluiceConnectionsNearLimit
        expr: sluice_client_connections / ignoring(limit) sluice_limit{limit="maxConnections"} > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.virtual_cluster }} is at {{ $value | humanizePercentage }} of its limits.maxConnections"
          runbook: docs/troubleshooting.md#clients-connect-and-are-closed-at-once

      - alert: SluiceCannotAccept
        expr: increase(sluice_accept_pauses_total[5m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} could not accept connections: it is out of file descriptors, or memory"
          runbook: docs/troubleshooting.md#clients-connect-and-nothing-follows

      - alert: SluiceBufferMemoryExhausted
        # Ignores pooled memory, which is retained for reuse and stays near the limit after a peak.
        expr: sum by (instance) (increase(sluice_disconnects_total{cause="out_of_memory"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cuts connections: it has no memory left for bytes on their way"
          description: "Slow readers hold it. Raise -XX:MaxDirectMemorySize in JAVA_OPTS, or lower limits.maxConnections."
          runbook: docs/troubleshooting.md#clients-connect-and-are-closed-at-once

      - alert: SluiceEscalationLost
        expr: sum by (instance, outcome) (increase(sluice_escalations_total{outcome=~"failed|dropped"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "A message about a failed virtual cluster never arrived"
          runbook: docs/troubleshooting.md#an-escalation-does-not-arrive

  - name: sluice-roll
    rules:
      - alert: SluiceRollHalted
        expr: sluice_roll_state{state="halted"} == 1 or sluice_roll_outcome{outcome="halted"} == 1
        labels: { severity: critical }
        annotations:
          summary: "A roll of Kafka has halted: it is not safe to go on"
          runbook: docs/troubleshooting.md#a-roll-has-halted

      - alert: SluiceRollWaiting
        expr: sluice_roll_state{state="waiting"} == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "A roll of Kafka has been waiting for half an hour"
          runbook: docs/troubleshooting.md#a-roll-waits

      - alert: SluiceRollBlockedByPartitions
        expr: sluice_roll_blocked_partitions > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions have forbidden any action for half an hour"
          runbook: docs/troubleshooting.md#a-roll-waits

      - alert: SluiceRollNodeNotReady
        expr: sluice_roll_node_state{state=~"not_running|not_ready"} == 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "Server {{ $labels.node_id }} has been {{ $labels.state }} for ten minutes"
          runbook: docs/troubleshooting.md#a-roll-has-halted
