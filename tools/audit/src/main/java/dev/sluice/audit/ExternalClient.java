package dev.sluice.audit;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.ClientIncidents;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * A client that runs as a child process. It exits when its standard input closes, so it cannot
 * outlive the audit.
 */
final class ExternalClient implements AuditedClient {

  private static final Duration LEAVE_LIMIT = Duration.ofSeconds(40);

  /**
   * Limits the wait for standard error, which a grandchild process could keep open indefinitely.
   */
  private static final Duration LAST_WORDS_LIMIT = Duration.ofSeconds(5);

  private final ClientLedger book;
  private final ExternalClientProtocol.Start order;
  private final Process process;
  private final Writer commands;
  private final Thread errors;
  private final Thread events;
  private volatile String lastError = "";

  private ExternalClient(ClientLedger book, ExternalClientProtocol.Start order, Process process) {
    this.book = book;
    this.order = order;
    this.process = process;
    commands = process.outputWriter(UTF_8);
    errors =
        Thread.ofVirtual().name("audit-child-errors " + book.client()).start(this::drainErrors);
    events = Thread.ofVirtual().name("audit-child " + book.client()).start(this::listen);
  }

  /** Launches the process, which then waits for the start command. */
  static ExternalClient launch(
      ClientLedger book, Path launcher, ExternalClientProtocol.Start order) {
    try {
      return new ExternalClient(book, order, new ProcessBuilder(launcher.toString()).start());
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Expected %s to start; run tools/audit/clients/setup again".formatted(launcher), e);
    }
  }

  @Override
  public void start() {
    say(order.line());
  }

  @Override
  public void keepTo(int recordsPerSecond) {
    if (book instanceof ProducerTopic) {
      say(ExternalClientProtocol.rate(recordsPerSecond));
    }
  }

  @Override
  public void rest() throws InterruptedException {
    switch (book) {
      case ProducerTopic channel -> {
        obey();
        channel.noticed().rested(System.nanoTime());
      }
      case ConsumerLedger reader -> reader.noticed().rested(System.nanoTime());
    }
  }

  @Override
  public void leave() throws InterruptedException {
    try {
      obey();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  private void obey() throws InterruptedException {
    if (events.isAlive()) {
      say(ExternalClientProtocol.stop());
      if (!process.waitFor(LEAVE_LIMIT.toSeconds(), TimeUnit.SECONDS)) {
        noticed()
            .noticed(
                AuditMetric.EXCEPTIONS,
                "did not leave within %d s".formatted(LEAVE_LIMIT.toSeconds()));
        process.destroyForcibly();
      }
      events.join(LEAVE_LIMIT);
    }
  }

  private void say(String line) {
    try {
      commands.write(line);
      commands.write('\n');
      commands.flush();
    } catch (IOException e) {
      noticed().noticed(AuditMetric.EXCEPTIONS, "ended by itself: " + lastError);
    }
  }

  private void listen() {
    try (BufferedReader lines = process.inputReader(UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        heard(line);
      }
      int status = process.waitFor();
      if (status != 0) {
        errors.join(LAST_WORDS_LIMIT);
        noticed()
            .noticed(
                AuditMetric.EXCEPTIONS, "ended with status %d: %s".formatted(status, lastError));
      }
    } catch (IOException | InterruptedException e) {
      noticed().exception(e);
    }
  }

  private void heard(String line) {
    try {
      wrote(ExternalClientProtocol.event(line));
    } catch (IllegalArgumentException e) {
      noticed().exception(e);
    }
  }

  private void wrote(ExternalClientEvent event) {
    switch (event) {
      case ExternalClientEvent.Sent sent when book instanceof ProducerTopic channel ->
          channel.written().sent(sent.sequence());
      case ExternalClientEvent.Acknowledged answered when book instanceof ProducerTopic channel ->
          channel.acknowledged(answered.sequence());
      case ExternalClientEvent.Seen seen when book instanceof ConsumerLedger reader ->
          reader.saw(seen.partition(), seen.value().getBytes(UTF_8));
      case ExternalClientEvent.Excepted excepted ->
          noticed().noticed(AuditMetric.EXCEPTIONS, excepted.text());
      case ExternalClientEvent.Logged logged -> logged(logged);
      case ExternalClientEvent.Rebalanced _ ->
          noticed().noticed(AuditMetric.REBALANCES, "assigned again");
      case ExternalClientEvent.Done _ -> {}
      default -> throw new IllegalArgumentException("Expected no such event here: " + event);
    }
  }

  private void logged(ExternalClientEvent.Logged logged) {
    switch (logged.level()) {
      case INFO -> {}
      case WARN -> noticed().noticed(AuditMetric.WARNINGS, logged.text());
      case ERROR -> noticed().noticed(AuditMetric.ERRORS, logged.text());
    }
  }

  /** Keeps the last line of standard error for failure messages. */
  private void drainErrors() {
    try (BufferedReader lines = process.errorReader(UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        lastError = line;
      }
    } catch (IOException e) {
      lastError = e.toString();
    }
  }

  private ClientIncidents noticed() {
    return book.noticed();
  }
}
