// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.sluice.app.cli.CommandLineFactory;
import dev.sluice.app.console.Terminal;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the commands and timeouts in the distribution's systemd units. */
class SystemdUnitsTest {

  private static final String SLUICE = "/opt/sluice/bin/sluice ";

  @ParameterizedTest
  @ValueSource(strings = {"sluice-proxy", "sluice-roll"})
  void shouldUseValidCommands(String unit) throws IOException {
    var silent = new PrintWriter(new StringWriter());
    var commands =
        readUnit(unit)
            .replace("$SLUICE_TAKE_OVER", "--take-over")
            .lines()
            .filter(line -> line.matches("Exec\\w+=" + SLUICE + ".*"))
            .map(line -> line.replaceFirst("^Exec\\w+=" + SLUICE, "").split(" ", -1))
            .toList();

    assertThat(commands).isNotEmpty();
    for (var command : commands) {
      var line = CommandLineFactory.create(new Terminal(silent, silent, false));
      assertThatCode(() -> line.parseArgs(command)).as(unit).doesNotThrowAnyException();
    }
  }

  @Test
  void shouldAllowTimeForGracefulProxyShutdown() throws IOException {
    assertThat(Duration.ofSeconds(Long.parseLong(value("sluice-proxy", "TimeoutStopSec"))))
        .isGreaterThanOrEqualTo(NetworkConfig.DEFAULT.shutdownTimeout().plusSeconds(10));
  }

  @Test
  void shouldAllowTimeForRollToFinishBatch() throws IOException {
    var minutes = value("sluice-roll", "TimeoutStopSec").replace("min", "");

    assertThat(Duration.ofMinutes(Long.parseLong(minutes)))
        .isGreaterThan(RollPolicy.DEFAULT.timeouts().restartProgressTimeout());
  }

  @Test
  void shouldNotRestartRollAutomatically() throws IOException {
    assertThat(value("sluice-roll", "Restart")).isEqualTo("no");
  }

  private static String value(String unit, String key) throws IOException {
    var values =
        Pattern.compile("^" + key + "=(.*)$", Pattern.MULTILINE)
            .matcher(readUnit(unit))
            .results()
            .map(match -> match.group(1))
            .toList();
    assertThat(values).as("%s of %s", key, unit).hasSize(1);
    return List.copyOf(values).getFirst();
  }

  private static String readUnit(String name) throws IOException {
    return Files.readString(Path.of("../deploy/systemd", name + ".service"));
  }
}
