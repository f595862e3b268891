package dev.sluice.app.cli.proxy;

import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Plurals;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.TrialStart;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.TlsConfigValidator;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code sluice validate}. */
@Command(
    name = "validate",
    description = "Check a proxy configuration and report every problem with its line and column.",
    footer = {"", "Example:", "  sluice validate -c proxy.yaml"})
public final class ValidateCommand implements Callable<Integer> {

  private final Terminal terminal;
  private final ProxyConfigOption.LoaderFactory loaderFactory;
  @Mixin private final ProxyConfigOption configOption = new ProxyConfigOption();

  @Option(
      names = "--start",
      description =
          "Also start the virtual clusters and stop them again, to find what only a start reveals, such as an unreachable Kafka cluster or a login that the brokers reject. This binds the gateways' ports for a moment.")
  private boolean start;

  public ValidateCommand(Terminal terminal, ProxyConfigOption.LoaderFactory loaderFactory) {
    this.terminal = terminal;
    this.loaderFactory = loaderFactory;
  }

  @Override
  public Integer call() throws InterruptedException {
    var file = configOption.file();
    var result = loaderFactory.load(file);
    var out = terminal.out();
    result.issues().forEach(issue -> out.println(issue.format(file.toString())));
    long warnings =
        result.issues().stream().filter(issue -> issue.severity() == Severity.WARNING).count();
    var warningSuffix = warnings == 0 ? "" : ", " + Plurals.count(warnings, "warning");
    long errors = result.issues().size() - warnings;
    if (result instanceof Accepted(var config, _)) {
      var failures = TlsConfigValidator.validate(config);
      if (failures.isEmpty() && start) {
        failures = TrialStart.findFailures(config.proxy());
      }
      if (failures.isEmpty()) {
        var clusters = Plurals.count(config.proxy().virtualClusters().size(), "virtual cluster");
        out.println(file + ": valid, " + clusters + warningSuffix);
        return ExitStatus.SUCCESS;
      }
      failures.forEach(failure -> out.println(file + ": " + failure));
      errors += failures.size();
    }
    out.println(file + ": not valid, " + Plurals.count(errors, "error") + warningSuffix);
    return ExitStatus.FAILURE;
  }
}
