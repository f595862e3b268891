package dev.sluice.app.roller;

import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.app.roller.config.RollConfig.ComparisonConfig;
import dev.sluice.app.roller.config.RollConfig.PlatformConfig;
import dev.sluice.app.roller.config.RollConfig.RecoveryConfig;
import dev.sluice.kubernetes.KubernetesRollContext;
import dev.sluice.kubernetes.KubernetesRollStore;
import dev.sluice.localcluster.LocalClusterRollPlatform;
import dev.sluice.roller.FileRollStore;
import dev.sluice.roller.LogRecoveryProbe;
import dev.sluice.roller.Placeholders;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RollLoopConfig;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.RollStore;
import dev.sluice.roller.cluster.AdminClients;
import dev.sluice.roller.cluster.ClusterObserver;
import dev.sluice.roller.cluster.ColdStart;
import dev.sluice.roller.cluster.ConfigKeyCatalogLoader;
import dev.sluice.roller.cluster.DesiredConfigSource;
import dev.sluice.roller.cluster.DiscoveredNodes;
import dev.sluice.roller.cluster.RollRunner;
import dev.sluice.roller.platform.CommandPlatform;
import dev.sluice.roller.platform.ExecPlatform;
import dev.sluice.roller.platform.ReadOnlyPlatform;
import dev.sluice.roller.recovery.HttpAgentProbe;
import dev.sluice.roller.recovery.JmxProbe;
import dev.sluice.roller.session.FileDesiredConfigSource;
import dev.sluice.roller.session.RollEnvironment;
import dev.sluice.roller.session.RollNodeResolver;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;
import javax.management.remote.JMXServiceURL;
import org.jspecify.annotations.Nullable;

/**
 * Creates the store, platform, recovery probe and desired config source that a roll configuration
 * selects.
 */
final class RollComponentsFactory implements RollEnvironment.Components {

  private final RollConfig config;
  private final String clusterId;
  private final RollNodeResolver nodeResolver;
  private final Optional<KubernetesRollContext> kubernetes;
  private @Nullable LogRecoveryProbe recoveryProbe;

  RollComponentsFactory(
      RollConfig config, String clusterId, Optional<KubernetesRollContext> kubernetes) {
    this.config = config;
    this.clusterId = clusterId;
    this.nodeResolver =
        new RollNodeResolver(new ConfiguredRollEnvironment(config).config(), clusterId);
    this.kubernetes = kubernetes;
  }

  @Override
  public RollStore createStore() {
    return kubernetes
        .<RollStore>map(cluster -> new KubernetesRollStore(cluster, clusterId))
        .orElseGet(() -> new FileRollStore(config.stateDir(), clusterId));
  }

  @Override
  public RollRunner createRunner(AdminClients adminClients)
      throws IOException, InterruptedException {
    var platformListeners = kubernetes.map(KubernetesRollContext::eventPublisher).stream().toList();
    return new RollRunner(
        () -> createContext(adminClients),
        createStore(),
        platformListeners,
        config.policy(),
        RollLoopConfig.DEFAULT);
  }

  @Override
  public ColdStart planColdStart(IntPredicate selected) throws IOException, InterruptedException {
    var timeout = config.observationTimeout();
    return switch (config.platform()) {
      case PlatformConfig.LocalProcess(var dir, var shutdownTimeout) -> {
        var platform = new LocalClusterRollPlatform(dir, shutdownTimeout, _ -> false);
        yield new ColdStart(platform, platform.listNodes(), selected, timeout);
      }
      case PlatformConfig.Command(var commands) ->
          new ColdStart(
              new CommandPlatform(
                  commands, config.variables(), config.stateDir().resolve(clusterId)),
              nodeResolver.offline(),
              selected,
              timeout);
      case PlatformConfig.Kubernetes _ -> {
        var cluster = kubernetes.orElseThrow();
        yield new ColdStart(cluster.platform(), cluster.listNodes(), selected, timeout);
      }
      case PlatformConfig.None _ -> throw new IOException("No platform is configured.");
    };
  }

  private ClusterObserver.Context createContext(AdminClients adminClients)
      throws IOException, InterruptedException {
    return switch (config.platform()) {
      case PlatformConfig.LocalProcess(var dir, var shutdownTimeout) -> {
        var catalog = ConfigKeyCatalogLoader.load();
        var comparisonEnabled = config.comparison().enabled();
        var platform =
            new LocalClusterRollPlatform(
                dir,
                shutdownTimeout,
                key ->
                    comparisonEnabled
                        && ConfigKeyCatalogLoader.isDynamicallyUpdatable(catalog, key));
        yield createContext(
            adminClients,
            platform,
            nodeResolver.compare(platform.listNodes(), adminClients),
            localAgentProbe(dir),
            localConfigSource(dir));
      }
      case PlatformConfig.Command(var commands) ->
          createContext(
              adminClients,
              new CommandPlatform(
                  commands, config.variables(), config.stateDir().resolve(clusterId)),
              nodeResolver.discover(adminClients),
              LogRecoveryProbe.NONE,
              DesiredConfigSource.NONE);
      case PlatformConfig.None _ ->
          createContext(
              adminClients,
              new ReadOnlyPlatform(),
              nodeResolver.discover(adminClients),
              LogRecoveryProbe.NONE,
              DesiredConfigSource.NONE);
      case PlatformConfig.Kubernetes _ -> {
        var cluster = kubernetes.orElseThrow();
        yield createContext(
            adminClients,
            cluster.platform(),
            nodeResolver.compare(cluster.listNodes(), adminClients),
            LogRecoveryProbe.NONE,
            cluster.desiredConfigSource(config.comparison().ignoredKeys()));
      }
    };
  }

  /**
   * Uses the platform's default probe and config source unless the configuration overrides them.
   */
  private ClusterObserver.Context createContext(
      AdminClients adminClients,
      Platform platform,
      DiscoveredNodes nodes,
      LogRecoveryProbe defaultProbe,
      DesiredConfigSource defaultSource)
      throws IOException {
    return new ClusterObserver.Context(
        clusterId,
        adminClients,
        config
            .restartCommand()
            .<Platform>map(
                command ->
                    new ExecPlatform(
                        platform,
                        command,
                        config.variables(),
                        config.stateDir().resolve(clusterId),
                        adminClients::refusesConnections))
            .orElse(platform),
        recoveryProbe(defaultProbe),
        desiredConfigSource(defaultSource),
        nodes.nodes(),
        Optional.empty(),
        config.observationTimeout(),
        nodes.unmanaged());
  }

  /** Returns the same probe each time, because it holds the last usable credentials. */
  LogRecoveryProbe recoveryProbe(LogRecoveryProbe defaultProbe) throws IOException {
    if (recoveryProbe == null) {
      recoveryProbe = createRecoveryProbe(defaultProbe);
    }
    return recoveryProbe;
  }

  private LogRecoveryProbe createRecoveryProbe(LogRecoveryProbe defaultProbe) throws IOException {
    return switch (config.recovery()) {
      case RecoveryConfig.Agent(var address, var timeout, var security) ->
          new HttpAgentProbe(
              node -> URI.create(expandVariables(address, node)),
              timeout,
              new ProbeCredentialsLoader(security));
      case RecoveryConfig.Jmx(var address, var timeout, var security, var registryTls) ->
          new JmxProbe(
              node -> new JMXServiceURL(expandVariables(address, node)),
              timeout,
              new ProbeCredentialsLoader(security),
              registryTls);
      case RecoveryConfig.PlatformDefault _ -> defaultProbe;
    };
  }

  /** Reads the agent's port from the file that each local node writes next to its properties. */
  private LogRecoveryProbe localAgentProbe(Path dir) {
    return new HttpAgentProbe(
        node -> {
          var file =
              LocalClusterRollPlatform.propertiesFile(dir, node.id()).resolveSibling("agent.port");
          try {
            return URI.create("http://127.0.0.1:" + Files.readString(file).strip());
          } catch (NoSuchFileException e) {
            throw new IOException("the recovery agent is not listening yet", e);
          }
        },
        config.recovery().timeout());
  }

  private DesiredConfigSource desiredConfigSource(DesiredConfigSource defaultSource) {
    ComparisonConfig comparison = config.comparison();
    if (!comparison.enabled()) {
      return DesiredConfigSource.NONE;
    }
    return comparison
        .file()
        .<DesiredConfigSource>map(
            name ->
                new FileDesiredConfigSource(
                    node -> Path.of(expandVariables(name, node)),
                    Optional.empty(),
                    comparison.ignoredKeys()))
        .orElse(defaultSource);
  }

  private DesiredConfigSource localConfigSource(Path dir) {
    return new FileDesiredConfigSource(
        node -> LocalClusterRollPlatform.propertiesFile(dir, node.id()),
        Optional.of(node -> LocalClusterRollPlatform.startedPropertiesFile(dir, node.id())),
        config.comparison().ignoredKeys());
  }

  private String expandVariables(String template, RollNode node) throws IOException {
    var values =
        new HashMap<>(node.variables(config.variables().getOrDefault(node.id(), Map.of())));
    if (kubernetes.isPresent() && !Placeholders.names(template).allMatch(values::containsKey)) {
      kubernetes.get().templateVariables(node).forEach(values::putIfAbsent);
    }
    return Placeholders.expand(template, node.id(), values);
  }
}
