package dev.sluice.roller.cluster;

import dev.sluice.planner.config.ConfigKeyCatalog;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.config.CurrentConfigEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;

/** Applies per-broker and cluster-wide dynamic config updates and verifies them on a node. */
final class DynamicConfigUpdater {

  /** The resource name for cluster-wide defaults. */
  private static final String CLUSTER = "";

  private static final Duration READ_BACK_EVERY = Duration.ofMillis(200);

  private final Admin admin;
  private final int server;
  private final Duration limit;
  private final ConfigKeyCatalog keys;

  DynamicConfigUpdater(Admin admin, int server, Duration limit, ConfigKeyCatalog keys) {
    this.keys = keys;
    this.admin = admin;
    this.server = server;
    this.limit = limit;
  }

  /**
   * Applies the operations and waits for them to take effect.
   *
   * @return a message naming the keys that did not take effect in time, or empty on success
   */
  Optional<String> make(List<ConfigOperation> operations)
      throws ExecutionException, InterruptedException, TimeoutException {
    Map<ConfigResource, java.util.Collection<AlterConfigOp>> changes = new HashMap<>();
    for (ConfigOperation operation : operations) {
      changes.computeIfAbsent(resource(operation), _ -> new ArrayList<>()).add(op(operation));
    }
    var options = new AlterConfigsOptions().timeoutMs((int) limit.toMillis());
    AdminClients.get(admin.incrementalAlterConfigs(changes, options).all(), limit);
    return readBack(operations);
  }

  private Optional<String> readBack(List<ConfigOperation> operations)
      throws ExecutionException, InterruptedException, TimeoutException {
    long deadline = System.nanoTime() + limit.toNanos();
    while (true) {
      Map<String, CurrentConfigEntry> found = ConfigurationProbe.of(admin, server, limit);
      List<String> missing =
          operations.stream()
              .filter(operation -> !hasEffect(operation, found))
              .map(ConfigOperation::key)
              .toList();
      if (missing.isEmpty()) {
        return Optional.empty();
      }
      if (System.nanoTime() > deadline) {
        return Optional.of("accepted, and read back without effect: " + String.join(", ", missing));
      }
      Thread.sleep(READ_BACK_EVERY);
    }
  }

  private boolean hasEffect(ConfigOperation operation, Map<String, CurrentConfigEntry> found) {
    CurrentConfigEntry entry = found.get(operation.key());
    return switch (operation) {
      case ConfigOperation.Set(_, _, _, boolean secret) when secret ->
          entry != null && entry.source() != CurrentConfigEntry.Source.DEFAULT;
      case ConfigOperation.Set(String key, _, String value, _) ->
          entry != null && entry.value() != null && keys.same(key, value, entry.value());
      case ConfigOperation.Delete(_, ConfigUpdateMode scope) ->
          entry == null
              || entry.source()
                  != (scope == ConfigUpdateMode.PER_BROKER
                      ? CurrentConfigEntry.Source.DYNAMIC_BROKER
                      : CurrentConfigEntry.Source.DYNAMIC_CLUSTER);
    };
  }

  private ConfigResource resource(ConfigOperation operation) {
    return new ConfigResource(
        ConfigResource.Type.BROKER,
        operation.scope() == ConfigUpdateMode.PER_BROKER ? Integer.toString(server) : CLUSTER);
  }

  private static AlterConfigOp op(ConfigOperation operation) {
    return switch (operation) {
      case ConfigOperation.Set(String key, _, String value, _) ->
          new AlterConfigOp(new ConfigEntry(key, value), OpType.SET);
      case ConfigOperation.Delete(String key, _) ->
          new AlterConfigOp(new ConfigEntry(key, null), OpType.DELETE);
    };
  }
}
