package dev.sluice.switchover;

import dev.sluice.lifecycle.switchover.Markers.Attempt;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.TransactionDescription;

/**
 * Everything that decides whether a switchover may start.
 *
 * @param hiddenTopics the source's topics that would move, but that the principal cannot see
 * @param extraTopics those with the prefix that only the target has
 * @param transactions those of the source, by transactional ID
 * @param attempt from the markers
 * @param obstacles what the command has tried and cannot do, such as to reach an instance
 */
record Situation(
    Instant now,
    String prefix,
    List<ProxyInstance.Description> instances,
    ClusterFacts source,
    ClusterFacts target,
    Set<String> hiddenTopics,
    Set<String> extraTopics,
    Map<String, TransactionDescription> transactions,
    Attempt attempt,
    List<String> obstacles) {}
