// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import static dev.sluice.app.ConfigChecksums.withChecksum;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigDigestsTest {

  private static final ProxyConfigLoader LOADER =
      new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());

  private static final String DEFINITIONS =
      """
      filterDefinitions:
        - name: rules
          type: ProduceValidation
          config:
            keyRequired: true
            maxRecordSize: 1000
        - { name: tenant-1, type: TopicPrefix, config: { prefix: one. } }
        - name: tenant-10
          type: TopicPrefix
          config:
            prefix: ten.a.
      """;

  private static final String MANAGEMENT =
      """
      management:
        readiness: any
        tls:
          key: { storeFile: api.p12 }
          trust:
            storeFile: operators.pem
        endpoints: {}
      """;

  private static final String HEAD =
      """
      virtualClusters:
        - name: orders
          gateways:
            - name: public
              portIdentifiesNode:
                bootstrapAddress: proxy.example:9192
                bindAddress: 10.0.0.12
          targetCluster:
            bootstrapServers: kafka:9092
      """;

  /** Continuations of {@link #HEAD}, so that each kind of key is the last one of some file. */
  private static final List<String> TAILS =
      List.of(
          "      clusterId: an-id\n      tls:\n        trust: { storeFile: brokers.pem }\n",
          "    filters:\n      - rules\n      - tenant-10\n    drainTimeout: 1m30s\n",
          "    reconnectWait: 1s\n    limits:\n      maxConnections: 200\n      maxFrameSize: 1048576\n",
          """
        - name: audit
          targetCluster: { bootstrapServers: "kafka:9092" }
          gateways:
            - name: public
              portIdentifiesNode:
                bootstrapAddress: proxy.example:9292
                nodeIdRanges:
                  - name: all
                    start: 0
                    end: 12
              proxyProtocol:
                mode: required
                trustedSenders:
                  - 10.0.0.0/24
              tls:
                key: { storeFile: server.p12 }
                protocols: { allowed: [ TLSv1.3 ] }
                trust:
                  storeFile: clients.pem
                  crlFile: clients.crl
          filters: [ tenant-1 ]
      """);

  static Stream<String> files() {
    return Stream.concat(
        TAILS.stream().map(tail -> DEFINITIONS + HEAD + tail),
        Stream.of(
            "defaultFilters: [ rules, tenant-10 ]\n" + HEAD + DEFINITIONS,
            DEFINITIONS + HEAD + MANAGEMENT + "defaultFilters:\n  - tenant-10\n"));
  }

  /**
   * The file is either running already, or is being written over one that has only its start. The
   * oracle compares what the proxy would run, so it does not depend on the digests.
   */
  @ParameterizedTest
  @MethodSource("files")
  @Tag("integration")
  void shouldTakeOverWithNoCutThatChangesAccess(String file) {
    var cuts =
        IntStream.rangeClosed(0, file.length())
            .mapToObj(length -> tryLoad(file.substring(0, length)))
            .flatMap(Optional::stream)
            .toList();
    int held = 0;
    for (var running : cuts) {
      for (var cut : cuts) {
        if (changes(running, cut).isEmpty()) {
          assertThat(access(cut)).isEqualTo(access(running));

          running
              .management()
              .tls()
              .ifPresent(tls -> assertThat(cut.management().tls()).contains(tls));
        } else {
          held++;
        }
      }
    }
    assertThat(held).isPositive();
  }

  /** Returns everything about the virtual clusters except how they are drained. */
  private static List<Object> access(ProxyServerConfig config) {
    return config.proxy().virtualClusters().stream()
        .<Object>map(
            it ->
                List.of(
                    it.name(),
                    it.bootstrapServers(),
                    it.gateways(),
                    it.limits(),
                    it.filters(),
                    it.upstreamTls(),
                    it.discoveryProperties(),
                    it.clusterId()))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("files")
  @Tag("integration")
  void shouldAcceptFileWithChecksumOnlyIfItIsComplete(String file) {
    var text = withChecksum(file);

    assertThat(changes(tryLoad(HEAD).orElseThrow(), tryLoad(text).orElseThrow())).isEmpty();
    assertThat(IntStream.range(0, text.length()))
        .allMatch(length -> tryLoad(text.substring(0, length)).isEmpty());
    assertThat(LOADER.load(text + "# edited\n", Path.of("")).issues().toString())
        .contains("checksum does not match");
  }

  @ParameterizedTest
  @ValueSource(strings = {"\uFEFF# sha256: ", "---\n# sha256: ", "\n# sha256: ", "# SHA256: "})
  void shouldNotIgnoreMisplacedChecksum(String start) {
    var file = DEFINITIONS + HEAD + TAILS.get(1);

    assertThat(tryLoad(file)).isPresent();
    assertThat(tryLoad(start + "0".repeat(64) + "\n" + file)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldNotLetEnvironmentChangeAnythingButSecrets(boolean checksum) {
    var file =
        (MANAGEMENT + DEFINITIONS + HEAD + TAILS.get(1))
            .replace("ten.a.", "${env:PREFIX:-other.}")
            .replace("api.p12", "api.p12, storePassword: { password: '${env:PASSWORD:-none}' }");
    var text = checksum ? withChecksum(file) : file;
    var running =
        new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.of("ten."))
            .load(text, Path.of(""));

    assertThat(changes(((Accepted) running).config(), tryLoad(text).orElseThrow()))
        .containsExactly("virtual cluster orders");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      1m30s           | 20s                          | virtual cluster orders
      readiness: any  | readiness: all               |
      '- rules'       | '- rules # A comment.'       |
      ten.a.          | ten.b.                       | virtual cluster orders
      10.0.0.12       | 10.0.0.1                     | virtual cluster orders
      operators.pem   | others.pem                   | management.tls
      """)
  void shouldNameWhatDiffers(String text, String replacement, @Nullable String keys) {
    var file = MANAGEMENT + DEFINITIONS + HEAD + TAILS.get(1);
    var running = tryLoad(file).orElseThrow();

    var next = tryLoad(file.replace(text, replacement)).orElseThrow();

    assertThat(String.join(" ", changes(running, next)))
        .isEqualTo(Objects.requireNonNullElse(keys, ""));
  }

  @Test
  void shouldNotLetChecksumVouchForLoginFile(@TempDir Path dir) throws IOException {
    var login = Files.writeString(dir.resolve("app.properties"), "client.id=first");
    var file =
        """
     virtualClusters:
       - name: orders
         targetCluster: { bootstrapServers: "kafka:9092", logins: [ { anonymous: true, propertiesFile: '%s' } ] }
         gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "localhost:9192" } } ]
     """
            .formatted(login);
    var running = tryLoad(file).orElseThrow();

    Files.writeString(login, "client.id=second");

    assertThat(changes(running, tryLoad(withChecksum(file)).orElseThrow()))
        .containsExactly("app.properties of virtual cluster orders");
  }

  private static List<String> changes(ProxyServerConfig running, ProxyServerConfig next) {
    return next.digests()
        .findChanges(
            next.proxy().virtualClusters(),
            running.digests().offer(running.proxy().virtualClusters()));
  }

  private static Optional<ProxyServerConfig> tryLoad(String text) {
    return LOADER.load(text, Path.of("")) instanceof Accepted(var config, _)
        ? Optional.of(config)
        : Optional.empty();
  }
}
