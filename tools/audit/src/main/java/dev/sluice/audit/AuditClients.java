package dev.sluice.audit;

import dev.sluice.audit.ledger.ClientReport.Role;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The clients of one audit, with their topics and ledgers. Not thread-safe. */
final class AuditClients {

  private final AuditPlan plan;
  private final RunName run;
  private final AuditTopics topics;
  private final List<ProducerTopic> channels = new ArrayList<>();
  private final List<ConsumerLedger> readers = new ArrayList<>();
  private final List<PendingClient> berths = new ArrayList<>();
  private final List<String> skipped = new ArrayList<>();
  private final List<String> made = new ArrayList<>();

  AuditClients(AuditPlan plan, RunName run) {
    this.plan = plan;
    this.run = run;
    topics = new AuditTopics(plan.witnessServers(), run);
    var fleet = new JavaClientFactory(plan, run);
    plan.clients().java().forEach(client -> enlist(fleet, client));
    plan.clients().programs().forEach(this::enlist);
  }

  List<ProducerTopic> channels() {
    return channels;
  }

  List<ConsumerLedger> readers() {
    return readers;
  }

  List<ClientLedger> books() {
    return Stream.<ClientLedger>concat(channels.stream(), readers.stream()).toList();
  }

  List<String> skipped() {
    return List.copyOf(skipped);
  }

  /** Returns the clients in start order, with each producer before its consumers. */
  List<PendingClient> berths() {
    return berths;
  }

  void makeTopics() throws InterruptedException {
    var names = Stream.concat(channels.stream().map(ProducerTopic::topic), copies()).toList();
    if (names.isEmpty()) {
      return;
    }
    topics.create(names, plan.partitions());
    made.addAll(names);
    if (readers.stream()
        .anyMatch(book -> book.client().equals(JavaClientType.SHARE.clientName()))) {
      topics.beginEarliest(run.of(JavaClientType.SHARE.clientName()));
    }
  }

  void removeTopics() throws InterruptedException {
    try (topics) {
      if (!made.isEmpty()) {
        topics.remove(made);
        made.clear();
      }
    }
  }

  private void enlist(JavaClientFactory fleet, JavaClientType client) {
    String name = client.clientName();
    Optional<JavaClientType> from = client.readsFrom();
    if (from.isEmpty()) {
      ProducerTopic channel = channel(name);
      berths.add(new PendingClient(channel, () -> fleet.producer(client, channel)));
      return;
    }
    ProducerTopic channel = channelOf(from.get().clientName());
    var book = ConsumerLedger.of(name, channel, client.role(), client.ordered());
    readers.add(book);
    berths.add(new PendingClient(book, () -> fleet.reader(client, book)));
  }

  private void enlist(ExternalClientType program) {
    Optional<Path> launcher = plan.programs().flatMap(program::launcher);
    if (launcher.isEmpty()) {
      skipped.add(program.clientName() + ": not set up; run tools/audit/clients/setup");
      return;
    }
    if (plan.security().isPresent() && !program.provesItself()) {
      skipped.add(program.clientName() + ": its program speaks plain text only");
      return;
    }
    ProducerTopic channel = channel(program.clientName());
    var book = ConsumerLedger.of(program.readerName(), channel, Role.READER, true);
    readers.add(book);
    berths.add(berth(channel, launcher.get(), order("producer", channel, channel)));
    berths.add(berth(book, launcher.get(), order("reader", book, channel)));
  }

  private static PendingClient berth(
      ClientLedger book, Path launcher, ExternalClientProtocol.Start order) {
    return new PendingClient(book, () -> ExternalClient.launch(book, launcher, order));
  }

  private ExternalClientProtocol.Start order(
      String role, ClientLedger book, ProducerTopic channel) {
    return new ExternalClientProtocol.Start(
        role,
        plan.bootstrapServers(),
        channel.topic(),
        run.of(book.client()),
        channel.client(),
        plan.load().firstRate(),
        plan.load().valueBytes(),
        plan.security());
  }

  private ProducerTopic channel(String name) {
    var channel = ProducerTopic.of(run.of(name), name);
    channels.add(channel);
    return channel;
  }

  private ProducerTopic channelOf(String name) {
    return channels.stream().filter(it -> it.client().equals(name)).findFirst().orElseThrow();
  }

  private Stream<String> copies() {
    return new JavaClientFactory(plan, run).copies().stream();
  }
}
