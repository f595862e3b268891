package dev.sluice.switchover.proxy.filter;

import dev.sluice.filter.ApiSelector;
import dev.sluice.filter.FilterContext;
import dev.sluice.filter.Forward;
import dev.sluice.filter.InlineFilter;
import dev.sluice.filter.RequestFilterResult;
import dev.sluice.filter.ResponseFilterResult;
import dev.sluice.switchover.protocol.map.ProducerTable;
import dev.sluice.switchover.protocol.map.SwitchoverMap;
import dev.sluice.switchover.protocol.map.TranslatedApis;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;

/**
 * Makes the target of a switchover look like its source. It must be the last filter, because the
 * map has the brokers' topic names. Thread-safe.
 *
 * <p>Besides applying the map, it lets clients continue with what they remember of the source: its
 * cluster ID, their group membership and the leader epochs of their positions.
 */
final class SwitchoverFilter implements InlineFilter {

  /** Later versions of Fetch use topic IDs. */
  private static final int LAST_FETCH_BY_NAME_VERSION = 12;

  /** The source's epochs whose end offsets an OffsetForLeaderEpoch request asks for. */
  private record SourceEpochs(Map<TopicPartition, Integer> byPartition) {}

  /** Marks a heartbeat of a consumer that has joined its group before. */
  private record JoinedMember() {}

  private final MapTranslator translator;
  private final TopicNameVerifier verifier;
  private final Supplier<ProducerTable> producers;
  private final LongSupplier nanoClock;
  private final long startNanos;
  private final Instant startTime = Instant.now();

  /**
   * Creates a filter.
   *
   * @param producers supplies the commit's producer table; not called before the commit
   */
  SwitchoverFilter(SwitchoverMap map, Supplier<ProducerTable> producers, LongSupplier nanoClock) {
    translator = new MapTranslator(map);
    verifier = new TopicNameVerifier(map, nanoClock);
    this.producers = producers;
    this.nanoClock = nanoClock;
    startNanos = nanoClock.getAsLong();
  }

  private Instant now() {
    return startTime.plusNanos(nanoClock.getAsLong() - startNanos);
  }

  @Override
  public ApiSelector selector() {
    return TranslatedApis.selector();
  }

  @Override
  public boolean tryFilterRequest(FilterContext context, ApiMessage request) {
    return isForwarded(onRequest(context, request));
  }

  @Override
  public boolean tryFilterResponse(FilterContext context, ApiMessage response) {
    return isForwarded(onResponse(context, response));
  }

  /**
   * Returns whether the stage has already completed by forwarding the message. It has not if a
   * topic name needs a Metadata lookup, because an inline call cannot send requests.
   */
  private static boolean isForwarded(CompletionStage<?> stage) {
    var result = stage.toCompletableFuture();
    return result.state() == Future.State.SUCCESS && result.resultNow() instanceof Forward;
  }

  @Override
  public CompletionStage<RequestFilterResult> onRequest(FilterContext context, ApiMessage request) {
    var api = ApiKeys.forId(request.apiKey());
    if (!TranslatedApis.contains(api, context.apiVersion())) {
      return RequestFilterResult.close(
          "%s version %d is not available after a switchover"
              .formatted(api.name, context.apiVersion()));
    }
    switch (request) {
      case FetchRequestData m when m.replicaId() >= 0 || m.replicaState().replicaId() >= 0 -> {
        return RequestFilterResult.close("a replica cannot fetch translated offsets");
      }
      case FetchRequestData m when context.apiVersion() <= LAST_FETCH_BY_NAME_VERSION ->
          declineSession(m);
      // The broker would tell a client that remembers the source to bootstrap again (KIP-1242).
      case ApiVersionsRequestData m -> m.setClusterId(null).setNodeId(-1);
      case OffsetForLeaderEpochRequestData m -> context.attach(findSourceEpochs(m));
      case ConsumerGroupHeartbeatRequestData m when m.memberEpoch() != 0 ->
          context.attach(new JoinedMember());
      default -> {}
    }
    var names =
        request instanceof ProduceRequestData produce
            ? SequenceGuard.namesToVerify(produce, producers.get(), now())
            : translator.namesToVerify(request);
    return verifier
        .verify(names, context.upstream())
        .thenApply(
            mappedNames -> {
              translator.translateRequest(request, mappedNames);
              if (request instanceof FetchRequestData) {
                context.patchResponse(translator.fetchPatch(mappedNames));
              } else if (request instanceof ProduceRequestData batches) {
                sequenceGuard(context)
                    .onRequest(context, batches, translator, mappedNames, producers.get(), now());
              }
              return new Forward(request);
            });
  }

  @Override
  public CompletionStage<ResponseFilterResult> onResponse(
      FilterContext context, ApiMessage response) {
    verifier.observe(response);
    if (response instanceof ProduceResponseData produce) {
      sequenceGuard(context).onResponse(context, produce, producers.get());
    }
    return verifier
        .verify(translator.namesToVerify(response), context.upstream())
        .thenApply(
            mappedNames -> {
              translator.translateResponse(response, mappedNames);
              switch (response) {
                case ApiVersionsResponseData m -> TranslatedApis.withholdOthers(m);
                case OffsetForLeaderEpochResponseData m -> confirmSourceEpochs(context, m);
                case ConsumerGroupHeartbeatResponseData m -> maybeAskToRejoin(context, m);
                default -> {}
              }
              return new Forward(response);
            });
  }

  /**
   * Returns the connection's guard. The filter does not know the time of the move, so it measures
   * the age of the source's metadata from its own creation.
   */
  private SequenceGuard sequenceGuard(FilterContext context) {
    return context.connectionState(
        SequenceGuard.class,
        () ->
            new SequenceGuard(
                nanoClock.getAsLong() - startNanos < SequenceGuard.STALE_METADATA_AGE.toNanos()));
  }

  /**
   * A fetch session (KIP-227) would keep using topic names that are no longer verified. Without a
   * session, the client lists all its partitions in every request, as it does if the broker's cache
   * is full.
   */
  private static void declineSession(FetchRequestData request) {
    request.setSessionId(FetchMetadata.INVALID_SESSION_ID);
    if (request.sessionEpoch() == FetchMetadata.INITIAL_EPOCH) {
      request.setSessionEpoch(FetchMetadata.FINAL_EPOCH);
    }
  }

  private SourceEpochs findSourceEpochs(OffsetForLeaderEpochRequestData request) {
    var epochs = new HashMap<TopicPartition, Integer>();
    for (var topic : request.topics()) {
      for (var partition : topic.partitions()) {
        if (translator.isSourceEpoch(partition.leaderEpoch())) {
          epochs.put(
              new TopicPartition(topic.topic(), partition.partition()), partition.leaderEpoch());
        }
      }
    }
    return new SourceEpochs(epochs);
  }

  /**
   * Reports that each requested source epoch has no upper bound. The target has all of the source's
   * records, so no position in a source epoch was truncated. A consumer would reset its position if
   * the epoch's end offset were undefined (KIP-320).
   */
  private static void confirmSourceEpochs(
      FilterContext context, OffsetForLeaderEpochResponseData response) {
    var requested = context.attachment(SourceEpochs.class);
    if (requested == null) {
      return;
    }
    for (var topic : response.topics()) {
      for (var partition : topic.partitions()) {
        var epoch =
            requested.byPartition().get(new TopicPartition(topic.topic(), partition.partition()));
        if (epoch != null && partition.errorCode() == Errors.NONE.code()) {
          partition.setLeaderEpoch(epoch).setEndOffset(Long.MAX_VALUE);
        }
      }
    }
  }

  /**
   * The target has the group's offsets but not its members. GROUP_ID_NOT_FOUND is fatal to a
   * consumer, whereas UNKNOWN_MEMBER_ID makes the consumer rejoin.
   */
  private static void maybeAskToRejoin(
      FilterContext context, ConsumerGroupHeartbeatResponseData response) {
    if (response.errorCode() == Errors.GROUP_ID_NOT_FOUND.code()
        && context.attachment(JoinedMember.class) != null) {
      response.setErrorCode(Errors.UNKNOWN_MEMBER_ID.code());
    }
  }
}
