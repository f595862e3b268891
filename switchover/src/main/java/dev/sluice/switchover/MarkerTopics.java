package dev.sluice.switchover;

import static dev.sluice.switchover.KafkaCluster.succeeds;

import dev.sluice.lifecycle.switchover.Markers;
import dev.sluice.lifecycle.switchover.Markers.Attempt;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** Reads and creates the {@link Markers} on the target. */
record MarkerTopics(KafkaCluster target, Markers markers) {

  /**
   * Returns the first attempt that is not aborted. One that another map has started is undecided.
   */
  Attempt interpret(Topology topology) {
    for (int number = 1; ; number++) {
      var decision = markers.decisionMarker(number);
      int partitions = topology.partitionCount(decision);
      boolean started =
          partitions == 0
              ? topology.topics().keySet().stream()
                  .anyMatch(name -> name.startsWith(decision + "_"))
              : topology.topics().containsKey(markers.startMarker(number));
      var attempt = Markers.interpret(number, started, partitions);
      if (attempt.isPresent()) {
        return attempt.get();
      }
    }
  }

  /** Fails if the markers are hidden from the principal, so that they would seem not to exist. */
  void requireVisible() throws IOException, InterruptedException {
    target.call(
        "read the markers",
        "Describe on the topics with the prefix " + Markers.PREFIX,
        admin -> {
          var names = List.of(markers.decisionMarker(1));
          return succeeds(
              admin.describeTopics(names).allTopicNames(), UnknownTopicOrPartitionException.class);
        });
  }

  /**
   * Creates a marker, and returns false if it exists. After an exception, the outcome is unknown.
   */
  boolean create(String name, int partitions, CreateTopicsOptions options)
      throws IOException, InterruptedException {
    var topic = new NewTopic(name, Optional.of(partitions), Optional.empty());
    return target.call(
        "create the marker " + name,
        "Create on the topics with the prefix " + Markers.PREFIX,
        admin ->
            succeeds(
                admin.createTopics(List.of(topic), options).all(), TopicExistsException.class));
  }
}
