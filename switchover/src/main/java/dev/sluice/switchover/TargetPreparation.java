package dev.sluice.switchover;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Gatherers;
import org.apache.kafka.clients.admin.NewTopic;

/** Makes the target ready for the mirror. It can be repeated. */
public final class TargetPreparation {

  /** The producers that may start on the source before the target must be prepared again. */
  private static final long PRODUCER_ID_MARGIN = 10 * Refusals.PRODUCER_ID_BLOCK;

  private static final int IDS_PER_ROUND = 100;

  /** A controller limits the metadata records of one request. */
  private static final int TOPICS_PER_REQUEST = 10;

  private TargetPreparation() {}

  /**
   * What was prepared.
   *
   * @param prefix that of the topics that move
   * @param nextProducerId the lowest that a broker of the target can still hand out
   */
  public record Prepared(String prefix, List<String> createdTopics, long nextProducerId) {}

  /**
   * Creates the missing topics, and uses up the producer IDs that the source's clients may have.
   */
  public static Prepared prepare(SwitchoverParties parties)
      throws IOException, InterruptedException {
    var prefix = parties.instances().getFirst().describe().prefix();
    var source = parties.source().topology().moving(prefix);
    var target = parties.target().topology();
    var missing = new TreeSet<>(source.topics().keySet());
    missing.removeAll(target.topics().keySet());
    var topics = new ArrayList<NewTopic>();
    for (var entry : parties.source().settings(missing).entrySet()) {
      if (entry.getValue().isFenced()) {
        throw new IOException(
            "Topic "
                + entry.getKey()
                + " is fenced on the source. Run 'sluice switchover abort', or restore its max.message.bytes.");
      }
      var partitions = requireNonNull(source.topics().get(entry.getKey())).partitions();
      int replicas = Math.min(partitions.getFirst().replicas(), target.brokers().size());
      topics.add(
          new NewTopic(entry.getKey(), partitions.size(), (short) replicas)
              .configs(entry.getValue().forTarget()));
    }
    for (var batch : topics.stream().gather(Gatherers.windowFixed(TOPICS_PER_REQUEST)).toList()) {
      var names = batch.stream().map(NewTopic::name).collect(joining(", "));
      parties.progress().accept("Creating topics on the target");
      parties
          .target()
          .call(
              "create " + names,
              "Create on the topics",
              admin -> {
                admin.createTopics(batch).all().get();
                return true;
              });
    }
    long goal = parties.source().takeProducerIds(1).getMax() + PRODUCER_ID_MARGIN;
    long reached = parties.target().takeProducerIds(1).getMin();
    while (reached < goal) {
      parties
          .progress()
          .accept("Using up the target's producer IDs: %,d of %,d".formatted(reached, goal));
      reached = parties.target().takeProducerIds(IDS_PER_ROUND).getMin();
    }
    return new Prepared(prefix, topics.stream().map(NewTopic::name).toList(), reached + 1);
  }
}
