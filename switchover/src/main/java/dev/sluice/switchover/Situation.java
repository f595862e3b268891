package dev.sluice.switchover;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.common.Uuid;

/**
 * Everything that decides whether a switchover may start.
 *
 * @param hiddenTopics the source's topics that would move, but that the principal cannot see
 * @param extraTopics the IDs of those with the prefix that only the target has
 * @param transactions those of the source, by transactional ID
 * @param preparation absent unless both logs are prepared
 * @param obstacles what the command has tried and cannot do, such as to reach an instance
 */
record Situation(
    String prefix,
    List<ProxyInstance.Description> instances,
    ClusterFacts source,
    ClusterFacts target,
    Set<String> hiddenTopics,
    Map<String, Uuid> extraTopics,
    Map<String, TransactionDescription> transactions,
    Optional<Preparation> preparation,
    List<String> obstacles) {

  /** Returns what the settings for copying have replaced in a topic's copy, if it is prepared. */
  Optional<TopicSettings> ownSettingsOf(String topic) {
    var copy = target.topology().topics().get(topic);
    return copy == null ? Optional.empty() : preparation.flatMap(it -> it.settingsOf(copy.id()));
  }
}
