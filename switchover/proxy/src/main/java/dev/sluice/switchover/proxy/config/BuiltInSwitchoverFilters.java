package dev.sluice.switchover.proxy.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.filter.Settings;
import dev.sluice.proxy.config.FilterConfig;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.switchover.protocol.ControlRecord;
import dev.sluice.switchover.protocol.map.ClientMap;
import dev.sluice.switchover.protocol.map.CommittedMap;
import dev.sluice.switchover.protocol.map.ProducerTable;
import dev.sluice.switchover.protocol.map.SwitchoverMap;
import dev.sluice.switchover.protocol.map.SwitchoverPlan;
import dev.sluice.switchover.proxy.filter.SwitchoverFilterFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Creates the filters of a switchover from the records of its control log, or from a map file. */
public enum BuiltInSwitchoverFilters implements SwitchoverFilters {
  INSTANCE;

  @Override
  public List<FilterConfig> forSource(String prefix, BooleanSupplier mayBeFenced) {
    return chain(prefix, filter("switchover-fence", SwitchoverFilterFactory.forFence(mayBeFenced)));
  }

  @Override
  public SwitchoverFilters.Move parse(String plan) {
    return new PlannedMove(SwitchoverPlan.parse(plan).clientMap());
  }

  /**
   * Reads the {@code targetCluster.map} file, and checks that it is for the given Kafka cluster ID
   * and topic prefix. Blocks.
   */
  public static MapFile load(FileReference file, Optional<String> clusterId, String prefix) {
    String problem;
    try (var in = Files.newInputStream(file.path())) {
      var committed = CommittedMap.parse(new String(in.readNBytes(FileReference.MAX_BYTES), UTF_8));
      var move = new PlannedMove(committed.clientMap());
      move.commit(committed.producers());
      if (!move.prefix().equals(prefix)) {
        problem = "it is for the topic prefix '" + move.prefix() + "'";
      } else if (!clusterId.orElse(move.targetClusterId()).equals(move.targetClusterId())) {
        problem = "it is for Kafka cluster " + move.targetClusterId();
      } else {
        return new MapFile(file, Optional.of(move), "");
      }
    } catch (IOException _) {
      problem = "it cannot be read";
    } catch (IllegalArgumentException _) {
      problem = "it is not a file that 'sluice switchover finish' has written, or has been changed";
    }
    return new MapFile(
        file, Optional.empty(), "Cannot use the map in %s: %s.".formatted(file.path(), problem));
  }

  /**
   * Adds the filter that protects the two logs' topics, unless the virtual cluster has a topic
   * prefix, which already keeps its clients from naming those topics.
   */
  private static List<FilterConfig> chain(String prefix, FilterConfig last) {
    var guard = SwitchoverFilterFactory.forControlTopics(ControlRecord.TOPIC_PREFIX);
    return prefix.isEmpty() ? List.of(filter("switchover-topics", guard), last) : List.of(last);
  }

  private static FilterConfig filter(String name, SwitchoverFilterFactory factory) {
    return new FilterConfig(
        name, factory, Settings.of(List.of(), Map.of()), FilterConfig.DEFAULT_TIMEOUT);
  }

  private static final class PlannedMove implements SwitchoverFilters.Move {

    private record Producers(String text, ProducerTable table) {}

    private final ClientMap clientMap;
    private final SwitchoverMap map;
    private final String id;
    private final AtomicReference<@Nullable Producers> producers = new AtomicReference<>();

    PlannedMove(ClientMap clientMap) {
      this.clientMap = clientMap;
      this.map = clientMap.map();
      this.id = clientMap.id();
    }

    @Override
    public String mapId() {
      return id;
    }

    @Override
    public String previousMapId() {
      return clientMap.previousId();
    }

    @Override
    public String sourceClusterId() {
      return map.sourceClusterId();
    }

    @Override
    public String targetClusterId() {
      return map.targetClusterId();
    }

    @Override
    public String prefix() {
      return map.prefix();
    }

    @Override
    public List<FilterConfig> filters() {
      var factory = SwitchoverFilterFactory.forMap(map, () -> committed().table());
      return chain(map.prefix(), filter("switchover", factory));
    }

    @Override
    public void commit(String text) {
      producers.compareAndSet(null, new Producers(text, ProducerTable.parse(text)));
    }

    private Producers committed() {
      return Objects.requireNonNull(producers.get(), "The move is not committed");
    }

    @Override
    public String format() {
      return new CommittedMap(clientMap, committed().text()).format();
    }
  }
}
