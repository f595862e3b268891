package dev.sluice.bench.process;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.filters.switchover.SwitchoverMap;
import dev.sluice.lifecycle.switchover.Markers;
import java.nio.file.Files;
import java.util.List;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/** Makes a variant serve the broker as the target of a switchover, whose source is gone. */
final class CommittedSwitchover {

  private static final long DELTA = 1_000_000;
  private static final int EPOCH_SHIFT = 10_000;

  private CommittedSwitchover() {}

  /** Writes the map and creates the markers; see {@link ProxyVariant.Setup}. */
  static String setUp(BenchCluster cluster, ProxyVariant variant) throws Exception {
    var topics = new TreeMap<String, SwitchoverMap.Topic>();
    var json = new ObjectMapper().createObjectNode();
    for (var name : variant.topics()) {
      var topic = new SwitchoverMap.Topic(Uuid.randomUuid(), cluster.topicId(name), List.of(DELTA));
      topics.put(name, topic);
      json.withObjectProperty("topics")
          .putObject(name)
          .put("sourceId", topic.sourceId().toString())
          .put("targetId", topic.targetId().toString())
          .putArray("deltas")
          .add(DELTA);
    }
    var map = new SwitchoverMap("source", cluster.clusterId(), "", EPOCH_SHIFT, topics);
    json.put("sourceClusterId", map.sourceClusterId())
        .put("targetClusterId", map.targetClusterId())
        .put("epochShift", map.epochShift());
    var file = Files.writeString(cluster.dir().resolve("map.json"), json.toString());

    var markers = new Markers(map.switchoverId(), map.hash());
    cluster.createTopics(List.of(markers.startMarker(1)), 1);
    cluster.createTopics(List.of(markers.decisionMarker(1)), Markers.COMMITTED_PARTITIONS);
    return "switchover: { to: { bootstrapServers: '%s' }, map: '%s' }"
        .formatted(cluster.bootstrapServers(), file);
  }
}
