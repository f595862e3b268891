// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.RequestHeader;
import dev.sluice.proxy.filter.api.Settings;
import java.lang.reflect.ParameterizedType;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsMatchingAcl;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AuditLogFilterTest {

  private static final InetSocketAddress CLIENT = InetSocketAddress.createUnresolved("client", 1);
  private static final RequestHeader HEADER =
      new RequestHeader(ApiKeys.CREATE_TOPICS.id, (short) 7, 42, "admin-1");

  private final List<AuditLogEntry> entries = new ArrayList<>();
  private final AuditLogFilter filter =
      new AuditLogFilter(
          EnumSet.of(ApiKeys.CREATE_TOPICS), false, (_, entry) -> entries.add(entry));

  @Test
  void shouldLogRequestAndResponse() {
    var context = new FilterContext(HEADER, CLIENT);
    var request = new CreateTopicsRequestData();
    request.topics().add(new CreatableTopic().setName("orders"));
    request.topics().add(new CreatableTopic().setName("payments"));
    assertThat(filter.onRequest(context, request).toCompletableFuture().join())
        .isEqualTo(new Forward(request));
    var response = new CreateTopicsResponseData();
    response.topics().add(new CreatableTopicResult().setName("orders"));
    response
        .topics()
        .add(
            new CreatableTopicResult()
                .setName("payments")
                .setErrorCode(Errors.TOPIC_ALREADY_EXISTS.code()));
    assertThat(filter.onResponse(context, response).toCompletableFuture().join())
        .isEqualTo(new Forward(response));
    assertThat(entries)
        .containsExactly(
            new AuditLogEntry.Request(List.of("orders", "payments"), false),
            new AuditLogEntry.Response(
                Map.of("NONE", 1, "TOPIC_ALREADY_EXISTS", 1),
                List.of("orders=NONE", "payments=TOPIC_ALREADY_EXISTS"),
                false));
  }

  @ParameterizedTest
  @CsvSource({"'', -1, 2", "forged, -1, 2", "member, 4, 0"})
  void shouldLogOnlyCommitThatNeedsNoMember(String memberId, int generation, int expectedEntries) {
    var request =
        new OffsetCommitRequestData()
            .setGroupId("billing")
            .setMemberId(memberId)
            .setGenerationIdOrMemberEpoch(generation);
    var context =
        new FilterContext(new RequestHeader(ApiKeys.OFFSET_COMMIT.id, (short) 9, 1, "c"), CLIENT);

    filter.onRequest(context, request).toCompletableFuture().join();
    filter.onResponse(context, new OffsetCommitResponseData()).toCompletableFuture().join();

    assertThat(entries).hasSize(expectedEntries);
  }

  @Test
  void shouldNotListConfigsOfCreatedTopic() {
    var id = new Uuid(1, 2);
    var topic = new CreatableTopicResult().setName("orders").setTopicId(id);
    topic.configs().add(new CreatableTopicConfigs().setName("cleanup.policy"));
    var response = new CreateTopicsResponseData();
    response.topics().add(topic);
    assertThat(exchange(new CreateTopicsRequestData(), response).results())
        .containsExactly("orders {id=" + id + "}=NONE");
  }

  @Test
  void shouldMarkResponseToDryRun() {
    var response = new CreateTopicsResponseData();
    response.topics().add(new CreatableTopicResult().setName("orders"));
    var logged = exchange(new CreateTopicsRequestData().setValidateOnly(true), response);
    assertThat(logged.validateOnly()).isTrue();
    assertThat(logged.succeeded()).isTrue();
  }

  @Test
  void shouldNotRetainLongAclUntilResponse() {
    var acl = new CreateAclsRequestData.AclCreation().setPrincipal("x".repeat(1000));
    var response = new CreateAclsResponseData().setResults(List.of(new AclCreationResult()));
    assertThat(exchange(new CreateAclsRequestData().setCreations(List.of(acl)), response).results())
        .containsExactly("<see request>=NONE");
  }

  @Test
  void shouldNameAclInEachCreationResult() {
    var acl =
        new CreateAclsRequestData.AclCreation()
            .setResourceType(ResourceType.TOPIC.code())
            .setResourceName("orders")
            .setResourcePatternType(PatternType.LITERAL.code())
            .setPrincipal("User:bob")
            .setHost("*")
            .setOperation(AclOperation.READ.code())
            .setPermissionType(AclPermissionType.ALLOW.code());
    var request =
        new CreateAclsRequestData()
            .setCreations(List.of(acl, acl.duplicate().setResourceName("a}=NONE")));
    var failure = new AclCreationResult().setErrorCode(Errors.INVALID_REQUEST.code());
    var response =
        new CreateAclsResponseData().setResults(List.of(new AclCreationResult(), failure));
    var entry = " {principal=User:bob, host=*, operation=READ, permission=ALLOW}";
    assertThat(exchange(request, response).results())
        .containsExactly(
            "TOPIC:LITERAL:orders" + entry + "=NONE",
            "TOPIC:LITERAL:'a}=NONE'" + entry + "=INVALID_REQUEST");
  }

  @Test
  void shouldNameFilterAndMatchingAclsInEachDeletionResult() {
    var aclFilter =
        new DeleteAclsRequestData.DeleteAclsFilter()
            .setResourceTypeFilter(ResourceType.GROUP.code())
            .setResourceNameFilter("g")
            .setPatternTypeFilter(PatternType.ANY.code())
            .setPrincipalFilter(null)
            .setHostFilter(null)
            .setOperation(AclOperation.ANY.code())
            .setPermissionType(AclPermissionType.ANY.code());
    var match =
        new DeleteAclsMatchingAcl()
            .setErrorCode(Errors.UNKNOWN_SERVER_ERROR.code())
            .setResourceType(ResourceType.GROUP.code())
            .setResourceName("g")
            .setPatternType(PatternType.PREFIXED.code())
            .setPrincipal("User:bob")
            .setHost("*")
            .setOperation(AclOperation.READ.code())
            .setPermissionType(AclPermissionType.DENY.code());
    var results =
        List.of(
            new DeleteAclsFilterResult().setMatchingAcls(List.of(match)),
            new DeleteAclsFilterResult());

    var logged =
        exchange(
            new DeleteAclsRequestData().setFilters(List.of(aclFilter, aclFilter)),
            new DeleteAclsResponseData().setFilterResults(results));

    var result = "GROUP:ANY:g {principal=<any>, host=<any>, operation=ANY, permission=ANY}=NONE";
    assertThat(logged.results())
        .containsExactly(
            result
                + " (GROUP:PREFIXED:g {principal=User:bob, host=*, operation=READ, permission=DENY}=UNKNOWN_SERVER_ERROR)",
            result + " (no matching ACLs)");
    assertThat(logged.errorCounts()).containsKey("UNKNOWN_SERVER_ERROR");
    assertThat(logged.succeeded()).isFalse();
  }

  private AuditLogEntry.Response exchange(ApiMessage request, ApiMessage response) {
    var header = new RequestHeader(request.apiKey(), request.highestSupportedVersion(), 1, "admin");
    var context = new FilterContext(header, CLIENT);
    filter.onRequest(context, request).toCompletableFuture().join();
    filter.onResponse(context, response).toCompletableFuture().join();
    return (AuditLogEntry.Response) entries.getLast();
  }

  @Test
  void shouldLogConfigKeysButNotValues() {
    var resource =
        new AlterConfigsResource()
            .setResourceType(ConfigResource.Type.BROKER.id())
            .setResourceName("1");
    resource.configs().add(new AlterableConfig().setName("ssl.key.password").setValue("secret"));
    var request = new IncrementalAlterConfigsRequestData();
    request.resources().add(resource);
    assertThat(ResourceNameExtractor.extract(request))
        .containsExactly("BROKER 1 (ssl.key.password)");
  }

  @Test
  void shouldListEveryName() {
    var request = new CreateTopicsRequestData();
    for (int i = 0; i < 100; i++) {
      request.topics().add(new CreatableTopic().setName("t" + i));
    }
    assertThat(ResourceNameExtractor.extract(request)).hasSize(100);
  }

  @Test
  void shouldListResourceWhoseConfigsAreAllRemoved() {
    var request = new AlterConfigsRequestData();
    request
        .resources()
        .add(
            new AlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(ConfigResource.Type.TOPIC.id())
                .setResourceName("orders"));
    assertThat(ResourceNameExtractor.extract(request)).containsExactly("TOPIC orders");
  }

  @Test
  void shouldQuoteNameThatLooksLikeSeveral() {
    var request = new DeleteTopicsRequestData().setTopicNames(List.of("a', b=NONE", "c"));
    assertThat(ResourceNameExtractor.extract(request)).containsExactly("'a\\', b=NONE'", "c");
  }

  @Test
  void shouldDescribeAclFilterAndElectionOfAllPartitions() {
    var acls =
        new DeleteAclsRequestData.DeleteAclsFilter()
            .setResourceTypeFilter(ResourceType.TOPIC.code())
            .setResourceNameFilter(null)
            .setPatternTypeFilter(PatternType.LITERAL.code())
            .setPrincipalFilter("User:bob")
            .setHostFilter("*")
            .setOperation(AclOperation.READ.code())
            .setPermissionType(AclPermissionType.DENY.code());
    assertThat(ResourceNameExtractor.extract(new DeleteAclsRequestData().setFilters(List.of(acls))))
        .containsExactly(
            "TOPIC:LITERAL:<any> {principal=User:bob, host=*, operation=READ, permission=DENY}");
    assertThat(
            ResourceNameExtractor.extract(new ElectLeadersRequestData().setTopicPartitions(null)))
        .containsExactly("<any>");
  }

  @Test
  void shouldNameResourcesButNoSecretsOfEveryDefaultApi() throws Exception {
    var identifiedBySecret = Set.of("RenewDelegationToken", "ExpireDelegationToken");

    for (var api : ApiKeys.values()) {
      if (api.hasValidVersion()) {
        var names = ResourceNameExtractor.extract(populate(api.messageType.newRequest()));
        var results = ResourceNameExtractor.extract(populate(api.messageType.newResponse()));
        assertThat(names + " " + results).as(api.name).doesNotContain("x-value", "[B@", "Buffer");
        if (AuditLogFilterFactory.DEFAULT_APIS.contains(api)
            && !identifiedBySecret.contains(api.name)) {
          assertThat(names).as(api.name).isNotEmpty();
        }
      }
    }
  }

  /**
   * Sets each string to the name of its field, and adds one element to each array of structures.
   */
  @SuppressWarnings("unchecked")
  private static <T> T populate(T struct) throws ReflectiveOperationException {
    for (var field : struct.getClass().getDeclaredFields()) {
      field.setAccessible(true);
      if (field.getType() == String.class) {
        field.set(struct, "x-" + field.getName());
      } else if (field.get(struct) instanceof Collection<?> elements) {
        var generic =
            elements instanceof List
                ? field.getGenericType()
                : field.getType().getGenericSuperclass();
        var type = (Class<?>) ((ParameterizedType) generic).getActualTypeArguments()[0];
        if (Message.class.isAssignableFrom(type)) {
          ((Collection<Object>) elements).add(populate(type.getConstructor().newInstance()));
        } else if (type == String.class) {
          ((Collection<Object>) elements).add("x-" + field.getName());
        }
      }
    }
    return struct;
  }

  @Test
  void shouldAddAndRemoveConfiguredApisAndRejectUnknownOnes() {
    var factory = new AuditLogFilterFactory();
    var settings =
        Settings.of(
            factory.settings(),
            Map.of("apis", List.of("Metadata"), "exceptApis", List.of("CreateTopics")));
    var selector =
        factory.create(settings, new FilterFactoryContext("audit", "orders", 1)).selector();
    assertThat(selector.matchesRequest(ApiKeys.METADATA.id, (short) 12)).isTrue();
    assertThat(selector.matchesRequest(ApiKeys.DELETE_TOPICS.id, (short) 6)).isTrue();
    assertThat(selector.matchesRequest(ApiKeys.CREATE_TOPICS.id, (short) 7)).isFalse();
    assertThatThrownBy(
            () -> Settings.of(factory.settings(), Map.of("apis", List.of("CreateTopic"))))
        .hasMessageContaining("Kafka API names, such as CreateTopics");
  }
}
