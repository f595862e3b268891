// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.runtime.client.NodeConnection;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Denied;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Leader;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Loaded;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.NotCoordinator;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Partition;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Producer;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Serving;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.State;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData.PartitionData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData.ReadStateSummaryData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.DescribeGroupsResponse;
import org.apache.kafka.common.requests.DescribeTransactionsRequest;
import org.apache.kafka.common.requests.DescribeTransactionsResponse;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.common.requests.ListGroupsResponse;
import org.apache.kafka.common.requests.ListTransactionsRequest;
import org.apache.kafka.common.requests.ListTransactionsResponse;
import org.apache.kafka.common.requests.ReadShareGroupStateSummaryRequest;
import org.apache.kafka.common.requests.ReadShareGroupStateSummaryResponse;

/**
 * Asks a broker about each partition that it leads of the coordinators' topics. It changes nothing.
 *
 * <p>A failed load shows in one of two ways. Kafka 4's group and share coordinators answer
 * NOT_COORDINATOR for any key of the partition (CoordinatorRuntime.withActiveContextOrThrow), which
 * ListGroups hides (GroupCoordinatorService.listGroups). Kafka 3's group coordinator and every
 * transaction coordinator only log the error, and serve the partition without the state that they
 * could not read (GroupMetadataManager.loadGroupsAndOffsets and
 * TransactionStateManager.loadTransactionMetadata). So this class also reads a sample of that
 * state.
 *
 * <p>An instance is used once, on one thread, and blocks.
 */
final class CoordinatorProbe {

  private static final int SAMPLE_SIZE = 20;
  private static final List<String> TOPICS =
      Stream.of(Coordinator.values()).map(Coordinator::topic).toList();

  /** The state of a group that does not exist (GroupCoordinator.handleDescribeGroup). */
  private static final String DEAD = "Dead";

  private final NodeConnection connection;
  private final int brokerId;

  CoordinatorProbe(NodeConnection connection, int brokerId) {
    this.connection = connection;
    this.brokerId = brokerId;
  }

  /** Reads the partitions with a new sample of their IDs. */
  CoordinatorReading readBaseline() throws IOException {
    MetadataResponseData metadata = Brokers.metadata(connection, TOPICS);
    Map<Partition, Set<String>> ids = new HashMap<>();
    // A group with members proves nothing, because its members create it again at once.
    for (var group : listGroups("Empty").groups()) {
      addToSample(ids, Coordinator.GROUP, group.groupId(), metadata);
    }
    for (var transaction : listTransactions(List.of()).transactionStates()) {
      addToSample(ids, Coordinator.TRANSACTION, transaction.transactionalId(), metadata);
    }
    return read(ids);
  }

  private static void addToSample(
      Map<Partition, Set<String>> ids,
      Coordinator coordinator,
      String id,
      MetadataResponseData metadata) {
    int partitionCount = metadata.topics().find(coordinator.topic()).partitions().size();
    if (partitionCount == 0) {
      return;
    }
    var partition = new Partition(coordinator, Coordinator.partitionFor(id, partitionCount));
    Set<String> sample = ids.computeIfAbsent(partition, _ -> new HashSet<>());
    if (sample.size() < SAMPLE_SIZE) {
      sample.add(id);
    }
  }

  /** Reads the partitions, and looks for the given IDs in them. */
  CoordinatorReading read(Map<Partition, Set<String>> ids) throws IOException {
    MetadataResponseData metadata = Brokers.metadata(connection, TOPICS);
    Map<Partition, Leader> leadersBefore = leaders(metadata);
    Map<Partition, State> states = new HashMap<>();
    for (var entry : leadersBefore.entrySet()) {
      Partition partition = entry.getKey();
      if (entry.getValue().id() == brokerId) {
        MetadataResponseTopic topic = metadata.topics().find(partition.coordinator().topic());
        Optional<State> state = readState(partition, topic, ids.getOrDefault(partition, Set.of()));
        state.ifPresent(known -> states.put(partition, known));
      }
    }
    boolean loading = isLoading();
    if (loading) {
      // Kafka 3 loads one partition at a time, and answers NOT_COORDINATOR for those that wait
      // their turn (GroupMetadataManager.scheduleLoadGroupAndOffsets).
      states.values().removeIf(state -> state instanceof NotCoordinator);
    }
    // A broker that has lost the leadership answers NOT_COORDINATOR too. Its metadata changes
    // before its coordinators resign (BrokerMetadataPublisher.onMetadataUpdate).
    Map<Partition, Leader> leaders = leaders(Brokers.metadata(connection, TOPICS));
    for (var before : leadersBefore.entrySet()) {
      if (!before.getValue().equals(leaders.get(before.getKey()))) {
        states.remove(before.getKey());
      }
    }
    return new CoordinatorReading(leaders, states, loading, hiddenTopics(metadata));
  }

  private static Map<Partition, Leader> leaders(MetadataResponseData metadata) {
    Map<Partition, Leader> leaders = new HashMap<>();
    for (Coordinator coordinator : Coordinator.values()) {
      for (var partition : metadata.topics().find(coordinator.topic()).partitions()) {
        leaders.put(
            new Partition(coordinator, partition.partitionIndex()),
            new Leader(partition.leaderId(), partition.leaderEpoch()));
      }
    }
    return leaders;
  }

  private static Set<String> hiddenTopics(MetadataResponseData metadata) {
    Set<String> hidden = new HashSet<>();
    for (MetadataResponseTopic topic : metadata.topics()) {
      if (topic.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code()) {
        hidden.add(topic.name());
      }
    }
    return hidden;
  }

  /** Returns empty while the partition loads, or if the answer shows nothing. */
  private Optional<State> readState(
      Partition partition, MetadataResponseTopic topic, Set<String> sampleIds) throws IOException {
    List<String> ids = new ArrayList<>(sampleIds);
    ids.add(Coordinator.unusedId(partition.index(), topic.partitions().size(), ""));
    return switch (partition.coordinator()) {
      case GROUP -> describeGroups(ids);
      case TRANSACTION -> describeTransactions(ids);
      case SHARE -> readShareState(partition, topic);
    };
  }

  private Optional<State> describeGroups(List<String> ids) throws IOException {
    var request = new DescribeGroupsRequest.Builder(new DescribeGroupsRequestData().setGroups(ids));
    Map<String, Producer> sample = new HashMap<>();
    for (var group : connection.send(request, DescribeGroupsResponse.class).data().groups()) {
      Errors error = Errors.forCode(group.errorCode());
      if (error == Errors.GROUP_ID_NOT_FOUND) {
        // Only Kafka 4 gives this answer (KIP-1043), and never after a failed load.
        return Optional.of(new Loaded());
      }
      if (error != Errors.NONE) {
        return stateFor(error);
      }
      if (!group.groupState().equals(DEAD)) {
        sample.put(group.groupId(), Producer.NONE);
      }
    }
    return Optional.of(new Serving(sample));
  }

  private Optional<State> describeTransactions(List<String> ids) throws IOException {
    var request =
        new DescribeTransactionsRequest.Builder(
            new DescribeTransactionsRequestData().setTransactionalIds(ids));
    var response = connection.send(request, DescribeTransactionsResponse.class).data();
    Map<String, Producer> sample = new HashMap<>();
    for (var transaction : response.transactionStates()) {
      Errors error = Errors.forCode(transaction.errorCode());
      if (error == Errors.NONE) {
        var producer = new Producer(transaction.producerId(), transaction.producerEpoch());
        sample.put(transaction.transactionalId(), producer);
      } else if (error != Errors.TRANSACTIONAL_ID_NOT_FOUND) {
        return stateFor(error);
      }
    }
    return Optional.of(new Serving(sample));
  }

  /**
   * Asks for an unused group's state on partition 0 of the state topic itself, because the broker
   * logs an error for a topic that does not exist (ShareCoordinatorShard.readStateSummary).
   */
  private Optional<State> readShareState(Partition partition, MetadataResponseTopic topic)
      throws IOException {
    Uuid topicId = topic.topicId();
    String keySuffix = ":" + topicId + ":0"; // SharePartitionKey.asCoordinatorKey
    var data =
        new ReadShareGroupStateSummaryRequestData()
            .setGroupId(
                Coordinator.unusedId(partition.index(), topic.partitions().size(), keySuffix))
            .setTopics(
                List.of(
                    new ReadStateSummaryData()
                        .setTopicId(topicId)
                        .setPartitions(List.of(new PartitionData().setPartition(0)))));
    ReadShareGroupStateSummaryResponse response;
    try {
      var request = new ReadShareGroupStateSummaryRequest.Builder(data);
      response = connection.send(request, ReadShareGroupStateSummaryResponse.class);
    } catch (UnsupportedVersionException _) {
      return Optional.of(new Denied());
    }
    var result = response.data().results().getFirst().partitions().getFirst();
    return stateFor(Errors.forCode(result.errorCode()));
  }

  private static Optional<State> stateFor(Errors error) {
    return switch (error) {
      case NONE -> Optional.of(new Loaded());
      case NOT_COORDINATOR -> Optional.of(new NotCoordinator());
      case GROUP_AUTHORIZATION_FAILED,
          TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
          CLUSTER_AUTHORIZATION_FAILED ->
          Optional.of(new Denied());
      default -> Optional.empty();
    };
  }

  /**
   * Both requests fail while any partition loads (GroupCoordinator.handleListGroups,
   * GroupCoordinatorService.listGroups and TransactionStateManager.listTransactionStates). Their
   * filters match nothing, and they need no ACL.
   */
  private boolean isLoading() throws IOException {
    return listGroups(DEAD).errorCode() != Errors.NONE.code()
        || listTransactions(List.of(-1L)).errorCode() != Errors.NONE.code();
  }

  private ListGroupsResponseData listGroups(String state) throws IOException {
    var data = new ListGroupsRequestData().setStatesFilter(List.of(state));
    return connection.send(new ListGroupsRequest.Builder(data), ListGroupsResponse.class).data();
  }

  private ListTransactionsResponseData listTransactions(List<Long> producerIds) throws IOException {
    var request =
        new ListTransactionsRequest.Builder(
            new ListTransactionsRequestData().setProducerIdFilters(producerIds));
    return connection.send(request, ListTransactionsResponse.class).data();
  }
}
