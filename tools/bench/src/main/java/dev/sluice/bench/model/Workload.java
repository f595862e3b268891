package dev.sluice.bench.model;

import static dev.sluice.bench.model.ProxyVariant.BASELINE;
import static dev.sluice.bench.model.ProxyVariant.DIRECT;
import static dev.sluice.bench.model.ProxyVariant.DIRECT2;
import static dev.sluice.bench.model.ProxyVariant.FILTERED;
import static dev.sluice.bench.model.ProxyVariant.HAPROXY;
import static dev.sluice.bench.model.ProxyVariant.HAPROXY_TUNED;
import static dev.sluice.bench.model.ProxyVariant.KROXYLICIOUS;
import static dev.sluice.bench.model.ProxyVariant.RELAY;
import static dev.sluice.bench.model.ProxyVariant.SLUICE;
import static dev.sluice.bench.model.ProxyVariant.SLUICE_JDK;

import java.util.List;
import java.util.Locale;

/** The benchmark workloads, each reported in its own table. */
@SuppressWarnings("ImmutableEnumChecker") // The record and the lists are immutable.
public enum Workload {
  /** Many records in a batch of 64 KiB. */
  SMALL(
      "1,000-byte records in batches of 64 KiB",
      new RecordProfile(1_000, 1, 1),
      BackendType.BROKER,
      List.of(DIRECT, DIRECT2, RELAY, SLUICE, BASELINE, HAPROXY, HAPROXY_TUNED, KROXYLICIOUS)),
  /** Every record is a batch. */
  LARGE(
      "1 MiB records",
      new RecordProfile(1 << 20, 1, 1),
      BackendType.BROKER,
      List.of(DIRECT, DIRECT2, RELAY, SLUICE, BASELINE, HAPROXY, KROXYLICIOUS)),
  /** Many partitions, which means small batches and large responses. */
  TINY(
      "100-byte records over 1,000 partitions",
      new RecordProfile(100, 1_000, 0.1),
      BackendType.BROKER,
      List.of(DIRECT, DIRECT2, RELAY, SLUICE, HAPROXY, KROXYLICIOUS)),
  /** TLS on both the client and broker side. */
  TLS(
      "1,000-byte records, TLS to clients and to the broker",
      new RecordProfile(1_000, 1, 0.5),
      BackendType.TLS_BROKER,
      List.of(DIRECT, SLUICE, SLUICE_JDK, BASELINE, HAPROXY, HAPROXY_TUNED, KROXYLICIOUS)),
  /** The cost of a filter that rewrites every Produce and Fetch message. */
  PREFIX(
      "1,000-byte records, `TopicPrefix`",
      new RecordProfile(1_000, 1, 1),
      BackendType.BROKER,
      List.of(SLUICE, FILTERED)),
  /** The cost of a filter that inspects every produced record. */
  VALIDATION(
      "uncompressed 1,000-byte records, `ProduceValidation` requires a key and a header and limits the size",
      new RecordProfile(1_000, 1, 1),
      BackendType.BROKER,
      List.of(SLUICE, FILTERED)),
  /** The cost of rewriting the broker addresses in a large response. */
  METADATA(
      "stub broker, Metadata responses with 10,000 topics of 10 partitions",
      RecordProfile.NONE,
      BackendType.STUB,
      List.of(RELAY, SLUICE, BASELINE)),
  /** The reconnection of all clients after an instance has been replaced. */
  HANDSHAKES(
      "2,000 clients connect at once to a new process, TLS to clients and to the stub broker",
      RecordProfile.NONE,
      BackendType.TLS_STUB,
      List.of(DIRECT, SLUICE, SLUICE_JDK, BASELINE, HAPROXY, HAPROXY_TUNED)),
  /** Open-loop latency, measured from the scheduled send time. */
  LATENCY(
      "open loop at 35% of direct throughput, 1,000-byte records",
      new RecordProfile(1_000, 1, 1),
      BackendType.BROKER,
      List.of(DIRECT, DIRECT2, RELAY, SLUICE, HAPROXY, KROXYLICIOUS)),
  /** The variant's own cost, without a broker or Kafka client. */
  STUB(
      "stub broker, 64 KiB and 1 KiB Produce requests, five in flight",
      RecordProfile.NONE,
      BackendType.STUB,
      List.of(DIRECT, RELAY, SLUICE, BASELINE, HAPROXY, KROXYLICIOUS)),
  /** Memory per idle connection. */
  IDLE(
      "idle connections, with new processes in each round",
      RecordProfile.NONE,
      BackendType.STUB,
      List.of(RELAY, SLUICE, HAPROXY, KROXYLICIOUS)),
  /** The response time of the connection list. */
  CONNECTIONS(
      "pages of the connection list, with a new process in each round",
      RecordProfile.NONE,
      BackendType.STUB,
      List.of(SLUICE)),
  /** The cost of an open dashboard. */
  DASHBOARD(
      "an open dashboard, with idle connections and 64 KiB Produce requests to the stub broker",
      RecordProfile.NONE,
      BackendType.STUB,
      List.of(SLUICE)),
  /** Startup, reload and drain times. */
  LIFECYCLE(
      "proxy startup, reload and drain", RecordProfile.NONE, BackendType.STUB, List.of(SLUICE));

  /**
   * The records that a workload produces.
   *
   * @param bytes the size of each value
   * @param partitions the number of partitions, written round-robin
   * @param volumeFraction the fraction of the configured volume, reduced for slow workloads
   */
  public record RecordProfile(int bytes, int partitions, double volumeFraction) {
    public static final RecordProfile NONE = new RecordProfile(1, 1, 0);

    /** Returns the record count for a configured volume, at least one per partition. */
    public int count(double gigabytes) {
      return (int) Math.max(partitions, Math.round(gigabytes * volumeFraction * GIGABYTE / bytes));
    }
  }

  public static final double GIGABYTE = 1e9;

  private final String title;
  private final RecordProfile records;
  private final BackendType backend;
  private final List<ProxyVariant> variants;

  Workload(String title, RecordProfile records, BackendType backend, List<ProxyVariant> variants) {
    this.title = title;
    this.records = records;
    this.backend = backend;
    this.variants = variants;
  }

  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  public String title() {
    return title;
  }

  public RecordProfile records() {
    return records;
  }

  public BackendType backend() {
    return backend;
  }

  /** Returns many short rounds, unless a round takes seconds whatever its volume. */
  Schedule defaultSchedule() {
    return switch (this) {
      case SMALL, LARGE, TLS, PREFIX, VALIDATION, METADATA -> new Schedule(0.1, 40, 20, 7, 15);
      case HANDSHAKES -> new Schedule(1, 0, 0, 6, 25);
      case TINY, LATENCY, STUB, IDLE, CONNECTIONS, DASHBOARD, LIFECYCLE ->
          new Schedule(1, 1, 0, 7, 0);
    };
  }

  /** Returns the variants that apply to this workload. */
  public List<ProxyVariant> variants() {
    return variants;
  }
}
