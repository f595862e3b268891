package dev.sluice.app.proxy.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.switchover.SwitchoverMapFile;
import dev.sluice.filters.switchover.SwitchoverFilterFactory;
import dev.sluice.proxy.config.ConfigHash;
import dev.sluice.proxy.config.FilterConfig;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.tls.FileReference;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SwitchoverConfigurationTest {

  private static final ProxyConfigLoader LOADER =
      new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());

  private static final String MAP =
      """
      {"sourceClusterId": "old", "targetClusterId": "new", "prefix": "a.", "epochShift": 10,
       "topics": {"a.t": {"sourceId": "AAAAAAAAAAAAAAAAAAAAEA", "targetId": "AAAAAAAAAAAAAAAAAAAAIA",
                          "deltas": [7]}}}""";

  private static final String PLAIN =
      """
      filterDefinitions: [ { name: tenant, type: TopicPrefix, config: { prefix: a. } } ]
      virtualClusters:
        - name: orders
          filters: [ tenant ]
          gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "localhost:9192" } } ]
          targetCluster: { bootstrapServers: "source:9092", clusterId: old }
      """;

  private static final String CONFIG =
      PLAIN
          + """
              switchover:
                map: map.json
                to:
                  bootstrapServers: "target:9092"
                  clusterId: new
                  discovery: { propertiesFile: to.properties }
                  tls: { trust: { storeFile: ca.p12, storePassword: { password: hunter2 } } }
          """;

  private final Path dir;

  SwitchoverConfigurationTest(@TempDir Path dir) throws IOException {
    this.dir = dir;
    Files.writeString(dir.resolve("map.json"), MAP);
  }

  @Test
  void shouldServeTargetWithMapAsLastFilter() {
    var moved = cluster(CONFIG).onTarget();

    assertThat(moved.bootstrapServers()).hasToString("[target:9092]");
    assertThat(moved.clusterId()).contains("new");
    assertThat(moved.filters())
        .extracting(FilterConfig::name)
        .containsExactly("tenant", "switchover");
    assertThat(moved.filters().getLast().factory())
        .isEqualTo(new SwitchoverFilterFactory(SwitchoverMapFile.parse(MAP).map()));
    assertThat(moved.source().sections().toString())
        .contains("map.json", "target:9092")
        .doesNotContain("hunter2");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          prefix: a.       | prefix: b.        | TopicPrefix is 'b.'
          [ tenant ]       | []                | TopicPrefix is ''
          clusterId: old   | clusterId: other  | clusterId is 'other'
          clusterId: new   | clusterId: other  | to.clusterId is 'other'
          map: map.json    | map: missing.json | cannot read file
          map: map.json    | map: secret       | not the JSON of a switchover map
          target:9092      | localhost:9192    | points to this proxy
          """)
  void shouldRejectInvalidSwitchover(String text, String replacement, String expected)
      throws IOException {
    Files.writeString(dir.resolve("secret"), "hunter2");
    var result = LOADER.load(CONFIG.replace(text, replacement), dir);

    assertThat(result).isNotInstanceOf(Accepted.class);
    assertThat(result.issues().toString()).contains(expected).doesNotContain("hunter2");
  }

  @Test
  void shouldWatchAndHashMap() throws IOException {
    var before = load(CONFIG);
    assertThat(before.referencedFiles())
        .containsEntry(dir.resolve("map.json"), FileReference.digestOf(dir.resolve("map.json")))
        .containsKeys(dir.resolve("to.properties"), dir.resolve("ca.p12"));
    assertThat(load(CONFIG).proxy()).isEqualTo(before.proxy());

    long hash = hash(CONFIG);
    assertThat(hash).isNotIn(hash(PLAIN), hash(CONFIG.replace("target:9092", "other:9092")));
    Files.writeString(dir.resolve("map.json"), MAP.replace("[7]", "[8]"));
    assertThat(hash(CONFIG)).isNotEqualTo(hash);
  }

  @Test
  void shouldRequireConfirmationToDropSwitchoverOrItsTls() {
    var confirmed = load(CONFIG).keys().values();

    assertThat(load(PLAIN).keys().findUnconfirmed(confirmed))
        .contains("virtualClusters[orders].switchover.map");
    assertThat(load(CONFIG.replaceFirst("tls:.*", "")).keys().findUnconfirmed(confirmed))
        .contains("virtualClusters[orders].switchover.to.tls.trust.storeFile");
  }

  @Test
  void shouldNotSendCredentialsOfTargetToPostedServers() {
    assertThat(PostedDiscoveryValidator.validate(load(CONFIG), load(CONFIG))).isEmpty();
    assertThat(
            PostedDiscoveryValidator.validate(
                load(CONFIG.replace("target:9092", "evil:9092")), load(CONFIG)))
        .hasSize(1);
  }

  private long hash(String text) {
    return ConfigHash.of(cluster(text), load(text).proxy());
  }

  private VirtualClusterConfig cluster(String text) {
    return load(text).proxy().virtualClusters().getFirst();
  }

  private ProxyServerConfig load(String text) {
    var result = LOADER.load(text, dir);
    assertThat(result).isInstanceOf(Accepted.class);
    return ((Accepted) result).config();
  }
}
