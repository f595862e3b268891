package dev.sluice.app.cli.switchover;

import dev.sluice.app.cli.switchover.SwitchoverReport.RefusalJson;
import dev.sluice.app.console.ConfirmationPrompt;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.OutputOption;
import dev.sluice.app.console.Signals;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.app.logging.LogEscaper;
import dev.sluice.switchover.command.Switchover;
import dev.sluice.switchover.command.check.Verdict;
import dev.sluice.switchover.command.cutover.Cutover;
import dev.sluice.switchover.command.cutover.SwitchoverOperator;
import dev.sluice.switchover.protocol.CutoverState.Step;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Runs the commands that change something, with questions, progress and signals. */
final class CutoverConsole implements SwitchoverOperator {

  private final Terminal terminal;
  private final SwitchoverSession session;
  private final boolean yes;
  private final boolean deleteOldTopics;
  private final Set<String> warned = new HashSet<>();

  private volatile boolean interrupted;
  private String aborting = "";

  private record EndingJson(
      String phase,
      @Nullable String attempt,
      @Nullable String message,
      List<RefusalJson> refusals,
      @Nullable Long pauseMs,
      List<Cutover.Timing> steps) {}

  private record PreparationJson(List<RefusalJson> refusals) {}

  /**
   * Creates a console.
   *
   * @param yes whether not to ask. That does not confirm the deletion of an earlier move's topics.
   */
  CutoverConsole(
      Terminal terminal, SwitchoverSession session, boolean yes, boolean deleteOldTopics) {
    this.terminal = terminal;
    this.session = session;
    this.yes = yes;
    this.deleteOldTopics = deleteOldTopics;
  }

  Switchover open(ComparisonOptions comparison) throws IOException, InterruptedException {
    return Switchover.open(session.endpoints(), comparison.with(session.file()), this);
  }

  /** Prepares the target, prints the result and returns the exit status. */
  int prepare(Set<String> again, OutputOption output) throws IOException, InterruptedException {
    var refusals = open(new ComparisonOptions()).prepare(again);
    session.progress().clear();
    output.print(
        terminal,
        Json.toTree(new PreparationJson(RefusalJson.of(refusals))),
        refusals.isEmpty()
            ? List.of(
                "Connector %s is copying the topics. The copies delete nothing until the move, so watch the target's disks. 'sluice switchover run' waits for the copy, and moves the clients."
                    .formatted(session.file().connector()))
            : SwitchoverReport.list("refused: ", refusals));
    return refusals.isEmpty() ? ExitStatus.SUCCESS : ExitStatus.HALTED_FOR_SAFETY;
  }

  void printEnding(Cutover.Ending ending, OutputOption output) {
    session.progress().clear();
    var json =
        new EndingJson(
            Json.label(ending.phase()),
            ending.attempt().isEmpty() ? null : ending.attempt(),
            ending.problem().orElse(null),
            RefusalJson.of(ending.refusals()),
            ending.pause().map(Duration::toMillis).orElse(null),
            ending.steps());
    output.print(
        terminal,
        Json.toTree(json),
        SwitchoverReport.describe(session.file().virtualCluster(), ending));
  }

  private boolean mayAsk() {
    return !yes && ConfirmationPrompt.isAvailable();
  }

  private boolean ask(String question) throws IOException {
    return ConfirmationPrompt.ask(question, System.in, terminal.err());
  }

  @Override
  public boolean confirmDeletion(Set<String> leftovers) throws IOException {
    if (!deleteOldTopics && !mayAsk()) {
      return false;
    }
    SwitchoverReport.list("old topic on the target: ", List.copyOf(leftovers)).forEach(this::print);
    return deleteOldTopics
        || ask(
            "An earlier move has fenced these topics. Delete them, so that the current ones can be copied?");
  }

  @Override
  public void warnOfRefusals(List<String> refusals) {
    SwitchoverReport.list("before the move: ", refusals.stream().filter(warned::add).toList())
        .forEach(this::print);
  }

  @Override
  public boolean confirmRetry(List<String> refusals) throws IOException {
    if (!mayAsk()) {
      return false;
    }
    SwitchoverReport.list("refused: ", refusals).forEach(this::print);
    return ask("Check again? A change of the configuration file needs a new run.");
  }

  @Override
  public boolean confirmMove(Verdict verdict) throws IOException {
    SwitchoverReport.describe(session.file().virtualCluster(), verdict).forEach(this::print);
    if (mayAsk() && !ask("Pause the clients and move them?")) {
      interrupted = true;
      throw new IOException("The switchover was not confirmed.");
    }
    return mayAsk();
  }

  @Override
  public boolean confirmCancellation(Set<String> copies) throws IOException {
    SwitchoverReport.list("copy on the target: ", List.copyOf(copies)).forEach(this::print);
    return yes || (mayAsk() && ask("Delete the connector and these copies?"));
  }

  @Override
  public void inform(String line) {
    print(LogEscaper.escape(line));
  }

  @Override
  public void onStep(Step step, String attempt) {
    switch (step) {
      case WAIT, SETTLE ->
          print(
              "Waiting %ds for late requests of an earlier command"
                  .formatted(Cutover.QUIET_PERIOD.toSeconds()));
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
