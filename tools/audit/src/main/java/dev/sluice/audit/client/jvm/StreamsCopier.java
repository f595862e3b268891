// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client.jvm;

import dev.sluice.audit.client.AuditedClient;
import dev.sluice.audit.ledger.ConsumerLedger;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;

/**
 * An exactly-once Kafka Streams application that copies one topic to another. A separate consumer
 * records its output in the ledger.
 */
final class StreamsCopier implements AuditedClient {

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(20);

  private final ConsumerLedger ledger;
  private final KafkaStreams streams;
  private final AuditedClient outputConsumer;

  StreamsCopier(
      ConsumerLedger ledger,
      Map<String, Object> configs,
      String outputTopic,
      AuditedClient outputConsumer) {
    this.ledger = ledger;
    this.outputConsumer = outputConsumer;
    var properties = new Properties();
    properties.putAll(configs);
    var topology = new StreamsBuilder();
    topology.stream(ledger.source().topic(), Consumed.with(Serdes.ByteArray(), Serdes.ByteArray()))
        .to(outputTopic, Produced.with(Serdes.ByteArray(), Serdes.ByteArray()));
    streams = new KafkaStreams(topology.build(), properties);
    streams.setUncaughtExceptionHandler(this::onUncaughtException);
  }

  @Override
  public void start() {
    streams.start();
    outputConsumer.start();
  }

  @Override
  public void stopProducing() throws InterruptedException {
    outputConsumer.stopProducing();
  }

  @Override
  public void close() throws InterruptedException {
    streams.close(CLOSE_TIMEOUT);
    outputConsumer.close();
  }

  private StreamThreadExceptionResponse onUncaughtException(Throwable error) {
    ledger.incidents().recordException(error);
    return StreamThreadExceptionResponse.REPLACE_THREAD;
  }
}
