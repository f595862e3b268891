package dev.sluice.app.proxy.reload;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.proxy.config.ManagementConfig;
import dev.sluice.app.proxy.config.NonReloadableSections;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Rejected;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.app.proxy.reload.ReloadResult.Disposition;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.reload.ReloadReport.Outcome;
import dev.sluice.proxy.tls.FileReference;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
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
  private final AtomicLong lastNumber = new AtomicLong();
  private final ReloadHistory history = new ReloadHistory();

  /** The most recently accepted configuration, or the initial one. */
  private volatile ProxyServerConfig requestedConfig;

  /** The last confirmed content of the file, even if its management TLS settings were unusable. */
  private volatile ProxyServerConfig watchedConfig;

  /** The last configuration whose removals were applied, even if nothing else was. */
  private volatile List<VirtualClusterConfig> confirmedClients;

  private volatile ConfigSource activeSource;

  /** The files to watch. Replaced after each reload, because the watcher asks twice a second. */
  private volatile Set<Path> referencedFiles;

  /** The content that the configuration file had when it was last read. */
  private volatile FileVersion lastRead;

  private record FileVersion(SortedMap<Path, String> digests, long reloadNumber) {}

  private volatile boolean renewalFailed;
  private volatile Consumer<SortedMap<Path, String>> loadListener = _ -> {};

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
    this.lastRead = new FileVersion(configFile.initialDigests(), 0);

    this.watchedConfig = initialConfig;
    this.confirmedClients = initialConfig.proxy().virtualClusters();
    this.referencedFiles = initialConfig.referencedFiles().keySet();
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

  /**
   * Returns the number of the reload that has last read the configuration file, or 0 for the start
   * of the process. Returns empty unless the file then had this SHA-256 digest.
   */
  public OptionalLong findReloadOf(String digest) {
    var version = lastRead;
    return version.digests().containsValue(digest)
        ? OptionalLong.of(version.reloadNumber())
        : OptionalLong.empty();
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

  /**
   * Sets the listener that gets the digest of the configuration file whenever a reload reads it.
   */
  void setLoadListener(Consumer<SortedMap<Path, String>> listener) {
    loadListener = listener;
  }

  /** A submitted reload and its future result. The number is 0 for a dry run. */
  public record Submission(long number, CompletionStage<ReloadResult> result) {}

  /** Reloads the configuration file, or the command line options if there is none. */
  public Submission reloadFile(String trigger) {
    return submit(trigger, true);
  }

  /** Reloads the file without an operator, which {@link ProtectedKeys} may refuse. */
  public Submission reloadChangedFile(String trigger) {
    return submit(trigger, false);
  }

  /**
   * Returns what a process that takes over is compared with: the {@link ProtectedKeys#values} and
   * the {@link ProxyServerConfig#loginDigests}.
   */
  public Map<String, String> confirmedKeysAndLogins() {
    var config = requestedConfig;
    var values = new LinkedHashMap<>(config.keys().values());
    values.putAll(config.loginDigests());
    return values;
  }

  private Map<String, String> confirmedKeys() {
    return requestedConfig.keys().values();
  }

  /** Returns the files that the confirmed configuration or a running virtual cluster refers to. */
  Set<Path> referencedFiles() {
    return referencedFiles;
  }

  /** Returns the digests that the referenced files had when the configuration was loaded. */
  SortedMap<Path, String> loadedDigests() {
    return watchedConfig.referencedFiles();
  }

  /** Returns whether the last reload of the configuration file, if any, has succeeded. */
  boolean isFileApplied() {
    return history.isFileApplied();
  }

  /**
   * Returns whether loading the file again could change more than {@link #renew} does. Blocks on
   * file I/O.
   */
  boolean isOutdated() {
    return !isFileApplied()
        || !CredentialChanges.findChangedLogins(
                proxy.configs(), FileWatcher.digests(referencedFiles))
            .isEmpty();
  }

  /**
   * Loads changed keys, certificates, CRLs and credentials into the running configuration, whatever
   * the configuration file contains now, except for {@link CredentialChanges}.
   *
   * @return the result, or empty if there was nothing to load and no error to clear
   */
  CompletionStage<Optional<ReloadResult>> renew(String trigger) {
    applyRevocations();
    var requestedAt = clock.instant();
    long startNanos = System.nanoTime();
    Optional<Disposition> managementError;
    synchronized (lock) {
      var management = requestedConfig.management().withFiles(FileReference::reread);
      managementError = validateTls(management);
      if (managementError.isEmpty()) {
        tlsReloader.reconfigure(management);
      }
    }
    return proxy
        .renew(renewableDigests())
        .thenApply(
            report -> {
              var disposition =
                  managementError.orElse(new Disposition.Completed(report, List.of()));
              boolean news =
                  managementError.isPresent()
                      || report.outcome() != Outcome.UNCHANGED
                      || renewalFailed;
              if (!news) {
                return Optional.empty();
              }
              var result =
                  new PendingReload(
                          lastNumber.incrementAndGet(),
                          trigger,
                          configFile.source(),
                          requestedAt,
                          startNanos)
                      .toResult(disposition);
              renewalFailed = !result.succeeded();
              return Optional.of(complete(result, true));
            });
  }

  /** Returns the current digests of the files that may be loaded without confirmation. */
  private Map<Path, String> renewableDigests() {
    var digests = new HashMap<>(FileWatcher.digests(referencedFiles));
    var running = proxy.configs();
    var held = new HashSet<>(CredentialChanges.findChangedLogins(running, digests));
    if (CredentialChanges.hasChangedDiscovery(running, digests)
        && configFile.load() instanceof Accepted(var intended, _)) {
      held.addAll(
          CredentialChanges.findRedirectedDiscovery(running, intended.proxy().virtualClusters()));
    }
    digests.keySet().removeAll(held);
    return digests;
  }

  /** Comes before anything that can fail or wait, so that nothing delays a revocation. */
  private void applyRevocations() {
    tlsReloader.reloadCrls();
    proxy.applyRevocations().toCompletableFuture().join();
  }

  private Submission submit(String trigger, boolean explicit) {
    applyRevocations();
    synchronized (lock) {
      var pending = newPendingReload(lastNumber.incrementAndGet(), trigger, configFile.source());
      history.recordStart(pending.number());
      var result =
          reload(pending, explicit)
              .thenApply(disposition -> complete(pending.toResult(disposition), false));
      return new Submission(pending.number(), result);
    }
  }

  private CompletionStage<Disposition> reload(PendingReload pending, boolean explicit) {
    lastRead =
        new FileVersion(FileWatcher.digests(configFile.path().stream().toList()), pending.number());
    loadListener.accept(lastRead.digests());
    var loaded = configFile.load();
    if (!(loaded instanceof Accepted(var next, var warnings))) {
      return completedFuture(new Disposition.Invalid(((Rejected) loaded).issues()));
    }
    var rejection = validate(next);
    var unconfirmed = explicit ? List.<String>of() : findUnconfirmedKeys(next);
    if (unconfirmed.isEmpty()) {
      confirmedClients = next.proxy().virtualClusters();

      if (!explicit) {
        unconfirmed = findUnconfirmedLogins(next);
      }
    }
    if (rejection.isPresent() && rejection.get() instanceof Disposition.RestartRequired) {
      return completedFuture(rejection.get());
    }
    if (!unconfirmed.isEmpty()) {
      return completedFuture(new Disposition.ConfirmationRequired(unconfirmed));
    }
    // Watch even if this reload fails, so that fixing a referenced file triggers a retry.
    watchedConfig = next;
    if (rejection.isPresent()) {
      return completedFuture(rejection.get());
    }
    requestedConfig = next;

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

  private List<String> findUnconfirmedKeys(ProxyServerConfig next) {
    var keys = next.keys().findUnconfirmed(confirmedKeys());
    if (!keys.isEmpty() && !isRunning(next)) {
      return keys;
    }
    // A removal outlasts its failed reload, so reverting that reload is a change too.
    if (!next.keys().hasChecksum()
        && CredentialChanges.admitsMore(next.proxy().virtualClusters(), confirmedClients)) {
      return List.of("logins, which would admit a removed client again");
    }
    return List.of();
  }

  /** A login's file is confirmed only together with the configuration that it was loaded with. */
  private List<String> findUnconfirmedLogins(ProxyServerConfig next) {
    var digests = next.referencedFiles();
    var changed = CredentialChanges.findChangedLogins(proxy.configs(), digests);
    if (next.keys().values().equals(confirmedKeys()) && !(changed.isEmpty() && isRunning(next))) {
      changed =
          CredentialChanges.findChangedLogins(requestedConfig.proxy().virtualClusters(), digests);
    }
    return changed.stream().map(Path::toString).toList();
  }

  /**
   * Returns whether a file describes what runs already, for example after a failed change was
   * reverted.
   */
  private boolean isRunning(ProxyServerConfig next) {
    UnaryOperator<FileReference> anyContent = file -> new FileReference(file.path(), "");
    return next.management()
            .withFiles(anyContent)
            .equals(requestedConfig.management().withFiles(anyContent))
        && next.proxy().virtualClusters().stream()
            .map(cluster -> cluster.withFiles(anyContent))
            .collect(Collectors.toSet())
            .equals(
                proxy.configs().stream()
                    .map(cluster -> cluster.withFiles(anyContent))
                    .collect(Collectors.toSet()));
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
      var errors = PostedCredentialsValidator.validate(posted, watchedConfig);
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
    return validateTls(next.management());
  }

  private Optional<Disposition> validateTls(ManagementConfig management) {
    return tlsReloader
        .validate(management)
        .map(error -> new ConfigIssue(Severity.ERROR, "management.tls", 1, 1, error))
        .map(error -> new Disposition.Invalid(List.of(error)));
  }

  private ReloadResult complete(ReloadResult result, boolean renewal) {
    var files = new HashSet<>(watchedConfig.referencedFiles().keySet());
    requestedConfig.management().tls().ifPresent(tls -> files.addAll(tls.digests().keySet()));
    proxy.configs().forEach(cluster -> cluster.files().forEach(file -> files.add(file.path())));
    referencedFiles = files;
    history.recordResult(result, renewal);
    if (!renewal
        && result.disposition() instanceof Disposition.Completed(var report, _)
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
