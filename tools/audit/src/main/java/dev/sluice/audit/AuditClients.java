// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit;

import dev.sluice.audit.client.external.ExternalClient;
import dev.sluice.audit.client.external.ExternalClientProtocol;
import dev.sluice.audit.client.jvm.JavaClientFactory;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.AuditRunId;
import dev.sluice.audit.config.CommandConfig;
import dev.sluice.audit.config.ExternalClientType;
import dev.sluice.audit.config.JavaClientProfile;
import dev.sluice.audit.ledger.ClientLedger;
import dev.sluice.audit.ledger.ClientReport.Role;
import dev.sluice.audit.ledger.ConsumerLedger;
import dev.sluice.audit.ledger.ProducerLedger;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The clients of one audit, with their topics and ledgers. Not thread-safe. */
public final class AuditClients {

  private final AuditConfig config;
  private final AuditRunId runId;
  private final AuditTopics topics;
  private final List<ProducerLedger> producerTopics = new ArrayList<>();
  private final List<ConsumerLedger> consumers = new ArrayList<>();
  private final List<ClientDefinition> pendingClients = new ArrayList<>();
  private final List<String> skipped = new ArrayList<>();
  private final List<String> createdTopics = new ArrayList<>();

  public AuditClients(AuditConfig config, AuditRunId runId) {
    this.config = config;
    this.runId = runId;
    topics = new AuditTopics(config, runId);
    var factory = new JavaClientFactory(config, runId);
    config.clients().javaClients().forEach(client -> addJavaClient(factory, client));
    config.clients().externalClients().forEach(this::addExternalClient);
  }

  List<ProducerLedger> producerTopics() {
    return producerTopics;
  }

  List<ConsumerLedger> consumers() {
    return consumers;
  }

  public List<ClientLedger> ledgers() {
    return Stream.<ClientLedger>concat(producerTopics.stream(), consumers.stream()).toList();
  }

  public List<String> skipped() {
    return List.copyOf(skipped);
  }

  /** Returns the clients in start order, with each producer before its consumers. */
  List<ClientDefinition> pendingClients() {
    return pendingClients;
  }

  void createTopics() throws InterruptedException {
    var names =
        Stream.concat(producerTopics.stream().map(ProducerLedger::topic), outputTopics()).toList();
    if (names.isEmpty()) {
      return;
    }
    topics.create(names, config.partitions());
    createdTopics.addAll(names);
    if (consumers.stream()
        .anyMatch(ledger -> ledger.client().equals(JavaClientProfile.SHARE.clientName()))) {
      topics.configureEarliestOffsetReset(runId.resourceName(JavaClientProfile.SHARE.clientName()));
    }
  }

  public void deleteTopicsAndGroups() throws InterruptedException {
    try (topics) {
      if (!createdTopics.isEmpty()) {
        var error = topics.delete(createdTopics);
        createdTopics.clear();
        if (error.isEmpty()) {
          topics.deleteGroups(
              consumers.stream().map(ledger -> runId.resourceName(ledger.client())).toList());
        }
      }
    }
  }

  private void addJavaClient(JavaClientFactory factory, JavaClientProfile client) {
    String name = client.clientName();
    Optional<JavaClientProfile> source = client.source();
    if (source.isEmpty()) {
      ProducerLedger producerTopic = addProducerTopic(name);
      pendingClients.add(
          new ClientDefinition(producerTopic, () -> factory.createProducer(client, producerTopic)));
      return;
    }
    ProducerLedger producerTopic = findProducerTopic(source.get().clientName());
    var ledger = ConsumerLedger.of(name, producerTopic, client.role(), client.ordered());
    consumers.add(ledger);
    pendingClients.add(new ClientDefinition(ledger, () -> factory.createConsumer(client, ledger)));
  }

  private void addExternalClient(ExternalClientType clientType) {
    var javaOnlySetting = config.commandConfig().flatMap(CommandConfig::findJavaOnlySetting);
    if (javaOnlySetting.isPresent()) {
      skipped.add(
          clientType.clientName() + ": only the Java clients can use " + javaOnlySetting.get());
      return;
    }
    Optional<Path> launcher = config.clientsDir().flatMap(clientType::launcher);
    if (launcher.isEmpty()) {
      skipped.add(
          clientType.clientName()
              + ": not installed; run tools/audit/clients/setup, and then the audit, in the root of Sluice's source checkout");
      return;
    }

    ProducerLedger producerTopic = addProducerTopic(clientType.clientName());
    var ledger = ConsumerLedger.of(clientType.consumerName(), producerTopic, Role.CONSUMER, true);
    consumers.add(ledger);
    pendingClients.add(
        pendingClient(
            producerTopic, launcher.get(), startCommand("producer", producerTopic, producerTopic)));
    pendingClients.add(
        pendingClient(ledger, launcher.get(), startCommand("consumer", ledger, producerTopic)));
  }

  private static ClientDefinition pendingClient(
      ClientLedger ledger, Path launcher, ExternalClientProtocol.StartCommand startCommand) {
    return new ClientDefinition(
        ledger, () -> ExternalClient.launch(ledger, launcher, startCommand));
  }

  private ExternalClientProtocol.StartCommand startCommand(
      String role, ClientLedger ledger, ProducerLedger producerTopic) {
    return new ExternalClientProtocol.StartCommand(
        role,
        config.bootstrapServers(),
        producerTopic.topic(),
        runId.resourceName(ledger.client()),
        producerTopic.client(),
        config.load().initialRate(),
        config.load().valueBytes(),
        config.security());
  }

  private ProducerLedger addProducerTopic(String name) {
    var producerTopic = ProducerLedger.of(runId.resourceName(name), name);
    producerTopics.add(producerTopic);
    return producerTopic;
  }

  private ProducerLedger findProducerTopic(String name) {
    return producerTopics.stream()
        .filter(topic -> topic.client().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private Stream<String> outputTopics() {
    return new JavaClientFactory(config, runId).outputTopics().stream();
  }
}
