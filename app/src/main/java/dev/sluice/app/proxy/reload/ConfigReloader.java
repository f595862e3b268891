package dev.sluice.app.proxy.reload;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.proxy.config.ConfigDigests;
import dev.sluice.app.proxy.config.ManagementConfig;
import dev.sluice.app.proxy.config.NonReloadableSections;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Rejected;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.app.proxy.reload.ReloadResult.Disposition;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.reload.ClusterChange;
import dev.sluice.proxy.reload.ReloadReport;
import dev.sluice.proxy.reload.ReloadReport.Outcome;
import dev.sluice.proxy.tls.FileReference;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Changes a running proxy, by two rules:
 *
 * <ol>
 *   <li>The configuration, including the files of its logins, changes only by a reload.
 *   <li>The keys, trust stores, CRLs and users files that the running configuration names are
 *       {@linkplain #renew renewed}, whatever the configuration file contains.
 * </ol>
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

  /** The last valid configuration that was submitted, whether or not it could be applied. */
  private volatile ProxyServerConfig desired;

  /** The settings of the management API, with the digests of the TLS files that it uses. */
  private volatile ManagementConfig management;

  /** Identifies the text of the running configuration, which {@link Proxy#configs} returns. */
  private volatile ConfigDigests running;

  private volatile ConfigSource activeSource;

  /** The files to watch. Replaced after each reload, because the watcher asks twice a second. */
  private volatile Set<Path> referencedFiles;

  /** The content that the configuration file had when it was last read. */
  private volatile FileVersion lastRead;

  private record FileVersion(SortedMap<Path, String> digests, long reloadNumber) {}

  private volatile BiConsumer<SortedMap<Path, String>, CompletionStage<?>> loadListener =
      (_, _) -> {};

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
    this.desired = initialConfig;
    this.management = initialConfig.management();
    this.running = initialConfig.digests();
    this.lastRead = new FileVersion(configFile.initialDigests(), 0);

    this.referencedFiles = initialConfig.referencedFiles().keySet();
    this.activeSource = new ConfigSource(configFile.source(), clock.instant(), 0, true);
  }

  /** Returns whether file changes trigger a renewal or a reload. */
  public boolean isWatchEnabled() {
    return desired.reload().watch();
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
   * Sets the listener that gets the digest of the configuration file whenever a reload reads it,
   * and the end of that reload.
   */
  void setLoadListener(BiConsumer<SortedMap<Path, String>, CompletionStage<?>> listener) {
    loadListener = listener;
  }

  /** A submitted reload and its future result. The number is 0 for a dry run. */
  public record Submission(long number, CompletionStage<ReloadResult> result) {}

  /** Reloads the configuration file, or the command line options if there is none. */
  public Submission reloadFile(String trigger) {
    return submit(trigger, () -> Optional.of(configFile.load())).orElseThrow();
  }

  /**
   * Reloads the file if it has a valid checksum. Without one, it may have lost its end and still be
   * valid.
   */
  Optional<Submission> reloadIfChecksummed(String trigger) {
    return submit(trigger, configFile::loadIfChecksummed);
  }

  private Optional<Submission> submit(
      String trigger, Supplier<Optional<ProxyConfigLoader.Result>> loader) {
    applyRevocations();
    synchronized (lock) {
      var digests = FileWatcher.digests(configFile.path().stream().toList());
      var loaded = loader.get();
      if (loaded.isEmpty()) {
        return Optional.empty();
      }
      var pending = newPendingReload(lastNumber.incrementAndGet(), trigger, configFile.source());
      history.recordStart(pending.number());
      lastRead = new FileVersion(digests, pending.number());

      var result =
          reload(pending, loaded.get())
              .thenApply(disposition -> complete(pending.toResult(disposition), false));
      loadListener.accept(digests, result);
      return Optional.of(new Submission(pending.number(), result));
    }
  }

  /** Comes before anything that can fail or wait, so that nothing delays a revocation. */
  private void applyRevocations() {
    tlsReloader.reloadCrls();
    proxy.applyRevocations().toCompletableFuture().join();
  }

  private CompletionStage<Disposition> reload(
      PendingReload pending, ProxyConfigLoader.Result loaded) {
    if (!(loaded instanceof Accepted(var next, var warnings))) {
      return completedFuture(new Disposition.Invalid(((Rejected) loaded).issues()));
    }
    var rejection = validate(next);
    if (rejection.isPresent()) {
      return completedFuture(rejection.get());
    }
    desired = next;
    // One virtual cluster may use the new files long before another has finished its drain.
    referencedFiles =
        Stream.concat(referencedFiles.stream(), next.referencedFiles().keySet().stream())
            .collect(Collectors.toSet());
    reconfigure(next.management());
    LOG.atInfo()
        .addKeyValue("reload", pending.number())
        .addKeyValue("trigger", pending.trigger())
        .addKeyValue("source", pending.source())
        .log("Reloading");
    return proxy
        .reload(next.proxy().virtualClusters())
        .thenApply(
            report -> {
              if (report.outcome() != Outcome.SUPERSEDED && report.outcome() != Outcome.ABORTED) {
                var existing =
                    proxy.configs().stream()
                        .map(VirtualClusterConfig::name)
                        .collect(Collectors.toSet());
                running = running.afterReload(next.digests(), failedChanges(report), existing);
              }
              return new Disposition.Completed(report, warnings);
            });
  }

  /** Returns the virtual clusters that differ from the file after its reload. */
  static Set<String> failedChanges(ReloadReport report) {
    return report.clusters().stream()
        .filter(cluster -> cluster.outcome() == Outcome.FAILED)
        .map(ReloadReport.ClusterReport::change)
        .filter(change -> change.kind() != ClusterChange.Kind.RETRIED)
        .map(ClusterChange::name)
        .collect(Collectors.toSet());
  }

  private void reconfigure(ManagementConfig next) {
    tlsReloader.reconfigure(next);
    management = next;
  }

  /**
   * Loads the changed files that the running configuration names, except those of its logins.
   *
   * @return the result, or empty if there was nothing to load and no error to clear
   */
  CompletionStage<Optional<ReloadResult>> renew(String trigger) {
    applyRevocations();
    var requestedAt = clock.instant();
    long startNanos = System.nanoTime();
    Optional<Disposition> managementError;
    synchronized (lock) {
      var renewed = management.withFiles(FileReference::reread);
      managementError = renewed.equals(management) ? Optional.empty() : validateTls(renewed);
      if (managementError.isEmpty()) {
        reconfigure(renewed);
      }
    }
    return proxy
        .renew(renewableDigests())
        .thenApply(
            report -> {
              if (managementError.isEmpty()
                  && report.outcome() == Outcome.UNCHANGED
                  && !history.hasRenewalFailed()) {
                return Optional.empty();
              }
              var pending =
                  new PendingReload(
                      lastNumber.incrementAndGet(),
                      trigger,
                      configFile.source(),
                      requestedAt,
                      startNanos);
              var disposition =
                  managementError.orElse(new Disposition.Completed(report, List.of()));
              return Optional.of(complete(pending.toResult(disposition), true));
            });
  }

  private Map<Path, String> renewableDigests() {
    var digests = new HashMap<>(FileWatcher.digests(referencedFiles));
    // An unapplied edit may name other brokers, and a new discovery password may be meant for
    // those.
    // The running brokers must not get that password.
    if (findEditedFile().isPresent()) {
      proxy.configs().stream()
          .flatMap(target -> target.discoveryProperties().stream())
          .forEach(file -> digests.remove(file.path()));
    }
    return digests;
  }

  /** Returns the configuration file unless the proxy runs its content. Blocks on file I/O. */
  Optional<Path> findEditedFile() {
    return configFile.path().filter(path -> !FileReference.digestOf(path).equals(running.file()));
  }

  /**
   * What is on disk, but not in use.
   *
   * @param files the files whose content differs from what the proxy runs
   * @param failures the last reload and the last renewal, if they failed and any file differs
   */
  public record Unapplied(List<Path> files, List<ReloadResult> failures) {}

  /** Compares all files with what the proxy runs. Blocks on file I/O. */
  public Unapplied findUnapplied() {
    var inUse = new HashSet<FileReference>();
    management.tls().ifPresent(tls -> inUse.addAll(tls.files()));
    for (var cluster : proxy.virtualClusters()) {
      inUse.addAll(cluster.config().loginFiles());
      // A virtual cluster that is stopped reads the other files when it starts.
      if (!(cluster.lifecycle().state() instanceof VirtualClusterState.Stopped)) {
        inUse.addAll(cluster.config().files());
      }
    }
    var changed =
        inUse.stream()
            .filter(file -> !file.reread().equals(file))
            .map(FileReference::path)
            .sorted();
    var files = Stream.concat(findEditedFile().stream(), changed).distinct().toList();
    return new Unapplied(files, files.isEmpty() ? List.of() : history.failures());
  }

  /** See {@link ConfigDigests#offer}. */
  public Map<String, String> runningDigests() {
    return running.offer(proxy.configs());
  }

  /** Returns the files that {@link #renew} loads. */
  Set<Path> referencedFiles() {
    return referencedFiles;
  }

  /** Returns the digests that the referenced files had when the configuration was loaded. */
  SortedMap<Path, String> loadedDigests() {
    return desired.referencedFiles();
  }

  /** Returns whether the last reload, not counting renewals, has failed. */
  boolean hasReloadFailed() {
    return history.hasReloadFailed();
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
      var errors = PostedCredentialsValidator.validate(posted, desired);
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
    var changedPaths = NonReloadableSections.changedPaths(desired, next);
    if (!changedPaths.isEmpty()) {
      return Optional.of(new Disposition.RestartRequired(changedPaths));
    }
    return validateTls(next.management());
  }

  private Optional<Disposition> validateTls(ManagementConfig next) {
    return tlsReloader
        .findProblem(next)
        .map(error -> new ConfigIssue(Severity.ERROR, "management.tls", 1, 1, error))
        .map(error -> new Disposition.Invalid(List.of(error)));
  }

  private ReloadResult complete(ReloadResult result, boolean renewal) {
    var files = new HashSet<Path>();
    management.tls().ifPresent(tls -> files.addAll(tls.digests().keySet()));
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
      // No reload can change this address, and the start has already warned about it.
      if (issue.severity() == Severity.WARNING && issue.path().equals("management.bindAddress")) {
        continue;
      }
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
