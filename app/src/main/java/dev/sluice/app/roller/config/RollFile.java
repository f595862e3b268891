// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.app.roller.config.RollConfig.AdminConfig;
import dev.sluice.app.roller.config.RollConfig.ComparisonConfig;
import dev.sluice.app.roller.config.RollConfig.PlatformConfig;
import dev.sluice.app.roller.config.RollConfig.RecoveryConfig;
import dev.sluice.app.roller.config.RollConfig.VerifyConfig;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.ConfigKey;
import dev.sluice.proxy.runtime.tls.PasswordSource;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.roller.planner.policy.RollTimeouts;
import dev.sluice.roller.planner.policy.VerifyPolicy;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.client.PropertiesFile;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.CommandPlatform;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The top level of a roll configuration file. */
record RollFile(
    ConfigNode node,
    PlatformSection platform,
    Kafka kafka,
    List<Node> nodes,
    Recovery recovery,
    Comparison configuration,
    Verify verify,
    PolicySection policy,
    @ConfigKey("policy") RollTimeouts timeouts,
    Optional<Path> stateDir) {

  /** Checks what the schema cannot express. The result is unusable if an error was reported. */
  RollConfig toConfig(Path defaultStateDir) {
    var variables = new TreeMap<Integer, Map<String, String>>();
    for (var entry : nodes) {
      if (variables.put(entry.id, entry.variables) != null) {
        entry.node.error("id", "duplicate node ID " + entry.id);
      }
    }
    var rollNodes = nodes.stream().filter(n -> !n.roles.isEmpty()).map(Node::toConfig).toList();
    var skipped = nodes.stream().filter(Node::skip).map(Node::id).collect(Collectors.toSet());
    var platformConfig = platform.toConfig();
    if (platformConfig instanceof PlatformConfig.Command(var commands, _)) {
      CommandPlatform.findSharedCommand(commands, rollNodes, variables)
          .map("commands must differ for each node, but %s; use {id} or a node variable"::formatted)
          .ifPresent(node.child("platform")::error);
    }
    return new RollConfig(
        platformConfig,
        kafka.toConfig(),
        rollNodes,
        variables,
        recovery.toConfig(),
        configuration.toConfig(),
        verify.toConfig(),
        policy.toConfig(
            timeouts,
            skipped,
            new VerifyPolicy(verify.soak(), verify.ignoredListeners(), verify.ephemeralStorage())),
        stateDir.orElse(defaultStateDir),
        Optional.empty());
  }

  record Kafka(
      ConfigNode node,
      List<Endpoint> bootstrapServers,
      Optional<List<Endpoint>> bootstrapControllers) {

    AdminConfig toConfig() {
      var brokers =
          new KafkaClientConfig(
              readableFile("propertiesFile"),
              node.child("tls").bind(TlsConfig.class),
              node.child("sasl").bind(KafkaClientConfig.Sasl.class));
      var controllerFile = readableFile("controllerPropertiesFile");
      var controllers = controllerFile.isPresent() ? KafkaClientConfig.of(controllerFile) : brokers;
      return new AdminConfig(
          join(bootstrapServers), bootstrapControllers.map(Kafka::join), brokers, controllers);
    }

    private Optional<Path> readableFile(String key) {
      var file = node.child(key).bind(Path.class);
      file.ifPresent(path -> checkProperties(node.child(key), path));
      return file;
    }

    private static String join(List<Endpoint> addresses) {
      return addresses.stream().map(Endpoint::toString).collect(Collectors.joining(","));
    }
  }

  record Node(
      ConfigNode node,
      int id,
      Set<NodeRole> roles,
      Optional<Endpoint> address,
      boolean skip,
      Map<String, String> variables) {

    RollNode toConfig() {
      return new RollNode(id, roles, address.map(value -> value.host() + ":" + value.port()));
    }
  }

  record Recovery(
      ConfigNode node,
      Optional<String> agent,
      Optional<String> jmx,
      Optional<String> username,
      Optional<PasswordSource> password,
      Optional<PasswordSource> token,
      Optional<TlsConfig> tls,
      @ConfigKey("tls.jmxRegistry") boolean registryTls,
      Duration timeout) {

    RecoveryConfig toConfig() {
      var security = new ProbeSecurityConfig(tls, username, token.or(() -> password));
      if (tls.isPresent() && agent.isPresent() && !agent.get().startsWith("https:")) {
        node.error("agent", "the address must start with https:// because tls is set");
      }
      if ((tls.isPresent() || password.isPresent()) && !node.has("agent") && !node.has("jmx")) {
        node.error("credentials and tls require agent or jmx");
      }
      if (agent.isPresent()) {
        return new RecoveryConfig.Agent(agent.get(), timeout, security);
      }
      return jmx.isPresent()
          ? new RecoveryConfig.Jmx(jmx.get(), timeout, security, registryTls)
          : new RecoveryConfig.PlatformDefault(timeout);
    }
  }

  record Comparison(Optional<Path> file, Set<String> ignored, boolean compare) {

    ComparisonConfig toConfig() {
      return new ComparisonConfig(file.map(Path::toString), new TreeSet<>(ignored), compare);
    }
  }

  record Verify(
      ConfigNode node,
      List<Path> canaries,
      Optional<String> canaryTopic,
      Duration soak,
      Optional<PlatformSection.Hook> hook,
      Set<String> ignoredListeners,
      boolean ephemeralStorage) {

    VerifyConfig toConfig() {
      canaries.forEach(file -> checkProperties(node.child("canaries"), file));
      if (canaryTopic.isPresent() && canaries.isEmpty()) {
        node.error("canaryTopic", "requires a canary; set verify.canaries or pass --canary");
      }
      return new VerifyConfig(canaries, canaryTopic, hook.map(PlatformSection.Hook::toConfig));
    }
  }

  private static void checkProperties(ConfigNode setting, Path file) {
    try {
      var _ = PropertiesFile.read(file);
    } catch (IOException e) {
      setting.error("cannot read properties file " + e.getMessage());
    }
  }
}
