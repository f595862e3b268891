package dev.sluice.bench;

import java.util.List;

/**
 * A command for the load generator, serialized as one line.
 *
 * @param bootstrapServers the address of the variant
 * @param trust the path of a PEM trust store, or {@link #PLAIN} for plaintext
 * @param pid the variant's process ID, or 0 if it has no process
 * @param amount a count, size or duration, depending on the operation
 * @param perSecond the fixed rate, or 0 if not applicable
 * @param lingerMillis the producer's {@code linger.ms}
 */
record LoadRequest(
    Verb verb,
    String bootstrapServers,
    String trust,
    long pid,
    String topic,
    Workload.Records records,
    int amount,
    double perSecond,
    int lingerMillis) {

  enum Verb {
    /** Creates the topic. */
    CREATE,
    /** Produces {@code amount} records. Returns the number of bytes measured. */
    PRODUCE,
    /** Consumes {@code amount} records. Returns the number of bytes measured. */
    CONSUME,
    /**
     * Produces at a fixed rate for {@code amount} seconds. Returns p50, p99 and p99.9 latency in
     * milliseconds and the number of bytes measured.
     */
    PACE,
    /**
     * Sends raw Produce requests of {@code amount} bytes in a closed loop. Returns the request
     * count.
     */
    ASK,
    /** Opens idle connections until there are {@code amount}. */
    OPEN,
    /**
     * Sends a slow request on {@code amount} idle connections and waits until all connections
     * close.
     */
    LINGER,
    /** Closes all idle connections. */
    CLOSE,
    /** Deletes the topic. */
    DELETE
  }

  static final String PLAIN = "-";

  /** The default of Kafka's producer. */
  static final int USUAL_LINGER_MILLIS = 5;

  private static final int FIELDS = 10;

  String line() {
    return String.join(
        " ",
        List.of(
            verb.name(),
            bootstrapServers,
            trust,
            Long.toString(pid),
            topic,
            Integer.toString(records.bytes()),
            Integer.toString(records.partitions()),
            Integer.toString(amount),
            Double.toString(perSecond),
            Integer.toString(lingerMillis)));
  }

  static LoadRequest parse(String line) {
    String[] fields = line.split(" ", -1);
    if (fields.length != FIELDS) {
      throw new IllegalArgumentException("Expected %d words, found '%s'".formatted(FIELDS, line));
    }
    return new LoadRequest(
        Verb.valueOf(fields[0]),
        fields[1],
        fields[2],
        Long.parseLong(fields[3]),
        fields[4],
        new Workload.Records(Integer.parseInt(fields[5]), Integer.parseInt(fields[6]), 1),
        Integer.parseInt(fields[7]),
        Double.parseDouble(fields[8]),
        Integer.parseInt(fields[9]));
  }

  LoadRequest as(Verb other) {
    return new LoadRequest(
        other, bootstrapServers, trust, pid, topic, records, amount, perSecond, lingerMillis);
  }

  LoadRequest paced(int seconds, double rate, int linger) {
    return new LoadRequest(
        Verb.PACE, bootstrapServers, trust, pid, topic, records, seconds, rate, linger);
  }
}
