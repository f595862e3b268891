// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterKafkaClient;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.RequestHeader;
import dev.sluice.proxy.filter.builtin.message.KafkaMessageSpec;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Checks every UUID field in Kafka's message specifications, tagged or not, in every version. A new
 * field fails this test until the filter checks it or it is listed as not being a topic ID.
 */
class TopicIdCoverageTest {
  private static final Set<String> NOT_TOPIC_IDS =
      Set.of("ClientInstanceId", "ReplicaDirectoryId", "VoterDirectoryId");
  private static final Uuid OWN = new Uuid(1, 1);
  private static final Uuid FOREIGN = new Uuid(2, 2);
  private static final Uuid MISSING = new Uuid(3, 3);
  private static final Map<Uuid, String> TOPICS = Map.of(OWN, "a.t", FOREIGN, "b.t");

  private final TopicPrefixFilter filter = newFilter();

  private record IdField(ApiKeys api, KafkaMessageSpec spec, short version, String path) {
    /** Returns a message with the ID in this field, and the name in the fields next to it. */
    ApiMessage message(Uuid id, String name) {
      return spec.fromJson(
          spec.withUuids(field -> field.equals(path) ? id : OWN)
              .populate(version, text -> parent(text.path()).equals(parent(path)) ? name : "a.t"),
          version);
    }

    String json(ApiMessage message) {
      var _ = MessageUtil.toByteBufferAccessor(message, version);
      return spec.toJson(message, version).toString();
    }
  }

  @TestFactory
  Stream<DynamicTest> shouldForwardOnlyOwnedIds() {
    return forEachField(
        KafkaMessageSpec::request,
        field -> {
          assertThat(newFilter().selector().matchesRequest(field.api().id, field.version()))
              .isTrue();
          for (var id : List.of(OWN, FOREIGN, MISSING)) {
            var sent =
                field.json(
                    awaitForwarded(
                        newFilter()
                            .onRequest(
                                newContext(
                                    field.api(), field.version(), TopicIdCoverageTest::lookUp),
                                field.message(id, "t"))));
            assertThat(sent.contains(id.toString())).as(sent).isEqualTo(id.equals(OWN));
          }
        });
  }

  @TestFactory
  Stream<DynamicTest> shouldReturnOnlyOwnedIds() {
    return forEachField(
        KafkaMessageSpec::response,
        field -> {
          assertThat(newFilter().selector().matchesResponse(field.api().id, field.version()))
              .isTrue();
          TOPICS.forEach(
              (id, name) -> {
                var returned =
                    field.json(
                        awaitForwarded(
                            newFilter()
                                .onResponse(
                                    newContext(
                                        field.api(), field.version(), TopicIdCoverageTest::lookUp),
                                    field.message(id, name))));
                assertThat(returned.contains(id.toString())).as(returned).isEqualTo(id.equals(OWN));
              });
        });
  }

  @Test
  void shouldReportForeignIdAsUnknown() {
    var context = newContext(ApiKeys.METADATA, 12, TopicIdCoverageTest::lookUp);
    var sent = awaitForwarded(filter.onRequest(context, byId(FOREIGN)));
    assertThat(
            ((MetadataResponseData) awaitForwarded(filter.onResponse(context, metadata(sent))))
                .topics())
        .containsExactly(
            new MetadataResponseTopic()
                .setName(null)
                .setTopicId(FOREIGN)
                .setErrorCode(Errors.UNKNOWN_TOPIC_ID.code()));
  }

  @Test
  void shouldCacheOnlyOwnedIdsAndFailWhenLookupFails() {
    for (var id : List.of(OWN, MISSING)) {
      awaitForwarded(
          filter.onRequest(
              newContext(ApiKeys.METADATA, 12, TopicIdCoverageTest::lookUp), byId(id)));
    }
    assertThat(awaitForwarded(sendWithoutBroker(OWN))).isEqualTo(byId(OWN));
    assertThat(sendWithoutBroker(MISSING)).isCompletedExceptionally();
  }

  @Test
  void shouldHideForeignIdBetweenCachedIds() {
    // Cache the owned ID first, because the filter skips its checks if all IDs are cached.
    awaitForwarded(
        filter.onRequest(newContext(ApiKeys.METADATA, 12, TopicIdCoverageTest::lookUp), byId(OWN)));
    var request = new FetchRequestData();
    var response = new FetchResponseData();
    for (var id : List.of(OWN, FOREIGN, OWN)) {
      request.topics().add(new FetchTopic().setTopicId(id));
      response.responses().add(new FetchableTopicResponse().setTopicId(id));
    }
    var context = newContext(ApiKeys.FETCH, 13, TopicIdCoverageTest::lookUp);

    var sent = (FetchRequestData) awaitForwarded(filter.onRequest(context, request));
    var returned = (FetchResponseData) awaitForwarded(filter.onResponse(context, response));

    assertThat(sent.topics()).map(FetchTopic::topicId).contains(OWN).doesNotContain(FOREIGN);
    assertThat(context.isResponseSkipped()).isFalse();
    assertThat(returned.responses()).map(FetchableTopicResponse::topicId).containsExactly(OWN, OWN);
  }

  @Test
  void shouldStreamFetchResponseOnlyIfItHasTopicIds() {
    for (short version : ApiKeys.FETCH.allVersions()) {
      var topic = version < 13 ? new FetchTopic().setTopic("t") : new FetchTopic().setTopicId(OWN);
      var context = newContext(ApiKeys.FETCH, version, TopicIdCoverageTest::lookUp);

      awaitForwarded(
          filter.onRequest(
              context, new FetchRequestData().setTopics(new ArrayList<>(List.of(topic)))));

      assertThat(context.isResponseSkipped()).isEqualTo(version >= 13);
    }
  }

  @Test
  void shouldNotLearnOwnershipFromErrorResponse() {
    var echo = new MetadataResponseData();
    echo.topics()
        .add(
            new MetadataResponseTopic()
                .setName("a.t")
                .setTopicId(FOREIGN)
                .setErrorCode(Errors.INVALID_REQUEST.code()));
    awaitForwarded(
        filter.onResponse(newContext(ApiKeys.METADATA, 11, FilterKafkaClient.UNAVAILABLE), echo));
    assertThat(sendWithoutBroker(FOREIGN)).isCompletedExceptionally();
  }

  private CompletionStage<RequestFilterResult> sendWithoutBroker(Uuid id) {
    return filter.onRequest(
        newContext(ApiKeys.METADATA, 12, FilterKafkaClient.UNAVAILABLE), byId(id));
  }

  private static Stream<DynamicTest> forEachField(
      Function<ApiKeys, KafkaMessageSpec> direction, Consumer<IdField> check) {
    var fields = new ArrayList<IdField>();
    for (var api : NameFieldCoverageTest.clientApis().toList()) {
      var spec = direction.apply(api);
      for (short version : api.allVersions()) {
        spec.withUuids(
                path -> {
                  if (!NOT_TOPIC_IDS.contains(path.substring(parent(path).length()))) {
                    fields.add(new IdField(api, spec, version, path));
                  }
                  return OWN;
                })
            .populate(version, _ -> "");
      }
    }
    assertThat(fields).isNotEmpty();
    return DynamicTest.stream(
        fields.stream(),
        field -> field.spec().name() + " v" + field.version() + " " + field.path(),
        check::accept);
  }

  private static String parent(String path) {
    return path.substring(0, path.lastIndexOf('.') + 1);
  }

  private static MetadataRequestData byId(Uuid id) {
    return new MetadataRequestData().setTopics(List.of(new MetadataRequestTopic().setTopicId(id)));
  }

  private static CompletionStage<ApiMessage> lookUp(ApiMessage request, short version) {
    assertThat(version).isEqualTo((short) 12);
    return CompletableFuture.completedFuture(metadata(request));
  }

  private static MetadataResponseData metadata(ApiMessage request) {
    var response = new MetadataResponseData();
    for (var topic : ((MetadataRequestData) request).topics()) {
      var name = TOPICS.get(topic.topicId());
      response
          .topics()
          .add(
              new MetadataResponseTopic()
                  .setTopicId(topic.topicId())
                  .setName(name)
                  .setErrorCode((name == null ? Errors.UNKNOWN_TOPIC_ID : Errors.NONE).code()));
    }
    return response;
  }

  private static TopicPrefixFilter newFilter() {
    return new TopicPrefixFilter(new TenantPrefix("a."));
  }

  private static <V> ApiMessage awaitForwarded(CompletionStage<V> result) {
    return ((Forward) result.toCompletableFuture().join()).body();
  }

  private static FilterContext newContext(ApiKeys api, int version, FilterKafkaClient broker) {
    return new FilterContext(
        new RequestHeader(api.id, (short) version, 1, "client"),
        InetSocketAddress.createUnresolved("client", 1),
        broker);
  }
}
