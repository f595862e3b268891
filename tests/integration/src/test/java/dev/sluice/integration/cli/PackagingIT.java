package dev.sluice.integration.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the alerts, systemd units and shell completion. */
@Tag("acceptance")
class PackagingIT {

  private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
  private static final Path MONITORING_DIR = ROOT.resolve("deploy/monitoring");
  private static final Path SYSTEMD_DIR = ROOT.resolve("deploy/systemd");

  @TempDir private Path dir;

  @Test
  void shouldValidateAndFireEveryPrometheusAlert() throws Exception {
    Subprocess.assumeInstalled("promtool");

    var checkResult = Subprocess.run(List.of("promtool", "check", "rules", alertsFile()), "");
    assertThat(checkResult.exitStatus()).as(checkResult.output()).isZero();
    var tests = "test/prometheus-alerts-test.yaml";
    var testResult =
        Subprocess.run(
            List.of("promtool", "test", "rules", MONITORING_DIR.resolve(tests).toString()), "");
    assertThat(testResult.exitStatus()).as(testResult.output()).isZero();
    var alertNames =
        Pattern.compile("alert: (\\w+)").matcher(Files.readString(Path.of(alertsFile()))).results();
    var testSource = Files.readString(MONITORING_DIR.resolve(tests));
    assertThat(alertNames.map(alert -> alert.group(1)))
        .as("alerts, each of which fires in a test")
        .isNotEmpty()
        .allMatch(name -> testSource.contains("alertname: " + name + "\n"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"sluice-proxy.service", "sluice-roll.service"})
  void shouldPassSystemdVerification(String name) throws Exception {
    Subprocess.assumeInstalled("systemd-analyze");
    var unit =
        Files.readString(SYSTEMD_DIR.resolve(name))
            .replace("/opt/sluice", SluiceProcess.home() + "");
    var unitFile = Files.writeString(dir.resolve(name), unit);

    var result =
        Subprocess.run(List.of("systemd-analyze", "verify", "--man=no", unitFile.toString()), "");
    assertThat(result.exitStatus()).as(result.output()).isZero();
    assertThat(result.output()).as("warnings").isEmpty();
    var invalidUnitFile =
        Files.writeString(unitFile, unit.replace("KillMode=mixed", "KillMode=sometimes"));
    assertThat(
            Subprocess.run(
                    List.of("systemd-analyze", "verify", "--man=no", invalidUnitFile.toString()),
                    "")
                .output())
        .contains("sometimes");
  }

  @Test
  void shouldCompleteCommandsAndOptionsInFish() throws Exception {
    Subprocess.assumeInstalled("fish");
    var script = dir.resolve("sluice.fish");
    Files.writeString(script, RollTestHarness.runSluice(List.of("completion", "fish")));

    assertThat(complete(script, "sluice ro")).contains("roll\t");
    assertThat(complete(script, "sluice roll pl")).contains("plan\tShow the state of each node");
    assertThat(complete(script, "sluice roll plan --rea")).contains("--reason\t");
    assertThat(complete(script, "sluice status -o ya")).contains("yaml");
    assertThat(complete(script, "sluice status --rea")).doesNotContain("--reason");
  }

  private static String complete(Path script, String line) throws Exception {
    var command = "source '%s'; complete -C '%s'".formatted(script, line);
    return Subprocess.run(List.of("fish", "--no-config", "-c", command), "").output();
  }

  private static String alertsFile() {
    return MONITORING_DIR.resolve("prometheus-alerts.yaml").toString();
  }
}
