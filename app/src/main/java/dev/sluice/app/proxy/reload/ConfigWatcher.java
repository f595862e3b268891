package dev.sluice.app.proxy.reload;

import dev.sluice.app.proxy.reload.ReloadResult.Disposition;
import dev.sluice.proxy.net.UnexpectedErrors;
import dev.sluice.proxy.reload.ReloadReport.Outcome;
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
    // A reload may load content that no poll has seen, or finish after a newer renewal.
    reloader.setLoadListener(
        (digests, end) -> {
          fileWatcher.onLoaded(digests);
          var _ = end.thenRun(referenceWatcher::reportAgain);
        });
    watchers = List.of(fileWatcher, referenceWatcher);
  }

  public void start() {
    watchers.forEach(FileWatcher::start);
  }

  private void onConfigFileChanged() {
    var trigger = "configuration file change";
    reload.start(trigger);
    // Discovery credentials may have waited for an edit that is now undone.
    if (reloader.findEditedFile().isEmpty()) {
      renewal.start(trigger);
    }
  }

  private CompletionStage<Optional<ReloadResult>> reloadIfChecksummed(String trigger) {
    var submission = reloader.reloadIfChecksummed(trigger);
    if (submission.isPresent()) {
      return submission.get().result().thenApply(Optional::of);
    }
    reloader
        .findEditedFile()
        .ifPresent(
            file ->
                LOG.atInfo().log(
                    "{} has changed and has no valid checksum. Apply it with 'sluice reload'.",
                    file));
    return CompletableFuture.completedFuture(Optional.empty());
  }

  /**
   * A configuration can be invalid only because a file that it names is late. A virtual cluster
   * that had already failed follows its failure policy. An attempt that has closed connections is
   * not repeated, because it would do so again.
   */
  private static boolean isWorthRetrying(ReloadResult result) {
    if (!(result.disposition() instanceof Disposition.Completed(var report, _))) {
      return result.disposition() instanceof Disposition.Invalid;
    }
    return !ConfigReloader.failedChanges(report).isEmpty()
        && report.clusters().stream()
            .noneMatch(
                cluster -> cluster.outcome() == Outcome.FAILED && cluster.drain().isPresent());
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
