// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.proxy.filter.api.Filter;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.InlineFilter;
import dev.sluice.proxy.filter.api.RequestHeader;
import dev.sluice.proxy.filter.api.Settings;
import dev.sluice.proxy.filter.api.ShortCircuit;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData.DescribeAclsResource;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TopicPrefixFilterTest {

  private static final Uuid ID = new Uuid(1, 2);
  private static final byte TOPIC = ResourceType.TOPIC.code();

  private final Filter filter = new TopicPrefixFilter(new TenantPrefix("team-a."));

  @Test
  void shouldBeLoadedByServiceLoader() {
    var prefixFactory =
        ServiceLoader.load(FilterFactory.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(factory -> factory.type().equals("TopicPrefix"))
            .findFirst()
            .orElseThrow();
    var settings = Settings.of(prefixFactory.settings(), Map.of("prefix", "team-a."));
    try (var prefixFilter =
        (TopicPrefixFilter)
            prefixFactory.create(settings, new FilterFactoryContext("prefix", "orders", 1))) {
      assertThat(prefixFilter.selector().matchesRequest(ApiKeys.METADATA.id, (short) 12)).isTrue();
    }
  }

  @Test
  void shouldRejectPrefixWithIllegalCharacters() {
    var definitions = new TopicPrefixFilterFactory().settings();
    assertThatThrownBy(() -> Settings.of(definitions, Map.of("prefix", "team a")))
        .hasMessageContaining("letters, digits");
  }

  @ParameterizedTest
  @ValueSource(strings = {"_", "__", "__consumer_", "__transaction_state"})
  void shouldRejectPrefixOfInternalTopics(String prefix) {
    assertThatThrownBy(() -> settings(prefix)).hasMessageContaining("internal topics");
  }

  @Test
  void shouldRejectPrefixesWhoseTopicNamesCollide() {
    var factory = new TopicPrefixFilterFactory();
    assertThat(factory.findConflict(settings("a."), settings("a_b."))).isPresent();
    assertThat(factory.findConflict(settings("_a."), settings("_b."))).isEmpty();
  }

  private static Settings settings(String prefix) {
    return Settings.of(new TopicPrefixFilterFactory().settings(), Map.of("prefix", prefix));
  }

  @Test
  void shouldListOnlyOwnTopics() {
    var context = newContext(ApiKeys.METADATA, 12);
    assertForwarded(context, new MetadataRequestData().setTopics(null));
    var body =
        (MetadataResponseData) filterResponse(context, metadata("team-a.x", "team-b.y", "__z"));
    assertThat(body.topics()).extracting(MetadataResponseTopic::name).containsExactly("x");
    assertThat(body.topics().find("x")).as("hashed by its new name").isNotNull();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
      team-a. | Topic 'team-a.x' already exists.            | Topic 'x' already exists.
      team-a. | Topic team-a.x collides with team-a.team-a.y | Topic x collides with team-a.y
      team-a. | Invalid value my-team-a.x                    | Invalid value my-team-a.x
      a       | Topic 'ax' already exists.                   | Topic 'x' already exists.
      """)
  void shouldShowOwnNamesInErrorMessage(String prefix, String message, String expected) {
    var response = new CreateTopicsResponseData();
    response
        .topics()
        .add(
            new CreateTopicsResponseData.CreatableTopicResult()
                .setName(prefix + "x")
                .setErrorMessage(message));

    var _ =
        new TopicPrefixFilter(new TenantPrefix(prefix))
            .onResponse(newContext(ApiKeys.CREATE_TOPICS, 7), response);

    assertThat(response.topics().find("x").errorMessage()).isEqualTo(expected);
  }

  @Test
  void shouldShowOwnNamesInErrorMessageOfRecord() {
    var error =
        new ProduceResponseData.BatchIndexAndErrorMessage()
            .setBatchIndexErrorMessage("No key in topic partition team-a.x-0");
    var partition =
        new ProduceResponseData.PartitionProduceResponse().setRecordErrors(List.of(error));
    var response = new ProduceResponseData();
    response
        .responses()
        .add(
            new ProduceResponseData.TopicProduceResponse()
                .setName("team-a.x")
                .setPartitionResponses(List.of(partition)));

    filterResponse(newContext(ApiKeys.PRODUCE, 9), response);

    assertThat(error.batchIndexErrorMessage()).isEqualTo("No key in topic partition x-0");
  }

  @Test
  void shouldRehashRenamedTopics() {
    var body = new CreateTopicsRequestData();
    body.topics().add(new CreatableTopic().setName("x"));
    body.topics().add(new CreatableTopic().setName("y"));
    assertForwarded(newContext(ApiKeys.CREATE_TOPICS, 7), body);
    assertThat(body.topics().find("team-a.y")).isNotNull();
    assertThat(body.topics()).hasSize(2);
  }

  @Test
  void shouldConfinePaginationToTenant() {
    var context = newContext(ApiKeys.DESCRIBE_TOPIC_PARTITIONS, 0);
    var request = new DescribeTopicPartitionsRequestData();
    assertForwarded(context, request);
    assertThat(request.cursor().topicName()).isEqualTo("team-a.");
    var response =
        new DescribeTopicPartitionsResponseData()
            .setNextCursor(new Cursor().setTopicName("team-b.y"));
    for (var name : List.of("team-a.", "team-a.x", "team-b.x")) {
      response.topics().add(new DescribeTopicPartitionsResponseTopic().setName(name));
    }
    filterResponse(context, response);
    assertThat(response.topics())
        .extracting(DescribeTopicPartitionsResponseTopic::name)
        .containsExactly("x");
    assertThat(response.nextCursor()).isNull();
  }

  @Test
  void shouldShortCircuitInvalidRegex() {
    var request =
        new ConsumerGroupHeartbeatRequestData().setGroupId("g").setSubscribedTopicRegex("a)|.*");
    var result =
        filter
            .onRequest(newContext(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1), request)
            .toCompletableFuture()
            .join();
    assertThat(result).isInstanceOf(ShortCircuit.class);
    var body = (ConsumerGroupHeartbeatResponseData) ((ShortCircuit) result).response();
    assertThat(body.errorCode()).isEqualTo(Errors.INVALID_REGULAR_EXPRESSION.code());
  }

  @Test
  void shouldNotRewriteNonConsumerMetadata() {
    var metadata = new byte[] {0, 0, 0, 0, 0, 0, 0, 0, 0, 0};
    var protocol = new JoinGroupRequestData.JoinGroupRequestProtocol().setName("default");
    var request = new JoinGroupRequestData().setGroupId("g").setProtocolType("connect");
    request.protocols().add(protocol.setMetadata(metadata));
    assertForwarded(newContext(ApiKeys.JOIN_GROUP, 9), request);
    assertThat(protocol.metadata()).isSameAs(metadata);
    assertThat(request.groupId()).isEqualTo("team-a.g");
  }

  @Test
  void shouldMapWildcardAclToPrefixedPattern() {
    var acl = new AclCreation().setResourceType(TOPIC).setResourceName("*");
    acl.setResourcePatternType(PatternType.LITERAL.code());
    assertForwarded(
        newContext(ApiKeys.CREATE_ACLS, 3), new CreateAclsRequestData().setCreations(List.of(acl)));
    assertThat(acl.resourceName()).isEqualTo("team-a.");
    assertThat(acl.resourcePatternType()).isEqualTo(PatternType.PREFIXED.code());
    var response =
        new DescribeAclsResponseData()
            .setResources(
                List.of(
                    resource("team-a.", PatternType.PREFIXED),
                    resource("*", PatternType.LITERAL),
                    resource("team-a.x", PatternType.LITERAL)));
    filterResponse(newContext(ApiKeys.DESCRIBE_ACLS, 3), response);
    assertThat(response.resources())
        .extracting(DescribeAclsResource::resourceName)
        .containsExactly("*", "x");
    assertThat(response.resources().getFirst().patternType()).isEqualTo(PatternType.LITERAL.code());
  }

  @ParameterizedTest
  @CsvSource({"PREFIXED", "ANY", "MATCH", "UNKNOWN"})
  void shouldCreateWildcardAclOnlyForLiteralPattern(PatternType pattern) {
    var acl = new AclCreation().setResourceType(TOPIC).setResourceName("*");
    acl.setResourcePatternType(pattern.code());
    assertForwarded(
        newContext(ApiKeys.CREATE_ACLS, 3), new CreateAclsRequestData().setCreations(List.of(acl)));
    assertThat(acl.resourceName()).isEqualTo("team-a.*");
    assertThat(acl.resourcePatternType()).isEqualTo(pattern.code());
  }

  @ParameterizedTest
  @CsvSource({"PREFIXED, team-a.*", "LITERAL, team-a.", "ANY, team-a."})
  void shouldNotSelectWildcardAclWithPrefixedFilter(PatternType pattern, String brokerName) {
    var describe =
        new DescribeAclsRequestData()
            .setResourceTypeFilter(TOPIC)
            .setResourceNameFilter("*")
            .setPatternTypeFilter(pattern.code());
    var delete = aclFilter("*", pattern);
    assertForwarded(newContext(ApiKeys.DESCRIBE_ACLS, 3), describe);
    assertForwarded(
        newContext(ApiKeys.DELETE_ACLS, 3),
        new DeleteAclsRequestData().setFilters(List.of(delete)));
    assertThat(List.of(describe.resourceNameFilter(), delete.resourceNameFilter()))
        .containsOnly(brokerName);
    assertThat(List.of(describe.patternTypeFilter(), delete.patternTypeFilter()))
        .containsOnly(PatternType.PREFIXED.code());
  }

  @Test
  void shouldNotTreatEmptyAclNameAsWildcard() {
    var acl = new AclCreation().setResourceType(TOPIC).setResourceName("");
    acl.setResourcePatternType(PatternType.PREFIXED.code());
    var create = new CreateAclsRequestData().setCreations(List.of(acl));
    var delete =
        new DeleteAclsRequestData().setFilters(List.of(aclFilter("", PatternType.PREFIXED)));
    assertThat(
            filter
                .onRequest(newContext(ApiKeys.CREATE_ACLS, 3), create)
                .toCompletableFuture()
                .join())
        .isInstanceOf(ShortCircuit.class);
    assertThat(
            filter
                .onRequest(newContext(ApiKeys.DELETE_ACLS, 3), delete)
                .toCompletableFuture()
                .join())
        .isInstanceOf(ShortCircuit.class);
  }

  @Test
  void shouldRejectCrossTenantAclDeletionAndKeepResultOrder() {
    var context = newContext(ApiKeys.DELETE_ACLS, 3);
    var request =
        new DeleteAclsRequestData()
            .setFilters(
                List.of(
                    aclFilter(null, PatternType.ANY),
                    aclFilter("x", PatternType.LITERAL),
                    aclFilter("y", PatternType.MATCH)));
    assertForwarded(context, request);
    assertThat(request.filters())
        .extracting(DeleteAclsFilter::resourceNameFilter)
        .containsExactly("team-a.x");
    var response =
        new DeleteAclsResponseData().setFilterResults(List.of(new DeleteAclsFilterResult()));
    filterResponse(context, response);
    assertThat(response.filterResults())
        .extracting(DeleteAclsFilterResult::errorCode)
        .containsExactly(
            Errors.CLUSTER_AUTHORIZATION_FAILED.code(),
            Errors.NONE.code(),
            Errors.CLUSTER_AUTHORIZATION_FAILED.code());
  }

  @Test
  void shouldPrefixDeadLetterTopic() {
    var topic =
        new AlterableConfig().setName("errors.deadletterqueue.topic.name").setValue("dlq.x");
    var resource =
        new AlterConfigsResource()
            .setResourceType(ConfigResource.Type.GROUP.id())
            .setResourceName("g");
    resource.configs().add(topic);
    var request = new IncrementalAlterConfigsRequestData();
    request.resources().add(resource);
    assertForwarded(newContext(ApiKeys.INCREMENTAL_ALTER_CONFIGS, 1), request);
    assertThat(topic.value()).isEqualTo("team-a.dlq.x");
  }

  @Test
  void shouldRejectLeaderElectionForAllPartitions() {
    var request = new ElectLeadersRequestData().setTopicPartitions(null);
    assertThat(
            filter
                .onRequest(newContext(ApiKeys.ELECT_LEADERS, 2), request)
                .toCompletableFuture()
                .join())
        .isEqualTo(
            new ShortCircuit(
                new ElectLeadersResponseData()
                    .setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code())));
  }

  @Test
  void shouldFilterInlineOnlyWhatNeedsNoLookupOrLocalResponse() {
    var inline = (InlineFilter) filter;
    var byName = new ProduceRequestData();
    byName.topicData().add(new ProduceRequestData.TopicProduceData().setName("t"));
    assertThat(inline.tryFilterRequest(newContext(ApiKeys.PRODUCE, 12), byName)).isTrue();
    assertThat(byName.topicData().iterator().next().name()).isEqualTo("team-a.t");

    var byId = new ProduceRequestData();
    byId.topicData().add(new ProduceRequestData.TopicProduceData().setTopicId(ID));
    var fetched =
        new FetchResponseData()
            .setResponses(List.of(new FetchResponseData.FetchableTopicResponse().setTopicId(ID)));
    assertThat(inline.tryFilterRequest(newContext(ApiKeys.PRODUCE, 13), byId)).isFalse();
    assertThat(inline.tryFilterResponse(newContext(ApiKeys.FETCH, 13), fetched)).isFalse();
    filterResponse(newContext(ApiKeys.METADATA, 12), metadata("team-a.t"));
    assertThat(inline.tryFilterRequest(newContext(ApiKeys.PRODUCE, 13), byId)).isTrue();
    assertThat(inline.tryFilterResponse(newContext(ApiKeys.FETCH, 13), fetched)).isTrue();

    var follower = new FetchRequestData().setReplicaId(1);
    assertThat(inline.tryFilterRequest(newContext(ApiKeys.FETCH, 12), follower)).isFalse();
    var foreign = new FetchResponseData();
    foreign.responses().add(new FetchResponseData.FetchableTopicResponse().setTopic("team-b.t"));
    assertThat(inline.tryFilterResponse(newContext(ApiKeys.FETCH, 12), foreign)).isTrue();
    assertThat(foreign.responses()).isEmpty();
  }

  private static DescribeAclsResource resource(String name, PatternType pattern) {
    return new DescribeAclsResource()
        .setResourceType(TOPIC)
        .setResourceName(name)
        .setPatternType(pattern.code());
  }

  private static DeleteAclsFilter aclFilter(@Nullable String name, PatternType pattern) {
    return new DeleteAclsFilter()
        .setResourceTypeFilter(TOPIC)
        .setResourceNameFilter(name)
        .setPatternTypeFilter(pattern.code());
  }

  private static MetadataResponseData metadata(String... names) {
    var body = new MetadataResponseData();
    for (var name : names) {
      body.topics().add(new MetadataResponseTopic().setName(name).setTopicId(ID));
    }
    return body;
  }

  private void assertForwarded(FilterContext context, ApiMessage request) {
    assertThat(filter.onRequest(context, request).toCompletableFuture().join())
        .isEqualTo(new Forward(request));
  }

  private ApiMessage filterResponse(FilterContext context, ApiMessage response) {
    return ((Forward) filter.onResponse(context, response).toCompletableFuture().join()).body();
  }

  private static FilterContext newContext(ApiKeys key, int version) {
    return new FilterContext(
        new RequestHeader(key.id, (short) version, 1, "client"),
        InetSocketAddress.createUnresolved("client", 1));
  }
}
