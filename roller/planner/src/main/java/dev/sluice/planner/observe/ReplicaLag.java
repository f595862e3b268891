package dev.sluice.planner.observe;

import java.time.Duration;
import java.util.Optional;

/**
 * How far the out-of-sync replicas of a node, or else those of its followers, are behind.
 *
 * @param records the sum of the differences from the leaders' end offsets
 * @param fetched the records that these replicas have fetched since they were first sampled. It
 *     grows while they make progress, even if the lag grows too.
 * @param timeLeft empty unless the lag is shrinking
 */
public record ReplicaLag(long records, long fetched, Optional<Duration> timeLeft) {}
