package dev.sluice.app.cli.switchover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.cli.CommandLineFactory;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.proxy.config.ClientPrincipal;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SwitchoverCommandTest {

  private static final String MIRROR = "{ connectUrl: 'http://127.0.0.1:1' }";
  private static final String JAAS =
      "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"admin\" password=\"hunter2\";";

  private final StringWriter output = new StringWriter();

  @TempDir private Path directory;

  @BeforeEach
  void writeProperties() throws IOException {
    writeJaasConfig(JAAS);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{}|connectUrl",
        "{ connectUrl: 'ftp://u:hunter2@c', connector: c }|must be an HTTP or HTTPS URL"
      })
  void shouldReportInvalidMirror(String mirror, String problem) throws IOException {
    assertThat(run("plan", mirror)).isEqualTo(ExitStatus.FAILURE);
    assertThat(output.toString()).contains("switchover.yaml:5:", problem).doesNotContain("hunter2");
  }

  @Test
  void shouldRefuseUnreachableInstanceInJson() throws IOException {
    assertThat(run("plan", MIRROR, "-o", "json")).isEqualTo(ExitStatus.HALTED_FOR_SAFETY);
    assertThat(output.toString())
        .contains("\"message\" : \"Instance http://127.0.0.1:1: Cannot connect")
        .doesNotContain("hunter2");
  }

  @Test
  void shouldRejectInvalidTime() throws IOException {
    assertThat(run("plan", MIRROR, "--since", "yesterday")).isEqualTo(ExitStatus.USAGE_ERROR);
  }

  @Test
  void shouldNotQuoteInvalidJaasConfig() throws IOException {
    writeJaasConfig("Module required password=a hunter2;");

    assertThat(run("plan", MIRROR, "--debug")).isEqualTo(ExitStatus.FAILURE);
    assertThat(output.toString())
        .contains("client for the source", "sasl.jaas.config")
        .doesNotContain("hunter2");
  }

  @Test
  void shouldReferToSecretsInMirrorSettings() throws IOException {
    var reference = "${file:" + directory.resolve("old.properties") + ":sasl.jaas.config}";
    var connector = MirrorSettings.of(parse());

    assertThat(connector)
        .containsEntry("source.cluster.sasl.jaas.config", reference)
        .containsEntry("producer.override.enable.idempotence", "true");
    assertThat(connector.toString()).doesNotContain("hunter2");
  }

  private void writeJaasConfig(String config) throws IOException {
    Files.writeString(
        directory.resolve("old.properties"),
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=" + config);
  }

  private SwitchoverFile parse() {
    return SwitchoverFile.parse(config(MIRROR), directory, _ -> Optional.empty(), _ -> {})
        .orElseThrow();
  }

  private static String config(String mirror) {
    return """
        virtualCluster: orders
        instances: [ "http://user:hunter2@127.0.0.1:1" ]
        source: { bootstrapServers: "127.0.0.1:1", propertiesFile: old.properties }
        target: { bootstrapServers: "127.0.0.1:1" }
        mirror: %s
        """
        .formatted(mirror);
  }

  private int run(String command, String mirror, String... options) throws IOException {
    var file = Files.writeString(directory.resolve("switchover.yaml"), config(mirror));
    var writer = new PrintWriter(output, true);
    var arguments =
        Stream.concat(Stream.of("switchover", command, "-c", file.toString()), Stream.of(options));
    return CommandLineFactory.create(new Terminal(writer, writer, false))
        .execute(arguments.toArray(String[]::new));
  }

  @Test
  void shouldKeepEveryKindOfClientInPrintedLogins() {
    var clients =
        Stream.of(
            ClientPrincipal.user("a@b"),
            ClientPrincipal.tokenSubject("user x"),
            ClientPrincipal.certificate("CN=c,O=d"),
            ClientPrincipal.ANONYMOUS);
    var login =
        Json.toTree(
            Map.of("clients", clients.map(Object::toString).toList(), "propertiesFile", "/f"));

    assertThat(
            SwitchoverFinishCommand.toConfig(login.arrayNode().add(login))
                .toString()
                .replace('"', '`'))
        .isEqualTo(
            "[{`users`:[`a@b`],`tokenSubjects`:[`user x`],`certificates`:[`CN=c,O=d`],`anonymous`:true,`propertiesFile`:`/f`}]");
  }
}
