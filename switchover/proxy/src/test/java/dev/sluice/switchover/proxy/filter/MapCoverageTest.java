package dev.sluice.switchover.proxy.filter;

import static dev.sluice.switchover.proxy.filter.MappedConnection.DELTA;
import static dev.sluice.switchover.proxy.filter.MappedConnection.EPOCH_SHIFT;
import static dev.sluice.switchover.proxy.filter.MappedConnection.PARTITION;
import static dev.sluice.switchover.proxy.filter.MappedConnection.SOURCE_ID;
import static dev.sluice.switchover.proxy.filter.MappedConnection.TARGET_ID;
import static dev.sluice.switchover.proxy.filter.MappedConnection.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.sluice.filter.CloseConnection;
import dev.sluice.filters.message.KafkaMessageSpec;
import dev.sluice.switchover.protocol.map.TranslatedApis;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks the map against every version of Kafka's message specifications. Every field, tagged or
 * not, that could hold an offset, a leader epoch or a topic ID must be translated or be listed as
 * something else, and no other field may change.
 */
class MapCoverageTest {

  private static final Set<String> SUSPECT_TYPES = Set.of("int64", "uuid", "bytes", "records");
  private static final Pattern SUSPECT_NAME =
      Pattern.compile(".*(Offset|Epoch|Watermark|TopicId).*");

  /** Fields that are something else in whichever message has them. */
  private static final Set<String> OTHER_NAMES =
      words(
          // Times
          "LogAppendTimeMs Timestamp RetentionTimeMs SessionLifetimeMs MaxLifetimeMs",
          "IssueTimestampMs ExpiryTimestampMs MaxTimestampMs IssueTimestamp ExpiryTimestamp",
          "MaxTimestamp RenewPeriodMs ExpiryTimePeriodMs LastFetchTimestamp LastCaughtUpTimestamp",
          "LastTimestamp TransactionStartTimeMs DurationFilter",
          // Sizes, and a difference of offsets
          "PartitionSize TotalBytes UsableBytes OffsetLag",
          // Producers
          "ProducerId ProducerEpoch V3AndBelowProducerId V3AndBelowProducerEpoch ProducerIdFilters",
          // Other epochs and IDs
          "CoordinatorEpoch ReplicaEpoch SessionEpoch FinalizedFeaturesEpoch GroupEpoch",
          "AssignmentEpoch MemberEpoch GenerationIdOrMemberEpoch",
          "ReplicaDirectoryId VoterDirectoryId ClientInstanceId",
          // Credentials and telemetry
          "AuthBytes Hmac Salt SaltedPassword Metrics");

  private static final Set<String> OTHER_FIELDS =
      words(
          // The broker assigns a batch's offset and epoch.
          "ProduceRequest.TopicData.PartitionData.Records",
          // Any offsets in these, such as those of Kafka Streams, only pass between clients.
          "JoinGroupRequest.Protocols.Metadata JoinGroupResponse.Members.Metadata",
          "SyncGroupRequest.Assignments.Assignment SyncGroupResponse.Assignment",
          "DescribeGroupsResponse.Groups.Members.MemberMetadata",
          "DescribeGroupsResponse.Groups.Members.MemberAssignment",
          // The target's metadata log.
          "DescribeQuorumResponse.Topics.Partitions.LeaderEpoch",
          "DescribeQuorumResponse.Topics.Partitions.HighWatermark",
          "DescribeQuorumResponse.Topics.Partitions.CurrentVoters.LogEndOffset",
          "DescribeQuorumResponse.Topics.Partitions.Observers.LogEndOffset");

  /** What the proxy passes to a patch. {@code FetchResponsePatcherTest} checks that it does. */
  private static final Set<String> PATCHED_FIELDS =
      words(
          "TopicId Partitions.HighWatermark Partitions.LastStableOffset Partitions.LogStartOffset",
          "Partitions.DivergingEpoch.Epoch Partitions.DivergingEpoch.EndOffset",
          "Partitions.CurrentLeader.LeaderEpoch Partitions.SnapshotId.EndOffset",
          "Partitions.SnapshotId.Epoch Partitions.AbortedTransactions.FirstOffset",
          "Partitions.Records");

  /** The messages that are decoded although they may have no translated field. */
  private static final Set<String> SPECIAL_MESSAGES =
      words("ApiVersionsRequest ApiVersionsResponse DeleteTopicsResponse ProduceRequest");

  /** The values of the translated fields on one side of the proxy. */
  private record Side(Uuid topicId, long offset, int epoch) {}

  private static final Side BROKER = new Side(TARGET_ID, 50, 3);
  private static final Side CLIENT = new Side(SOURCE_ID, 50 + DELTA, 3 + EPOCH_SHIFT);
  private static final Side SENTINELS = new Side(Uuid.ZERO_UUID, -1, -1);

  private final MappedConnection connection = new MappedConnection();

  static Stream<ApiKeys> translatedApis() {
    return Stream.of(ApiKeys.values()).filter(api -> !versions(api).isEmpty());
  }

  @ParameterizedTest
  @MethodSource("translatedApis")
  void shouldTranslateEveryFieldOfRequest(ApiKeys api) {
    var spec = KafkaMessageSpec.request(api);
    for (short version : versions(api)) {
      for (var sides : List.of(List.of(CLIENT, BROKER), List.of(SENTINELS, SENTINELS))) {
        var request = message(spec, version, sides.getFirst());
        connection.toBroker(connection.context(api, version), request);
        assertFields(spec, version, request, sides.getLast());
      }
      assertDecodedOnlyIfNeeded(
          spec, version, connection.filter.selector().matchesRequest(api.id, version));
    }
  }

  @ParameterizedTest
  @MethodSource("translatedApis")
  void shouldTranslateEveryFieldOfResponse(ApiKeys api) {
    var spec = KafkaMessageSpec.response(api);
    for (short version : versions(api)) {
      boolean decoded = connection.filter.selector().matchesResponse(api.id, version);
      if (api == ApiKeys.FETCH) {
        assertThat(decoded).isFalse();
        assertPatched(spec, version);
        continue;
      }
      for (var sides : List.of(List.of(BROKER, CLIENT), List.of(SENTINELS, SENTINELS))) {
        var response = message(spec, version, sides.getFirst());
        connection.toClient(connection.context(api, version), response);
        assertFields(spec, version, response, sides.getLast());
      }
      assertDecodedOnlyIfNeeded(spec, version, decoded);
    }
  }

  private void assertPatched(KafkaMessageSpec spec, short version) {
    assertThat(translatedFields(spec, version))
        .allMatch(path -> PATCHED_FIELDS.contains(path.replaceFirst("^Responses\\.", "")));
    var context = connection.context(ApiKeys.FETCH, version);
    connection.toBroker(context, message(KafkaMessageSpec.request(ApiKeys.FETCH), version, CLIENT));
    boolean byId = spec.fieldTypes(version).containsKey("Responses.TopicId");
    var patch =
        Objects.requireNonNull(
            Objects.requireNonNull(context.responsePatch())
                .topic(byId ? TARGET_ID : Uuid.ZERO_UUID, byId ? "" : TOPIC));

    for (var sides : List.of(List.of(BROKER, CLIENT), List.of(SENTINELS, SENTINELS))) {
      var broker = sides.getFirst();
      assertThat(
              new Side(
                  patch.topicId(broker.topicId()),
                  patch.offset(PARTITION, broker.offset()),
                  patch.leaderEpoch(PARTITION, broker.epoch())))
          .isEqualTo(sides.getLast());
    }
  }

  /** After a Kafka upgrade, this fails until the new APIs and versions have been reviewed. */
  @Test
  void shouldWithholdOnlyShareGroupsAndStreamsGroups() {
    assertThat(clientApis())
        .allSatisfy(
            api ->
                assertThat(TranslatedApis.contains(api, api.latestVersion(false)))
                    .as(api.name)
                    .isEqualTo(!api.name.contains("Share") && !api.name.contains("Streams")));
  }

  @Test
  void shouldListOnlyTranslatedVersions() {
    var response = new ApiVersionsResponseData();
    for (var api : clientApis()) {
      response.apiKeys().add(new ApiVersion().setApiKey(api.id).setMaxVersion((short) 60));
    }
    response.apiKeys().add(new ApiVersion().setApiKey((short) 1000));

    connection.toClient(connection.context(ApiKeys.API_VERSIONS, 3), response);

    assertThat(response.apiKeys())
        .containsExactlyInAnyOrderElementsOf(
            translatedApis()
                .map(
                    api ->
                        new ApiVersion().setApiKey(api.id).setMaxVersion(versions(api).getLast()))
                .toList());
  }

  @Test
  void shouldRejectWithheldVersions() {
    var filter = connection.filter;
    for (var api : clientApis()) {
      for (short version : api.allVersions()) {
        if (!TranslatedApis.contains(api, version)) {
          assertThat(filter.selector().matchesRequest(api.id, version)).as(api.name).isTrue();
          assertThat(
                  filter.onRequest(connection.context(api, version), api.messageType.newRequest()))
              .isCompletedWithValueMatching(CloseConnection.class::isInstance);
        }
      }
    }
  }

  /** The proxy withholds the undecodable versions if a filter selects the oldest other one. */
  @Test
  void shouldWithholdUndecodableVersionsOnlyOfDecodedApis() {
    var selector = connection.filter.selector();
    var withheld =
        translatedApis().filter(api -> !TranslatedApis.contains(api, (short) 0)).toList();

    assertThat(withheld)
        .containsExactlyInAnyOrder(
            ApiKeys.PRODUCE,
            ApiKeys.FETCH,
            ApiKeys.LIST_OFFSETS,
            ApiKeys.OFFSET_COMMIT,
            ApiKeys.OFFSET_FETCH,
            ApiKeys.OFFSET_FOR_LEADER_EPOCH,
            ApiKeys.DELETE_TOPICS)
        .allMatch(api -> !TranslatedApis.contains(api, (short) (api.oldestVersion() - 1)))
        .allMatch(
            api ->
                selector.matchesRequest(api.id, api.oldestVersion())
                    || selector.matchesResponse(api.id, api.oldestVersion()));
  }

  private static List<ApiKeys> clientApis() {
    return Stream.of(ApiKeys.values())
        .filter(api -> api.hasValidVersion() && api.inScope(ListenerType.BROKER))
        .toList();
  }

  private static List<Short> versions(ApiKeys api) {
    return api.hasValidVersion()
        ? api.allVersions().stream()
            .filter(version -> TranslatedApis.contains(api, version))
            .toList()
        : List.of();
  }

  private static void assertFields(
      KafkaMessageSpec spec, short version, ApiMessage actual, Side expected) {
    assertThat(spec.toJson(actual, version).toString())
        .as("%s version %d", spec.name(), version)
        .isEqualTo(spec.toJson(message(spec, version, expected), version).toString());
  }

  private static void assertDecodedOnlyIfNeeded(
      KafkaMessageSpec spec, short version, boolean decoded) {
    if (!SPECIAL_MESSAGES.contains(spec.name())) {
      assertThat(decoded)
          .as("%s version %d is decoded", spec.name(), version)
          .isEqualTo(!translatedFields(spec, version).isEmpty());
    }
  }

  private static List<String> translatedFields(KafkaMessageSpec spec, short version) {
    var types = spec.fieldTypes(version);
    return types.keySet().stream()
        .filter(
            path ->
                SUSPECT_TYPES.contains(types.get(path))
                    || SUSPECT_NAME.matcher(name(path)).matches())
        .filter(path -> !OTHER_NAMES.contains(name(path)))
        .filter(path -> !OTHER_FIELDS.contains(spec.name() + "." + path))
        .toList();
  }

  /**
   * Returns a message about the mapped partition, with a side's values in the translated fields.
   */
  private static ApiMessage message(KafkaMessageSpec spec, short version, Side side) {
    var json = spec.populate(version, _ -> TOPIC);
    var types = spec.fieldTypes(version);
    for (var path : types.keySet()) {
      switch (name(path)) {
        case "Partition", "PartitionIndex", "Index" -> set(json, path, IntNode.valueOf(PARTITION));
        case "SessionEpoch", "NodeId" -> set(json, path, IntNode.valueOf(-1));
        case "ClusterId" -> {
          if (spec.name().equals("ApiVersionsRequest")) {
            set(json, path, NullNode.getInstance());
          }
        }
        default -> {}
      }
    }
    for (var path : translatedFields(spec, version)) {
      set(
          json,
          path,
          switch (Objects.requireNonNull(types.get(path))) {
            case "uuid" -> TextNode.valueOf(side.topicId().toString());
            case "int64" -> LongNode.valueOf(side.offset());
            case "int32" -> IntNode.valueOf(side.epoch());
            default -> throw new AssertionError(spec.name() + "." + path + " has no rule");
          });
    }
    return spec.fromJson(json, version);
  }

  private static void set(JsonNode json, String path, JsonNode value) {
    var names = path.split("\\.", 2);
    var key = Character.toLowerCase(names[0].charAt(0)) + names[0].substring(1);
    if (names.length == 1) {
      ((ObjectNode) json).set(key, value);
    } else {
      var child = json.path(key);
      set(child.isArray() ? child.path(0) : child, names[1], value);
    }
  }

  private static String name(String path) {
    return path.substring(path.lastIndexOf('.') + 1);
  }

  private static Set<String> words(String... lines) {
    return Set.of(String.join(" ", lines).split(" ", -1));
  }
}
