package dev.sluice.proxy.metrics;

import dev.sluice.lifecycle.quiesce.QuiesceOutcome;
import dev.sluice.proxy.config.LimitType;
import dev.sluice.proxy.metrics.MetricDefinition.Label;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Defines the metrics of the data path. */
public final class ProxyMetricDefinitions {

  /** The label that identifies the virtual cluster. */
  public static final Label CLUSTER_LABEL = Label.dynamic("virtual_cluster", "the name of one");

  private static final Label API_LABEL =
      Label.dynamic("api", "a request of Kafka's protocol, such as `Produce`");
  private static final Label CAUSE_LABEL =
      Label.of(
          "cause",
          "what ended the connection",
          Arrays.stream(DisconnectCause.values()).map(DisconnectCause::label));
  private static final Label LIMIT_TYPE_LABEL =
      Label.of(
          "limit",
          "as it is called in the configuration",
          Arrays.stream(LimitType.values()).map(LimitType::label));
  private static final Label LIMIT_LABEL =
      Label.of(
          "limit",
          "as it is called in `limits`",
          Stream.of(
                  LimitType.MAX_FRAME_SIZE,
                  LimitType.MAX_CONNECTIONS,
                  LimitType.MAX_IN_FLIGHT_REQUESTS)
              .map(LimitType::label));
  private static final Label TIMEOUT_LABEL =
      Label.of(
          "limit",
          "as it is called in `network.proxy`",
          ProxyMetrics.TIMEOUTS.keySet().stream().map(LimitType::label));
  private static final Label REASON_LABEL =
      Label.of(
          "reason",
          "why it was led nowhere",
          Arrays.stream(SniRejectReason.values()).map(SniRejectReason::label));
  private static final Label OUTCOME_LABEL =
      Label.of(
          "outcome",
          "how it ended for the connection",
          Arrays.stream(QuiesceOutcome.values()).map(ProxyMetricDefinitions::outcomeLabel));

  static final MetricDefinition CONNECTIONS =
      MetricDefinition.gauge(
          "sluice.client.connections",
          "Connections of clients that are open.",
          "Clients cannot connect (is it at `limits.maxConnections`?), or a drain does not end.",
          CLUSTER_LABEL);
  static final MetricDefinition IN_FLIGHT =
      MetricDefinition.gauge(
          "sluice.requests.in.flight",
          "Requests read from clients whose responses have not been written.",
          "Latency grows: requests pile up here when a broker or a client is slow.",
          CLUSTER_LABEL);
  static final MetricDefinition REQUEST_BYTES =
      MetricDefinition.counter(
              "sluice.request.bytes",
              "Bytes of requests read from clients.",
              "Which virtual cluster produces how much.",
              CLUSTER_LABEL)
          .withUnit("bytes");
  static final MetricDefinition RESPONSE_BYTES =
      MetricDefinition.counter(
              "sluice.response.bytes",
              "Bytes of responses handed to clients.",
              "Which virtual cluster consumes how much.",
              CLUSTER_LABEL)
          .withUnit("bytes");
  static final MetricDefinition DISCONNECTS =
      MetricDefinition.counter(
          "sluice.disconnects",
          "Connections of clients that have ended, by cause.",
          "Clients reconnect often: `upstream_…` points to Kafka, `filtered` to a filter,"
              + " `bad_request` to a client that does not speak Kafka.",
          CLUSTER_LABEL,
          CAUSE_LABEL);
  static final MetricDefinition LIMIT =
      MetricDefinition.gauge(
          "sluice.limit",
          "The bounds of `limits`: bytes of a frame, connections, requests in flight of one"
              + " connection.",
          "`sluice_client_connections` comes close to it.",
          CLUSTER_LABEL,
          LIMIT_LABEL);
  static final MetricDefinition LIMIT_REACHED =
      MetricDefinition.counter(
          "sluice.limit.reached",
          "How often somebody ran into a limit. At `maxInFlightRequests` a client is not read for a while, at"
              + " all others a connection is refused or ends.",
          "Connections end, or clients are slow, and neither Kafka nor the network is the reason.",
          CLUSTER_LABEL,
          LIMIT_TYPE_LABEL);
  static final MetricDefinition TIMEOUT =
      MetricDefinition.gauge(
              "sluice.timeout",
              "The time-outs of `network.proxy`.",
              "A limit is reached often: how long was waited.",
              TIMEOUT_LABEL)
          .withUnit("seconds");
  static final MetricDefinition SNI_REJECTED_CONNECTIONS =
      MetricDefinition.counter(
          "sluice.sni.rejected.connections",
          "Clients at a port that gateways share that were led to no virtual cluster.",
          "Clients cannot connect and no virtual cluster has seen them: of `unknown_host` and"
              + " `missing_sni` the log tells what they asked for; `cluster_unavailable` passes when their"
              + " virtual cluster serves again.",
          REASON_LABEL);
  static final MetricDefinition ACCEPT_PAUSES =
      MetricDefinition.counter(
          "sluice.accept.pauses",
          "How often accepting paused since no connection could be taken, as when the process has"
              + " no file descriptor left.",
          "Clients wait to be connected: raise the limit of open files, or lower"
              + " `limits.maxConnections`.");
  static final MetricDefinition BUFFER_MEMORY =
      MetricDefinition.gauge(
              "sluice.buffer.memory",
              "Memory outside the heap that is held for bytes on their way, in use or to be used again: hardly less than ever was in use.",
              "Memory of the process grows: slow readers hold up to 1.25 MiB for each connection.")
          .withUnit("bytes");
  static final MetricDefinition BUFFER_MEMORY_LIMIT =
      MetricDefinition.gauge(
              "sluice.buffer.memory.limit",
              "The most that there may be of it: `-XX:MaxDirectMemorySize`, or as much as the heap.",
              "Connections end as `out_of_memory`: `sluice_buffer_memory_bytes` has come up to it.")
          .withUnit("bytes");
  static final MetricDefinition REQUESTS =
      MetricDefinition.counter(
          "sluice.requests",
          "Requests read from clients.",
          "What clients do, and whether they do anything.",
          CLUSTER_LABEL,
          API_LABEL);
  static final MetricDefinition LATENCY =
      MetricDefinition.histogram(
          "sluice.request.latency",
          "From reading a request to handing its response to the client's channel. Kafka's part is"
              + " in it: a Fetch waits at the broker for as long as its client asked it to.",
          "Clients are slow: compare `Produce` with what brokers measure by themselves.",
          CLUSTER_LABEL,
          API_LABEL);
  static final MetricDefinition DRAIN_CONNECTIONS =
      MetricDefinition.counter(
          "sluice.drain.connections",
          "Connections that were asked to go quiet, by how it ended.",
          "After a drain, a restart or a reload: `force_closed` and `closed_unread` were noticed"
              + " by clients.",
          CLUSTER_LABEL,
          OUTCOME_LABEL);
  static final MetricDefinition DRAIN_REJECTED_REQUESTS =
      MetricDefinition.counter(
          "sluice.drain.rejected.requests",
          "Requests that a drain answered with a refusal, which clients try again by themselves.",
          "A drain took long: which requests came on and on.",
          CLUSTER_LABEL,
          API_LABEL);
  static final MetricDefinition DRAIN_UNANSWERED_REQUESTS =
      MetricDefinition.counter(
          "sluice.drain.unanswered.requests",
          "Requests in flight on connections that a drain closed at its deadline.",
          "After a drain: each may have been seen by an application as an error.",
          CLUSTER_LABEL,
          API_LABEL);
  static final MetricDefinition DRAIN_EARLY_RESPONSES =
      MetricDefinition.counter(
          "sluice.drain.early.responses",
          "Polls that a drain answered early, and empty, because a broker sat on them.",
          "Consumers poll more often than expected after a restart.",
          CLUSTER_LABEL,
          API_LABEL);
  static final MetricDefinition DRAIN_DURATION =
      MetricDefinition.summary(
          "sluice.drain.duration",
          "How long drains lasted until no connection was left.",
          "`drainTimeout` is chosen: it should be well above the maximum.",
          CLUSTER_LABEL);

  static final MetricDefinition CERTIFICATE_EXPIRATION =
      MetricDefinition.gauge(
              "sluice.gateway.certificate.expiration.timestamp",
              "Until when the certificate is good that clients of a gateway are shown, in seconds"
                  + " since 1970; only of gateways that speak TLS.",
              "Before it passes: `SluiceCertificateExpiring` fires a week earlier.",
              CLUSTER_LABEL,
              Label.dynamic("gateway", "the name of one of the virtual cluster"))
          .withUnit("seconds");

  /** The metrics reported for each virtual cluster. */
  public static final List<MetricDefinition> PER_CLUSTER =
      List.of(
          CONNECTIONS,
          IN_FLIGHT,
          REQUEST_BYTES,
          RESPONSE_BYTES,
          DISCONNECTS,
          LIMIT,
          LIMIT_REACHED,
          REQUESTS,
          LATENCY,
          DRAIN_CONNECTIONS,
          DRAIN_REJECTED_REQUESTS,
          DRAIN_UNANSWERED_REQUESTS,
          DRAIN_EARLY_RESPONSES,
          DRAIN_DURATION,
          CERTIFICATE_EXPIRATION);

  /** The metrics reported once for the proxy. */
  public static final List<MetricDefinition> PROXY_WIDE =
      List.of(TIMEOUT, SNI_REJECTED_CONNECTIONS, ACCEPT_PAUSES, BUFFER_MEMORY, BUFFER_MEMORY_LIMIT);

  private ProxyMetricDefinitions() {}

  /** Returns an outcome's label value in {@code sluice_drain_connections_total}. */
  static String outcomeLabel(QuiesceOutcome outcome) {
    return switch (outcome) {
      case SWITCHED -> "in_place";
      case FORCED -> "force_closed";
      case QUIESCED, REJECTED_THEN_QUIESCED, CLOSED_UNREAD, UPSTREAM_LOST, CLIENT_CLOSED ->
          outcome.label();
    };
  }
}
