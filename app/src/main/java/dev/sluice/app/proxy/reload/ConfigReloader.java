// SPDX-License-Identifier: Apache-2.0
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
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.reload.ClusterChange;
import dev.sluice.proxy.runtime.reload.ReloadReport;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import dev.sluice.proxy.runtime.tls.FileReference;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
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

  /**
   * The digest of the configuration file at its latest read, and the number of the reload that read
   * it.
   */
  private volatile FileVersion lastRead;

  private record FileVersion(SortedMap<Path, String> digests, long reloadNumber) {}

  private volatile BiConsumer<SortedMap<Path, String>, CompletionStage<?>> loadListener =
      (_, _) -> {};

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

  /**
   * Returns whether the text is the digest of the file at its last read, which proves knowing it.
   */
  public boolean isDigestOfFile(String text) {
    return text.matches("[0-9a-f]{64}") && findReloadOf(text).isPresent();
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
   * Sets a listener that is called whenever a reload has read the configuration file. It receives
   * the file's digest, and a stage that completes when the reload ends.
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
   * Reloads the file if it has a valid checksum, and otherwise returns empty. A half-written file
   * can be a valid configuration, so only the checksum shows that the file is complete.
   */
  Optional<Submission> reloadIfChecksummed(String trigger) {
    return submit(trigger, configFile::loadIfChecksummed);
  }

  /** Numbers and starts a reload, unless the loader returns no configuration. */
  private Optional<Submission> submit(
      String trigger, Supplier<Optional<ProxyConfigLoader.Result>> loader) {
    applyRevocations();
    synchronized (lock) {
      // The digest is taken before loading, so that the watcher detects an edit in between.
      var digests = FileWatcher.digests(configFile.path().stream().toList());
      var loaded = loader.get();
      if (loaded.isEmpty()) {
        return Optional.empty();
      }
      var pending = newPendingReload(lastNumber.incrementAndGet(), trigger, configFile.source());
      history.recordStart(pending.number());
      lastRead = new FileVersion(digests, pending.number());

      var outcome = reload(pending, loaded.get());
      var result = outcome.thenApply(disposition -> completeReload(pending.toResult(disposition)));
      loadListener.accept(digests, result);
      return Optional.of(new Submission(pending.number(), result));
    }
  }

  /**
   * Applies newer CRLs and users files. Call this before anything that can fail or wait, so that a
   * broken configuration cannot keep a revoked client connected.
   */
  private void applyRevocations() {
    tlsReloader.reloadCrls();
    proxy.applyRevocations().toCompletableFuture().join();
  }

  private CompletionStage<Disposition> reload(
      PendingReload pending, ProxyConfigLoader.Result loaded) {
    if (!(loaded instanceof Accepted(var next, var warnings))) {
      return completedFuture(new Disposition.Invalid(((Rejected) loaded).issues()));
    }
    var rejection = findRejection(next);
    if (rejection.isPresent()) {
      return completedFuture(rejection.get());
    }
    desired = next;
    // Watch both the old and the new files until the reload ends. One virtual cluster may use the
    // new files long before another has finished its drain.
    var oldAndNewFiles = new HashSet<>(referencedFiles);
    oldAndNewFiles.addAll(next.referencedFiles().keySet());
    referencedFiles = oldAndNewFiles;
    reconfigureManagement(next.management());
    LOG.atInfo()
        .addKeyValue("reload", pending.number())
        .addKeyValue("trigger", pending.trigger())
        .addKeyValue("source", pending.source())
        .log("Reloading");
    var reloaded = proxy.reload(next.proxy().virtualClusters());
    return reloaded.thenApply(
        report -> {
          updateRunningDigests(next, report);
          return new Disposition.Completed(report, warnings);
        });
  }

  /** Records which parts of the requested configuration the proxy runs after a reload. */
  private void updateRunningDigests(ProxyServerConfig requested, ReloadReport report) {
    if (report.outcome() == Outcome.SUPERSEDED || report.outcome() == Outcome.ABORTED) {
      return;
    }
    var existingNames =
        proxy.configs().stream().map(VirtualClusterConfig::name).collect(Collectors.toSet());
    running = running.afterReload(requested.digests(), failedChanges(report), existingNames);
  }

  /** Returns the names of the virtual clusters that still differ from the file after its reload. */
  static Set<String> failedChanges(ReloadReport report) {
    var names = new HashSet<String>();
    for (var cluster : report.clusters()) {
      // A virtual cluster that was only retried has the file's configuration, even if it failed.
      boolean onlyRetried = cluster.change().kind() == ClusterChange.Kind.RETRIED;
      if (cluster.outcome() == Outcome.FAILED && !onlyRetried) {
        names.add(cluster.change().name());
      }
    }
    return names;
  }

  private void reconfigureManagement(ManagementConfig next) {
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
    // The renewal gets its number at the end, and only if it has something to report.
    var pending = newPendingReload(0, trigger, configFile.source());
    var managementError = renewManagementTlsOrFindError();
    var renewed = proxy.renew(renewableDigests());
    return renewed.thenApply(report -> completeRenewal(pending, managementError, report));
  }

  private Optional<Disposition> renewManagementTlsOrFindError() {
    synchronized (lock) {
      var renewed = management.withFiles(FileReference::reread);
      if (!renewed.equals(management)) {
        var error = findManagementTlsError(renewed);
        if (error.isPresent()) {
          return error;
        }
      }
      reconfigureManagement(renewed);
      return Optional.empty();
    }
  }

  private Optional<ReloadResult> completeRenewal(
      PendingReload pending, Optional<Disposition> managementError, ReloadReport report) {
    boolean nothingHappened = managementError.isEmpty() && report.outcome() == Outcome.UNCHANGED;
    // A renewal of TLS and credential files that changes nothing is normally not recorded. After a
    // failed renewal it is, so that the status stops reporting the failure.
    if (nothingHappened && !history.hasRenewalFailed()) {
      return Optional.empty();
    }
    var disposition = managementError.orElse(new Disposition.Completed(report, List.of()));
    var result = pending.withNumber(lastNumber.incrementAndGet()).toResult(disposition);
    referencedFiles = filesInUse();
    history.recordResult(result, /* renewal= */ true);
    publish(result);
    return Optional.of(result);
  }

  /** Returns the current digests of the files that a renewal may load. Blocks on file I/O. */
  private Map<Path, String> renewableDigests() {
    var digests = new HashMap<>(FileWatcher.digests(referencedFiles));
    // An edit that is not applied yet may name other brokers. A new discovery password may be meant
    // for those brokers, so it must not be sent to the current ones.
    if (findEditedFile().isPresent()) {
      for (var cluster : proxy.configs()) {
        cluster.discoveryProperties().ifPresent(file -> digests.remove(file.path()));
      }
    }
    return digests;
  }

  /** Returns the configuration file if it differs from what the proxy runs. Blocks on file I/O. */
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
      // A stopped virtual cluster reads its keys and certificates when it starts, so edits to them
      // do not count as unapplied.
      if (!(cluster.lifecycle().state() instanceof VirtualClusterState.Stopped)) {
        inUse.addAll(cluster.config().files());
      }
    }
    var changed = new TreeSet<Path>();
    for (var file : inUse) {
      if (!file.reread().equals(file)) {
        changed.add(file.path());
      }
    }
    var files = new LinkedHashSet<Path>();
    findEditedFile().ifPresent(files::add);
    files.addAll(changed);
    return new Unapplied(List.copyOf(files), files.isEmpty() ? List.of() : history.failures());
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
      if (!errors.isEmpty()) {
        loaded = new Rejected(errors);
      }
    }
    return new Submission(0, plan(loaded).thenApply(pending::toResult));
  }

  private CompletionStage<Disposition> plan(ProxyConfigLoader.Result loaded) {
    if (!(loaded instanceof Accepted(var next, var warnings))) {
      return completedFuture(new Disposition.Invalid(((Rejected) loaded).issues()));
    }
    var rejection = findRejection(next);
    if (rejection.isPresent()) {
      return completedFuture(rejection.get());
    }
    var planned = proxy.planReload(next.proxy().virtualClusters());
    return planned.thenApply(report -> new Disposition.Completed(report, warnings));
  }

  private PendingReload newPendingReload(long number, String trigger, String source) {
    return new PendingReload(number, trigger, source, clock.instant(), System.nanoTime());
  }

  /** Returns the reason to reject the whole configuration, if any. */
  private Optional<Disposition> findRejection(ProxyServerConfig next) {
    var changedPaths = NonReloadableSections.changedPaths(desired, next);
    if (!changedPaths.isEmpty()) {
      return Optional.of(new Disposition.RestartRequired(changedPaths));
    }
    return findManagementTlsError(next.management());
  }

  private Optional<Disposition> findManagementTlsError(ManagementConfig next) {
    var problem = tlsReloader.findProblem(next);
    if (problem.isEmpty()) {
      return Optional.empty();
    }
    var issue = new ConfigIssue(Severity.ERROR, "management.tls", 1, 1, problem.get());
    return Optional.of(new Disposition.Invalid(List.of(issue)));
  }

  private ReloadResult completeReload(ReloadResult result) {
    referencedFiles = filesInUse();
    history.recordResult(result, /* renewal= */ false);
    boolean partiallyApplied =
        result.disposition() instanceof Disposition.Completed(var report, _)
            && report.outcome() == Outcome.PARTIALLY_APPLIED;
    if (result.succeeded() || partiallyApplied) {
      activeSource =
          new ConfigSource(result.source(), clock.instant(), result.number(), result.succeeded());
    }
    publish(result);
    return result;
  }

  /** Returns the renewable files of the management API and of all virtual clusters. */
  private Set<Path> filesInUse() {
    var files = new HashSet<Path>();
    management.tls().ifPresent(tls -> files.addAll(tls.digests().keySet()));
    for (var cluster : proxy.configs()) {
      cluster.files().forEach(file -> files.add(file.path()));
    }
    return files;
  }

  private void publish(ReloadResult result) {
    log(result);
    for (var listener : listeners) {
      try {
        listener.accept(result);
      } catch (RuntimeException | Error e) {
        LOG.atError().setCause(e).log("Uncaught exception in reload listener");
      }
    }
  }

  private static void log(ReloadResult result) {
    for (var issue : result.issues()) {
      // Skip the warning about the management API's address. It was logged at startup, and a reload
      // cannot change the address.
      if (issue.severity() == Severity.WARNING && issue.path().equals("management.bindAddress")) {
        continue;
      }
      LOG.atLevel(issue.severity() == Severity.ERROR ? Level.ERROR : Level.WARN)
          .addKeyValue("reload", result.number())
          .log("{}", issue.format(result.source()));
    }
    boolean rejected = !(result.disposition() instanceof Disposition.Completed);
    var failureLevel = rejected ? Level.ERROR : Level.WARN;
    LOG.atLevel(result.succeeded() ? Level.INFO : failureLevel)
        .addKeyValue("reload", result.number())
        .addKeyValue("trigger", result.trigger())
        .addKeyValue("source", result.source())
        .addKeyValue("outcome", result.outcome())
        .addKeyValue("durationMs", result.duration().toMillis())
        .log("{}", result.succeeded() ? "Reload completed" : result.problem());
  }
}
