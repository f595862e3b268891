// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.OutputOption;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.logging.LogEscaper;
import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.coordination.ServeStatus.State;
import dev.sluice.roller.kubernetes.status.ServeStatusReader;
import dev.sluice.roller.kubernetes.status.WaitResult;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Implements {@code sluice roll status --wait}: polls until there is an outcome, and prints it. */
final class RollWaiter {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

  private final Terminal terminal;
  private final OutputOption output;
  private final Set<String> printedNotes = new HashSet<>();
  private String printedProgress = "";
  private boolean hasReachedServer;

  RollWaiter(Terminal terminal, OutputOption output) {
    this.terminal = terminal;
    this.output = output;
  }

  /** Returns the exit status. */
  int await(ServeStatusReader reader, Duration timeout) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    while (true) {
      WaitResult result = poll(reader);
      for (String note : result.notes()) {
        if (printedNotes.add(note)) {
          terminal.err().println("Note: " + note);
        }
      }
      if (result.state() == State.DONE) {
        printOutcome("done", result.message());
        return ExitStatus.SUCCESS;
      }
      if (result.state() == State.HALTED) {
        printOutcome("halted", result.message());
        return ExitStatus.HALTED_FOR_SAFETY;
      }
      Duration left = timeout.minusNanos(System.nanoTime() - startNanos);
      if (!left.isPositive()) {
        printOutcome(
            "timed_out",
            "Timed out after %s; %s"
                .formatted(PlannerMessageFormat.duration(timeout), result.message()));
        return ExitStatus.FAILURE;
      }
      printProgress(result.message());
      Thread.sleep(Collections.min(List.of(left, POLL_INTERVAL)));
    }
  }

  /** Outlasts an outage of the API server, but fails at once on a wrong kubeconfig. */
  private WaitResult poll(ServeStatusReader reader) throws IOException {
    try {
      WaitResult result = reader.poll();
      hasReachedServer = true;
      return result;
    } catch (KubernetesApiException e) {
      boolean isDenied =
          e.statusCode() == KubernetesApiException.FORBIDDEN
              || e.statusCode() == KubernetesApiException.UNAUTHORIZED;
      if (isDenied || !hasReachedServer) {
        throw e;
      }
      return new WaitResult(State.PENDING, "waiting: " + e.getMessage(), List.of());
    }
  }

  private void printProgress(String message) {
    if (!message.equals(printedProgress)) {
      printedProgress = message;
      terminal
          .err()
          .println(PlannerMessageFormat.time(Instant.now()) + " " + LogEscaper.escape(message));
    }
  }

  private void printOutcome(String state, String message) {
    var json = JsonNodeFactory.instance.objectNode().put("state", state).put("message", message);
    output.print(terminal, json, List.of(LogEscaper.escape(message)));
  }
}
