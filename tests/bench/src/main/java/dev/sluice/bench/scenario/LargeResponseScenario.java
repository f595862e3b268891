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
import dev.sluice.localcluster.ports.KafkaSockets;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FetchMetadata;

/**
 * Measures the memory of a new process while eight consumers fetch 48 MB responses by topic ID, and
 * then while eight have stopped reading theirs.
 */
public record LargeResponseScenario(
    BenchCluster cluster, ProxyLauncher launcher, Schedule schedule, SampleLog samples) {

  private static final Workload WORKLOAD = Workload.LARGE_RESPONSES;
  private static final int CONSUMERS = 8;
  private static final int RECORD_BYTES = 100_000;
  private static final int RESPONSE_BYTES = 48_000_000;

  /** The second response belongs to an incremental fetch. */
  private static final int TOPIC_BYTES = 2 * RESPONSE_BYTES;

  private static final int TIMEOUT_MS = 60_000;
  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(250);

  /** Runs all rounds. The variants must be plaintext variants of Sluice. */
  public void run(List<ProxyVariant> variants) throws Exception {
    var order = new ArrayList<>(launcher.prepare(variants));
    for (var variant : order) {
      try (var load = connect(cluster.bootstrapServers(), variant.brokerTopic(WORKLOAD))) {
        load.produce(TOPIC_BYTES);
      }
    }
    for (int round = 1; round <= schedule.rounds(); round++) {
      for (var variant : order) {
        try (var proxy = launcher.start(variant)) {
          samples.add(
              WORKLOAD,
              variant.name(),
              round,
              BenchMetric.PEAK_BUFFERS,
              consume(variant, proxy) / 1e6);
          samples.add(
              WORKLOAD,
              variant.name(),
              round,
              BenchMetric.PEAK_RSS,
              proxy.peakResidentBytes() / 1e6);
          samples.add(
              WORKLOAD,
              variant.name(),
              round,
              BenchMetric.HELD,
              stall(variant, proxy) / CONSUMERS / 1e3);
        }
      }
      Collections.shuffle(order);
    }
  }

  private TopicLoad connect(String bootstrapServers, String topic) {
    return new TopicLoad(
        cluster.clientConfig(bootstrapServers, ProxyVariant.Security.NONE),
        topic,
        RECORD_BYTES,
        RECORD_BYTES,
        RESPONSE_BYTES);
  }

  /** Returns the most buffer memory that was seen meanwhile, in bytes. */
  private double consume(ProxyVariant variant, RunningProxy proxy) throws Exception {
    Runnable consumer =
        () -> {
          try (var load = connect(proxy.bootstrapServers(), variant.topic(WORKLOAD))) {
            load.consume(TOPIC_BYTES);
          }
        };
    try (var executor = Executors.newFixedThreadPool(CONSUMERS)) {
      var all =
          CompletableFuture.allOf(
              Stream.generate(() -> CompletableFuture.runAsync(consumer, executor))
                  .limit(CONSUMERS)
                  .toArray(CompletableFuture<?>[]::new));
      double peak = 0;
      while (!all.isDone()) {
        Thread.sleep(SAMPLE_INTERVAL);
        peak = Math.max(peak, proxy.bufferBytes());
      }
      all.get();
      return peak;
    }
  }

  /** Returns the bytes that the proxy holds for clients that have read only a response's length. */
  private double stall(ProxyVariant variant, RunningProxy proxy) throws Exception {
    var request = fetchRequest(cluster.topicId(variant.brokerTopic(WORKLOAD)));
    var sockets = new ArrayList<Socket>();
    try {
      for (int i = 0; i < CONSUMERS; i++) {
        var socket = new Socket(InetAddress.getLoopbackAddress(), proxy.port());
        sockets.add(socket);
        socket.setSoTimeout(TIMEOUT_MS);
        socket.getOutputStream().write(request);
        int length = new DataInputStream(socket.getInputStream()).readInt();
        if (length < RESPONSE_BYTES - RECORD_BYTES) {
          throw new IOException(
              "%s returned a Fetch response of only %d bytes".formatted(variant.name(), length));
        }
      }
      return awaitStable(proxy);
    } finally {
      for (var socket : sockets) {
        socket.close();
      }
    }
  }

  /** The proxy goes on forwarding until the kernel's buffers are full. */
  private static double awaitStable(RunningProxy proxy) throws IOException, InterruptedException {
    double previous = 0;
    for (long waited = 0; waited < TIMEOUT_MS; waited += SAMPLE_INTERVAL.toMillis()) {
      Thread.sleep(SAMPLE_INTERVAL);
      double held = proxy.heldBytes();
      if (held > 0 && held == previous) {
        return held;
      }
      previous = held;
    }
    throw new IOException(
        "sluice_memory_used_bytes did not settle; the last value was " + previous);
  }

  private static byte[] fetchRequest(Uuid topicId) {
    var partition = new FetchRequestData.FetchPartition().setPartitionMaxBytes(RESPONSE_BYTES);
    var topic =
        new FetchRequestData.FetchTopic().setTopicId(topicId).setPartitions(List.of(partition));
    var request =
        new FetchRequestData()
            .setSessionEpoch(FetchMetadata.INITIAL_EPOCH)
            .setTopics(List.of(topic));
    return KafkaSockets.encode(request, ApiKeys.FETCH.latestVersion(false), 0);
  }
}
