// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Plurals;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.TrialStart;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.TlsConfigValidator;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code sluice validate}. */
@Command(
    name = "validate",
    description = "Check a proxy or roll configuration, and report each problem with its position.",
    footer = {"", "Example:", "  sluice validate -c proxy.yaml"})
public final class ValidateCommand implements Callable<Integer> {

  private final Terminal terminal;
  private final ProxyConfigOption.LoaderFactory loaderFactory;
  private final RollConfigCheck rollConfigCheck;
  @Mixin private final ProxyConfigOption configOption = new ProxyConfigOption();

  @Option(
      names = "--start",
      description =
          "Also start the virtual clusters and stop them again, to find what only a start reveals, such as an unreachable Kafka cluster or a login that the brokers reject. This binds the gateways' ports for a moment.")
  private boolean start;

  /** Checks the roller's file, whose format the proxy's commands do not know. */
  @FunctionalInterface
  public interface RollConfigCheck {
    /** Returns the errors and warnings, or empty if the file is no roll configuration. */
    Optional<List<ConfigIssue>> findIssues(Path file);
  }

  public ValidateCommand(
      Terminal terminal,
      ProxyConfigOption.LoaderFactory loaderFactory,
      RollConfigCheck rollConfigCheck) {
    this.rollConfigCheck = rollConfigCheck;
    this.terminal = terminal;
    this.loaderFactory = loaderFactory;
  }

  @Override
  public Integer call() throws InterruptedException {
    var file = configOption.file();
    Optional<List<ConfigIssue>> rollIssues = rollConfigCheck.findIssues(file);
    if (rollIssues.isPresent()) {
      return reportRollConfig(file, rollIssues.get());
    }
    var result = loaderFactory.load(file);
    var out = terminal.out();
    long warnings = printIssues(file, result.issues());
    long errors = result.issues().size() - warnings;
    if (result instanceof Accepted(var config, _)) {
      var failures = TlsConfigValidator.validate(config);
      if (failures.isEmpty() && start) {
        failures = TrialStart.findFailures(config.proxy());
      }
      if (failures.isEmpty()) {
        var clusters = Plurals.count(config.proxy().virtualClusters().size(), "virtual cluster");
        out.println(file + ": valid, " + clusters + warningSuffix(warnings));
        return ExitStatus.SUCCESS;
      }
      failures.forEach(failure -> out.println(file + ": " + failure));
      errors += failures.size();
    }
    return reportErrors(file, errors, warnings);
  }

  private int reportRollConfig(Path file, List<ConfigIssue> issues) {
    if (start) {
      throw new CommandFailedException(
          "--start applies only to a proxy configuration. To try a roll configuration on its cluster, run 'sluice roll plan -c FILE'.");
    }
    long warnings = printIssues(file, issues);
    long errors = issues.size() - warnings;
    if (errors == 0) {
      terminal.out().println(file + ": valid roll configuration" + warningSuffix(warnings));
      return ExitStatus.SUCCESS;
    }
    return reportErrors(file, errors, warnings);
  }

  /** Returns how many of the issues are warnings. */
  private long printIssues(Path file, List<ConfigIssue> issues) {
    issues.forEach(issue -> terminal.out().println(issue.format(file.toString())));
    return issues.stream().filter(issue -> issue.severity() == Severity.WARNING).count();
  }

  private int reportErrors(Path file, long errors, long warnings) {
    terminal
        .out()
        .println(file + ": not valid, " + Plurals.count(errors, "error") + warningSuffix(warnings));
    return ExitStatus.FAILURE;
  }

  private static String warningSuffix(long warnings) {
    return warnings == 0 ? "" : ", " + Plurals.count(warnings, "warning");
  }
}
