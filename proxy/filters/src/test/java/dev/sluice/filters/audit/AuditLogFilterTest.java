package dev.sluice.filters.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.filter.FilterContext;
import dev.sluice.filter.FilterFactoryContext;
import dev.sluice.filter.Forward;
import dev.sluice.filter.RequestHeader;
import dev.sluice.filter.Settings;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class AuditLogFilterTest {

  private static final InetSocketAddress CLIENT = InetSocketAddress.createUnresolved("client", 1);
  private static final RequestHeader HEADER =
      new RequestHeader(ApiKeys.CREATE_TOPICS.id, (short) 7, 42, "admin-1");

  private final List<AuditLogEntry> entries = new ArrayList<>();
  private final AuditLogFilter filter =
      new AuditLogFilter(EnumSet.of(ApiKeys.CREATE_TOPICS), entries::add);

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
            new AuditLogEntry.Request(HEADER, CLIENT, List.of("orders", "payments")),
            new AuditLogEntry.Response(
                HEADER, CLIENT, Map.of("NONE", 1, "TOPIC_ALREADY_EXISTS", 1)));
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
    assertThat(ResourceNameExtractor.extract(request)).containsExactly("BROKER 1 ssl.key.password");
  }

  @Test
  void shouldLimitNamesPerEntry() {
    var request = new CreateTopicsRequestData();
    for (int i = 0; i < 100; i++) {
      request.topics().add(new CreatableTopic().setName("t" + i));
    }
    assertThat(ResourceNameExtractor.extract(request)).hasSize(ResourceNameExtractor.MAX_NAMES);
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
