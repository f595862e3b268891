package dev.sluice.app.reload;

import dev.sluice.app.configuration.ConfigIssue;
import dev.sluice.app.configuration.ConfigIssue.Severity;
import dev.sluice.app.configuration.NonReloadableSections;
import dev.sluice.app.configuration.ProxyConfigLoader;
import dev.sluice.app.configuration.ProxyConfigLoader.Outcome.Accepted;
import dev.sluice.app.configuration.ProxyConfigLoader.Outcome.Rejected;
import dev.sluice.app.configuration.ProxyServerConfig;
import dev.sluice.app.reload.ReloadResult.Ending;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.ReloadReport;
import dev.sluice.proxy.ReloadReport.Verdict;
import dev.sluice.proxy.ReloadRequest;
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
public final class Reloader {

  /** The source name of a posted configuration. */
  public static final String REQUEST_BODY = "request body";

  private static final Logger LOG = LoggerFactory.getLogger(Reloader.class);

  private final Proxy proxy;
  private final ReloadFiles files;
  private final Clock clock;
  private final ManagementTlsReloader ownKeys;
  private final AtomicLong numbers = new AtomicLong();
  private final List<ReloadListener> listeners = new CopyOnWriteArrayList<>();
  private final Object order = new Object();
  private final ReloadHistory results = new ReloadHistory();

  /** The most recently accepted configuration, or the initial one. */
  private volatile ProxyServerConfig asked;

  /**
   * The configuration whose referenced files are watched: the file's, or a posted one applied
   * later.
   */
  private volatile WatchedConfig followed;

  private volatile ConfigSource origin;

  /** Creates a reloader that does not reload management TLS settings. */
  public Reloader(Proxy proxy, ReloadFiles files, ProxyServerConfig began, Clock clock) {
    this(proxy, files, began, clock, ManagementTlsReloader.NONE);
  }

  /**
   * Creates a reloader.
   *
   * @param began the configuration that the proxy is running
   * @param ownKeys validates the management TLS settings before any change, then applies them
   */
  public Reloader(
      Proxy proxy,
      ReloadFiles files,
      ProxyServerConfig began,
      Clock clock,
      ManagementTlsReloader ownKeys) {
    this.ownKeys = ownKeys;
    this.proxy = proxy;
    this.files = files;
    this.clock = clock;
    this.asked = began;
    this.followed = new WatchedConfig(began, files.source(), files::read);
    this.origin = new ConfigSource(files.source(), clock.instant(), 0, true);
  }

  /** Returns the file that {@link #reloadFile} reads. */
  public Optional<Path> path() {
    return files.path();
  }

  /** Returns whether file changes trigger a reload. */
  public boolean watches() {
    return asked.reload().watch();
  }

  /** Returns the origin of the active configuration. */
  public ConfigSource origin() {
    return origin;
  }

  /** Returns the most recently completed reload. */
  public Optional<ReloadResult> last() {
    return results.last();
  }

  /** Returns the result, or empty if the reload is running, unknown or no longer retained. */
  public Optional<ReloadResult> result(long number) {
    return results.of(number);
  }

  /** Returns whether the reload has been requested and has not completed. */
  public boolean isUnderWay(long number) {
    return results.isUnderWay(number);
  }

  /** Adds a listener for completed reloads. */
  public void listen(ReloadListener listener) {
    listeners.add(listener);
  }

  /** A submitted reload and its future result. The number is 0 for a dry run. */
  public record Asked(long number, CompletionStage<ReloadResult> result) {}

  /** Reloads the configuration file. */
  public Asked reloadFile(String askedBy) {
    synchronized (order) {
      var asking = begin(askedBy, files.source());
      return new Asked(asking.number(), reload(asking, files::read));
    }
  }

  /** Applies a posted configuration, which stays active until the next reload. */
  public Asked reloadText(String askedBy, String text) {
    synchronized (order) {
      var asking = begin(askedBy, REQUEST_BODY);
      return new Asked(asking.number(), reload(asking, () -> files.read(text)));
    }
  }

  /** Returns the TLS files that the watched configuration refers to. */
  public Set<Path> namedFiles() {
    return followed.files();
  }

  /** Returns whether a referenced file has changed since it was loaded. Blocks on file I/O. */
  public boolean isOutdated() {
    return followed.isOutdated();
  }

  /** Reloads the watched configuration from its source, either the file or the posted text. */
  public CompletionStage<ReloadResult> reloadAgain(String askedBy) {
    synchronized (order) {
      return reload(begin(askedBy, followed.source()), followed.reading());
    }
  }

  /** Performs a dry run of {@link #reloadFile}. */
  public Asked planFile(String askedBy) {
    return new Asked(0, plan(asking(0, askedBy, files.source()), files.read()));
  }

  /** Performs a dry run of {@link #reloadText}. */
  public Asked planText(String askedBy, String text) {
    return new Asked(0, plan(asking(0, askedBy, REQUEST_BODY), files.read(text)));
  }

  private PendingReload begin(String askedBy, String source) {
    var asking = asking(numbers.incrementAndGet(), askedBy, source);
    results.began(asking.number());
    return asking;
  }

  private PendingReload asking(long number, String askedBy, String source) {
    return new PendingReload(number, askedBy, source, clock.instant(), System.nanoTime());
  }

  private CompletionStage<ReloadResult> plan(PendingReload asking, ProxyConfigLoader.Outcome read) {
    return switch (read) {
      case Rejected(var findings) -> ended(asking, new Ending.Invalid(findings));
      case Accepted(var next, var warnings) -> {
        var refusal = refusal(next);
        yield refusal.isEmpty()
            ? proxy
                .planReload(request(next))
                .thenApply(report -> asking.result(new Ending.Done(report, warnings)))
            : ended(asking, refusal.get());
      }
    };
  }

  private CompletionStage<ReloadResult> reload(
      PendingReload asking, Supplier<ProxyConfigLoader.Outcome> reading) {
    return switch (reading.get()) {
      case Rejected(var findings) -> ended(asking, new Ending.Invalid(findings));
      case Accepted(var next, var warnings) -> {
        var refusal = refusal(next);
        if (refusal.isPresent() && refusal.get() instanceof Ending.Unchangeable) {
          yield ended(asking, refusal.get());
        }
        var now = new WatchedConfig(next, asking.source(), reading);
        if (!asking.source().equals(REQUEST_BODY)) {
          // Watch even if this reload fails, so that fixing a referenced file triggers a retry.
          followed = now;
        }
        if (refusal.isPresent()) {
          yield ended(asking, refusal.get());
        }
        asked = next;
        ownKeys.take(next.management());
        LOG.atInfo()
            .addKeyValue("reload", asking.number())
            .addKeyValue("askedBy", asking.askedBy())
            .addKeyValue("source", asking.source())
            .log("Reloading");
        yield proxy
            .reload(request(next))
            .thenApply(
                report -> {
                  if (isTaken(report.verdict())) {
                    followed = now;
                  }
                  return told(asking, new Ending.Done(report, warnings));
                });
      }
    };
  }

  /** Returns the reason to reject the whole configuration, if any. */
  private Optional<Ending> refusal(ProxyServerConfig next) {
    var fixed = NonReloadableSections.changed(asked, next);
    if (!fixed.isEmpty()) {
      return Optional.of(new Ending.Unchangeable(fixed));
    }
    return ownKeys
        .objection(next.management())
        .map(found -> new ConfigIssue(Severity.ERROR, "management.tls", 1, 1, found))
        .map(found -> new Ending.Invalid(List.of(found)));
  }

  private static ReloadRequest request(ProxyServerConfig next) {
    return new ReloadRequest(next.proxy().virtualClusters(), next.reload().policy());
  }

  private CompletionStage<ReloadResult> ended(PendingReload asking, Ending ending) {
    return CompletableFuture.completedFuture(
        asking.onlyPlans() ? asking.result(ending) : told(asking, ending));
  }

  private ReloadResult told(PendingReload asking, Ending ending) {
    var result = asking.result(ending);
    results.ended(result);
    if (ending instanceof Ending.Done(ReloadReport report, _)) {
      remember(asking, report.verdict());
    }
    ReloadLog.tell(result);
    for (var listener : listeners) {
      try {
        listener.reloaded(result);
      } catch (RuntimeException | Error e) {
        LOG.atError().setCause(e).log("Uncaught exception in reload listener");
      }
    }
    return result;
  }

  private static boolean isTaken(Verdict verdict) {
    return verdict == Verdict.APPLIED || verdict == Verdict.UNCHANGED || verdict == Verdict.PARTLY;
  }

  private void remember(PendingReload asking, Verdict verdict) {
    boolean complete = verdict == Verdict.APPLIED || verdict == Verdict.UNCHANGED;
    if (isTaken(verdict)) {
      origin = new ConfigSource(asking.source(), clock.instant(), asking.number(), complete);
    }
  }

  /** Returns the errors among the issues. */
  public static List<ConfigIssue> errors(List<ConfigIssue> findings) {
    return findings.stream().filter(one -> one.severity() == Severity.ERROR).toList();
  }
}
