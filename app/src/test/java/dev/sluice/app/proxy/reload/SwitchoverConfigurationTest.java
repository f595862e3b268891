package dev.sluice.app.proxy.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.app.proxy.config.TlsConfigValidator;
import dev.sluice.proxy.config.ConfigHash;
import dev.sluice.proxy.config.FilterConfig;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.switchover.protocol.map.ClientMap;
import dev.sluice.switchover.protocol.map.CommittedMap;
import dev.sluice.switchover.protocol.map.ProducerTable;
import dev.sluice.switchover.protocol.map.SwitchoverMap;
import dev.sluice.switchover.protocol.map.SwitchoverPlan;
import dev.sluice.switchover.proxy.config.SwitchoverConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SwitchoverConfigurationTest {

  private static final ProxyConfigLoader LOADER =
      new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());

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
                to:
                  bootstrapServers: "target:9092"
                  clusterId: new
                  discovery: { propertiesFile: to.properties }
                  tls: { trust: { storeFile: ca.p12, storePassword: { password: hunter2 } } }
          """;

  private final Path dir;

  SwitchoverConfigurationTest(@TempDir Path dir) {
    this.dir = dir;
  }

  @Test
  void shouldServeTargetWithMapAsLastFilter() {
    var map = new SwitchoverMap("old", "new", "a.", 10, new TreeMap<>());
    var plan = new SwitchoverPlan(ClientMap.first(map), SwitchoverPlan.Fenced.NONE, Map.of());
    var cluster = cluster(CONFIG);

    var moved =
        SwitchoverConfig.onTarget(
            cluster,
            Optional.of(
                SwitchoverConfig.of(cluster)
                    .target()
                    .orElseThrow()
                    .filters()
                    .parse(plan.format())));

    assertThat(moved.bootstrapServers()).hasToString("[target:9092]");
    assertThat(moved.clusterId()).contains("new");
    assertThat(moved.filters())
        .extracting(FilterConfig::name)
        .containsExactly("tenant", "switchover");
    assertThat(moved.topicPrefix()).isEqualTo("a.");
    assertThat(moved.source().sections().toString())
        .contains("target:9092")
        .doesNotContain("hunter2");
  }

  @Test
  void shouldApplyMapFileLastAlsoDuringNextSwitchover() throws IOException {
    var text = withMap(mapFile("a."));
    var cluster = cluster(text);
    var leaving = cluster(text + CONFIG.substring(PLAIN.length()));

    assertThat(cluster).isEqualTo(cluster(text));
    assertThat(cluster.clusterId()).contains("new");
    assertThat(SwitchoverConfig.of(cluster).servedMap().orElseThrow().format())
        .isEqualTo(mapFile("a."));
    assertThat(SwitchoverConfig.onSource(leaving, () -> false).filters())
        .extracting(FilterConfig::name)
        .containsExactly("tenant", "switchover-fence", "switchover");
    assertThat(SwitchoverConfig.controlTopic(leaving))
        .isNotEqualTo(SwitchoverConfig.controlTopic(cluster(CONFIG)));
  }

  @Test
  void shouldFailOnlyVirtualClusterWhoseMapIsUnusable() throws IOException {
    var good = mapFile("a.");
    var edited = good.replace("\"epochShift\":10", "\"epochShift\":11");

    for (var content :
        List.of(edited, good.substring(0, good.length() - 1), "", "null", mapFile("b."))) {
      assertThat(TlsConfigValidator.validate(load(withMap(content))))
          .singleElement()
          .asString()
          .contains("Cannot use the map");
    }
    assertThat(
            SwitchoverConfig.of(cluster(withMap(good).replace("map: ", "clusterId: old, map: ")))
                .map()
                .orElseThrow()
                .problem())
        .contains("for Kafka cluster new");
  }

  @Test
  void shouldRejectTargetThatIsThisProxy() {
    var result = LOADER.load(CONFIG.replace("target:9092", "localhost:9192"), dir);

    assertThat(result).isNotInstanceOf(Accepted.class);
    assertThat(result.issues().toString()).contains("points to this proxy");
  }

  @Test
  void shouldWatchAndHashTarget() {
    var before = load(CONFIG);
    assertThat(before.referencedFiles())
        .containsKeys(dir.resolve("to.properties"), dir.resolve("ca.p12"));
    assertThat(load(CONFIG).proxy()).isEqualTo(before.proxy());

    long hash = hash(CONFIG);
    assertThat(hash).isNotIn(hash(PLAIN), hash(CONFIG.replace("target:9092", "other:9092")));
  }

  @Test
  void shouldNotSendCredentialsOfTargetToPostedServers() {
    assertThat(PostedCredentialsValidator.validate(load(CONFIG), load(CONFIG))).isEmpty();
    assertThat(
            PostedCredentialsValidator.validate(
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

  private String withMap(String content) throws IOException {
    Files.writeString(dir.resolve("map.json"), content);
    return PLAIN.replace("clusterId: old", "map: map.json");
  }

  private static String mapFile(String prefix) {
    var map = ClientMap.first(new SwitchoverMap("old", "new", prefix, 10, new TreeMap<>()));
    return new CommittedMap(map, ProducerTable.EMPTY.format()).format();
  }
}
