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
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Measures the cost of the Fetch responses in which the proxy has the most fields to scan: those of
 * an old client, and those with many partitions. Each response has a megabyte of records.
 */
public record FetchScenario(
    BenchCluster cluster, ProxyLauncher launcher, Schedule schedule, SampleLog samples) {

  private static final int RECORDS = 1_000;
  private static final int RECORD_BYTES = 1_000;
  private static final short OLD_VERSION = 11;
  private static final int TIMEOUT_MS = 60_000;

  @SuppressWarnings("ArrayRecordComponent") // Targets are never compared.
  private record Target(
      ProxyVariant variant, RunningProxy proxy, Workload workload, byte[] request) {}

  /** Runs all rounds. The variants must be plaintext variants of Sluice without filters. */
  public void run(List<ProxyVariant> variants) throws Exception {
    fill("narrow", 1);
    fill("wide", RECORDS);
    var requests =
        Map.of(
            Workload.OLD_FETCH, request("narrow", 1, OLD_VERSION),
            Workload.PARTITIONS_1000, request("wide", RECORDS, ApiKeys.FETCH.latestVersion(false)),
            Workload.OLD_FETCH_PARTITIONS_1000, request("wide", RECORDS, OLD_VERSION));
    var proxies = new ArrayList<RunningProxy>();
    try {
      var targets = new ArrayList<Target>();
      for (var variant : launcher.prepare(variants)) {
        var proxy = launcher.start(variant);
        proxies.add(proxy);
        requests.forEach(
            (workload, request) -> targets.add(new Target(variant, proxy, workload, request)));
      }
      measure(targets);
    } finally {
      proxies.forEach(RunningProxy::close);
    }
  }

  /** The variants take turns in short rounds, as in {@link ThroughputScenario}. */
  private void measure(List<Target> targets) throws IOException {
    long warm = System.nanoTime() + schedule.warmUp().multipliedBy(2).toNanos();
    while (System.nanoTime() - warm < 0) {
      for (var target : targets) {
        var _ = cpuSecondsPerGigabyte(target);
      }
    }
    long end = System.nanoTime() + schedule.measurement().multipliedBy(targets.size()).toNanos();
    for (int round = 1; round <= schedule.rounds() || System.nanoTime() - end < 0; round++) {
      Collections.shuffle(targets);
      targets.sort(Comparator.comparing(Target::workload));
      for (var target : targets) {
        double cost = cpuSecondsPerGigabyte(target);
        samples.add(
            target.workload(), target.variant().name(), round, BenchMetric.CONSUME_CPU, cost);
      }
    }
  }

  private double cpuSecondsPerGigabyte(Target target) throws IOException {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), target.proxy().port())) {
      socket.setSoTimeout(TIMEOUT_MS);
      socket.setTcpNoDelay(true);
      var buffer = new byte[2 * RECORDS * RECORD_BYTES];
      var _ = fetch(socket, target, buffer); // Pays for the connection.
      double start = target.proxy().cpuSeconds();
      long bytes = 0;
      while (bytes < schedule.roundBytes()) {
        bytes += fetch(socket, target, buffer);
      }
      return (target.proxy().cpuSeconds() - start) / (bytes / 1e9);
    }
  }

  /** Returns the size of the response. */
  private static int fetch(Socket socket, Target target, byte[] buffer) throws IOException {
    socket.getOutputStream().write(target.request());
    var in = new DataInputStream(socket.getInputStream());
    int length = in.readInt();
    if (length < RECORDS * RECORD_BYTES) {
      throw new IOException(
          "%s returned a Fetch response of only %d bytes"
              .formatted(target.variant().name(), length));
    }
    in.readFully(buffer, 0, length);
    return length;
  }

  private void fill(String topic, int partitions) throws Exception {
    cluster.createTopics(List.of(topic), partitions);
    var config = cluster.clientConfig(cluster.bootstrapServers(), ProxyVariant.Security.NONE);
    var serializer = new ByteArraySerializer();
    try (var producer = new KafkaProducer<>(config, serializer, serializer)) {
      for (int i = 0; i < RECORDS; i++) {
        producer
            .send(new ProducerRecord<>(topic, i % partitions, null, new byte[RECORD_BYTES]))
            .get();
      }
    }
  }

  private byte[] request(String name, int partitions, short version) {
    var topic = new FetchRequestData.FetchTopic().setTopic(name).setTopicId(cluster.topicId(name));
    for (int i = 0; i < partitions; i++) {
      topic
          .partitions()
          .add(
              new FetchRequestData.FetchPartition()
                  .setPartition(i)
                  .setPartitionMaxBytes(Integer.MAX_VALUE));
    }
    return KafkaSockets.encode(new FetchRequestData().setTopics(List.of(topic)), version, 0);
  }
}
