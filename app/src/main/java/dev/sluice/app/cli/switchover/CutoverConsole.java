package dev.sluice.app.cli.switchover;

import dev.sluice.app.cli.switchover.SwitchoverReport.RefusalJson;
import dev.sluice.app.console.ConfirmationPrompt;
import dev.sluice.app.console.Signals;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.lifecycle.switchover.CutoverState;
import dev.sluice.lifecycle.switchover.CutoverState.Step;
import dev.sluice.switchover.Cutover;
import dev.sluice.switchover.Preflight;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Runs {@code run} and {@code abort} on a terminal, with a confirmation, progress and signals. */
final class CutoverConsole implements Cutover.Operator {

  private final Terminal terminal;
  private final SwitchoverSession session;
  private final boolean yes;
  private volatile boolean interrupted;
  private String aborting = "";

  private record EndingJson(
      String phase,
      @Nullable String attempt,
      @Nullable String message,
      List<RefusalJson> refusals,
      @Nullable Long pauseMs,
      List<Cutover.Timing> steps) {}

  private CutoverConsole(Terminal terminal, SwitchoverSession session, boolean yes) {
    this.terminal = terminal;
    this.session = session;
    this.yes = yes;
  }

  /**
   * Runs the steps and prints the result.
   *
   * @param comparison empty to only abort
   */
  static Cutover.Ending execute(
      Terminal terminal,
      SwitchoverOptions options,
      Optional<ComparisonOptions> comparison,
      boolean yes)
      throws IOException, InterruptedException {
    try (var session = options.open(terminal)) {
      var console = new CutoverConsole(terminal, session, yes);
      var chosen = comparison.orElseGet(ComparisonOptions::new).with(session.file());
      var ending = new Cutover(session.parties(), chosen, console).run(comparison.isPresent());
      session.progress().clear();
      var json =
          new EndingJson(
              Json.label(ending.phase()),
              ending.attempt().isEmpty() ? null : ending.attempt(),
              ending.problem().orElse(null),
              RefusalJson.of(ending.refusals()),
              ending.pause().map(Duration::toMillis).orElse(null),
              ending.steps());
      options
          .output()
          .print(
              terminal,
              Json.toTree(json),
              SwitchoverReport.describe(session.file().virtualCluster(), ending));
      return ending;
    }
  }

  @Override
  public boolean confirm(Preflight.Verdict verdict) throws IOException {
    SwitchoverReport.describe(session.file().virtualCluster(), verdict).forEach(this::print);
    boolean asking = !yes && ConfirmationPrompt.isAvailable();
    if (asking
        && !ConfirmationPrompt.ask(
            "Pause the clients and move them? There is no way back.", System.in, terminal.err())) {
      throw new IOException("The switchover was not confirmed.");
    }
    return asking;
  }

  @Override
  public void onStep(Step step, String attempt) {
    switch (step) {
      case WAIT, SETTLE ->
          print(
              "Waiting %ds for late requests of the last attempt"
                  .formatted(CutoverState.QUIET_PERIOD.toSeconds()));
      case START -> {
        // Until now, a signal could end the process without leaving anything behind.
        Signals.onTermination(
            signal -> {
              interrupted = true;
              print("Received " + signal + "; aborting unless the move is committed");
            });
        print("Attempt " + attempt + ": pausing the clients");
      }
      case CATCH_UP -> print("Waiting for the mirror");
      case STOP_MIRROR -> print("Stopping the mirror and copying the groups' offsets");
      case FENCE -> print("Fencing the source");
      case COMMIT -> print("Committing the move");
      case RELEASE -> print("Waiting for the instances to serve the target");
      case FINISH -> print("Restoring the retention and cleanup policy of the target's topics");
      case ABORT, REOPEN -> {
        if (!attempt.equals(aborting)) {
          aborting = attempt;
          print("Aborting attempt " + attempt);
        }
      }
      case UNFENCE -> print("Removing the fence");
      case START_MIRROR -> print("Starting the mirror");
      case READ, CHECK, PAUSE, ANNOUNCE_FENCE, VERIFY, CLAIM, CONFIRM, RESUME, DONE -> {}
    }
  }

  @Override
  public boolean isInterrupted() {
    return interrupted;
  }

  private void print(String line) {
    session.progress().clear();
    terminal.err().println(line);
  }
}
