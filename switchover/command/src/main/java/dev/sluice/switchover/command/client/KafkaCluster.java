package dev.sluice.switchover.command.client;

import static java.util.stream.Collectors.toMap;

import dev.sluice.connections.NodeConnections;
import dev.sluice.connections.NodeConnections.Call;
import dev.sluice.switchover.protocol.ControlRecord;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.apache.kafka.clients.NodeApiVersions;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DeleteTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.InitProducerIdRequest;
import org.apache.kafka.common.requests.InitProducerIdResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.jspecify.annotations.Nullable;

/**
 * A client of the source or the target. Requests are retried for 15 seconds, and every {@code
 * IOException} has a message for the operator. Thread-safe.
 */
public final class KafkaCluster implements AutoCloseable {

  private static final int REQUEST_TIMEOUT_MS = 10_000;
  private static final Duration TIMEOUT = Duration.ofSeconds(15);
  private static final Duration BACKOFF = Duration.ofMillis(10);

  /** Keeps a request below the controller's limit on the metadata records of one operation. */
  private static final int TOPICS_PER_ALTER = 500;

  private final String role;
  private final Admin admin;
  private final NodeConnections connections;

  /** The last topology. A failed request clears it, because leaders or brokers may have changed. */
  private volatile Optional<Topology> cached = Optional.empty();

  /** A call to Kafka. It is repeated if it throws a {@code RetriableException}. */
  public interface Operation<T> {
    T run(Admin admin) throws ExecutionException, InterruptedException;
  }

  /**
   * Creates the clients without waiting for a connection.
   *
   * @param role {@code source} or {@code target}
   * @throws RuntimeException if the properties are unusable; its message can contain a secret
   */
  public KafkaCluster(String role, String bootstrapServers, Map<String, String> properties) {
    var config = new HashMap<String, Object>(properties);
    config.remove(AdminClientConfig.BOOTSTRAP_CONTROLLERS_CONFIG);
    config.put(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers);
    config.put(AdminClientConfig.CLIENT_ID_CONFIG, "sluice-switchover");
    config.put(AdminClientConfig.ENABLE_METRICS_PUSH_CONFIG, false);
    config.put(AdminClientConfig.RETRY_BACKOFF_MS_CONFIG, BACKOFF.toMillis());
    config.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, (int) TIMEOUT.toMillis() / 2);
    config.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, (int) TIMEOUT.toMillis());
    this.role = role;
    this.connections = new NodeConnections("sluice-switchover", config, REQUEST_TIMEOUT_MS);
    this.admin = Admin.create(config);
  }

  /**
   * Runs an operation.
   *
   * @param action the words that follow "Cannot" in an error message
   * @param acl the permission that an error message asks for if the operation is not authorized
   */
  public <T> T call(String action, String acl, Operation<T> operation)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    while (true) {
      try {
        return operation.run(admin);
      } catch (ExecutionException e) {
        throw failure(action, acl, Objects.requireNonNullElse(e.getCause(), e));
      } catch (KafkaException e) {
        cached = Optional.empty();
        if (!(e instanceof RetriableException) || System.nanoTime() - start > TIMEOUT.toNanos()) {
          throw failure(action, acl, e);
        }
        Thread.sleep(BACKOFF);
      }
    }
  }

  /** Like {@link #call}, but returns empty if the cluster lacks or denies the API. */
  public <T> Optional<T> callIfOffered(String action, Operation<T> operation)
      throws IOException, InterruptedException {
    try {
      return Optional.of(call(action, "Describe on Cluster", operation));
    } catch (IOException e) {
      if (e.getCause() instanceof UnsupportedVersionException
          || e.getCause() instanceof ClusterAuthorizationException) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Waits for a future, and returns false if it fails with the expected exception. */
  public static boolean succeeds(KafkaFuture<?> future, Class<? extends KafkaException> expected)
      throws ExecutionException, InterruptedException {
    try {
      future.get();
      return true;
    } catch (ExecutionException e) {
      if (expected.isInstance(e.getCause())) {
        return false;
      }
      throw e;
    }
  }

  private IOException failure(String action, String acl, Throwable cause) {
    var reason =
        cause instanceof AuthorizationException
            ? "not authorized. Grant the command's principal " + acl
            : String.valueOf(cause.getMessage()).replaceFirst("\\.$", "");
    return new IOException("Cannot %s on the %s: %s.".formatted(action, role, reason), cause);
  }

  /** Reads the brokers and all topics that the principal may describe. */
  public Topology topology() throws IOException, InterruptedException {
    return call("read the metadata", "Describe on the topics", _ -> refresh());
  }

  /** Reads the topology, and fails unless the cluster has the given ID. */
  public Topology topology(String clusterId) throws IOException, InterruptedException {
    var topology = topology();
    if (!topology.clusterId().equals(clusterId)) {
      throw new IOException(
          "The %s is Kafka cluster %s, but the switchover is for %s. Correct %s.bootstrapServers."
              .formatted(role, topology.clusterId(), clusterId, role));
    }
    return topology;
  }

  String role() {
    return role;
  }

  private Topology refresh() throws ExecutionException, InterruptedException {
    var topology = Topology.of(metadata(MetadataRequest.Builder.allTopics()));
    cached = Optional.of(topology);
    return topology;
  }

  /** Returns a topic unless the broker says that it does not exist. Never creates it. */
  Optional<Topology.Topic> describe(String topic) throws ExecutionException, InterruptedException {
    var _ = current();
    var response = metadata(new MetadataRequest.Builder(List.of(topic), false));
    var error = response.errors().getOrDefault(topic, Errors.NONE);
    if (error == Errors.UNKNOWN_TOPIC_OR_PARTITION) {
      return Optional.empty();
    }
    error.maybeThrow();
    return Optional.ofNullable(Topology.of(response).topics().get(topic));
  }

  private MetadataResponse metadata(MetadataRequest.Builder request)
      throws ExecutionException, InterruptedException {
    var known = cached;
    var brokers =
        known.isPresent()
            ? known.get().brokers()
            : List.copyOf(admin.describeCluster().nodes().get());
    if (brokers.isEmpty()) {
      throw new NetworkException("no broker is available");
    }
    var broker = brokers.get(ThreadLocalRandom.current().nextInt(brokers.size()));
    return connections.send(List.of(new Call(broker, request)), MetadataResponse.class).getFirst();
  }

  /** Returns the cached topology, or reads it again if a request has failed since. */
  public Topology current() throws ExecutionException, InterruptedException {
    var known = cached;
    return known.isPresent() ? known.get() : refresh();
  }

  public NodeConnections connections() {
    return connections;
  }

  /** Returns the API versions and features that each broker supports. */
  public List<NodeApiVersions> apiVersions() throws IOException, InterruptedException {
    return call(
        "read the API versions",
        "access",
        _ -> {
          var brokers = current().brokers();
          connections.send(
              brokers.stream()
                  .map(broker -> new Call(broker, new MetadataRequest.Builder(List.of(), false)))
                  .toList(),
              MetadataResponse.class);
          return brokers.stream()
              .flatMap(broker -> connections.versionsOf(broker).stream())
              .toList();
        });
  }

  /** Reads the settings of those topics that exist. */
  public Map<String, TopicSettings> settings(Collection<String> topics)
      throws IOException, InterruptedException {
    return call(
        "read the topics' settings",
        "DescribeConfigs on the topics",
        _ -> describeConfigs(current().brokers().subList(0, 1), topics, null).getFirst());
  }

  /**
   * Like {@link #settings}, but retries until the broker knows all the topics, which may be new.
   */
  public Map<String, TopicSettings> awaitSettings(Set<String> topics)
      throws IOException, InterruptedException {
    return call(
        "read the topics' settings",
        "DescribeConfigs on the topics",
        _ -> {
          var settings =
              describeConfigs(current().brokers().subList(0, 1), topics, null).getFirst();
          requireAll(topics, settings.keySet());
          return settings;
        });
  }

  /**
   * Waits until a broker knows every topic of {@code like} with at least as many partitions, and
   * returns this cluster's topology of those topics.
   */
  public Topology awaitTopology(Topology like) throws IOException, InterruptedException {
    return call(
        "read the metadata",
        "Describe on the topics",
        _ -> {
          var topology = refresh();
          requireAll(
              like.topics().keySet(),
              topology
                  .only(name -> topology.partitionCount(name) >= like.partitionCount(name))
                  .topics()
                  .keySet());
          return topology.only(like.topics().keySet()::contains);
        });
  }

  private static void requireAll(Set<String> topics, Set<String> found) {
    for (var topic : topics) {
      if (!found.contains(topic)) {
        throw new UnknownTopicOrPartitionException("topic " + topic + " is missing or hidden");
      }
    }
  }

  private List<Map<String, TopicSettings>> describeConfigs(
      List<Node> brokers, Collection<String> topics, @Nullable List<String> keys)
      throws InterruptedException {
    var request = new DescribeConfigsRequestData();
    for (var topic : topics) {
      request
          .resources()
          .add(
              new DescribeConfigsResource()
                  .setResourceType(ConfigResource.Type.TOPIC.id())
                  .setResourceName(topic)
                  .setConfigurationKeys(keys));
    }
    var calls =
        brokers.stream()
            .map(broker -> new Call(broker, new DescribeConfigsRequest.Builder(request)))
            .toList();
    return connections.send(calls, DescribeConfigsResponse.class).stream()
        .map(KafkaCluster::toSettings)
        .toList();
  }

  private static Map<String, TopicSettings> toSettings(DescribeConfigsResponse response) {
    var settings = new TreeMap<String, TopicSettings>();
    for (var result : response.data().results()) {
      if (result.errorCode() != Errors.UNKNOWN_TOPIC_OR_PARTITION.code()) {
        Errors.forCode(result.errorCode()).maybeThrow();
        var values = new TreeMap<String, String>();
        var overridden = new TreeSet<String>();
        for (var config : result.configs()) {
          if (config.value() != null) {
            values.put(config.name(), config.value());
          }
          if (config.configSource() == DescribeConfigsResponse.ConfigSource.TOPIC_CONFIG.id()) {
            overridden.add(config.name());
          }
        }
        settings.put(result.resourceName(), new TopicSettings(values, overridden));
      }
    }
    return settings;
  }

  /** Returns those of the topics that any broker reports as fenced. */
  public Set<String> findFenced(Collection<String> topics)
      throws IOException, InterruptedException {
    var views =
        call(
            "read the topics' settings",
            "DescribeConfigs on the topics",
            _ -> describeConfigs(refresh().brokers(), topics, List.of(TopicSettings.MAX_BYTES)));
    return views.stream()
        .flatMap(view -> view.entrySet().stream())
        .filter(topic -> topic.getValue().isFenced())
        .map(Map.Entry::getKey)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Sets keys of each topic, or removes them where the value is empty. Unless the options only
   * validate, waits until every broker reports the change.
   */
  public void alter(Map<String, Map<String, Optional<String>>> values, AlterConfigsOptions options)
      throws IOException, InterruptedException {
    if (values.isEmpty()) {
      return;
    }
    var keys =
        values.values().stream()
            .flatMap(topic -> topic.keySet().stream())
            .distinct()
            .sorted()
            .toList();
    var what = keys.size() == 1 ? keys.getFirst() : "the topics' settings";
    call(
        "set " + what,
        "AlterConfigs on the topics",
        _ -> {
          var results =
              values.entrySet().stream()
                  .gather(Gatherers.windowFixed(TOPICS_PER_ALTER))
                  .map(topics -> admin.incrementalAlterConfigs(toChanges(topics), options).all())
                  .toList();
          for (var result : results) {
            result.get();
          }
          return true;
        });
    if (!options.shouldValidateOnly()) {
      call("confirm " + what, "DescribeConfigs on the topics", _ -> confirm(keys, values));
    }
  }

  private static Map<ConfigResource, Collection<AlterConfigOp>> toChanges(
      List<Map.Entry<String, Map<String, Optional<String>>>> topics) {
    var changes = new HashMap<ConfigResource, Collection<AlterConfigOp>>();
    for (var topic : topics) {
      var operations = new ArrayList<AlterConfigOp>();
      topic
          .getValue()
          .forEach(
              (key, value) ->
                  operations.add(
                      new AlterConfigOp(
                          new ConfigEntry(key, value.orElse(null)),
                          value.isPresent() ? OpType.SET : OpType.DELETE)));
      changes.put(new ConfigResource(ConfigResource.Type.TOPIC, topic.getKey()), operations);
    }
    return changes;
  }

  public void alter(
      String key, Collection<String> topics, String value, AlterConfigsOptions options)
      throws IOException, InterruptedException {
    alter(
        topics.stream().collect(toMap(topic -> topic, _ -> Map.of(key, Optional.of(value)))),
        options);
  }

  private boolean confirm(List<String> keys, Map<String, Map<String, Optional<String>>> values)
      throws ExecutionException, InterruptedException {
    var brokers = refresh().brokers();
    long start = System.nanoTime();
    while (true) {
      var views = describeConfigs(brokers, values.keySet(), keys);
      var behind =
          IntStream.range(0, brokers.size())
              .filter(i -> !reports(views.get(i), values))
              .findFirst();
      if (behind.isEmpty()) {
        return true;
      }
      if (System.nanoTime() - start > TIMEOUT.toNanos()) {
        throw new KafkaException(
            "broker " + brokers.get(behind.getAsInt()).id() + " does not report the change");
      }
      Thread.sleep(BACKOFF);
    }
  }

  private static boolean reports(
      Map<String, TopicSettings> view, Map<String, Map<String, Optional<String>>> values) {
    for (var topic : values.entrySet()) {
      var settings = view.get(topic.getKey());
      if (settings == null
          || !topic.getValue().entrySet().stream()
              .allMatch(key -> settings.override(key.getKey()).equals(key.getValue()))) {
        return false;
      }
    }
    return true;
  }

  /** Returns the idempotent and transactional producers that each partition remembers. */
  public Map<TopicPartition, List<ProducerState>> producers(Collection<TopicPartition> partitions)
      throws IOException, InterruptedException {
    var producers = new HashMap<TopicPartition, List<ProducerState>>();
    if (!partitions.isEmpty()) {
      call(
              "describe the producers",
              "Read on the topics",
              _ -> admin.describeProducers(partitions).all().get())
          .forEach((partition, state) -> producers.put(partition, state.activeProducers()));
    }
    return producers;
  }

  /**
   * Deletes topics by their IDs, and waits until no broker knows their names.
   *
   * @param deadline the time after which no DeleteTopics request is sent
   */
  public void deleteTopics(Map<String, Uuid> topics, Instant deadline)
      throws IOException, InterruptedException {
    if (topics.isEmpty()) {
      return;
    }
    call(
        "delete topics",
        "Delete on the topics",
        _ -> {
          long timeoutMs = Duration.between(Instant.now(), deadline).toMillis();
          if (timeoutMs <= 0) {
            throw new KafkaException("the command was suspended for too long");
          }
          var options = new DeleteTopicsOptions().timeoutMs((int) timeoutMs);
          for (var result :
              admin
                  .deleteTopics(TopicCollection.ofTopicIds(topics.values()), options)
                  .topicIdValues()
                  .values()) {
            var _ = succeeds(result, UnknownTopicIdException.class);
          }
          return true;
        });
    call(
        "confirm the deletion of topics",
        "DescribeConfigs on the topics",
        _ -> {
          for (var view :
              describeConfigs(
                  refresh().brokers(), topics.keySet(), List.of(TopicSettings.MAX_BYTES))) {
            if (!view.isEmpty()) {
              throw new TimeoutException("a client may have created " + view.keySet() + " again");
            }
          }
          return refresh();
        });
  }

  /**
   * Returns how many brokers are registered, including those that are down, but at most the limit.
   * Metadata lists only the live ones, so this asks whether a topic could have more replicas.
   */
  public int countBrokers(int limit) throws IOException, InterruptedException {
    return call(
        "count the brokers",
        "Create on the topics with the prefix " + ControlRecord.TOPIC_PREFIX,
        _ -> {
          int count = Math.min(limit, refresh().brokers().size());
          while (count < limit) {
            var probe = new NewTopic(ControlRecord.TOPIC_PREFIX + "probe", 1, (short) (count + 1));
            var result =
                admin.createTopics(List.of(probe), new CreateTopicsOptions().validateOnly(true));
            if (!succeeds(result.all(), InvalidReplicationFactorException.class)) {
              break;
            }
            count++;
          }
          return count;
        });
  }

  /** Deletes each partition's records before an offset. */
  public void deleteRecords(Map<TopicPartition, Long> starts)
      throws IOException, InterruptedException {
    if (!starts.isEmpty()) {
      var request =
          starts.entrySet().stream()
              .collect(
                  toMap(
                      Map.Entry::getKey, start -> RecordsToDelete.beforeOffset(start.getValue())));
      call(
          "delete the records that the source has deleted",
          "Delete on the topics",
          _ -> {
            admin.deleteRecords(request).all().get();
            return true;
          });
    }
  }

  /**
   * Takes up to {@code count} producer IDs from each broker, and returns statistics of the brokers'
   * last IDs. Every broker is asked because each hands out IDs from a separate block.
   */
  public LongSummaryStatistics takeProducerIds(int count) throws IOException, InterruptedException {
    var request =
        new InitProducerIdRequestData()
            .setTransactionalId(null)
            .setTransactionTimeoutMs(Integer.MAX_VALUE);
    return call(
        "get a producer ID",
        "IdempotentWrite on Cluster",
        _ -> {
          var calls =
              current().brokers().stream()
                  .flatMap(
                      broker ->
                          Collections.nCopies(
                              count, new Call(broker, new InitProducerIdRequest.Builder(request)))
                              .stream())
                  .toList();
          var responses = connections.send(calls, InitProducerIdResponse.class);
          var lastIds = new LongSummaryStatistics();
          for (int first = 0; first < calls.size(); first += count) {
            // A broker fails requests while it waits for its next block.
            var last =
                Collections.max(
                    responses.subList(first, first + count),
                    Comparator.comparingLong(response -> response.data().producerId()));
            last.error().maybeThrow();
            lastIds.accept(last.data().producerId());
          }
          return lastIds;
        });
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
    connections.close();
  }
}
