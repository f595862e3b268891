// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client.external;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.audit.client.AuditedClient;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.ClientIncidents;
import dev.sluice.audit.ledger.ClientLedger;
import dev.sluice.audit.ledger.ConsumerLedger;
import dev.sluice.audit.ledger.ProducerLedger;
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
public final class ExternalClient implements AuditedClient {

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(40);

  /**
   * Limits the wait for standard error, which a grandchild process could keep open indefinitely.
   */
  private static final Duration STDERR_TIMEOUT = Duration.ofSeconds(5);

  private final ClientLedger ledger;
  private final ExternalClientProtocol.StartCommand startCommand;
  private final Process process;
  private final Writer commands;
  private final Thread stderrReader;
  private final Thread eventReader;
  private volatile String lastError = "";

  private ExternalClient(
      ClientLedger ledger, ExternalClientProtocol.StartCommand startCommand, Process process) {
    this.ledger = ledger;
    this.startCommand = startCommand;
    this.process = process;
    commands = process.outputWriter(UTF_8);
    stderrReader =
        Thread.ofVirtual().name("audit-child-errors " + ledger.client()).start(this::readStderr);
    eventReader = Thread.ofVirtual().name("audit-child " + ledger.client()).start(this::readEvents);
  }

  /** Launches the process, which then waits for the start command. */
  public static ExternalClient launch(
      ClientLedger ledger, Path launcher, ExternalClientProtocol.StartCommand startCommand) {
    try {
      return new ExternalClient(
          ledger, startCommand, new ProcessBuilder(launcher.toString()).start());
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Cannot start %s. Run tools/audit/clients/setup again.".formatted(launcher), e);
    }
  }

  @Override
  public void start() {
    sendCommand(startCommand.toJson());
  }

  @Override
  public void setRate(int recordsPerSecond) {
    if (ledger instanceof ProducerLedger) {
      sendCommand(ExternalClientProtocol.rateCommand(recordsPerSecond));
    }
  }

  @Override
  public void stopProducing() throws InterruptedException {
    switch (ledger) {
      case ProducerLedger producerTopic -> {
        stopProcess();
        producerTopic.incidents().stopTrackingPauses(System.nanoTime());
      }
      case ConsumerLedger consumer -> consumer.incidents().stopTrackingPauses(System.nanoTime());
    }
  }

  @Override
  public void close() throws InterruptedException {
    try {
      stopProcess();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  private void stopProcess() throws InterruptedException {
    if (eventReader.isAlive()) {
      sendCommand(ExternalClientProtocol.stopCommand());
      if (!process.waitFor(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        incidents()
            .record(
                AuditMetric.EXCEPTIONS,
                "did not exit within %ds".formatted(STOP_TIMEOUT.toSeconds()));
        process.destroyForcibly();
      }
      eventReader.join(STOP_TIMEOUT);
    }
  }

  private void sendCommand(String line) {
    try {
      commands.write(line);
      commands.write('\n');
      commands.flush();
    } catch (IOException e) {
      incidents().record(AuditMetric.EXCEPTIONS, "exited unexpectedly: " + lastError);
    }
  }

  private void readEvents() {
    try (BufferedReader lines = process.inputReader(UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        handleLine(line);
      }
      int exitCode = process.waitFor();
      if (exitCode != 0) {
        stderrReader.join(STDERR_TIMEOUT);
        incidents()
            .record(
                AuditMetric.EXCEPTIONS, "exited with status %d: %s".formatted(exitCode, lastError));
      }
    } catch (IOException | InterruptedException e) {
      incidents().recordException(e);
    }
  }

  private void handleLine(String line) {
    try {
      handleEvent(ExternalClientProtocol.parseEvent(line));
    } catch (IllegalArgumentException e) {
      incidents().recordException(e);
    }
  }

  private void handleEvent(ExternalClientEvent event) {
    switch (event) {
      case ExternalClientEvent.Sent sent when ledger instanceof ProducerLedger producerTopic ->
          producerTopic.produced().recordSent(sent.sequence());
      case ExternalClientEvent.Acknowledged acknowledged
          when ledger instanceof ProducerLedger producerTopic ->
          producerTopic.recordAcknowledged(acknowledged.sequence());
      case ExternalClientEvent.Consumed consumed when ledger instanceof ConsumerLedger consumer ->
          consumer.recordConsumed(consumed.partition(), consumed.value().getBytes(UTF_8));
      case ExternalClientEvent.Failed failed ->
          incidents().record(AuditMetric.EXCEPTIONS, failed.text());
      case ExternalClientEvent.Logged logged -> handleLog(logged);
      case ExternalClientEvent.Rebalanced _ ->
          incidents().record(AuditMetric.REBALANCES, "partitions reassigned");
      case ExternalClientEvent.Started _, ExternalClientEvent.Done _ -> {}
      default -> throw new IllegalArgumentException("Unexpected client event: " + event);
    }
  }

  private void handleLog(ExternalClientEvent.Logged logged) {
    switch (logged.level()) {
      case INFO -> {}
      case WARN -> incidents().record(AuditMetric.WARNINGS, logged.text());
      case ERROR -> incidents().record(AuditMetric.ERRORS, logged.text());
    }
  }

  /** Keeps the last line of standard error for failure messages. */
  private void readStderr() {
    try (BufferedReader lines = process.errorReader(UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        lastError = line;
      }
    } catch (IOException e) {
      lastError = e.toString();
    }
  }

  private ClientIncidents incidents() {
    return ledger.incidents();
  }
}
