// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client.jvm;

import dev.sluice.audit.client.AuditedClient;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.AuditRunId;
import dev.sluice.audit.config.JavaClientProfile;
import dev.sluice.audit.ledger.ClientReport.Role;
import dev.sluice.audit.ledger.ConsumerLedger;
import dev.sluice.audit.ledger.ProducerLedger;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.streams.StreamsConfig;

/** Creates the Java clients of one audit. */
public final class JavaClientFactory {

  private final AuditConfig config;
  private final AuditRunId runId;

  public JavaClientFactory(AuditConfig config, AuditRunId runId) {
    this.config = config;
    this.runId = runId;
  }

  public AuditedClient createProducer(JavaClientProfile client, ProducerLedger producerTopic) {
    var props = clientConfigs(client);
    props.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
    props.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
    if (client == JavaClientProfile.TRANSACTIONAL) {
      props.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, runId.resourceName(client.clientName()));
      return new TransactionalProducer(producerTopic, config.load(), props);
    }
    return new NonTransactionalProducer(producerTopic, config.load(), props);
  }

  public AuditedClient createConsumer(JavaClientProfile client, ConsumerLedger ledger) {
    if (client.role() == Role.COPIER) {
      return createStreamsCopier(client, ledger);
    }
    var props = clientConfigs(client);
    props.put(ConsumerConfig.GROUP_ID_CONFIG, runId.resourceName(client.clientName()));
    props.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
    props.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
    if (client == JavaClientProfile.SHARE) {
      return new PollingConsumer(ledger, consumerLedger -> new SharePoller(consumerLedger, props));
    }
    props.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    props.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    props.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    return new PollingConsumer(ledger, consumerLedger -> new GroupPoller(consumerLedger, props));
  }

  private AuditedClient createStreamsCopier(JavaClientProfile client, ConsumerLedger ledger) {
    var props = clientConfigs(client);
    props.put(StreamsConfig.APPLICATION_ID_CONFIG, runId.resourceName(client.clientName()));
    props.put(StreamsConfig.STATE_DIR_CONFIG, createStateDir().toString());
    props.put(StreamsConfig.consumerPrefix(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG), "earliest");
    String outputTopic = runId.outputTopic(client.clientName());
    var partitions =
        IntStream.range(0, config.partitions())
            .mapToObj(i -> new TopicPartition(outputTopic, i))
            .toList();
    var verifierConfigs = CommittedRecordsReader.consumerConfigs(config, runId, "copy");
    var consumer =
        new PollingConsumer(ledger, _ -> new AssignedPartitionPoller(partitions, verifierConfigs));
    return new StreamsCopier(ledger, props, outputTopic, consumer);
  }

  /** Creates a temporary Kafka Streams state directory that is marked for deletion on exit. */
  private static Path createStateDir() {
    try {
      Path dir = Files.createTempDirectory("sluice-audit");
      dir.toFile().deleteOnExit();
      return dir;
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot create a temporary directory", e);
    }
  }

  private Map<String, Object> clientConfigs(JavaClientProfile client) {
    var props = new HashMap<String, Object>(client.configs());
    props.putAll(config.clientConfigs());
    props.put(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, config.bootstrapServers());
    props.put(CommonClientConfigs.CLIENT_ID_CONFIG, runId.clientId(client.clientName()));
    return props;
  }

  /** Returns the output topics of the Kafka Streams clients. */
  public List<String> outputTopics() {
    return config.clients().javaClients().stream()
        .filter(client -> client.role() == Role.COPIER)
        .map(client -> runId.outputTopic(client.clientName()))
        .toList();
  }
}
