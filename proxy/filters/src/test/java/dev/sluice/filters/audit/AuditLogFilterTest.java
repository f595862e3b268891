package dev.sluice.filters.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.filter.FilterContext;
import dev.sluice.filter.FilterFactoryContext;
import dev.sluice.filter.Forward;
import dev.sluice.filter.RequestHeader;
import dev.sluice.filter.Settings;
import java.lang.reflect.ParameterizedType;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;

class AuditLogFilterTest {

  private static final InetSocketAddress CLIENT = InetSocketAddress.createUnresolved("client", 1);
  private static final RequestHeader HEADER =
      new RequestHeader(ApiKeys.CREATE_TOPICS.id, (short) 7, 42, "admin-1");

  private final List<AuditLogEntry> entries = new ArrayList<>();
  private final AuditLogFilter filter =
      new AuditLogFilter(EnumSet.of(ApiKeys.CREATE_TOPICS), (_, entry) -> entries.add(entry));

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
                List.of("orders=NONE", "payments=TOPIC_ALREADY_EXISTS")));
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
        .containsExactly("TOPIC <any> LITERAL User:bob * READ DENY");
    assertThat(
            ResourceNameExtractor.extract(new ElectLeadersRequestData().setTopicPartitions(null)))
        .containsExactly("<any>");
  }

  @Test
  void shouldNameResourcesButNoSecretsOfEveryDefaultApi() throws Exception {
    var identifiedBySecret = Set.of("RenewDelegationToken", "ExpireDelegationToken");
    var defaults =
        Settings.of(new AuditLogFilterFactory().settings(), Map.of())
            .get(AuditLogFilterFactory.APIS);
    for (var api : ApiKeys.values()) {
      if (api.hasValidVersion()) {
        var names = ResourceNameExtractor.extract(populate(api.messageType.newRequest()));
        var results = ResourceNameExtractor.extract(populate(api.messageType.newResponse()));
        assertThat(names + " " + results).as(api.name).doesNotContain("x-value", "[B@", "Buffer");
        if (defaults.contains(api.name) && !identifiedBySecret.contains(api.name)) {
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
  void shouldSelectConfiguredApisAndRejectUnknownOnes() {
    var factory = new AuditLogFilterFactory();
    var settings = Settings.of(factory.settings(), Map.of("apis", List.of("Metadata")));
    var selector =
        factory.create(settings, new FilterFactoryContext("audit", "orders", 1)).selector();
    assertThat(selector.matchesRequest(ApiKeys.METADATA.id, (short) 12)).isTrue();
    assertThat(selector.matchesRequest(ApiKeys.CREATE_TOPICS.id, (short) 7)).isFalse();
    assertThatThrownBy(
            () -> Settings.of(factory.settings(), Map.of("apis", List.of("CreateTopic"))))
        .hasMessageContaining("Kafka API names, such as CreateTopics");
  }
}
