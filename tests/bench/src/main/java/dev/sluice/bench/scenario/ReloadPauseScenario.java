// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.scenario;

import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.SampleLog;
import dev.sluice.bench.model.Schedule;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.process.BenchCluster;
import dev.sluice.bench.process.ProxyLauncher;
import dev.sluice.bench.process.ProxyVariant;
import dev.sluice.bench.process.RunningProxy;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Measures how long a reload pauses Java clients. A producer sends one record at a time to a
 * waiting consumer, and the pause is the longest time that a record takes during the reload.
 */
public record ReloadPauseScenario(
    BenchCluster cluster, ProxyLauncher launcher, Schedule schedule, SampleLog samples) {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Pauses vary more than CPU time does, and a round is short, so there are more rounds. */
  private static final int ROUNDS_FACTOR = 10;

  /** A client may feel a reload only in its next request, so a round outlasts the reload. */
  private static final int RECORDS_AFTER_RELOAD = 10;

  /** Runs all rounds. Reloads are rare, so only the clients are warmed up. */
  public void run(List<ProxyVariant> variants) throws Exception {
    var proxies = new ArrayList<ProxyWithClients>();
    try {
      for (var variant : launcher.prepare(variants)) {
        proxies.add(start(variant));
      }
      for (var proxy : proxies) {
        proxy.longestDeliveryMillis(RECORDS_AFTER_RELOAD);
      }
      for (int round = 1; round <= ROUNDS_FACTOR * schedule.rounds(); round++) {
        Collections.shuffle(proxies);
        for (var proxy : proxies) {
          double pause = proxy.pauseMillis(round);
          samples.add(Workload.RELOADS, proxy.variant().name(), round, BenchMetric.PAUSE, pause);
        }
      }
    } finally {
      proxies.forEach(ProxyWithClients::close);
    }
  }

  private ProxyWithClients start(ProxyVariant variant) throws IOException, InterruptedException {
    int port = FreePorts.allocateRange(2);
    var yaml = launcher.virtualCluster("bench", port, variant.security(), LimitReload.INITIAL_KEY);
    var proxy = launcher.startSluice(variant, "reloads-" + variant.name(), port, yaml);
    var config = cluster.clientConfig(proxy.bootstrapServers(), variant.security());
    var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    var partition = new TopicPartition(variant.topic(Workload.RELOADS), 0);
    consumer.assign(List.of(partition));
    consumer.seek(partition, 0);
    return new ProxyWithClients(variant, proxy, producer, consumer);
  }

  private record ProxyWithClients(
      ProxyVariant variant,
      RunningProxy proxy,
      KafkaProducer<String, String> producer,
      KafkaConsumer<String, String> consumer) {

    double pauseMillis(int round) throws Exception {
      var reload = new FutureTask<>(() -> LimitReload.apply(proxy, round));
      Thread.ofPlatform().start(reload);
      double longest = 0;
      while (!reload.isDone()) {
        longest = Math.max(longest, longestDeliveryMillis(1));
      }
      var _ = reload.get();
      return Math.max(longest, longestDeliveryMillis(RECORDS_AFTER_RELOAD));
    }

    double longestDeliveryMillis(int records) throws IOException {
      double longest = 0;
      for (int i = 0; i < records; i++) {
        long start = System.nanoTime();
        var _ = producer.send(new ProducerRecord<>(variant.topic(Workload.RELOADS), "value"));
        if (consumer.poll(TIMEOUT).count() != 1) {
          throw new IOException("A record did not arrive exactly once through " + variant.name());
        }
        longest = Math.max(longest, (System.nanoTime() - start) / 1e6);
      }
      return longest;
    }

    void close() {
      producer.close();
      consumer.close();
      proxy.close();
    }
  }
}
