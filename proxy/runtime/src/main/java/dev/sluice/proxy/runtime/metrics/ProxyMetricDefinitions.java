// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.metrics.MetricDefinition.Label;
import java.util.Arrays;
import java.util.stream.Stream;

/** Defines the metrics of the data path. */
public final class ProxyMetricDefinitions {

  /** The label that identifies the virtual cluster. */
  public static final Label CLUSTER_LABEL =
      Label.dynamic("virtual_cluster", "the virtual cluster name");

  private static final Label API_LABEL = Label.dynamic("api", "the Kafka API, such as `Produce`");
  private static final Label API_VERSION_LABEL =
      Label.dynamic("api_version", "the version of the Kafka API, such as `2`");
  private static final Label NODE_ID_LABEL =
      Label.dynamic(
          "node_id", "the broker's node ID; empty for a bootstrap server whose ID is unknown");
  private static final Label ADDRESS_LABEL =
      Label.dynamic("address", "the host and port at which the proxy reaches the broker");
  private static final Label CAUSE_LABEL =
      Label.of(
          "cause",
          "why the connection was closed",
          Arrays.stream(DisconnectCause.values()).map(DisconnectCause::label));
  private static final Label LIMIT_TYPE_LABEL =
      Label.of(
          "limit",
          "the configuration key of the limit",
          Arrays.stream(LimitType.values()).map(LimitType::label));
  private static final Label LIMIT_LABEL =
      Label.of(
          "limit",
          "the key under `limits`",
          Stream.of(
                  LimitType.MAX_FRAME_SIZE,
                  LimitType.MAX_CONNECTIONS,
                  LimitType.MAX_IN_FLIGHT_REQUESTS,
                  LimitType.MAX_MEMORY)
              .map(LimitType::label));
  private static final Label TIMEOUT_LABEL =
      Label.of(
          "limit",
          "the key under `network.proxy`",
          ProxyMetrics.TIMEOUTS.keySet().stream().map(LimitType::label));
  private static final Label REASON_LABEL =
      Label.of(
          "reason",
          "why the connection was rejected",
          Arrays.stream(SniRejectReason.values()).map(SniRejectReason::label));
  private static final Label OUTCOME_LABEL =
      Label.of(
          "outcome",
          "what happened to the connection",
          Stream.of("kept", "closed", "force_closed"));

  static final MetricDefinition CONNECTIONS =
      MetricDefinition.gauge(
          "sluice.client.connections",
          "Open client connections.",
          "Clients cannot connect (compare with `limits.maxConnections`), or a drain is slow.",
          CLUSTER_LABEL);
  static final MetricDefinition IN_FLIGHT =
      MetricDefinition.gauge(
          "sluice.requests.in.flight",
          "Requests read from clients whose responses have not been written.",
          "Latency is rising. Requests accumulate when a broker or client is slow.",
          CLUSTER_LABEL);
  static final MetricDefinition REQUEST_BYTES =
      MetricDefinition.counter(
              "sluice.request.bytes",
              "Request bytes received from clients.",
              "Comparing inbound traffic across virtual clusters.",
              CLUSTER_LABEL)
          .withUnit("bytes");
  static final MetricDefinition RESPONSE_BYTES =
      MetricDefinition.counter(
              "sluice.response.bytes",
              "Response bytes sent to clients.",
              "Comparing outbound traffic across virtual clusters.",
              CLUSTER_LABEL)
          .withUnit("bytes");
  static final MetricDefinition DISCONNECTS =
      MetricDefinition.counter(
          "sluice.disconnects",
          "Closed client connections, by cause.",
          "Clients reconnect often. `upstream_…` indicates a broker problem, `filtered` a filter, and `bad_request` a non-Kafka client or an API version that a filter withholds.",
          CLUSTER_LABEL,
          CAUSE_LABEL);
  static final MetricDefinition KAFKA_ERRORS =
      MetricDefinition.counter(
          "sluice.kafka.errors",
          "Errors in the brokers' responses to Produce and Fetch, one for each affected partition and attempt.",
          "Writes or reads fail, and you need to know whose, and why. `SluiceKafkaErrors` fires if Kafka itself keeps failing.",
          CLUSTER_LABEL,
          API_LABEL,
          Label.dynamic("error", "Kafka's name for the error, such as `NOT_ENOUGH_REPLICAS`"));
  static final MetricDefinition FILTER_REJECTIONS =
      MetricDefinition.counter(
          "sluice.filter.rejected.requests",
          "Requests in which `ProduceValidation` rejected records, or that a custom filter reported as rejected.",
          "Producers get INVALID_RECORD, or `acks=0` records are missing. The log names a client and the rule.",
          CLUSTER_LABEL);
  static final MetricDefinition LIMIT =
      MetricDefinition.gauge(
          "sluice.limit",
          "Configured `limits`: frame size and memory in bytes, connections, and in-flight requests per connection.",
          "Checking how close `sluice_client_connections` is to its limit.",
          CLUSTER_LABEL,
          LIMIT_LABEL);
  static final MetricDefinition LIMIT_REACHED =
      MetricDefinition.counter(
          "sluice.limit.reached",
          "Times a limit was reached. `maxInFlightRequests` and `maxMemory` pause reads; other limits reject or close the connection.",
          "Clients are disconnected or slow although Kafka and the network are healthy.",
          CLUSTER_LABEL,
          LIMIT_TYPE_LABEL);
  static final MetricDefinition TIMEOUT =
      MetricDefinition.gauge(
              "sluice.timeout",
              "Timeouts configured in `network.proxy`.",
              "A timeout expires often and you need its configured value.",
              TIMEOUT_LABEL)
          .withUnit("seconds");
  static final MetricDefinition SNI_REJECTED_CONNECTIONS =
      MetricDefinition.counter(
          "sluice.sni.rejected.connections",
          "Connections to a shared SNI port that could not be routed to a virtual cluster.",
          "Clients cannot connect. For `unknown_host` and `missing_sni`, the log shows the client and any requested host name. `cluster_unavailable` means that the virtual cluster is not serving.",
          REASON_LABEL);
  static final MetricDefinition ACCEPT_PAUSES =
      MetricDefinition.counter(
          "sluice.accept.pauses",
          "Times a listener paused after failing to accept a connection, for example because file descriptors ran out.",
          "Connection attempts hang. Increase the open file limit or reduce `limits.maxConnections`.");
  static final MetricDefinition MEMORY_USED =
      MetricDefinition.gauge(
              "sluice.memory.used",
              "Buffered, decoded and decompressed bytes that count toward `limits.maxMemory`.",
              "Clients are slow. Backpressure can start well below the budget, because streamed bytes, requests, responses and filter tasks each have their own share.",
              CLUSTER_LABEL)
          .withUnit("bytes");
  static final MetricDefinition BUFFER_MEMORY =
      MetricDefinition.gauge(
              "sluice.buffer.memory",
              "Direct memory reserved for network buffers, including unused pooled buffers. Usually stays near its peak.",
              "Process memory is growing. `sluice_memory_used_bytes` shows which virtual cluster uses it.")
          .withUnit("bytes");
  static final MetricDefinition BUFFER_MEMORY_LIMIT =
      MetricDefinition.gauge(
              "sluice.buffer.memory.limit",
              "The direct memory limit: `-XX:MaxDirectMemorySize`, or the maximum heap size by default.",
              "Connections close with cause `out_of_memory`. Compare with `sluice_buffer_memory_bytes`.")
          .withUnit("bytes");
  static final MetricDefinition REQUESTS =
      MetricDefinition.counter(
          "sluice.requests",
          "Requests received from clients.",
          "Checking the request rate and which APIs clients use.",
          CLUSTER_LABEL,
          API_LABEL);
  static final MetricDefinition REMOVED_API_REQUESTS =
      MetricDefinition.counter(
          "sluice.removed.api.requests",
          "Requests in an API version that Kafka 4.0 removed (KIP-896).",
          "Before upgrading the brokers to Kafka 4. `sluice connections NAME --removed-api-versions` and the log name the clients.",
          CLUSTER_LABEL,
          API_LABEL,
          API_VERSION_LABEL);
  static final MetricDefinition LATENCY =
      MetricDefinition.histogram(
          "sluice.request.latency",
          "Time from reading a request to passing its response to the client channel. Includes time on the broker, such as the wait of a Fetch request.",
          "Clients are slow. Compare `Produce` latency with the brokers' request metrics.",
          CLUSTER_LABEL,
          API_LABEL);
  static final MetricDefinition DRAIN_CONNECTIONS =
      MetricDefinition.counter(
          "sluice.drain.connections",
          "Connections that a drain, restart or reload kept, closed or force-closed.",
          "After a drain, restart or reload. `force_closed` means that the timeout interrupted a client.",
          CLUSTER_LABEL,
          OUTCOME_LABEL);
  static final MetricDefinition DRAIN_LATE_CONNECTIONS =
      MetricDefinition.counter(
          "sluice.drain.late.connections",
          "Connections accepted while the virtual cluster was draining. They are served and then drained too.",
          "Behind a load balancer, an increase means that it was still sending connections to this instance. Increase `shutdown.delay`.",
          CLUSTER_LABEL);
  static final MetricDefinition DRAIN_LOST_REQUESTS =
      MetricDefinition.counter(
          "sluice.drain.lost.requests",
          "Requests that were in flight when their connection closed during a drain, restart or reload.",
          "After a drain. Kafka may or may not have processed them, so a retry can cause a duplicate.",
          CLUSTER_LABEL);
  static final MetricDefinition DRAIN_DURATION =
      MetricDefinition.summary(
          "sluice.drain.duration",
          "Time taken to drain all connections.",
          "Choosing `drainTimeout`, which should be well above the maximum.",
          CLUSTER_LABEL);

  static final MetricDefinition BROKER_PORT =
      MetricDefinition.gauge(
          "sluice.gateway.broker.port",
          "Port that a gateway with automatic ports advertises for a broker.",
          "Checking that all instances use the same ports. `SluiceInstancesDiffer` fires if they do not.",
          CLUSTER_LABEL,
          Label.dynamic("gateway", "the gateway name"),
          Label.dynamic("node_id", "the broker ID"));

  static final MetricDefinition CERTIFICATE_EXPIRATION =
      MetricDefinition.gauge(
              "sluice.gateway.certificate.expiration.timestamp",
              "Expiration time of a TLS gateway's certificate, in seconds since the Unix epoch.",
              "Planning certificate rotation. `SluiceCertificateExpiring` fires a week before expiration.",
              CLUSTER_LABEL,
              Label.dynamic("gateway", "the gateway name"))
          .withUnit("seconds");

  static final MetricDefinition LOGIN_PROBLEMS =
      MetricDefinition.gauge(
          "sluice.login.problems",
          "Number of problems with the credentials of a serving virtual cluster: failing broker logins, unavailable signing keys, users without a password, and rejected discovery credentials.",
          "The brokers are reachable, but some clients are refused. `sluice status NAME` names them.",
          CLUSTER_LABEL);

  static final MetricDefinition BROKER_REACHABLE =
      MetricDefinition.gauge(
          "sluice.upstream.broker.reachable",
          "Whether a broker or bootstrap server responded to the proxy's last probe: 1 if it did, otherwise 0.",
          "A virtual cluster is serving, but its clients fail. `sluice status NAME` shows the error.",
          CLUSTER_LABEL,
          NODE_ID_LABEL,
          ADDRESS_LABEL);
  static final MetricDefinition BROKER_LAST_RESPONSE =
      MetricDefinition.gauge(
              "sluice.upstream.broker.last.response.timestamp",
              "Time at which a broker or bootstrap server last responded to a probe, in seconds since the Unix epoch; 0 if it never has.",
              "Finding out when an outage began.",
              CLUSTER_LABEL,
              NODE_ID_LABEL,
              ADDRESS_LABEL)
          .withUnit("seconds");

  private ProxyMetricDefinitions() {}
}
