// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.memory;

import io.netty.util.internal.PlatformDependent;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Divides the JVM's memory among virtual clusters.
 *
 * <p>Half of it is for their budgets: those without {@code limits.maxMemory} get equal parts of
 * what the others leave. Each {@link MemoryPurpose} also has an overflow pool, as large as its
 * share of that half, for messages that are too large for their cluster's budget. The {@link
 * SetupPool} and the {@link DecodePool} are shared too. Thread-safe.
 */
public final class MemoryManager {

  private static final Logger LOG = LoggerFactory.getLogger(MemoryManager.class);

  private final long budgetBytes;
  private final Map<MemoryPurpose, MemoryPool> overflowPools = MemoryBudget.newPools(true);
  private final Map<MemoryBudget, OptionalLong> configuredLimits = new HashMap<>();

  private final SetupPool setupPool;
  private final DecodePool decodePool;
  private final LongAdder streamedBytes = new LongAdder();
  private final long maxStreamedBytes;
  private boolean overcommitted;

  /** Creates a manager for a process that has the given number of bytes. */
  public MemoryManager(long memoryBytes) {
    this.budgetBytes = memoryBytes / 2;
    this.setupPool = new SetupPool(memoryBytes / 4);
    this.decodePool = new DecodePool(memoryBytes / 2);
    this.maxStreamedBytes = memoryBytes * 3 / 8;
    overflowPools.forEach((_, pool) -> pool.setCapacity(MemoryPurpose.shareOf(budgetBytes)));
  }

  /** Uses the lower of the heap and direct memory limits, since a message occupies both in turn. */
  public static MemoryManager forJvm() {
    return new MemoryManager(
        Math.min(Runtime.getRuntime().maxMemory(), PlatformDependent.maxDirectMemory()));
  }

  public SetupPool setupPool() {
    return setupPool;
  }

  DecodePool decodePool() {
    return decodePool;
  }

  MemoryPool overflowPool(MemoryPurpose purpose) {
    return Objects.requireNonNull(overflowPools.get(purpose));
  }

  void addStreamed(long delta) {
    streamedBytes.add(delta);
  }

  boolean isStreamingOverrun() {
    return streamedBytes.sum() > maxStreamedBytes;
  }

  /**
   * Creates the budget of a virtual cluster.
   *
   * @param maxMemory the configured size in bytes, or empty for the default
   */
  public synchronized MemoryBudget register(OptionalLong maxMemory) {
    var budget = new MemoryBudget(this);
    configuredLimits.put(budget, maxMemory);
    updateLimits();
    return budget;
  }

  /** Changes the configured size of a registered budget. Memory in use is not taken back. */
  public synchronized void reconfigure(MemoryBudget budget, OptionalLong maxMemory) {
    var previous = configuredLimits.replace(budget, maxMemory);
    if (previous != null && !previous.equals(maxMemory)) {
      updateLimits();
    }
  }

  /** Gives the budget of a removed virtual cluster to the others. */
  public synchronized void deregister(MemoryBudget budget) {
    configuredLimits.remove(budget);
    updateLimits();
  }

  private void updateLimits() {
    long configured = configuredLimits.values().stream().mapToLong(size -> size.orElse(0)).sum();
    long defaults = configuredLimits.values().stream().filter(OptionalLong::isEmpty).count();
    // Configured budgets must not leave the other clusters with nothing.
    long remaining = defaults == 0 ? 0 : Math.max(budgetBytes - configured, budgetBytes / 8);
    configuredLimits.forEach(
        (budget, size) -> budget.setLimit(size.orElseGet(() -> remaining / defaults)));

    boolean wasOvercommitted = overcommitted;
    overcommitted = configured + remaining > budgetBytes;
    if (overcommitted && !wasOvercommitted) {
      LOG.warn(
          "The memory budgets of the virtual clusters add up to {} MiB, but only {} MiB, half of the JVM's memory, is set aside for them. Lower limits.maxMemory, or raise -Xmx and -XX:MaxDirectMemorySize.",
          (configured + remaining) >> 20,
          budgetBytes >> 20);
    }
  }
}
