package dev.sluice.switchover.proxy.filter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.switchover.protocol.map.SwitchoverMap;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.junit.jupiter.api.Test;

/** A composed map must do to any message what two proxies in a row would. */
class MapCompositionTest {

  private static final int SEEDS = 5_000;
  private static final int TOPICS = 4;

  @Test
  void shouldEqualAllMapsInTurn() {
    for (int seed = 0; seed < SEEDS; seed++) {
      var random = new Random(seed);
      var moves = new ArrayList<SwitchoverMap>();
      var live = new TreeMap<String, Live>();
      for (int move = random.nextInt(2, 5); move > 0; move--) {
        changeTopics(live, random);
        moves.add(move(moves.size(), live, random));
      }
      var composed = new MapTranslator(moves.stream().reduce(SwitchoverMap::andThen).orElseThrow());
      var inTurn = moves.stream().map(MapTranslator::new).toList();

      for (var topic : live.values()) {
        int partition = random.nextInt(topic.partitions + 1);
        var response = response(topic.id, partition, random);
        var expectedResponse = response.duplicate();
        inTurn.reversed().forEach(map -> map.translateResponse(expectedResponse, Map.of()));
        composed.translateResponse(response, Map.of());
        assertThat(response).as("seed %d", seed).isEqualTo(expectedResponse);

        var request = request(response.responses().getFirst().topicId(), partition, random);
        var expectedRequest = request.duplicate();
        inTurn.forEach(map -> map.translateRequest(expectedRequest, Map.of()));
        composed.translateRequest(request, Map.of());
        assertThat(request).as("seed %d", seed).isEqualTo(expectedRequest);
        assertThat(request.topics().getFirst().topicId()).isEqualTo(topic.id);
      }
    }
  }

  @Test
  void shouldKeepOffsetsOfTopicThatStayedBehind() {
    var topic = new SwitchoverMap.Topic(new Uuid(1, 1), new Uuid(2, 2), List.of(5L));
    var there = new SwitchoverMap("a", "b", "", 1, new TreeMap<>(Map.of("pay", topic)));
    var back = new SwitchoverMap("b", "a", "", 1, new TreeMap<>());
    var again = new SwitchoverMap("a", "b", "", 1, new TreeMap<>());

    assertThat(there.andThen(back).andThen(again).topics()).containsEntry("pay", topic);
  }

  /** A topic on the current Kafka cluster. */
  private record Live(Uuid id, int partitions) {}

  private static void changeTopics(Map<String, Live> live, Random random) {
    for (int i = 0; i < TOPICS; i++) {
      var name = "t" + i;
      switch (random.nextInt(6)) {
        case 0 -> live.remove(name);
        case 1 -> live.put(name, new Live(newId(random), random.nextInt(1, 3)));
        case 2 -> live.computeIfPresent(name, (_, old) -> new Live(old.id, old.partitions + 1));
        default -> live.putIfAbsent(name, new Live(newId(random), random.nextInt(1, 3)));
      }
    }
  }

  private static SwitchoverMap move(int number, Map<String, Live> live, Random random) {
    var topics = new TreeMap<String, SwitchoverMap.Topic>();
    live.replaceAll(
        (name, topic) -> {
          var deltas = new ArrayList<Long>();
          var floors = new HashMap<Integer, Long>();
          for (int partition = 0; partition < topic.partitions; partition++) {
            deltas.add(random.nextBoolean() ? 0 : random.nextLong(1, 100));
            // Only gaps cause a floor, and they cause a delta too.
            if (deltas.getLast() > 0 && random.nextBoolean()) {
              floors.put(partition, random.nextLong(1, 100));
            }
          }
          var copy = new Live(newId(random), topic.partitions);
          topics.put(name, new SwitchoverMap.Topic(topic.id, copy.id, deltas, floors));
          return copy;
        });
    return new SwitchoverMap(
        "c" + number % 2, "c" + (number + 1) % 2, "", random.nextInt(1, 20), topics);
  }

  private static Uuid newId(Random random) {
    return new Uuid(random.nextLong(), random.nextLong());
  }

  private static FetchResponseData response(Uuid topicId, int partition, Random random) {
    var data =
        new FetchResponseData.PartitionData()
            .setPartitionIndex(partition)
            .setHighWatermark(random.nextLong(-1, 300))
            .setLogStartOffset(random.nextLong(-1, 300))
            .setRecords(null);
    data.currentLeader().setLeaderEpoch(random.nextInt(-1, 20));
    var topic =
        new FetchResponseData.FetchableTopicResponse()
            .setTopicId(topicId)
            .setPartitions(List.of(data));
    return new FetchResponseData().setResponses(List.of(topic));
  }

  private static FetchRequestData request(Uuid topicId, int partition, Random random) {
    var data =
        new FetchRequestData.FetchPartition()
            .setPartition(partition)
            .setFetchOffset(random.nextLong(-1, 400))
            .setCurrentLeaderEpoch(random.nextInt(-1, 80));
    var topic = new FetchRequestData.FetchTopic().setTopicId(topicId).setPartitions(List.of(data));
    return new FetchRequestData().setTopics(List.of(topic));
  }
}
