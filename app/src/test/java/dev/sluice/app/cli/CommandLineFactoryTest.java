// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.localcluster.tls.IssuedCertificate;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.runtime.journal.JournalCodec;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("integration")
class CommandLineFactoryTest {

  private static final String VALID_CONFIG =
      """
      virtualClusters:
        - name: orders
          targetCluster: { bootstrapServers: "kafka-0:9092" }
          gateways:
            - name: local
              portIdentifiesNode: { bootstrapAddress: "localhost:9192" }
      """;

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @TempDir private Path directory;

  static Stream<String> commands() {
    return CommandLineFactory.create(silentTerminal()).getHelp().subcommands().keySet().stream();
  }

  @ParameterizedTest
  @MethodSource("commands")
  void shouldShowExampleInHelp(String command) {
    assertThat(run(command, "--help")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).contains("Example").contains("sluice " + command);
  }

  @ParameterizedTest
  @ValueSource(strings = {"plan", "run", "exec", "status"})
  void shouldShowExampleInRollHelp(String command) {
    assertThat(run("roll", command, "--help")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).contains("Example").contains("sluice roll " + command);
  }

  @Test
  void shouldListMainCommandsFirstAndOmitToolsInHelp() {
    run("--help");

    assertThat(out.toString())
        .containsSubsequence("Main commands:", "\n  proxy ", "\n  roll ", "Configure a proxy:")
        .doesNotContain("Try and test", "demo");
  }

  @Test
  void shouldExplainEveryExitStatusInHelp() throws IllegalAccessException {
    run("--help");

    for (var status : ExitStatus.class.getFields()) {
      assertThat(out.toString()).contains("\n  " + status.getInt(null) + " ");
    }
  }

  @Test
  void shouldPrintDateOfDeadlineBeforeRollConnects() throws IOException {
    run("roll", "run", "--until", "06:00", "-c", writeRollConfig("invalid"));

    assertThat(err.toString())
        .containsPattern("No batch will start after \\d{4}-\\d\\d-\\d\\d 06:00 ")
        .contains("Cannot create the Kafka Admin client");
  }

  @Test
  void shouldRefuseToServeWithApprovalWithoutValue() throws IOException {
    int status =
        run(
            "roll",
            "serve",
            "--token-file=" + directory.resolve("missing"),
            "--allow-destructive-config=log.dirs,log.retention.ms=1000",
            "-c",
            writeRollConfig("invalid"));

    assertThat(status).isEqualTo(2);
    assertThat(err.toString())
        .contains("does not accept --allow-destructive-config log.dirs without a value")
        .doesNotContain("log.retention.ms");
  }

  @Test
  void shouldReportPositionOfRollConfigError() throws IOException {
    var file =
        writeConfig("platform: { command: {} }\nkafka: { bootstrapServers: 'localhost:1' }\n");

    assertThat(run("roll", "plan", "-c", file)).isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString())
        .contains(file + ":1:22: platform.command: missing required key 'status'");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"Module required password=a hunter2;", "Module hunter2;", "hunter2 required;"})
  void shouldNameInvalidJaasConfigWithoutQuotingIt(String jaasConfig) throws IOException {
    assertThat(run("roll", "plan", "--debug", "-c", writeRollConfig(jaasConfig)))
        .isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString())
        .contains("Cannot create the Kafka Admin client", "sasl.jaas.config")
        .doesNotContain("hunter2");
  }

  @ParameterizedTest
  @CsvSource({
    "SASL_PLAINTEXT://a:1, true",
    "'my_listener://[::1]:2, b:3', true",
    "SASL_SSL://a:1, false",
    "PLAINTEXT://a, false"
  })
  void shouldAcceptSameBootstrapServersInFileAndOption(String servers, boolean valid)
      throws IOException {
    int option = run("proxy", "--print-config", "--bootstrap-server", servers);
    int file = run("validate", "-c", writeConfig(VALID_CONFIG.replace("kafka-0:9092", servers)));
    assertThat(List.of(option, file))
        .as(err.toString())
        .allMatch(status -> (status == ExitStatus.SUCCESS) == valid);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "management: { tokenFile: 20259911 }",
        "proxy: { onVirtualClusterFailure: { escalate: { url: 'hooks.example/20259911' } } }",
        "clusterDefinitions: [ { name: a, bootstrapServers: 'bob:20259911@a:1' } ]",
        "clusterDefinitions: [ { name: a, bootstrapServers: 'a:1', tls: { key: '-----BEGIN 20259911' } } ]",
        "clusterDefinitions: [ { name: a, bootstrapServers: 'a:1', tls: { trust: { storeFile: a, storePassword: { passwordFile: 20259911 } } } } ]"
      })
  void shouldNotRepeatInvalidValueThatMayBeSecret(String section) throws IOException {
    assertThat(run("validate", "-c", writeConfig(VALID_CONFIG + section)))
        .isNotEqualTo(ExitStatus.SUCCESS);
    assertThat(out + " " + err).contains("[hidden]").doesNotContain("20259911");
  }

  @Test
  void shouldNotRepeatTokenGivenInPlaceOfFile() {
    assertThat(run("status", "--token-file", "s3cret")).isNotEqualTo(ExitStatus.SUCCESS);
    assertThat(err.toString()).contains("Token file").doesNotContain("s3cret");
  }

  @Test
  void shouldShowJournalWithoutKafka() throws IOException {
    var file = writeRollConfig("invalid");
    writeJournal("first");
    assertThat(run("roll", "status", "-c", file)).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).contains("Check that first is the ID", "roll requested: first");

    writeJournal("second");
    assertThat(run("roll", "status", "-c", file)).isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString()).contains("--cluster-id", "first, second");
    assertThat(run("roll", "status", "-c", file, "--cluster-id", "second"))
        .isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).contains("roll requested: second");
  }

  @Test
  void shouldShowProgressOfRollFromItsJournal() throws IOException {
    writeJournal("c");
    var journal = directory.resolve("c/journal.jsonl");
    String[] status = {
      "roll", "status", "--bootstrap-server=a:1", "--state-dir=" + directory, "--cluster-id=c"
    };
    Files.writeString(
        journal,
        """
        {"type":"forecast","time":"1970-01-01T00:00:00Z","secondsLeft":240,\
        "nodes":{"done":[1,3],"inProgress":[2],"failed":[],"remaining":[4,5]}}
        """,
        StandardOpenOption.APPEND);

    assertThat(run(status)).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString().lines().skip(1))
        .containsExactly(
            "done: nodes 1, 3",
            "in progress: node 2",
            "remaining: nodes 4, 5",
            "estimated time left: 4m");

    var stopped = new JournalEntry.Outcome(Instant.EPOCH, "stopped", "stopped: a test");
    Files.writeString(journal, JournalCodec.encode(stopped) + "\n", StandardOpenOption.APPEND);

    assertThat(run(status)).isEqualTo(ExitStatus.FAILURE);
    assertThat(out.toString().lines())
        .endsWith("done: nodes 1, 3", "unfinished: node 2", "remaining: nodes 4, 5");
  }

  @ParameterizedTest
  @CsvSource({"finished, 0", "stopped, 1", "halted, 3", "rolled_back, 3"})
  void shouldExitFromRollStatusAsTheRollDid(String result, int status) throws IOException {
    writeJournal("c");
    Files.writeString(
        directory.resolve("c/journal.jsonl"),
        JournalCodec.encode(new JournalEntry.Outcome(Instant.EPOCH, result, "a test")) + "\n",
        StandardOpenOption.APPEND);

    for (String format : List.of("table", "json")) {
      assertThat(
              run(
                  "roll",
                  "status",
                  "--bootstrap-server=a:1",
                  "--state-dir=" + directory,
                  "--cluster-id=c",
                  "-o",
                  format))
          .isEqualTo(status);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "plan, --bootstrap-server or --config",
    "status, --management-url",
    "run --bootstrap-server k:1, --ssh --systemd-unit UNIT",
    "run --bootstrap-server k:1 --ssh, --ssh requires --systemd-unit",
    "run --bootstrap-server k:1 --systemd-unit kafka, require --ssh",
    "run --bootstrap-server k:1 --ssh --systemd-unit kafka*, not the name of a systemd unit",
    "run --bootstrap-server k:1 --resume --no-resume, either --resume or --no-resume",
    "run --bootstrap-server k:1 --expect-version 4.4.0, only its major and minor version",
    "exec --node 1 -- true, --bootstrap-server or --config",
    "exec --bootstrap-server k:1 -- true, --node",
    "exec --bootstrap-server k:1 --node 1, COMMAND",
    "'exec --bootstrap-server k:1 --node 1 -- ', name of a program",
    "exec --bootstrap-server k:1 --node 1 --timeout 0s -- true, --timeout must be positive",
    "exec --bootstrap-server k:1 --node 1 --resume --no-resume -- true, either --resume or",
    "exec --bootstrap-server k:1 --node 1 --expect-version 9.9 -- true, use one of",
    "plan --bootstrap-server k:1 --command-config missing, Cannot read the --command-config"
  })
  void shouldRejectIncompleteRollOptions(String arguments, String message) {
    assertThat(run(("roll " + arguments).split(" ", -1))).isEqualTo(ExitStatus.USAGE_ERROR);
    assertThat(err.toString()).contains(message);
  }

  @ParameterizedTest
  @CsvSource({
    "--print-config, --bootstrap-server or --config",
    "-c f --bootstrap-server k:1, --bootstrap-server cannot be combined with --config",
    "-c f --print-config, --print-config cannot be combined with --config",
    "--bootstrap-server kafka, --bootstrap-server: invalid address",
    "--bootstrap-server k:1 --listen 0.0.0.0:9192, not a wildcard address",
    "--bootstrap-server k:1 --listen localhost:9190, --listen: port 9190 is used by both",
    "--bootstrap-server k:1 --listen localhost:65535, up to 64 ports from 65536 and need at least 3",
    "--bootstrap-server SASL_SSL://k:1, use --upstream-tls",
    "--bootstrap-server k:1 --management-port 70000, --management-port: must be",
    "--bootstrap-server localhost:9192, --bootstrap-server: bootstrapServers points to this proxy",
    "--bootstrap-server k:1 --upstream-ca missing, Cannot read the --upstream-ca"
  })
  void shouldRejectInvalidProxyOptions(String arguments, String message) {
    assertThat(run(("proxy " + arguments).split(" ", -1))).isEqualTo(ExitStatus.USAGE_ERROR);
    assertThat(err.toString()).contains(message).doesNotContain("on line");
  }

  @ParameterizedTest
  @CsvSource({
    "PLAINTEXT://a:1, PLAINTEXT://a:1",
    "SASL_SSL://[::1]:2 --upstream-tls, SASL_SSL://[::1]:2"
  })
  void shouldAcceptListenerNameOfBootstrapServer(String arguments, String expected) {
    assertThat(run(("proxy --print-config --bootstrap-server " + arguments).split(" ", -1)))
        .isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).contains("bootstrapServers: \"" + expected + "\"");
  }

  @Test
  void shouldPrintValidConfigForProxyOptions() throws IOException {
    var ca = directory.resolve("it's: #1");
    TestCertificateAuthority.create("ca").root().writeCertificateChain(ca);
    assertThat(
            run("proxy", "--bootstrap-server=a:1,[::1]:2", "--upstream-ca=" + ca, "--print-config"))
        .isEqualTo(ExitStatus.SUCCESS);
    var printed = out.toString();
    assertThat(printed).contains("\"a:1,[::1]:2\"", "bindAddress: \"127.0.0.1\"", ca.toString());
    assertThat(run("validate", "-c", writeConfig(printed))).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).doesNotContain("warning");
  }

  @Test
  void shouldRejectExecOnKubernetes() throws IOException {
    var file =
        writeConfig("platform: { kubernetes: { strimzi: a } }\nkafka: { bootstrapServers: 'k:1' }");

    assertThat(run("roll", "exec", "-c", file, "--node", "1", "--", "true"))
        .isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString()).contains("does not support Kubernetes");
  }

  @Test
  void shouldPassArgumentsOfExecUnchanged() throws IOException {
    var variables = "@" + writeConfig("password: hunter2");

    var parsed =
        CommandLineFactory.create(silentTerminal())
            .parseArgs("roll", "exec", "--node", "1", "--", "ansible-playbook", "-v", variables);

    assertThat(parsed.subcommand().subcommand().matchedPositional(0).<List<String>>getValue())
        .containsExactly("ansible-playbook", "-v", variables);
  }

  @Test
  void shouldRequireRollSubcommand() {
    assertThat(run("roll")).isEqualTo(ExitStatus.USAGE_ERROR);
    assertThat(err.toString())
        .contains("Missing subcommand: plan, check, run, exec, serve, status, unlock or forget");
  }

  @Test
  void shouldAcceptValidConfig() throws IOException {
    assertThat(run("validate", "-c", writeConfig(VALID_CONFIG))).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).contains(": valid, 1 virtual cluster");
  }

  @Test
  void shouldReportPositionOfProxyConfigError() throws IOException {
    var file = writeConfig(VALID_CONFIG.replace("orders", "_"));

    assertThat(run("validate", "-c", file)).isEqualTo(ExitStatus.FAILURE);
    assertThat(out.toString())
        .contains(file + ":2:11: virtualClusters[0].name: must be a DNS label")
        .contains(": not valid, 1 error");
  }

  @Test
  void shouldPointToHelpOnUsageError() {
    assertThat(run("validate")).isEqualTo(ExitStatus.USAGE_ERROR);
    assertThat(err.toString()).contains("--config").contains("Try 'sluice validate --help'.");
  }

  @ParameterizedTest
  @ValueSource(strings = {"demo", "up --no-traffic", "audit --bootstrap-server k:1"})
  void shouldSayWhereToolsAre(String command) {
    assertThat(run(command.split(" ", -1))).isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString()).contains("sluice-tools archive").doesNotContain("Unexpected error");
  }

  @Test
  void shouldSuggestClosestCommandWhenMistyped() {
    assertThat(run("statsu")).isEqualTo(ExitStatus.USAGE_ERROR);
    assertThat(err.toString()).contains("status");
  }

  @Test
  void shouldSuggestRemedyWhenProxyIsUnreachable() {
    assertThat(run("status", "--management-url", "http://127.0.0.1:1"))
        .isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString())
        .contains("Cannot connect to the management API at http://127.0.0.1:1")
        .contains("sluice proxy")
        .doesNotContain("\tat ");
  }

  @Test
  void shouldPrintStackTraceWithDebug() {
    assertThat(run("status", "--debug", "--management-url", "http://127.0.0.1:1"))
        .isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString()).contains("\tat ");
  }

  @Test
  void shouldPrintSchema() {
    assertThat(run("schema")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).contains("\"$schema\"").contains("virtualClusters");
  }

  @Test
  void shouldGenerateBashCompletion() {
    assertThat(run("completion")).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).contains("validate").contains("complete -F");
  }

  @Test
  void shouldRejectEmptyReloadFileWithoutCallingProxy() throws IOException {
    var file = writeConfig("");

    assertThat(run("reload", "-c", file)).isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString()).contains("-c requires --dry-run");
    assertThat(run("reload", "--dry-run", "-c", file)).isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString()).contains("Configuration file " + file + " is empty");
  }

  @ParameterizedTest
  @ValueSource(strings = {"localhost:9190", "ftp://a", "http://a:70000", "http://u:secret@a b"})
  void shouldReportUsageErrorForMalformedManagementUrl(String url) {
    assertThat(run("status", "--management-url", url)).isEqualTo(ExitStatus.USAGE_ERROR);
    assertThat(run("roll", "status", "--management-url", url)).isEqualTo(ExitStatus.USAGE_ERROR);
    assertThat(err.toString()).contains("must be an HTTP or HTTPS URL").doesNotContain("secret");
  }

  @Test
  void shouldValidateRollConfigWithoutCluster() throws IOException {
    String kafka = "kafka: { bootstrapServers: 'kafka-1:9092' }\n";

    assertThat(run("validate", "-c", writeConfig(kafka))).isEqualTo(ExitStatus.SUCCESS);
    assertThat(out.toString()).contains("valid roll configuration");
    assertThat(run("validate", "-c", writeConfig(kafka + "policy: { maxParalel: 2 }")))
        .isEqualTo(ExitStatus.FAILURE);
    assertThat(out.toString()).contains("maxParalel", "not valid, 1 error");
  }

  @Test
  void shouldPointToValidateForProxyConfig() throws IOException {
    assertThat(run("roll", "plan", "-c", writeConfig(VALID_CONFIG))).isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString()).contains("sluice validate").doesNotContain("unknown key");
  }

  @Test
  void shouldReportMissingConfigFile() {
    assertThat(run("proxy", "-c", directory.resolve("missing").toString()))
        .isEqualTo(ExitStatus.FAILURE);
    assertThat(err.toString()).contains("file does not exist", "Cannot load the configuration");
  }

  @ParameterizedTest
  @CsvSource({
    "localhost:9192, 0.0.0.0:9192, 1, cannot advertise a wildcard address",
    "localhost:9192, [::]:9192, 1, cannot advertise a wildcard address",
    "kafka-0:9092, localhost:9192, 1, points to this proxy",
    "kafka-0:9092, 127.0.0.1:9195, 1, points to this proxy",
    "kafka-0:9092, 127.0.0.1:9196, 0, 1 virtual cluster",
    "kafka-0:9092, kafka-0:9192, 0, 1 virtual cluster",
    "localhost:9192, kafka-0:9092, 0, points to this proxy",
    "\"kafka-0:9092\", [a], 1, must be a string of comma-separated"
  })
  void shouldValidateAddresses(String from, String to, int status, String message)
      throws IOException {
    assertThat(run("validate", "-c", writeConfig(VALID_CONFIG.replace(from, to))))
        .isEqualTo(status);
    assertThat(out.toString()).contains(message);
  }

  @ParameterizedTest
  @CsvSource({
    "port, K.example, b$(nodeId).example, dns:*.example,",
    "port, [::1], 127.0.0.1, ip:::1 ip:127.0.0.1,",
    "port, 127.0.0.1, 127.0.0.1, dns:127.0.0.1, 127.0.0.1",
    "port, k, b$(nodeId), dns:b0 dns:b1, k or b2",
    "automatic, k, b$(nodeId), dns:k dns:b7,",
    "automatic, k, b, dns:k dns:b7, b",
    "sniHost, k.example, b$(nodeId).example, dns:*.example,",
    "sniHost, k, b$(nodeId), dns:k dns:b7,",
    "sniHost, k.example, b$(nodeId).k.example, dns:*.example, b$(nodeId).k.example"
  })
  void shouldWarnAboutHostsThatCertificateDoesNotCover(
      String routing, String bootstrap, String brokers, String names, @Nullable String uncovered)
      throws IOException {
    var ranges = routing.equals("port") ? ", nodeIdRanges: [ { name: a, start: 0, end: 2 } ]" : "";
    var config =
        VALID_CONFIG
            .replace("portIdentifies", routing.replace("automatic", "port") + "Identifies")
            .replace(
                "\"localhost:9192\"",
                "'%s:9192', advertisedBrokerAddressPattern: '%s'%s"
                    .formatted(bootstrap, brokers, ranges));

    validateWithCertificate(
        config, TestCertificateAuthority.create("ca").issue("proxy", names.split(" ", -1)));

    if (uncovered == null) {
      assertThat(out.toString()).doesNotContain("warning");
    } else {
      assertThat(out.toString()).contains("does not cover " + uncovered + " (", "1 warning");
    }
  }

  @Test
  void shouldWarnAboutExpiredGatewayCertificate() throws IOException {
    validateWithCertificate(
        VALID_CONFIG, TestCertificateAuthority.create("ca").issueExpired("proxy"));

    assertThat(out.toString()).contains("gateways[0].tls: the certificate expired at");
  }

  private void validateWithCertificate(String config, IssuedCertificate certificate)
      throws IOException {
    certificate.writeCertificateChain(directory.resolve("a.crt"));
    certificate.writePrivateKey(directory.resolve("a.key"));
    var tls = "        tls: { key: { certificateFile: a.crt, privateKeyFile: a.key } }\n";
    assertThat(run("validate", "-c", writeConfig(config + tls))).isEqualTo(ExitStatus.SUCCESS);
  }

  private int run(String... arguments) {
    var terminal = new Terminal(new PrintWriter(out, true), new PrintWriter(err, true), false);
    return CommandLineFactory.create(terminal).execute(arguments);
  }

  private static Terminal silentTerminal() {
    var writer = new PrintWriter(new StringWriter());
    return new Terminal(writer, writer, false);
  }

  private String writeConfig(String text) throws IOException {
    return Files.writeString(directory.resolve("proxy.yaml"), text).toString();
  }

  private String writeRollConfig(String jaasConfig) throws IOException {
    var properties =
        Files.writeString(
            directory.resolve("client.properties"),
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config="
                + jaasConfig);
    return writeConfig(
        """
        platform: { command: { status: [a], restart: [b] } }
        stateDir: '%s'
        kafka:
          bootstrapServers: "127.0.0.1:1"
          propertiesFile: '%s'
        """
            .formatted(directory, properties));
  }

  private void writeJournal(String clusterId) throws IOException {
    Files.writeString(
        Files.createDirectory(directory.resolve(clusterId)).resolve("journal.jsonl"),
        JournalCodec.encode(
                new JournalEntry.Request(
                    Instant.EPOCH,
                    Optional.of(clusterId),
                    Set.of(),
                    Optional.empty(),
                    Optional.empty()))
            + "\n");
  }
}
