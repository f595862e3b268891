package dev.sluice.app.proxy.reload;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.proxy.config.NonReloadableSections;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Rejected;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.app.proxy.reload.ReloadResult.Disposition;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.reload.ReloadReport;
import dev.sluice.proxy.reload.ReloadReport.Outcome;
import dev.sluice.proxy.reload.ReloadRequest;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads and validates a new configuration and submits it to the running proxy.
 *
 * <p>Thread-safe. Files are read on the calling thread; virtual clusters are reloaded
 * asynchronously.
 */
public final class ConfigReloader {

  /** The source name of a posted configuration. */
  public static final String REQUEST_BODY = "request body";

  private static final Logger LOG = LoggerFactory.getLogger(ConfigReloader.class);

  private final Proxy proxy;
  private final ReloadableConfigFile configFile;
  private final Clock clock;
  private final ManagementTlsReloader tlsReloader;
  private final AtomicLong lastNumber = new AtomicLong();
  private final List<ReloadListener> listeners = new CopyOnWriteArrayList<>();
  private final Object lock = new Object();
  private final ReloadHistory history = new ReloadHistory();

  /** The most recently accepted configuration, or the initial one. */
  private volatile ProxyServerConfig requestedConfig;

  private final ProtectionChecker protection;

  /**
   * The configuration whose referenced files are watched: the file's, or a posted one applied
   * later.
   */
  private volatile WatchedConfig watchedConfig;

  /** The most recently accepted configuration that was not posted. */
  private volatile ProxyServerConfig ownConfig;

  private volatile ConfigSource activeSource;

  /** Creates a reloader that does not reload management TLS settings. */
  public ConfigReloader(
      Proxy proxy, ReloadableConfigFile configFile, ProxyServerConfig initialConfig, Clock clock) {
    this(proxy, configFile, initialConfig, clock, ManagementTlsReloader.NONE);
  }

  /**
   * Creates a reloader.
   *
   * @param initialConfig the configuration that the proxy is running
   * @param tlsReloader validates the management TLS settings before any change, then applies them
   */
  public ConfigReloader(
      Proxy proxy,
      ReloadableConfigFile configFile,
      ProxyServerConfig initialConfig,
      Clock clock,
      ManagementTlsReloader tlsReloader) {
    this.tlsReloader = tlsReloader;
    this.proxy = proxy;
    this.configFile = configFile;
    this.clock = clock;
    this.requestedConfig = initialConfig;
    this.protection = new ProtectionChecker(initialConfig);
    this.ownConfig = initialConfig;
    this.watchedConfig = new WatchedConfig(initialConfig, configFile.source(), configFile::load);
    this.activeSource = new ConfigSource(configFile.source(), clock.instant(), 0, true);
  }

  /** Returns whether file changes trigger a reload. */
  public boolean isWatchEnabled() {
    return requestedConfig.reload().watch();
  }

  /** Returns the origin of the active configuration. */
  public ConfigSource activeSource() {
    return activeSource;
  }

  /** Returns the most recently completed reload. */
  public Optional<ReloadResult> lastResult() {
    return history.last();
  }

  /** Returns the result, or empty if the reload is running, unknown or no longer retained. */
  public Optional<ReloadResult> result(long number) {
    return history.find(number);
  }

  /** Returns whether the reload has been requested and has not completed. */
  public boolean isInProgress(long number) {
    return history.isInProgress(number);
  }

  /** Adds a listener for completed reloads. */
  public void addListener(ReloadListener listener) {
    listeners.add(listener);
  }

  /** A submitted reload and its future result. The number is 0 for a dry run. */
  public record Submission(long number, CompletionStage<ReloadResult> result) {}

  /** Reloads the configuration file, or the command line options if there is none. */
  public Submission reloadFile(String trigger) {
    synchronized (lock) {
      var pending = startReload(trigger, configFile.source());
      return new Submission(pending.number(), reload(pending, configFile::load, true));
    }
  }

  /** Reloads the configuration file because it has changed, unless that drops protection. */
  public CompletionStage<ReloadResult> reloadChangedFile(String trigger) {
    synchronized (lock) {
      return reload(startReload(trigger, configFile.source()), configFile::load, false);
    }
  }

  /** Applies a posted configuration, which stays active until the next reload. */
  public Submission reloadText(String trigger, String text) {
    synchronized (lock) {
      var pending = startReload(trigger, REQUEST_BODY);
      return new Submission(pending.number(), reload(pending, () -> loadPosted(text), true));
    }
  }

  /** Returns the files that the watched configuration refers to. */
  public Set<Path> referencedFiles() {
    return watchedConfig.referencedFiles();
  }

  /** Returns whether a referenced file has changed since it was loaded. Blocks on file I/O. */
  public boolean isOutdated() {
    return watchedConfig.isOutdated();
  }

  /** Reloads the watched configuration from its source, either the file or the posted text. */
  public CompletionStage<ReloadResult> reloadWatchedConfig(String trigger) {
    synchronized (lock) {
      return reload(startReload(trigger, watchedConfig.source()), watchedConfig.loader(), false);
    }
  }

  /** Performs a dry run of {@link #reloadFile}. */
  public Submission planFile(String trigger) {
    return new Submission(
        0, plan(newPendingReload(0, trigger, configFile.source()), configFile.load()));
  }

  /** Performs a dry run of {@link #reloadText}. */
  public Submission planText(String trigger, String text) {
    return new Submission(0, plan(newPendingReload(0, trigger, REQUEST_BODY), loadPosted(text)));
  }

  private ProxyConfigLoader.Result loadPosted(String text) {
    var result = configFile.loadPosted(text);
    if (result instanceof Accepted(var posted, _)) {
      var errors = PostedDiscoveryValidator.validate(posted, ownConfig);
      return errors.isEmpty() ? result : new Rejected(errors);
    }
    return result;
  }

  private PendingReload startReload(String trigger, String source) {
    var pending = newPendingReload(lastNumber.incrementAndGet(), trigger, source);
    history.recordStart(pending.number());
    return pending;
  }

  private PendingReload newPendingReload(long number, String trigger, String source) {
    return new PendingReload(number, trigger, source, clock.instant(), System.nanoTime());
  }

  private CompletionStage<ReloadResult> plan(
      PendingReload pending, ProxyConfigLoader.Result loadResult) {
    return switch (loadResult) {
      case Rejected(var issues) -> reject(pending, new Disposition.Invalid(issues));
      case Accepted(var next, var warnings) -> {
        var rejection = validate(next);
        yield rejection.isEmpty()
            ? proxy
                .planReload(toRequest(next))
                .thenApply(report -> pending.toResult(new Disposition.Completed(report, warnings)))
            : reject(pending, rejection.get());
      }
    };
  }

  private CompletionStage<ReloadResult> reload(
      PendingReload pending, Supplier<ProxyConfigLoader.Result> loader, boolean explicit) {
    return switch (loader.get()) {
      case Rejected(var issues) -> reject(pending, new Disposition.Invalid(issues));
      case Accepted(var next, var warnings) -> {
        var rejection = validate(next);
        if (rejection.isPresent() && rejection.get() instanceof Disposition.RestartRequired) {
          yield reject(pending, rejection.get());
        }
        var dropped = protection.findDropped(next);
        if (!explicit && !dropped.isEmpty()) {
          yield reject(pending, new Disposition.ConfirmationRequired(dropped));
        }
        var candidate = new WatchedConfig(next, pending.source(), loader);
        if (!pending.source().equals(REQUEST_BODY)) {
          // Watch even if this reload fails, so that fixing a referenced file triggers a retry.
          watchedConfig = candidate;
          ownConfig = next;
        }
        if (rejection.isPresent()) {
          yield reject(pending, rejection.get());
        }
        requestedConfig = next;
        protection.onApplied(next, explicit);
        tlsReloader.reconfigure(next.management());
        LOG.atInfo()
            .addKeyValue("reload", pending.number())
            .addKeyValue("trigger", pending.trigger())
            .addKeyValue("source", pending.source())
            .log("Reloading");
        yield proxy
            .reload(toRequest(next))
            .thenApply(
                report -> {
                  if (isAtLeastPartlyApplied(report.outcome())) {
                    watchedConfig = candidate;
                  }
                  return complete(pending, new Disposition.Completed(report, warnings));
                });
      }
    };
  }

  /** Returns the reason to reject the whole configuration, if any. */
  private Optional<Disposition> validate(ProxyServerConfig next) {
    var changedPaths = NonReloadableSections.changedPaths(requestedConfig, next);
    if (!changedPaths.isEmpty()) {
      return Optional.of(new Disposition.RestartRequired(changedPaths));
    }
    return tlsReloader
        .validate(next.management())
        .map(error -> new ConfigIssue(Severity.ERROR, "management.tls", 1, 1, error))
        .map(error -> new Disposition.Invalid(List.of(error)));
  }

  private static ReloadRequest toRequest(ProxyServerConfig next) {
    return new ReloadRequest(next.proxy().virtualClusters(), next.reload().policy());
  }

  private CompletionStage<ReloadResult> reject(PendingReload pending, Disposition disposition) {
    return CompletableFuture.completedFuture(
        pending.isDryRun() ? pending.toResult(disposition) : complete(pending, disposition));
  }

  private ReloadResult complete(PendingReload pending, Disposition disposition) {
    var result = pending.toResult(disposition);
    history.recordResult(result);
    if (disposition instanceof Disposition.Completed(ReloadReport report, _)) {
      maybeUpdateSource(pending, report.outcome());
    }
    ReloadResultLogger.log(result);
    for (var listener : listeners) {
      try {
        listener.onReloadCompleted(result);
      } catch (RuntimeException | Error e) {
        LOG.atError().setCause(e).log("Uncaught exception in reload listener");
      }
    }
    return result;
  }

  private static boolean isAtLeastPartlyApplied(Outcome verdict) {
    return verdict == Outcome.APPLIED
        || verdict == Outcome.UNCHANGED
        || verdict == Outcome.PARTIALLY_APPLIED;
  }

  private void maybeUpdateSource(PendingReload pending, Outcome verdict) {
    boolean fullyApplied = verdict == Outcome.APPLIED || verdict == Outcome.UNCHANGED;
    if (isAtLeastPartlyApplied(verdict)) {
      activeSource =
          new ConfigSource(pending.source(), clock.instant(), pending.number(), fullyApplied);
    }
  }

  /** Returns the errors among the issues. */
  public static List<ConfigIssue> errors(List<ConfigIssue> issues) {
    return issues.stream().filter(issue -> issue.severity() == Severity.ERROR).toList();
  }
}
