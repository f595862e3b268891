package dev.sluice.switchover.command.check;

import dev.sluice.switchover.command.client.MoveScope;
import dev.sluice.switchover.command.client.Topology;
import dev.sluice.switchover.command.compare.LogRange;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.map.ClientMap;
import dev.sluice.switchover.protocol.map.RecordJson;
import dev.sluice.switchover.protocol.map.SwitchoverPlan;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * Sorts the topics of both clusters by what a move does with them. No I/O.
 *
 * @param source all of the source's topics. Likewise, {@code target} has all of the target's.
 * @param leftovers the target's topics that an earlier move of these clients has fenced
 */
public record TopicInventory(
    MoveScope scope,
    Topology source,
    Topology target,
    Preparation preparation,
    SortedMap<String, Uuid> leftovers) {

  /**
   * Returns the fenced topics that the target's fence log names, but only if the clients' map
   * includes the move that fenced them. Otherwise the topics could belong to another deployment, or
   * to an attempt that was never committed, and must not be deleted.
   *
   * @param served the map that the clients have on the source
   */
  static SortedMap<String, Uuid> findLeftovers(
      FenceLog log, Optional<ClientMap> served, Topology target) {
    var found = findFenced(log, target);
    if (!found.isEmpty() && served.filter(map -> map.includes(parseFenced(log).map())).isEmpty()) {
      found.clear();
    }
    return found;
  }

  /** Returns the topics that the last claimed attempt has fenced and that still exist. */
  static SortedMap<String, Uuid> findFenced(FenceLog log, Topology target) {
    var found = new TreeMap<String, Uuid>();
    if (log.state() == FenceLog.State.CLAIMED || log.state() == FenceLog.State.RETURNING) {
      parseFenced(log)
          .topics()
          .forEach(
              (name, topic) -> {
                if (target.has(name, topic.id())) {
                  found.put(name, target.idOf(name));
                }
              });
    }
    return found;
  }

  /** Returns the leftovers whose logs no longer end where they were fenced. */
  static Set<String> findGrown(FenceLog log, Map<TopicPartition, LogRange> leftovers) {
    var ends = new TreeMap<String, Long>();
    leftovers.forEach((partition, range) -> ends.merge(partition.topic(), range.end(), Long::sum));
    var fenced = parseFenced(log).topics();
    ends.entrySet()
        .removeIf(
            topic -> Objects.requireNonNull(fenced.get(topic.getKey())).ends() == topic.getValue());
    return ends.keySet();
  }

  private static SwitchoverPlan.Fenced parseFenced(FenceLog log) {
    return RecordJson.parse(log.fenced(), SwitchoverPlan.Fenced.class);
  }

  /** Returns the source's topics that move. */
  Topology moving() {
    return source.only(scope::moves);
  }

  /** Returns the copies of topics that have been deleted, recreated or excluded since. */
  public SortedMap<String, Uuid> staleCopies() {
    var stale = new TreeMap<String, Uuid>();
    preparation
        .copies()
        .forEach(
            (name, copy) -> {
              if (target.has(name, copy.targetId())
                  && !(scope.moves(name) && source.has(name, copy.sourceId()))) {
                stale.put(name, target.idOf(name));
              }
            });
    return stale;
  }

  /**
   * Returns the target's topics that are named like a topic that moves, and will not be deleted.
   */
  Topology copies() {
    return remaining().only(this::moves);
  }

  /**
   * Returns the target's topics that clients could see, are not copies, and will not be deleted.
   */
  Set<String> extraTopics() {
    return remaining().only(name -> !moves(name)).topics().keySet();
  }

  private boolean moves(String topic) {
    return scope.moves(topic) && source.topics().containsKey(topic);
  }

  private Topology remaining() {
    var stale = staleCopies();
    return target.only(
        name -> scope.covers(name) && !stale.containsKey(name) && !leftovers.containsKey(name));
  }
}
