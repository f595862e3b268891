package dev.sluice.planner.change;

import java.util.Locale;

/** What a changed node must pass, in order. The names are journaled. */
public enum Check {
  /** The broker is unfenced. */
  REGISTRATION,
  /** It runs the expected Kafka version. */
  VERSION,
  /** Its listeners work as before. This precedes leadership, which sends clients to them. */
  LISTENERS,
  /** Authorization, authentication and TLS protect no less than before. */
  SECURITY,

  /** The same storage is back, and its logs end no earlier. */
  STORAGE,
  /** The controller has caught up with the metadata quorum, as the voter that it was. */
  QUORUM,
  /** Its replicas are back in the ISR. */
  ISR,
  /** Its partitions have a leader. */
  OFFLINE_PARTITIONS,
  /** It leads the partitions that prefer it. Only then must the other brokers reach it. */
  LEADERSHIP,
  /** The followers of its partitions are in sync. */
  FOLLOWERS,
  /** The followers fetch new records. */
  REPLICATION,
  /** The group and transaction coordinators that it leads have loaded. */
  COORDINATORS,
  /** New canary connections work, and fail no more often than before. */
  CANARY,
  /** The operator's verify hook passes. */
  HOOK,
  /** It has passed all of the above for {@code minReadyTime}. */
  READY_TIME,
  /** The old process shut down in a controlled way. */
  SHUTDOWN,
  /** No unannounced harm occurred during the change. */
  IMPACT,
  /** The first node of its roles has been watched for the soak time. */
  SOAK;

  /** Returns the name used in messages and options. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
