// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.config.YamlDocument;
import dev.sluice.app.console.DurationConverter;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.console.TokenFileOption;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.roller.config.RollConfigLoader;
import dev.sluice.proxy.runtime.config.LoginConfig;
import dev.sluice.proxy.runtime.login.ClientProperties;
import dev.sluice.proxy.runtime.login.UsersFile;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.PasswordSource;
import dev.sluice.roller.runtime.client.PropertiesFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.RandomAccessFile;
import java.io.Writer;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Tests that a file means what its author sees, whichever editor has saved it. */
class SavedFilesTest {

  private static final String JAAS =
      "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"a\" password=\"é\";";
  private static final String CLIENT = "security.protocol=SASL_SSL\nsasl.jaas.config=" + JAAS;
  private static final String ROLL =
      """
      kafka: { bootstrapServers: "kafka:9092" }
      platform: { command: { status: [é], restart: [b] } }
      """;

  @TempDir private Path dir;

  enum Saved {
    UTF_8_WITH_MARK(UTF_8),
    UTF_16_LITTLE_ENDIAN(UTF_16LE),
    UTF_16_BIG_ENDIAN(UTF_16BE);

    @SuppressWarnings("ImmutableEnumChecker")
    private final Charset charset;

    Saved(Charset charset) {
      this.charset = charset;
    }

    Path write(Path file, String text) throws IOException {
      return Files.writeString(file, "\ufeff" + text.replace("\n", "\r\n"), charset);
    }
  }

  @ParameterizedTest
  @EnumSource
  void shouldReadPropertiesInEncodingOfTheirMark(Saved saved) throws Exception {
    Path file = saved.write(dir.resolve("client.properties"), CLIENT);

    assertThat(PropertiesFile.read(file))
        .isEqualTo(Map.of("security.protocol", "SASL_SSL", "sasl.jaas.config", JAAS));
    assertThat(loginText(file)).isEqualToNormalizingNewlines(CLIENT);
    assertThatThrownBy(() -> ClientProperties.load(file, /* tls= */ false))
        .hasMessageContaining("must set security.protocol");
  }

  @Test
  void shouldReadPropertiesWithoutMarkAsKafkaDoes() throws Exception {
    for (Charset charset : List.of(UTF_8, ISO_8859_1)) {
      Path file = Files.writeString(dir.resolve("client.properties"), "# ü\n" + CLIENT, charset);
      var inKafka = Utils.propsToStringMap(Utils.loadProps(file.toString()));

      assertThat(PropertiesFile.read(file)).isEqualTo(inKafka);
      assertThat(loginText(file)).endsWith(inKafka.get("sasl.jaas.config"));
    }
  }

  @ParameterizedTest
  @EnumSource
  void shouldReadSecretsAsEditorShowsThem(Saved saved) throws Exception {
    Path secret = saved.write(dir.resolve("secret"), "sécret\n");
    String users = UsersFile.empty().format();

    assertThat(password(secret)).isEqualTo("sécret");
    assertThat(token(secret)).contains("sécret");
    assertThat(UsersFile.read(saved.write(dir.resolve("users"), users)).format()).isEqualTo(users);
  }

  @Test
  void shouldNameEncodingOfSecretThatIsNotUtf8() throws Exception {
    Path secret = Files.writeString(dir.resolve("secret"), "sécret", ISO_8859_1);

    assertThatThrownBy(() -> password(secret)).hasMessageEndingWith("is not valid UTF-8.");
    assertThatThrownBy(() -> token(secret)).hasMessageEndingWith("is not valid UTF-8.");
    assertThatThrownBy(() -> UsersFile.read(secret)).hasMessageEndingWith("is not valid UTF-8.");
  }

  @Test
  void shouldRefuseHugeFileAndNameLimit() throws Exception {
    Path file = dir.resolve("huge");
    try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
      sparse.setLength(200 << 20);
    }

    assertThatThrownBy(() -> PropertiesFile.read(file)).hasMessageContaining("limit of 4 MiB");
    assertThatThrownBy(() -> ClientProperties.load(file, false))
        .hasMessageContaining("limit of 4 MiB");
    assertThat(LoginConfig.read(List.of(), file).properties()).isEmpty();
    assertThatThrownBy(() -> password(file)).hasMessageContaining("limit of 4 MiB");
    assertThatThrownBy(() -> UsersFile.read(file)).hasMessageContaining("limit of 16 MiB");
    assertThat(rollLoader().load(file).issues().toString()).contains("limit of 4 MiB");
  }

  @ParameterizedTest
  @EnumSource
  void shouldReadYamlInEncodingOfItsMark(Saved saved) throws Exception {
    var result = rollLoader().load(saved.write(dir.resolve("roll.yaml"), ROLL));

    assertThat(result.issues()).isEmpty();
    assertThat(result).isEqualTo(rollLoader().load(ROLL, dir));
  }

  @Test
  void shouldReadManyAliasesAndMergeKeys() {
    var yaml = new StringBuilder("virtualClusters:\n");
    for (int i = 0; i < 60; i++) {
      yaml.append(
          """
          - name: cluster-%d
            targetCluster: %s
            gateways: [{ name: a, portIdentifiesNode: { bootstrapAddress: "localhost:%d" } }]
          """
              .formatted(
                  i,
                  i == 0 ? "&kafka { bootstrapServers: 'kafka:9092' }" : "{ <<: *kafka }",
                  10_000 + 100 * i));
    }
    var loader = new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());

    assertThat(loader.load(yaml.toString(), dir).issues()).isEmpty();
    var merged = YamlDocument.parseWithoutEnvironment("a: &a {x: 1, y: 1}\nb: {y: 2, <<: *a}");
    assertThat(merged.root().path("b")).hasToString("{\"y\":2,\"x\":1}");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"a: &a {<<: *a}", "b: &b {}\na: &a {<<: *b, <<: *a}", "? &a {<<: *a}\n: 1"})
  void shouldRejectMappingThatIsMergedIntoItself(String yaml) {
    assertThat(YamlDocument.parseWithoutEnvironment(yaml).issues().hasErrors()).isTrue();
  }

  @Test
  void shouldRejectDuplicateKeyNextToMergeKey() {
    var document = YamlDocument.parseWithoutEnvironment("a: &a {x: 1}\nb: {<<: *a, y: 1, y: 2}");

    assertThat(document.issues().sorted().toString()).contains("duplicate key");
  }

  @Test
  void shouldAskToQuoteNumberWhereTextIsExpected() {
    String yaml =
        """
        kafka:
          bootstrapServers: kafka:9092
          sasl:
            mechanism: PLAIN
            username: %1$strue%1$s
            password:
              password: %1$s${env:PASSWORD}%1$s
        platform: { command: { status: [a, %1$s1.50%1$s], restart: [b, "{version}"] } }
        nodes: [{ id: 1, roles: [broker], variables: { version: %1$s3.10%1$s } }]
        """;
    var unquoted = rollLoader().load(yaml.formatted(""), dir);

    assertThat(unquoted.issues())
        .hasSize(4)
        .allMatch(issue -> issue.message().endsWith("; quote it"));
    assertThat(unquoted.issues().toString()).doesNotContain("123456");
    assertThat(rollLoader().load(yaml.formatted("'"), dir).issues()).isEmpty();
    assertThat(rollLoader().load(ROLL + "verify: { soak: 10 }", dir).issues().toString())
        .contains("a duration")
        .doesNotContain("quote");
  }

  @Test
  void shouldParseDurationInOptionAsInFile() {
    assertThat(new DurationConverter().convert("500ms")).isEqualTo(Duration.ofMillis(500));
    assertThat(new DurationConverter().convert("1d")).isEqualTo(Duration.ofDays(1));
  }

  private static RollConfigLoader rollLoader() {
    var environment = Map.of("PASSWORD", "123456");
    return new RollConfigLoader(
        ConfigSchema.loadRoll(), name -> Optional.ofNullable(environment.get(name)));
  }

  private static String loginText(Path file) {
    return LoginConfig.read(List.of(), file).properties().orElseThrow().value();
  }

  private static String password(Path file) throws Exception {
    return new String(new PasswordSource.FromFile(FileReference.read(file)).read("tls"));
  }

  private static Optional<String> token(Path file) {
    var writer = new PrintWriter(Writer.nullWriter());
    return CommandLine.populateCommand(new TokenFileOption(), "--token-file=" + file)
        .tokenFor(URI.create("http://localhost"), new Terminal(writer, writer, false));
  }
}
