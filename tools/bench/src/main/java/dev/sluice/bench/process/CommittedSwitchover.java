package dev.sluice.bench.process;

import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.ControlRecord;
import dev.sluice.switchover.protocol.map.ClientMap;
import dev.sluice.switchover.protocol.map.ProducerTable;
import dev.sluice.switchover.protocol.map.SwitchoverMap;
import dev.sluice.switchover.protocol.map.SwitchoverPlan;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringSerializer;

/** Makes a variant serve the broker as the target of a switchover, whose source is gone. */
final class CommittedSwitchover {

  private static final long DELTA = 1_000_000;
  private static final int EPOCH_SHIFT = 10_000;

  private CommittedSwitchover() {}

  /** Writes the control log; see {@link ProxyVariant.Setup}. */
  static String setUp(BenchCluster cluster, ProxyVariant variant) throws Exception {
    var topics = new TreeMap<String, SwitchoverMap.Topic>();
    for (var name : variant.topics()) {
      topics.put(
          name, new SwitchoverMap.Topic(Uuid.randomUuid(), cluster.topicId(name), List.of(DELTA)));
    }
    var map = new SwitchoverMap("source", cluster.clusterId(), "", EPOCH_SHIFT, topics);
    var plan = new SwitchoverPlan(ClientMap.first(map), SwitchoverPlan.Fenced.NONE, Map.of());
    // With an entry, the filter reads each batch's header, as it does on the day of a move.
    var entry =
        Map.of(
            new ProducerTable.Key(topics.firstKey(), 0, Long.MAX_VALUE),
            new ProducerTable.Entry(0, 0, List.of()));
    var topic = ControlLog.topicFor("", "");
    cluster.createTopics(List.of(topic), 1);
    var config = cluster.clientConfig(cluster.bootstrapServers(), ProxyVariant.Security.NONE);
    try (var producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      for (var record :
          List.of(
              ControlRecord.prepared(""),
              new ControlRecord(ControlRecord.Type.STARTED, "a", 0, plan.format()),
              new ControlRecord(
                  ControlRecord.Type.COMMITTED,
                  "a",
                  0,
                  new ProducerTable(Instant.now(), entry).format()))) {
        producer.send(new ProducerRecord<>(topic, record.format())).get();
      }
    }
    return "switchover: { to: { bootstrapServers: '%s' } }".formatted(cluster.bootstrapServers());
  }
}
