package dev.sluice.app.cli.proxy;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Rejected;
import dev.sluice.app.proxy.config.TlsConfigValidator;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice validate}. */
@Command(
    name = "validate",
    description = "Check a proxy configuration and report every problem with its line and column.",
    footer = {"", "Example:", "  sluice validate -c proxy.yaml"})
public final class ValidateCommand implements Callable<Integer> {

  private final Terminal terminal;
  private final ProxyConfigOption.LoaderFactory loaderFactory;
  @Mixin private final ProxyConfigOption configOption = new ProxyConfigOption();

  public ValidateCommand(Terminal terminal, ProxyConfigOption.LoaderFactory loaderFactory) {
    this.terminal = terminal;
    this.loaderFactory = loaderFactory;
  }

  @Override
  public Integer call() {
    var file = configOption.file();
    var result = loaderFactory.load(file);
    result.issues().forEach(issue -> terminal.out().println(issue.format(file.toString())));
    return switch (result) {
      case Accepted(var config, var issues) -> {
        var tlsErrors = TlsConfigValidator.validate(config);
        if (!tlsErrors.isEmpty()) {
          tlsErrors.forEach(error -> terminal.out().println(file + ": " + error));
          terminal
              .out()
              .println(
                  file
                      + ": not valid, "
                      + pluralize(tlsErrors.size(), "error")
                      + warningSuffix(issues));
          yield ExitStatus.FAILURE;
        }
        var clusters = config.proxy().virtualClusters().size();
        terminal
            .out()
            .println(
                file
                    + ": valid, "
                    + pluralize(clusters, "virtual cluster")
                    + warningSuffix(issues));
        yield ExitStatus.SUCCESS;
      }
      case Rejected(var issues) -> {
        var errors = issues.stream().filter(issue -> issue.severity() == Severity.ERROR).count();
        terminal
            .out()
            .println(file + ": not valid, " + pluralize(errors, "error") + warningSuffix(issues));
        yield ExitStatus.FAILURE;
      }
    };
  }

  private static String warningSuffix(List<ConfigIssue> issues) {
    var warnings = issues.stream().filter(issue -> issue.severity() == Severity.WARNING).count();
    return warnings == 0 ? "" : ", " + pluralize(warnings, "warning");
  }

  private static String pluralize(long count, String noun) {
    return count + " " + noun + (count == 1 ? "" : "s");
  }
}
