// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.snapshot.NodeChecks.HookResult;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.VerifyHook;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Runs the operator's verify hook: once before a node is changed, and then repeatedly in the
 * background once the node has passed the checks that precede the hook. Use only on the roll
 * thread.
 */
final class VerifyHookMonitor implements AutoCloseable {

  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private final VerifyHook hook;
  private final Clock clock;
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
  private final Map<Integer, Future<Known<HookResult>>> running = new HashMap<>();
  private final Map<Integer, Known<HookResult>> results = new HashMap<>();

  VerifyHookMonitor(VerifyHook hook, Clock clock) {
    this.hook = hook;
    this.clock = clock;
  }

  /** Returns the latest result, and starts the next run if one is due. */
  Observed<HookResult> poll(RollNode node, NodeHistory history) {
    Future<Known<HookResult>> run = running.get(node.id());
    if (run != null && run.isDone()) {
      running.remove(node.id());
      results.put(node.id(), run.resultNow());
    }
    Known<HookResult> result = results.get(node.id());
    boolean hasRecentResult =
        result != null && !result.observedAt().plus(INTERVAL).isBefore(clock.instant());
    if (rollWaitsForHook(history, result) && !hasRecentResult) {
      running.computeIfAbsent(node.id(), _ -> executor.submit(() -> run(node)));
    }
    return result == null ? Observed.missing("the hook has not run") : result;
  }

  private static boolean rollWaitsForHook(
      NodeHistory history, @Nullable Known<HookResult> lastResult) {
    if (history.change().pending().isPresent()) {
      // Also run it while an earlier check fails, so that the halt can list both failures.
      Progress progress = history.progress();
      return progress.hasReached(Check.CANARY)
          || (progress.failingSince().isPresent() && progress.watch().isPresent());
    }
    // A failure before the change blocks the roll until the hook passes again.
    return lastResult != null && lastResult.value().failure().isPresent();
  }

  /** Runs the hook for a node that is about to be changed, and waits for the result. */
  void runNow(RollNode node) throws InterruptedException {
    results.put(node.id(), run(node));
  }

  private Known<HookResult> run(RollNode node) throws InterruptedException {
    Instant startedAt = clock.instant();
    try {
      return new Known<>(hook.verify(node), startedAt);
    } catch (IOException e) {
      return new Known<>(HookResult.failed(ParallelProbeRunner.errorMessage(e)), startedAt);
    }
  }

  /** Kills the runs in progress, and waits until their processes are gone. */
  @Override
  public void close() {
    executor.shutdownNow();
    executor.close();
  }
}
