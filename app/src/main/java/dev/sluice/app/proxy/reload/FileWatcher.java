// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import dev.sluice.proxy.runtime.tls.FileReference;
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
public final class FileWatcher implements AutoCloseable {

  static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private static final Logger LOG = LoggerFactory.getLogger(FileWatcher.class);

  private final Supplier<? extends Collection<Path>> files;
  private final Runnable onChange;
  private final Thread thread;

  private volatile SortedMap<Path, String> notifiedDigests;
  private SortedMap<Path, String> lastDigests;

  /**
   * Creates a watcher and takes the baseline digests on the calling thread.
   *
   * @param files supplies the files before each poll
   * @param initialDigests the digests at load time, which override the baseline
   * @param onChange runs on the watcher's thread; polling pauses until it returns
   */
  public FileWatcher(
      Supplier<? extends Collection<Path>> files,
      SortedMap<Path, String> initialDigests,
      Runnable onChange) {
    this.files = files;
    this.onChange = onChange;
    this.lastDigests = digests(files.get());
    this.notifiedDigests = new TreeMap<>(lastDigests);
    notifiedDigests.putAll(initialDigests);
    this.thread = Thread.ofVirtual().name("sluice-file-watch").unstarted(this::pollLoop);
  }

  /** Returns the current content digest of each file. */
  public static SortedMap<Path, String> digests(Collection<Path> files) {
    var digests = new TreeMap<Path, String>();
    files.forEach(file -> digests.put(file, FileReference.digestOf(file)));
    return digests;
  }

  /** Starts the polling thread. */
  public void start() {
    thread.start();
  }

  /** Makes the given content the baseline, because someone else has loaded it. Thread-safe. */
  void onLoaded(SortedMap<Path, String> digests) {
    notifiedDigests = digests;
  }

  /** Makes the next poll report a change, even if there is none. Thread-safe. */
  void reportAgain() {
    notifiedDigests = new TreeMap<>();
  }

  private void pollLoop() {
    try {
      while (true) {
        Thread.sleep(POLL_INTERVAL);
        poll();
      }
    } catch (InterruptedException _) {
      // Interrupted by close().
    }
  }

  void poll() {
    var current = digests(files.get());
    boolean stable = current.equals(lastDigests);
    lastDigests = current;
    if (stable && !current.equals(notifiedDigests)) {
      notifiedDigests = current;
      try {
        onChange.run();
      } catch (RuntimeException e) {
        LOG.atError().setCause(e).log("Failed to handle a file change");
      }
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
