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
 * Reloads the configuration of a running proxy, whoever asks. Safe for use from every thread; reads
 * files on the calling one, and does not wait for clusters.
 */
public final class Reloader {

  /** How a text that came with a call is called. */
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

  /** What the latest reload that was not refused asked for, or the process began with. */
  private volatile ProxyServerConfig asked;

  /** Whose files are looked at: what the file says, or a call that was taken after it. */
  private volatile WatchedConfig followed;

  private volatile ConfigSource origin;

  /**
   * @param began what the proxy runs
   */
  public Reloader(Proxy proxy, ReloadFiles files, ProxyServerConfig began, Clock clock) {
    this(proxy, files, began, clock, ManagementTlsReloader.NONE);
  }

  /**
   * @param began what the proxy runs
   * @param ownKeys opened with every configuration before anything is touched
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

  /** The file that {@link #reloadFile} reads. */
  public Optional<Path> path() {
    return files.path();
  }

  /** Whether changes of files reload by themselves. */
  public boolean watches() {
    return asked.reload().watch();
  }

  /** Where what runs came from. */
  public ConfigSource origin() {
    return origin;
  }

  /** The last reload that has ended. */
  public Optional<ReloadResult> last() {
    return results.last();
  }

  /** What has become of a reload; empty: it has not ended, or is not known (any more). */
  public Optional<ReloadResult> result(long number) {
    return results.of(number);
  }

  /** Whether a reload was asked for and has not ended. */
  public boolean isUnderWay(long number) {
    return results.isUnderWay(number);
  }

  /** Adds somebody who hears of every reload. */
  public void listen(ReloadListener listener) {
    listeners.add(listener);
  }

  /** What has been asked for: 0 is the number of what is only planned. */
  public record Asked(long number, CompletionStage<ReloadResult> result) {}

  /** Reads the file again. */
  public Asked reloadFile(String askedBy) {
    synchronized (order) {
      var asking = begin(askedBy, files.source());
      return new Asked(asking.number(), reload(asking, files::read));
    }
  }

  /** Takes a text in the place of the file, until that is read again. */
  public Asked reloadText(String askedBy, String text) {
    synchronized (order) {
      var asking = begin(askedBy, REQUEST_BODY);
      return new Asked(asking.number(), reload(asking, () -> files.read(text)));
    }
  }

  /** The files that the configuration names whose content is a part of it. */
  public Set<Path> namedFiles() {
    return followed.files();
  }

  /** Whether one of these has changed since the configuration was read. Blocks. */
  public boolean isOutdated() {
    return followed.isOutdated();
  }

  /** Reads again what the configuration came from, be it the file or a call. */
  public CompletionStage<ReloadResult> reloadAgain(String askedBy) {
    synchronized (order) {
      return reload(begin(askedBy, followed.source()), followed.reading());
    }
  }

  /** What {@link #reloadFile} would do. */
  public Asked planFile(String askedBy) {
    return new Asked(0, plan(asking(0, askedBy, files.source()), files.read()));
  }

  /** What {@link #reloadText} would do. */
  public Asked planText(String askedBy, String text) {
    return new Asked(0, plan(asking(0, askedBy, REQUEST_BODY), files.read(text)));
  }

  // ---- one reload ----------------------------------------------------------------------------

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
          followed = now; // Also if it fails: it is tried again when its files are mended.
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

  /** Why nothing of it can be done. */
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

  /** Whether at least a part of it runs. */
  private static boolean isTaken(Verdict verdict) {
    return verdict == Verdict.APPLIED || verdict == Verdict.UNCHANGED || verdict == Verdict.PARTLY;
  }

  private void remember(PendingReload asking, Verdict verdict) {
    boolean complete = verdict == Verdict.APPLIED || verdict == Verdict.UNCHANGED;
    if (isTaken(verdict)) {
      origin = new ConfigSource(asking.source(), clock.instant(), asking.number(), complete);
    }
  }

  /** The errors among findings, for those who show no warnings. */
  public static List<ConfigIssue> errors(List<ConfigIssue> findings) {
    return findings.stream().filter(one -> one.severity() == Severity.ERROR).toList();
  }
}
