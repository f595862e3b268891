package dev.sluice.switchover.proxy.filter;

import dev.sluice.filter.FilterContext;
import dev.sluice.filter.FilterKafkaClient;
import dev.sluice.filter.Forward;
import dev.sluice.filter.RequestHeader;
import dev.sluice.switchover.protocol.map.ProducerTable;
import dev.sluice.switchover.protocol.map.SwitchoverMap;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Passes messages to a filter with one mapped topic as the proxy would, and answers its lookups.
 */
final class MappedConnection implements FilterKafkaClient {

  static final String TOPIC = "orders";
  static final Uuid SOURCE_ID = new Uuid(7, 1);
  static final Uuid TARGET_ID = new Uuid(7, 2);
  static final int PARTITION = 1;
  static final long DELTA = 1000;
  static final int EPOCH_SHIFT = 100;

  private static final SwitchoverMap MAP =
      new SwitchoverMap(
          "source",
          "target",
          "",
          EPOCH_SHIFT,
          new TreeMap<>(
              Map.of(
                  TOPIC,
                  new SwitchoverMap.Topic(
                      SOURCE_ID, TARGET_ID, List.of(7L, DELTA, 20L), Map.of(2, 5L)))));

  long nowNanos;
  int lookups;

  /** What the broker says about the topic. */
  MetadataResponseData metadata = metadata(TARGET_ID, Errors.NONE);

  final SwitchoverFilter filter =
      new SwitchoverFilter(MAP, () -> ProducerTable.EMPTY, () -> nowNanos);

  static MetadataResponseData metadata(Uuid id, Errors error) {
    var response = new MetadataResponseData();
    response
        .topics()
        .add(new MetadataResponseTopic().setName(TOPIC).setTopicId(id).setErrorCode(error.code()));
    return response;
  }

  @Override
  public CompletionStage<ApiMessage> send(ApiMessage request, short version) {
    if (((MetadataRequestData) request).allowAutoTopicCreation()) {
      throw new AssertionError("A lookup must not create a topic");
    }
    lookups++;
    return CompletableFuture.completedFuture(metadata);
  }

  FilterContext context(ApiKeys api, int version) {
    return context(api, version, this);
  }

  static FilterContext context(ApiKeys api, int version, FilterKafkaClient broker) {
    return new FilterContext(
        new RequestHeader(api.id, (short) version, 1, "client"),
        InetSocketAddress.createUnresolved("client", 1),
        broker);
  }

  /** Modifies a request in place, if the filter selects it. */
  <T extends ApiMessage> T toBroker(FilterContext context, T request) {
    if (filter.selector().matchesRequest(request.apiKey(), context.apiVersion())) {
      var _ = (Forward) filter.onRequest(context, request).toCompletableFuture().join();
    }
    return request;
  }

  /** Modifies a response in place, if the filter selects it. */
  <T extends ApiMessage> T toClient(FilterContext context, T response) {
    if (filter.selector().matchesResponse(response.apiKey(), context.apiVersion())) {
      var _ = (Forward) filter.onResponse(context, response).toCompletableFuture().join();
    }
    return response;
  }
}
