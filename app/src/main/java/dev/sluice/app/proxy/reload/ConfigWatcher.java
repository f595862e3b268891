// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import dev.sluice.app.proxy.reload.ReloadResult.Disposition;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import dev.sluice.proxy.runtime.reload.ReloadReport;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads the configuration file when it changes and has a checksum, and renews the files that it
 * names when they change. Repeats an attempt that fails, because the cause may pass. Does nothing
 * while {@code reload.watch} is false.
 *
 * <p>Thread-safe.
 */
public final class ConfigWatcher implements AutoCloseable {

  private static final Duration FIRST_RETRY_DELAY = Duration.ofSeconds(2);
  private static final Duration MAX_RETRY_DELAY = Duration.ofSeconds(30);

  private static final Logger LOG = LoggerFactory.getLogger(ConfigWatcher.class);

  private final ConfigReloader reloader;
  private final List<FileWatcher> watchers;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(Thread.ofVirtual().name("reload-retry").factory());
  private final Task reload;
  private final Task renewal;

  /** Creates a watcher that has not started. Blocks on file I/O. */
  public ConfigWatcher(ConfigReloader reloader, ReloadableConfigFile configFile) {
    this.reloader = reloader;
    reload = new Task(this::reloadIfChecksummed, reloader::hasReloadFailed);
    renewal = new Task(reloader::renew, () -> true);
    var fileWatcher =
        new FileWatcher(
            () -> configFile.path().stream().toList(),
            configFile.initialDigests(),
            this::onConfigFileChanged);
    var referenceWatcher =
        new FileWatcher(
            reloader::referencedFiles,
            reloader.loadedDigests(),
            () -> renewal.start("referenced file change"));
    reloader.setLoadListener(
        (digests, reloadEnded) -> {
          // The reload may have read content that no poll has seen.
          fileWatcher.onLoaded(digests);
          // A slow reload may install a certificate that has been replaced on disk meanwhile, so
          // check the files again when the reload ends.
          var _ = reloadEnded.thenRun(referenceWatcher::reportAgain);
        });
    watchers = List.of(fileWatcher, referenceWatcher);
  }

  public void start() {
    watchers.forEach(FileWatcher::start);
  }

  private void onConfigFileChanged() {
    var trigger = "configuration file change";
    reload.start(trigger);
    // Discovery credentials are not renewed while the file has an unapplied edit. If this change
    // has undone the edit, they can be renewed now.
    if (reloader.findEditedFile().isEmpty()) {
      renewal.start(trigger);
    }
  }

  private CompletionStage<Optional<ReloadResult>> reloadIfChecksummed(String trigger) {
    var submission = reloader.reloadIfChecksummed(trigger);
    if (submission.isPresent()) {
      return submission.get().result().thenApply(Optional::of);
    }
    var edited = reloader.findEditedFile();
    if (edited.isPresent()) {
      LOG.atInfo().log(
          "{} has changed and has no valid checksum. Apply it with 'sluice reload'.", edited.get());
    }
    return CompletableFuture.completedFuture(Optional.empty());
  }

  private static boolean isWorthRetrying(ReloadResult result) {
    return switch (result.disposition()) {
      // The configuration may name a file that has not been delivered yet.
      case Disposition.Invalid _ -> true;
      case Disposition.RestartRequired _ -> false;
      case Disposition.Completed(var report, _) -> isWorthRetrying(report);
    };
  }

  private static boolean isWorthRetrying(ReloadReport report) {
    for (var cluster : report.clusters()) {
      if (cluster.outcome() == Outcome.FAILED && cluster.drain().isPresent()) {
        return false; // The failed attempt closed connections, and each retry would do so again.
      }
    }
    // An unchanged virtual cluster that has failed is left to its failure policy.
    return !ConfigReloader.failedChanges(report).isEmpty();
  }

  @Override
  public void close() {
    watchers.forEach(FileWatcher::close);
    timer.shutdownNow();
  }

  /** A reload or a renewal that is retried with backoff. A new start cancels pending retries. */
  private final class Task {

    private final Function<String, CompletionStage<Optional<ReloadResult>>> action;
    private final BooleanSupplier stillNeeded;
    private final AtomicLong starts = new AtomicLong();

    Task(
        Function<String, CompletionStage<Optional<ReloadResult>>> action,
        BooleanSupplier stillNeeded) {
      this.action = action;
      this.stillNeeded = stillNeeded;
    }

    void start(String trigger) {
      run(trigger, starts.incrementAndGet(), FIRST_RETRY_DELAY);
    }

    private void run(String trigger, long startNumber, Duration retryDelay) {
      if (!reloader.isWatchEnabled()) {
        return;
      }
      var attempt = action.apply(trigger);
      UnexpectedErrors.watch(
          attempt.thenAccept(result -> maybeScheduleRetry(result, startNumber, retryDelay)));
    }

    private void maybeScheduleRetry(
        Optional<ReloadResult> result, long startNumber, Duration delay) {
      if (result.isPresent() && isWorthRetrying(result.get())) {
        Runnable retry = () -> retry(startNumber, delay);
        var _ = timer.schedule(retry, delay.toMillis(), TimeUnit.MILLISECONDS);
      }
    }

    private void retry(long startNumber, Duration lastDelay) {
      boolean superseded = startNumber != starts.get();
      if (superseded || !stillNeeded.getAsBoolean()) {
        return;
      }
      var nextDelay = Collections.min(List.of(lastDelay.multipliedBy(2), MAX_RETRY_DELAY));
      run("retry", startNumber, nextDelay);
    }
  }
}
