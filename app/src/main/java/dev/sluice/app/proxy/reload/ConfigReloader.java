package dev.sluice.app.proxy.reload;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.proxy.config.NonReloadableSections;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Rejected;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.app.proxy.reload.ReloadResult.Disposition;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.reload.ReloadReport.Outcome;
import dev.sluice.proxy.tls.FileReference;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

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

  private final List<Consumer<ReloadResult>> listeners = new CopyOnWriteArrayList<>();
  private final Object lock = new Object();
  private final ReloadHistory history = new ReloadHistory();

  /** The most recently accepted configuration, or the initial one. */
  private volatile ProxyServerConfig requestedConfig;

  private final ProtectionChecker protection;

  /** The last valid content of the file, even if it was not applied. */
  private volatile ProxyServerConfig watchedConfig;

  private volatile ConfigSource activeSource;
  private long lastNumber;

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
    this.watchedConfig = initialConfig;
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

  /**
   * Adds a listener for completed reloads, except dry runs. It runs on any thread and must not
   * block.
   */
  public void addListener(Consumer<ReloadResult> listener) {
    listeners.add(listener);
  }

  /** A submitted reload and its future result. The number is 0 for a dry run. */
  public record Submission(long number, CompletionStage<ReloadResult> result) {}

  /** Reloads the configuration file, or the command line options if there is none. */
  public Submission reloadFile(String trigger) {
    return submit(trigger, true);
  }

  /**
   * Reloads because the file or one that it refers to has changed, unless that drops protection.
   */
  public Submission reloadChangedFile(String trigger) {
    return submit(trigger, false);
  }

  /** Returns the files that the configuration file refers to. */
  public Set<Path> referencedFiles() {
    return watchedConfig.referencedFiles().keySet();
  }

  /** Returns whether a referenced file has changed since it was loaded. Blocks on file I/O. */
  public boolean isOutdated() {
    return watchedConfig.referencedFiles().entrySet().stream()
        .anyMatch(file -> !FileReference.digestOf(file.getKey()).equals(file.getValue()));
  }

  private Submission submit(String trigger, boolean explicit) {
    synchronized (lock) {
      var pending = newPendingReload(++lastNumber, trigger, configFile.source());
      history.recordStart(pending.number());
      var result = reload(pending, explicit).thenApply(pending::toResult).thenApply(this::complete);
      return new Submission(pending.number(), result);
    }
  }

  private CompletionStage<Disposition> reload(PendingReload pending, boolean explicit) {
    var loaded = configFile.load();
    if (!(loaded instanceof Accepted(var next, var warnings))) {
      return completedFuture(new Disposition.Invalid(((Rejected) loaded).issues()));
    }
    var rejection = validate(next);
    if (rejection.isPresent() && rejection.get() instanceof Disposition.RestartRequired) {
      return completedFuture(rejection.get());
    }
    var dropped = explicit ? List.<String>of() : protection.findDropped(next);
    if (!dropped.isEmpty()) {
      return completedFuture(new Disposition.ConfirmationRequired(dropped));
    }
    // Watch even if this reload fails, so that fixing a referenced file triggers a retry.
    watchedConfig = next;
    if (rejection.isPresent()) {
      return completedFuture(rejection.get());
    }
    requestedConfig = next;
    protection.onApplied(next, explicit);
    tlsReloader.reconfigure(next.management());
    LOG.atInfo()
        .addKeyValue("reload", pending.number())
        .addKeyValue("trigger", pending.trigger())
        .addKeyValue("source", pending.source())
        .log("Reloading");
    return proxy
        .reload(next.proxy().virtualClusters())
        .thenApply(report -> new Disposition.Completed(report, warnings));
  }

  /** Performs a dry run of {@link #reloadFile}. */
  public Submission planFile(String trigger) {
    var pending = newPendingReload(0, trigger, configFile.source());
    return new Submission(0, plan(configFile.load()).thenApply(pending::toResult));
  }

  /**
   * Performs a dry run as if the file had this content. A posted configuration is never applied.
   */
  public Submission planText(String trigger, String text) {
    var pending = newPendingReload(0, trigger, REQUEST_BODY);
    var loaded = configFile.loadPosted(text);
    if (loaded instanceof Accepted(var posted, _)) {
      var errors = PostedDiscoveryValidator.validate(posted, watchedConfig);
      loaded = errors.isEmpty() ? loaded : new Rejected(errors);
    }
    return new Submission(0, plan(loaded).thenApply(pending::toResult));
  }

  private CompletionStage<Disposition> plan(ProxyConfigLoader.Result loaded) {
    if (!(loaded instanceof Accepted(var next, var warnings))) {
      return completedFuture(new Disposition.Invalid(((Rejected) loaded).issues()));
    }
    var rejection = validate(next);
    return rejection.isPresent()
        ? completedFuture(rejection.get())
        : proxy
            .planReload(next.proxy().virtualClusters())
            .thenApply(report -> new Disposition.Completed(report, warnings));
  }

  private PendingReload newPendingReload(long number, String trigger, String source) {
    return new PendingReload(number, trigger, source, clock.instant(), System.nanoTime());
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

  private ReloadResult complete(ReloadResult result) {
    history.recordResult(result);
    if (result.disposition() instanceof Disposition.Completed(var report, _)
        && (result.succeeded() || report.outcome() == Outcome.PARTIALLY_APPLIED)) {
      activeSource =
          new ConfigSource(result.source(), clock.instant(), result.number(), result.succeeded());
    }
    log(result);
    for (var listener : listeners) {
      try {
        listener.accept(result);
      } catch (RuntimeException | Error e) {
        LOG.atError().setCause(e).log("Uncaught exception in reload listener");
      }
    }
    return result;
  }

  private static void log(ReloadResult result) {
    for (var issue : result.issues()) {
      (issue.severity() == Severity.ERROR ? LOG.atError() : LOG.atWarn())
          .addKeyValue("reload", result.number())
          .log("{}", issue.format(result.source()));
    }
    var level = result.disposition() instanceof Disposition.Completed ? Level.WARN : Level.ERROR;
    LOG.atLevel(result.succeeded() ? Level.INFO : level)
        .addKeyValue("reload", result.number())
        .addKeyValue("trigger", result.trigger())
        .addKeyValue("source", result.source())
        .addKeyValue("outcome", result.outcome())
        .addKeyValue("durationMs", result.duration().toMillis())
        .log("{}", result.succeeded() ? "Reload completed" : result.problem());
  }
}
