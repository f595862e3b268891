package dev.sluice.app.roller.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.app.roller.config.KafkaClientConfig.Keys;
import dev.sluice.app.roller.config.RollConfig.AdminConfig;
import dev.sluice.app.roller.config.RollConfig.ComparisonConfig;
import dev.sluice.app.roller.config.RollConfig.PlatformConfig;
import dev.sluice.app.roller.config.RollConfig.RecoveryConfig;
import dev.sluice.planner.model.MaintenanceStep;
import dev.sluice.planner.snapshot.NodeRole;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.platform.CommandPlatform;
import dev.sluice.roller.platform.CommandPlatform.Commands;
import dev.sluice.roller.platform.CommandTemplate;
import dev.sluice.roller.platform.StepCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/** Parses the root of a roll configuration. */
final class RollConfigParser {

  private static final Duration DEFAULT_SHUTDOWN_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration DEFAULT_STATUS_TIMEOUT = Duration.ofSeconds(8);
  private static final Duration DEFAULT_PROBE_TIMEOUT = Duration.ofSeconds(3);

  private final ConfigTreeNode root;
  private final Path directory;
  private final Function<String, Optional<String>> environment;

  RollConfigParser(
      ConfigTreeNode root, Path directory, Function<String, Optional<String>> environment) {
    this.root = root;
    this.directory = directory;
    this.environment = environment;
  }

  /** Returns the configuration, or empty if an error was reported for a required value. */
  Optional<RollConfig> parse() {
    var variables = new TreeMap<Integer, Map<String, String>>();
    var skippedNodeIds = new TreeSet<Integer>();
    var nodes = parseNodes(variables, skippedNodeIds);
    var platform = parsePlatform();
    var kafka = parseKafka();
    var policy = new RollPolicyConfigParser(root.child("policy")).parse(skippedNodeIds);
    if (platform.isEmpty() || kafka.isEmpty()) {
      return Optional.empty();
    }

    if (platform.get() instanceof PlatformConfig.Command(var commands)) {
      CommandPlatform.findSharedCommand(commands, nodes, variables)
          .ifPresent(
              reason ->
                  root.error(
                      "platform",
                      "commands must differ for each node, but "
                          + reason
                          + "; use {id} or a node variable"));
    }

    return Optional.of(
        new RollConfig(
            platform.get(),
            kafka.get(),
            nodes,
            variables,
            parseRecovery(),
            parseComparison(),
            policy,
            root.getPath("stateDir", directory).orElseGet(this::defaultStateDir),
            Optional.empty()));
  }

  private Path defaultStateDir() {
    var base =
        environment
            .apply("XDG_STATE_HOME")
            .filter(home -> home.startsWith("/"))
            .map(Path::of)
            .orElseGet(() -> Path.of(System.getProperty("user.home"), ".local", "state"));
    return base.resolve("sluice").resolve("rolls");
  }

  private Optional<PlatformConfig> parsePlatform() {
    if (!root.has("platform")) {
      return Optional.of(new PlatformConfig.None());
    }
    var platform = root.child("platform");

    if (platform.has("kubernetes")) {
      return new KubernetesConfigParser(platform.child("kubernetes"))
          .parse()
          .map(PlatformConfig.Kubernetes::new);
    }
    var command = platform.child("command");
    if (command.has("stop") != command.has("start")) {
      command.error(command.has("stop") ? "stop" : "start", "set both stop and start");
    }
    var start = parseTemplate(command, command.has("start") ? "start" : "restart");
    var status = parseTemplate(command, "status");
    if (start.isEmpty() || status.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new PlatformConfig.Command(
            new Commands(
                parseTemplate(command, "stop"),
                start.get(),
                status.get(),
                parseTemplate(command, "revision"),
                parseTemplate(command, "log"),
                command.getDuration("statusTimeout").orElse(DEFAULT_STATUS_TIMEOUT),
                command.getDuration("restartTimeout").orElse(DEFAULT_SHUTDOWN_TIMEOUT),
                parseHooks(command))));
  }

  private static Map<MaintenanceStep, StepCommand> parseHooks(ConfigTreeNode command) {
    var section = command.child("hooks");
    if (section.has("whileStopped") && !command.has("stop")) {
      section.error("whileStopped", "requires stop and start commands instead of restart");
    }
    var hooks = new TreeMap<MaintenanceStep, StepCommand>();
    parseHook(section.child("beforeStop"))
        .ifPresent(hook -> hooks.put(MaintenanceStep.BEFORE_STOP, hook));
    parseHook(section.child("whileStopped"))
        .ifPresent(hook -> hooks.put(MaintenanceStep.WHILE_STOPPED, hook));
    parseHook(section.child("afterReady"))
        .ifPresent(hook -> hooks.put(MaintenanceStep.AFTER_READY, hook));
    return hooks;
  }

  private static Optional<StepCommand> parseHook(ConfigTreeNode hook) {
    var timeout = hook.getDuration("timeout").orElse(StepCommand.DEFAULT_HOOK_TIMEOUT);
    return parseTemplate(hook, "command").map(template -> new StepCommand(template, timeout));
  }

  private static Optional<CommandTemplate> parseTemplate(ConfigTreeNode command, String key) {
    var words = command.getStringList(key).filter(list -> !list.isEmpty());
    if (words.isPresent() && words.get().getFirst().isBlank()) {
      command.error(key, "must start with the name of a program");
      return Optional.empty();
    }
    return words.map(CommandTemplate::new);
  }

  private Optional<AdminConfig> parseKafka() {
    var kafka = root.child("kafka");
    var brokers = KafkaClientConfig.parse(kafka, Keys.BROKERS, directory);
    var controllers =
        Keys.CONTROLLERS.anySetIn(kafka)
            ? KafkaClientConfig.parse(kafka, Keys.CONTROLLERS, directory)
            : brokers;
    var bootstrapControllers = parseAddresses(kafka, "bootstrapControllers");
    return parseAddresses(kafka, "bootstrapServers")
        .map(servers -> new AdminConfig(servers, bootstrapControllers, brokers, controllers));
  }

  private static Optional<String> parseAddresses(ConfigTreeNode kafka, String key) {
    var addresses = kafka.getBootstrapServers(key).stream().map(Object::toString).toList();
    return addresses.isEmpty() ? Optional.empty() : Optional.of(String.join(",", addresses));
  }

  private List<RollNode> parseNodes(
      SortedMap<Integer, Map<String, String>> variables, Set<Integer> skippedNodeIds) {
    var nodes = new ArrayList<RollNode>();
    for (var node : root.children("nodes")) {
      var id = node.getInt("id");
      if (id.isEmpty()) {
        continue;
      }
      if (variables.put(id.get(), node.getStringMap("variables")) != null) {
        node.error("id", "duplicate node ID " + id.get());
      }
      if (node.has("address") && !node.has("roles")) {
        node.error("address", "requires 'roles', which determine the listener that it refers to");
      }
      if (node.getBoolean("skip").orElse(false)) {
        skippedNodeIds.add(id.get());
      }
      node.getStringList("roles")
          .map(RollConfigParser::parseRoles)
          .filter(roles -> !roles.isEmpty())
          .ifPresent(
              roles ->
                  nodes.add(
                      new RollNode(
                          id.get(),
                          roles,
                          node.getEndpoint("address")
                              .map(address -> address.host() + ":" + address.port()))));
    }
    return nodes;
  }

  static Set<NodeRole> parseRoles(List<String> names) {
    var roles = new HashSet<NodeRole>();
    for (var role : NodeRole.values()) {
      if (names.contains(role.name().toLowerCase(Locale.ROOT))) {
        roles.add(role);
      }
    }
    return roles;
  }

  private RecoveryConfig parseRecovery() {
    var recovery = root.child("recovery");
    var timeout = recovery.getDuration("timeout").orElse(DEFAULT_PROBE_TIMEOUT);
    var security = ProbeSecurityConfig.parse(recovery, directory);
    boolean registryTls = recovery.child("tls").getBoolean("jmxRegistry").orElse(false);
    return recovery
        .getString("agent")
        .<RecoveryConfig>map(address -> new RecoveryConfig.Agent(address, timeout, security))
        .or(
            () ->
                recovery
                    .getString("jmx")
                    .map(
                        address -> new RecoveryConfig.Jmx(address, timeout, security, registryTls)))
        .orElseGet(() -> new RecoveryConfig.PlatformDefault(timeout));
  }

  private ComparisonConfig parseComparison() {
    var section = root.child("configuration");
    var ignored = new TreeSet<String>();
    section.getStringList("ignored").ifPresent(ignored::addAll);
    return new ComparisonConfig(
        section.getPath("file", directory).map(Path::toString),
        ignored,
        section.getBoolean("compare").orElse(true));
  }
}
