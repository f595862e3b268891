// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.slf4j.LoggerFactory;

/**
 * Produces numbered records to every partition of a topic and consumes them in a group, using
 * whichever Kafka client is on the class path.
 *
 * <p>The arguments are a client properties file and the topic, which is also the group ID. Prints
 * one line per event. When standard input is closed, it stops producing, consumes the remaining
 * records and exits.
 */
final class VerifiableClient {

  static final int PARTITIONS = 3;

  private VerifiableClient() {}

  public static void main(String[] args) throws Exception {
    ((Logger) LoggerFactory.getLogger("org.apache.kafka")).setLevel(Level.INFO);
    var config = new Properties();
    try (var in = Files.newInputStream(Path.of(args[0]))) {
      config.load(in);
    }
    var topic = args[1];
    config.put("group.id", topic);
    config.put("auto.offset.reset", "earliest");
    System.out.println(
        "JAR " + KafkaProducer.class.getProtectionDomain().getCodeSource().getLocation());
    var inputClosed = new FutureTask<>(System.in::readAllBytes);
    Thread.ofPlatform().daemon().start(inputClosed);
    try (var producer =
            new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        var consumer =
            new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        var scheduler = Executors.newSingleThreadScheduledExecutor()) {
      var sequence = new AtomicLong();
      var _ =
          scheduler.scheduleWithFixedDelay(
              () -> send(producer, topic, sequence.getAndIncrement()),
              0,
              15,
              TimeUnit.MILLISECONDS);
      consumer.subscribe(List.of(topic));
      var consumed = new HashSet<String>();
      while (!scheduler.isTerminated() || consumed.size() < sequence.get()) {
        if (inputClosed.isDone()) {
          scheduler.shutdown();
        }
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          consumed.add(record.value());
          System.out.println("CONSUMED " + record.value());
        }
      }
    }
  }

  private static void send(KafkaProducer<String, String> producer, String topic, long sequence) {
    System.out.println("SENT " + sequence);
    var _ =
        producer.send(
            new ProducerRecord<>(
                topic, (int) (sequence % PARTITIONS), null, Long.toString(sequence)),
            (_, error) ->
                System.out.println(error == null ? "ACKED " + sequence : "FAILED " + error));
  }
}
