package dev.sluice.app.proxy.reload;

import dev.sluice.app.proxy.reload.ReloadResult.Disposition;
import dev.sluice.proxy.net.UnexpectedErrors;
import dev.sluice.proxy.reload.ClusterChange;
import dev.sluice.proxy.reload.ReloadReport.Outcome;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Reloads without an operator when the configuration file or a file that it refers to changes, and
 * repeats an attempt that fails, because the cause may pass. Does nothing while {@code
 * reload.watch} is false.
 *
 * <p>Thread-safe.
 */
public final class ConfigWatcher implements AutoCloseable {

  private static final Duration FIRST_RETRY_DELAY = Duration.ofSeconds(2);
  private static final Duration MAX_RETRY_DELAY = Duration.ofSeconds(30);

  private final ConfigReloader reloader;
  private final List<FileWatcher> watchers;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(Thread.ofVirtual().name("reload-retry").factory());
  private final Task reload;
  private final Task renewal;

  /** Creates a watcher that has not started. Blocks on file I/O. */
  public ConfigWatcher(ConfigReloader reloader, ReloadableConfigFile configFile) {
    this.reloader = reloader;
    reload =
        new Task(
            trigger -> reloader.reloadChangedFile(trigger).result().thenApply(Optional::of),
            () -> !reloader.isFileApplied());
    renewal = new Task(reloader::renew, () -> true);
    var fileWatcher =
        new FileWatcher(
            () -> configFile.path().stream().toList(),
            configFile.initialDigests(),
            () -> reload.start("configuration file change"));
    var referenceWatcher =
        new FileWatcher(
            reloader::referencedFiles, reloader.loadedDigests(), this::onReferencedFileChanged);
    // A change can be reloaded on request and reverted between two polls.
    reloader.setLoadListener(
        digests -> {
          fileWatcher.onLoaded(digests);
          referenceWatcher.rememberChange();
        });
    watchers = List.of(fileWatcher, referenceWatcher);
  }

  public void start() {
    watchers.forEach(FileWatcher::start);
  }

  private void onReferencedFileChanged() {
    var trigger = "referenced file change";
    if (reloader.isOutdated()) {
      reload.start(trigger);
    }
    renewal.start(trigger);
  }

  /**
   * An error in the file stays until the file changes, and a failed virtual cluster follows its
   * failure policy. An attempt that has closed connections is not repeated, because it would do so
   * again.
   */
  private static boolean isWorthRetrying(ReloadResult result) {
    if (!(result.disposition() instanceof Disposition.Completed(var report, _))) {
      return false;
    }
    var failures =
        report.clusters().stream()
            .filter(
                cluster ->
                    cluster.outcome() == Outcome.FAILED
                        && cluster.change().kind() != ClusterChange.Kind.RETRIED)
            .toList();
    return !failures.isEmpty() && failures.stream().allMatch(cluster -> cluster.drain().isEmpty());
  }

  @Override
  public void close() {
    watchers.forEach(FileWatcher::close);
    timer.shutdownNow();
  }

  /** A reload or a renewal, with its retries. Starting it again cancels those. */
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

    private void run(String trigger, long start, Duration retryDelay) {
      if (reloader.isWatchEnabled()) {
        UnexpectedErrors.watch(
            action
                .apply(trigger)
                .thenAccept(
                    result -> {
                      if (result.filter(ConfigWatcher::isWorthRetrying).isPresent()) {
                        var _ =
                            timer.schedule(
                                () -> retry(start, retryDelay),
                                retryDelay.toMillis(),
                                TimeUnit.MILLISECONDS);
                      }
                    }));
      }
    }

    private void retry(long start, Duration lastDelay) {
      if (start == starts.get() && stillNeeded.getAsBoolean()) {
        run("retry", start, Collections.min(List.of(lastDelay.multipliedBy(2), MAX_RETRY_DELAY)));
      }
    }
  }
}
