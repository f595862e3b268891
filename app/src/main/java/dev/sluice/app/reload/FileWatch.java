package dev.sluice.app.reload;

import dev.sluice.proxy.tls.FileReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls files for content changes, including atomic renames and symbolic link swaps.
 *
 * <p>A change is reported only after two consecutive polls agree, to avoid reading a partially
 * written file.
 */
public final class FileWatch implements AutoCloseable {

  static final Duration BETWEEN_LOOKS = Duration.ofMillis(500);

  private static final Logger LOG = LoggerFactory.getLogger(FileWatch.class);

  private final Supplier<? extends Collection<Path>> files;
  private final Runnable changed;
  private final Thread looker;

  private SortedMap<Path, String> told;
  private SortedMap<Path, String> seen;

  /**
   * Creates a watcher and takes the baseline digests on the calling thread.
   *
   * @param files supplies the files before each poll
   * @param known the digests at load time, which override the baseline
   * @param changed runs on the watcher's thread; polling pauses until it returns
   */
  public FileWatch(
      Supplier<? extends Collection<Path>> files, SortedMap<Path, String> known, Runnable changed) {
    this.files = files;
    this.changed = changed;
    this.seen = look(files.get());
    this.told = new TreeMap<>(seen);
    told.putAll(known);
    this.looker = Thread.ofVirtual().name("sluice-file-watch").unstarted(this::lookOnAndOn);
  }

  /** Returns the current content digest of each file. */
  public static SortedMap<Path, String> look(Collection<Path> files) {
    var found = new TreeMap<Path, String>();
    files.forEach(file -> found.put(file, FileReference.digestOf(file)));
    return found;
  }

  /** Starts the polling thread. */
  public void start() {
    looker.start();
  }

  private void lookOnAndOn() {
    try {
      while (true) {
        Thread.sleep(BETWEEN_LOOKS);
        look();
      }
    } catch (InterruptedException _) {
      // Interrupted by close().
    }
  }

  void look() {
    var now = look(files.get());
    boolean settled = now.equals(seen);
    seen = now;
    if (settled && !now.equals(told)) {
      told = now;
      try {
        changed.run();
      } catch (RuntimeException e) {
        LOG.atError().setCause(e).log("What follows from a changed file failed");
      }
    }
  }

  @Override
  public void close() {
    looker.interrupt();
  }
}
