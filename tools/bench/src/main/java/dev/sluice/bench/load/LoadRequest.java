package dev.sluice.bench.load;

import dev.sluice.bench.model.Workload;
import java.util.List;

/**
 * A command for the load generator, serialized as one line.
 *
 * @param bootstrapServers the address of the variant
 * @param trustStore the path of a PEM trust store, or {@link #NONE} for plaintext
 * @param pid the variant's process ID, or 0 if it has no process
 * @param amount a count, size or duration, depending on the operation
 * @param recordsPerSecond the fixed rate, or 0 if not applicable
 * @param lingerMs the producer's {@code linger.ms}
 */
public record LoadRequest(
    Operation operation,
    String bootstrapServers,
    String trustStore,
    long pid,
    String topic,
    Workload.RecordProfile records,
    int amount,
    double recordsPerSecond,
    int lingerMs) {

  public enum Operation {
    /** Creates the topic. */
    CREATE,
    /** Produces {@code amount} records. Returns the number of bytes measured. */
    PRODUCE,
    /** Like {@link #PRODUCE}, but each record has a key and a header. */
    PRODUCE_WITH_KEY_AND_HEADER,
    /** Consumes {@code amount} records. Returns the number of bytes measured. */
    CONSUME,
    /**
     * Produces at a fixed rate for {@code amount} seconds. Returns p50, p99 and p99.9 latency in
     * milliseconds and the number of bytes measured.
     */
    PRODUCE_FIXED_RATE,
    /**
     * Sends raw Produce requests of {@code amount} bytes in a closed loop. Returns the request
     * count.
     */
    PRODUCE_RAW,
    /** Requests the metadata of all topics {@code amount} times. */
    METADATA,
    /**
     * Checks the topics in a Metadata response. Returns the broker's port and the size in bytes.
     */
    VERIFY_METADATA,
    /** Connects {@code amount} TLS clients at once. Returns the number that failed. */
    HANDSHAKES,
    /** Opens idle connections until there are {@code amount}. */
    OPEN,
    /**
     * Sends a slow request on {@code amount} idle connections and waits until all connections
     * close.
     */
    AWAIT_DRAIN,
    /** Closes all idle connections. */
    CLOSE,
    /** Deletes the topic. */
    DELETE
  }

  public static final String NONE = "-";

  /** The default of Kafka's producer. */
  public static final int DEFAULT_LINGER_MS = 5;

  private static final int FIELD_COUNT = 10;

  public String toLine() {
    return String.join(
        " ",
        List.of(
            operation.name(),
            bootstrapServers,
            trustStore,
            Long.toString(pid),
            topic,
            Integer.toString(records.bytes()),
            Integer.toString(records.partitions()),
            Integer.toString(amount),
            Double.toString(recordsPerSecond),
            Integer.toString(lingerMs)));
  }

  public static LoadRequest parse(String line) {
    String[] fields = line.split(" ", -1);
    if (fields.length != FIELD_COUNT) {
      throw new IllegalArgumentException(
          "A load request must have %d fields: '%s'".formatted(FIELD_COUNT, line));
    }
    return new LoadRequest(
        Operation.valueOf(fields[0]),
        fields[1],
        fields[2],
        Long.parseLong(fields[3]),
        fields[4],
        new Workload.RecordProfile(Integer.parseInt(fields[5]), Integer.parseInt(fields[6]), 1),
        Integer.parseInt(fields[7]),
        Double.parseDouble(fields[8]),
        Integer.parseInt(fields[9]));
  }

  public LoadRequest withOperation(Operation newOperation) {
    return new LoadRequest(
        newOperation,
        bootstrapServers,
        trustStore,
        pid,
        topic,
        records,
        amount,
        recordsPerSecond,
        lingerMs);
  }

  public LoadRequest withFixedRate(int seconds, double rate, int linger) {
    return new LoadRequest(
        Operation.PRODUCE_FIXED_RATE,
        bootstrapServers,
        trustStore,
        pid,
        topic,
        records,
        seconds,
        rate,
        linger);
  }
}
