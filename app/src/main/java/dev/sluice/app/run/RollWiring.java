package dev.sluice.app.run;

import dev.sluice.app.configuration.RollConfiguration;
import dev.sluice.app.configuration.RollConfiguration.Compared;
import dev.sluice.app.configuration.RollConfiguration.Owner;
import dev.sluice.app.configuration.RollConfiguration.Recovery;
import dev.sluice.kubernetes.KubernetesCluster;
import dev.sluice.planner.config.DesiredConfig;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RecoveryProbe;
import dev.sluice.roller.cluster.AdminClients;
import dev.sluice.roller.cluster.ClusterObserver;
import dev.sluice.roller.cluster.ConfigKeyCatalogLoader;
import dev.sluice.roller.cluster.DesiredConfigSource;
import dev.sluice.roller.platform.CommandPlatform;
import dev.sluice.roller.platform.ProcessPlatform;
import dev.sluice.roller.recovery.HttpAgentProbe;
import dev.sluice.roller.recovery.JmxProbe;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import javax.management.remote.JMXServiceURL;

/**
 * Creates the platform, recovery probe and desired config source that a roll configuration selects.
 */
final class RollWiring {

  private final RollConfiguration configuration;
  private final String clusterId;
  private final Optional<KubernetesCluster> pods;

  RollWiring(RollConfiguration configuration, String clusterId, Optional<KubernetesCluster> pods) {
    this.configuration = configuration;
    this.clusterId = clusterId;
    this.pods = pods;
  }

  ClusterObserver.Parts parts(AdminClients kafka) throws IOException, InterruptedException {
    return switch (configuration.platform()) {
      case Owner.Processes(var folder, var shutdownLimit) -> {
        var keys = ConfigKeyCatalogLoader.load();
        var compares = configuration.compared().compares();
        var platform =
            new ProcessPlatform(
                folder,
                shutdownLimit,
                key -> compares && ConfigKeyCatalogLoader.changesWhileRunning(keys, key));
        yield parts(kafka, platform, platform.servers(), agentOf(folder), fileOf(folder));
      }
      case Owner.Commanded(var commands) ->
          parts(
              kafka,
              new CommandPlatform(commands, configuration.values()),
              configuration.servers(),
              RecoveryProbe.NONE,
              DesiredConfigSource.NONE);
      case Owner.Pods _ -> {
        var cluster = pods.orElseThrow();
        yield parts(
            kafka,
            cluster.platform(),
            cluster.servers(),
            RecoveryProbe.NONE,
            cluster.desired(configuration.compared().ignored()));
      }
    };
  }

  /**
   * Uses the platform's default probe and config source unless the configuration overrides them.
   */
  private ClusterObserver.Parts parts(
      AdminClients kafka,
      Platform platform,
      List<NodeConfig> servers,
      RecoveryProbe agent,
      DesiredConfigSource file) {
    return new ClusterObserver.Parts(
        clusterId,
        kafka,
        platform,
        recovery(agent),
        desired(file),
        servers,
        Optional.empty(),
        configuration.observationLimit());
  }

  private RecoveryProbe recovery(RecoveryProbe agent) {
    return switch (configuration.recovery()) {
      case Recovery.Agent(var address, var limit) ->
          new HttpAgentProbe(server -> URI.create(filled(address, server)), limit);
      case Recovery.Jmx(var address, var limit) ->
          new JmxProbe(server -> new JMXServiceURL(filled(address, server)), limit);
      case Recovery.OfPlatform _ -> agent;
    };
  }

  /** Reads the agent's port from the file that each local node writes next to its properties. */
  private RecoveryProbe agentOf(Path folder) {
    return new HttpAgentProbe(
        server -> {
          var file = ProcessPlatform.properties(folder, server.id()).resolveSibling("agent.port");
          try {
            return URI.create("http://127.0.0.1:" + Files.readString(file).strip());
          } catch (NoSuchFileException e) {
            throw new IOException("its agent does not listen yet", e);
          }
        },
        configuration.recovery().limit());
  }

  private DesiredConfigSource desired(DesiredConfigSource file) {
    Compared compared = configuration.compared();
    if (!compared.compares()) {
      return DesiredConfigSource.NONE;
    }
    return compared
        .file()
        .<DesiredConfigSource>map(name -> server -> read(Path.of(filled(name, server))))
        .orElse(file);
  }

  private DesiredConfigSource fileOf(Path folder) {
    return server -> read(ProcessPlatform.properties(folder, server.id()));
  }

  private Optional<DesiredConfig> read(Path file) throws IOException {
    var properties = new Properties();
    try (var reader = Files.newBufferedReader(file)) {
      properties.load(reader);
    }
    var values = new TreeMap<String, String>();
    properties.forEach((key, value) -> values.put(key.toString(), value.toString()));
    return Optional.of(new DesiredConfig(values, configuration.compared().ignored()));
  }

  private String filled(String text, NodeConfig server) throws IOException {
    var filled = text.replace("{id}", Integer.toString(server.id()));
    for (var value : configuration.values().getOrDefault(server.id(), Map.of()).entrySet()) {
      filled = filled.replace("{" + value.getKey() + "}", value.getValue());
    }
    if (pods.isPresent() && filled.contains("{")) {
      for (var place : pods.get().places(server).entrySet()) {
        filled = filled.replace("{" + place.getKey() + "}", place.getValue());
      }
    }
    return filled;
  }
}
