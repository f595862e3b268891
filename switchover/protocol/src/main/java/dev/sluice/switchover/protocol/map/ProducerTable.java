package dev.sluice.switchover.protocol.map;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The idempotent producers' last batches on the source of a switchover. The mirror copies a batch
 * under its own producer ID, so the target cannot recognize a retry whose first response was lost
 * (KIP-98). The proxy recognizes such retries with this table instead. Thread-safe.
 *
 * <p>A false match loses records. A batch therefore matches only an entry with the same partition,
 * producer ID and epoch. Entries also expire, because sequence numbers wrap.
 */
public final class ProducerTable {

  /** The number of batches that a broker remembers, and so the most that can be in flight. */
  public static final int RETAINED_BATCHES = 5;

  /** Limits the size of the table, which must fit in one record of the control log. */
  public static final int MAX_ENTRIES = 50_000;

  /** The default of {@code producer.id.expiration.ms}. */
  public static final Duration EXPIRY = Duration.ofDays(1);

  /**
   * How long a retry is recognized by its last sequence number alone, which is necessary if the
   * command has compared none of the producer's batches with the copy. No producer can wrap its
   * sequence numbers so quickly.
   */
  public static final Duration INEXACT_EXPIRY = Duration.ofMinutes(15);

  /** More records than a producer can have in flight for one partition. */
  private static final int WINDOW = 1 << 24;

  public static final ProducerTable EMPTY = new ProducerTable(Instant.EPOCH, Map.of());

  /** One producer's writes to one partition, whose topic is named as in the map. */
  public record Key(String topic, int partition, long producerId) {}

  /**
   * A record batch.
   *
   * @param offset the batch's base offset on the target, or -1 if it is unknown
   */
  public record Batch(int firstSequence, int lastSequence, long offset) {}

  /**
   * A producer's state on the fenced source.
   *
   * @param batches the producer's last batches, oldest first. A batch that the command has not
   *     compared with the copy is missing.
   * @param ageMs the time between the fence of the move that recorded this entry and this table's
   *     fence
   */
  public record Entry(int epoch, int lastSequence, List<Batch> batches, long ageMs) {
    /** Creates an entry of the latest move. */
    public Entry(int epoch, int lastSequence, List<Batch> batches) {
      this(epoch, lastSequence, batches, 0);
    }

    /**
     * Prepends the batches of the previous move's entry if this entry continues their sequence. A
     * producer can have batches in flight from both before and after a move.
     */
    private Entry after(Entry earlier) {
      if (epoch != earlier.epoch
          || batches.isEmpty()
          || batches.getFirst().firstSequence != increment(earlier.lastSequence)) {
        return this;
      }
      var all = Stream.concat(earlier.batches.stream(), batches.stream()).toList();
      return new Entry(
          epoch, lastSequence, all.subList(Math.max(0, all.size() - RETAINED_BATCHES), all.size()));
    }
  }

  private record Acknowledged(int batches, int lastSequence) {}

  private final Instant fencedAt;
  private final Map<Key, Entry> entries;
  private final Map<Long, Integer> mirrorEpochs;
  private final Map<Key, Acknowledged> acknowledged = new ConcurrentHashMap<>();

  /** Creates a table for a target whose partitions have no producer state. */
  public ProducerTable(Instant fencedAt, Map<Key, Entry> entries) {
    this(fencedAt, entries, Map.of());
  }

  /**
   * Creates a table.
   *
   * @param mirrorEpochs the latest epoch of each producer ID in the producer state of the copies
   */
  public ProducerTable(Instant fencedAt, Map<Key, Entry> entries, Map<Long, Integer> mirrorEpochs) {
    this.fencedAt = fencedAt;
    this.entries = new ConcurrentHashMap<>(entries);
    this.mirrorEpochs = new TreeMap<>(mirrorEpochs);
  }

  /**
   * Returns this table with the unexpired entries of the previous move's table, because a retry can
   * be late by more than one move.
   *
   * @param delta returns this move's offset delta for an entry's partition, or empty if the topic
   *     has been deleted
   */
  public ProducerTable inherit(ProducerTable previous, Function<Key, OptionalLong> delta) {
    var merged = new HashMap<>(entries);
    long sinceMs = Math.max(0, Duration.between(previous.fencedAt, fencedAt).toMillis());
    previous.entries.forEach(
        (key, old) -> {
          var shift = delta.apply(key);
          if (shift.isPresent() && old.ageMs + sinceMs < EXPIRY.toMillis()) {
            var batches =
                old.batches.stream()
                    .map(
                        it ->
                            new Batch(
                                it.firstSequence,
                                it.lastSequence,
                                Math.max(-1, it.offset - shift.getAsLong())))
                    .toList();
            merged.merge(
                key,
                new Entry(old.epoch, old.lastSequence, batches, old.ageMs + sinceMs),
                Entry::after);
          }
        });
    return new ProducerTable(fencedAt, merged, mirrorEpochs);
  }

  public int size() {
    return entries.size();
  }

  /** Returns whether no batch has to be checked against this table any more. */
  public boolean isEmpty(Instant now) {
    return (entries.isEmpty() && mirrorEpochs.isEmpty()) || now.isAfter(fencedAt.plus(EXPIRY));
  }

  /**
   * Returns the batch in the source's log that this batch repeats, if that is known for certain.
   */
  public Optional<Batch> findOriginal(Key key, int epoch, int first, int last, Instant now) {
    var entry = findEntry(key, epoch, EXPIRY, now);
    if (entry == null) {
      return Optional.empty();
    }
    for (var batch : entry.batches()) {
      if (batch.firstSequence() == first && batch.lastSequence() == last) {
        return Optional.of(batch);
      }
    }
    // The source's broker has reported the last sequence number that it appended.
    return entry.batches().isEmpty()
            && last == entry.lastSequence()
            && findEntry(key, epoch, INEXACT_EXPIRY, now) != null
        ? Optional.of(new Batch(first, last, -1))
        : Optional.empty();
  }

  /**
   * Returns whether the given batch comes before the producer's last batch on the source. The
   * source has not necessarily appended the given batch, because a broker accepts any sequence
   * number from a producer that it does not know yet. So unless {@link #findOriginal} finds the
   * given batch, the proxy must neither acknowledge it, which could lose it, nor forward it, which
   * could duplicate it.
   */
  public boolean isOvertaken(Key key, int epoch, int last, Instant now) {
    var entry = findEntry(key, epoch, EXPIRY, now);
    return entry != null && isBefore(last, entry.lastSequence());
  }

  /**
   * Returns whether the target knows this producer ID and epoch from the mirror. Each cluster hands
   * out its own IDs, so the source may have given a client the same ID that the target gave the
   * mirror. The target could then take the client's batch for a retry of the mirror's batch, and
   * drop it.
   */
  public boolean collidesWithMirror(long producerId, int epoch) {
    return epoch <= mirrorEpochs.getOrDefault(producerId, -1);
  }

  private @Nullable Entry findEntry(Key key, int epoch, Duration expiry, Instant now) {
    var entry = entries.get(key);
    return entry == null
            || entry.epoch() != epoch
            || now.isAfter(fencedAt.minusMillis(entry.ageMs()).plus(expiry))
        ? null
        : entry;
  }

  /**
   * Returns whether the batch directly follows the producer's last batch on the source, or has
   * sequence 0 if the table has no entry for this producer and epoch. No earlier batch of the
   * producer can then be on its way to the target.
   */
  public boolean isNext(Key key, int epoch, int first) {
    var entry = entries.get(key);
    return first == (entry == null || entry.epoch() != epoch ? 0 : increment(entry.lastSequence()));
  }

  /**
   * Notes that the target has appended a batch, and drops the producer's entry after {@link
   * #RETAINED_BATCHES} batches. One batch is not enough: its response can be lost together with the
   * response to an earlier retry, and the producer then sends that retry again.
   */
  public void onAppended(Key key, int epoch, int last) {
    var entry = entries.get(key);
    if (entry == null || entry.epoch() != epoch) {
      return;
    }
    var known =
        acknowledged.merge(
            key,
            new Acknowledged(1, last),
            (old, _) ->
                isBefore(old.lastSequence, last) ? new Acknowledged(old.batches + 1, last) : old);
    if (known.batches >= RETAINED_BATCHES) {
      entries.remove(key);
    }
  }

  /** Compares sequence numbers, which wrap to 0 after {@link Integer#MAX_VALUE}. */
  public static boolean isBefore(int sequence, int other) {
    int distance = (other - sequence) & Integer.MAX_VALUE;
    return distance > 0 && distance < WINDOW;
  }

  private static int increment(int sequence) {
    return (sequence + 1) & Integer.MAX_VALUE;
  }

  /**
   * Returns the table as text. The first line has the time of the fence and the mirror's producer
   * IDs and epochs. Each topic then has a line with its name, and a line for each entry.
   */
  public String format() {
    var byTopic = new TreeMap<String, StringBuilder>();
    entries.forEach(
        (key, entry) -> {
          var text = byTopic.computeIfAbsent(key.topic(), topic -> new StringBuilder("\n" + topic));
          text.append("\n ").append(key.partition()).append(' ').append(key.producerId());
          text.append(' ').append(entry.epoch()).append(' ').append(entry.lastSequence());
          text.append(' ').append(entry.ageMs());
          for (var batch : entry.batches()) {
            text.append(' ').append(batch.firstSequence()).append(' ').append(batch.lastSequence());
            text.append(' ').append(batch.offset());
          }
        });
    var head = new StringBuilder().append(fencedAt.toEpochMilli());
    mirrorEpochs.forEach((id, epoch) -> head.append(' ').append(id).append(' ').append(epoch));
    return head + String.join("", byTopic.values());
  }

  /**
   * Parses the result of {@link #format}.
   *
   * @throws IllegalArgumentException if the text has another format
   */
  public static ProducerTable parse(String text) {
    var lines = text.split("\n", -1);
    var entries = new HashMap<Key, Entry>();
    var topic = "";
    for (int line = 1; line < lines.length; line++) {
      if (!lines[line].startsWith(" ")) {
        topic = lines[line];
        continue;
      }
      var fields =
          Arrays.stream(lines[line].strip().split(" ", -1)).mapToLong(Long::parseLong).toArray();
      if (fields.length < 5 || fields.length % 3 != 2) {
        throw new IllegalArgumentException(
            "the producer table's entry for topic " + topic + " is incomplete");
      }
      var batches = new ArrayList<Batch>();
      for (int i = 5; i < fields.length; i += 3) {
        batches.add(new Batch((int) fields[i], (int) fields[i + 1], fields[i + 2]));
      }
      entries.put(
          new Key(topic, (int) fields[0], fields[1]),
          new Entry((int) fields[2], (int) fields[3], List.copyOf(batches), fields[4]));
    }
    var head = lines[0].split(" ", -1);
    var mirrorEpochs = new HashMap<Long, Integer>();
    for (int i = 2; i < head.length; i += 2) {
      mirrorEpochs.put(Long.parseLong(head[i - 1]), Integer.parseInt(head[i]));
    }
    return new ProducerTable(Instant.ofEpochMilli(Long.parseLong(head[0])), entries, mirrorEpochs);
  }
}
