// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the contents of the distribution, the alerts and the systemd units. */
class PackagingIT {

  private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
  private static final Path MONITORING_DIR = ROOT.resolve("deploy/monitoring");
  private static final Path SYSTEMD_DIR = ROOT.resolve("deploy/systemd");

  @TempDir private Path dir;

  @ParameterizedTest
  @CsvSource({
    "the tools, (tools-cli|audit|local-cluster)-.*|tools-env",
    "brokers, kafka|kafka_2.*|scala-.*|jcl-over-slf4j-.*",
    "Kafka libraries other than the client, kafka-(?!clients-).*|rocksdb.*",
    "WebSockets, .*websocket.*",
    "web applications and JNDI, jetty-(ee\\d*-)?(annotations|jndi|plus|webapp|xml)-.*|asm-.*",
    "Jakarta EE other than servlets, jakarta\\.(?!servlet-).*",
    "native code for Windows, .*windows.*",
    "unused formats, prometheus-metrics-exposition-formats-.*|jackson-dataformat-yaml-2.*|itu-.*",
    "test libraries, (junit|assertj|awaitility|netty-pkitesting)-.*|.*-tests\\.jar"
  })
  void shouldShipOnlyProduct(String description, String unwantedNames) throws IOException {
    try (var files = Files.walk(SluiceProcess.home())) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .as(description)
          .anyMatch(name -> name.startsWith("kafka-clients-"))
          .noneMatch(name -> name.matches(unwantedNames));
    }
  }

  /** Without its library, the proxy would silently use a slower TLS engine. */
  @ParameterizedTest
  @ValueSource(strings = {"linux-x86_64", "linux-aarch_64", "osx-x86_64", "osx-aarch_64"})
  void shouldShipBoringSsl(String platform) {
    assertThat(SluiceProcess.home().resolve("lib"))
        .isDirectoryContaining("glob:**/netty-tcnative-boringssl-static-*-" + platform + ".jar");
  }

  @Test
  @Tag("acceptance")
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
  @Tag("acceptance")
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

  private static String alertsFile() {
    return MONITORING_DIR.resolve("prometheus-alerts.yaml").toString();
  }
}
