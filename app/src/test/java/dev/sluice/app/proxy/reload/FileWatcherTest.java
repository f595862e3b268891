// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests change detection by polling the watcher manually. */
class FileWatcherTest {

  private final AtomicInteger notifications = new AtomicInteger();

  @TempDir private Path directory;
  private Path file;
  private FileWatcher watcher;

  @BeforeEach
  void setUp() throws IOException {
    file = Files.writeString(directory.resolve("proxy.yaml"), "one");
    watcher = new FileWatcher(() -> List.of(file), new TreeMap<>(), notifications::incrementAndGet);
  }

  @Test
  void shouldIgnoreInitialContent() {
    poll(3);

    assertThat(notifications).hasValue(0);
  }

  @Test
  void shouldDetectChangeBetweenLoadAndFirstPoll() throws IOException {
    var initialDigests = FileWatcher.digests(List.of(file));
    Files.writeString(file, "two");
    watcher = new FileWatcher(() -> List.of(file), initialDigests, notifications::incrementAndGet);
    poll(3);

    assertThat(notifications).hasValue(1);
  }

  @Test
  void shouldNotifyOnceForInPlaceWrite() throws IOException {
    Files.writeString(file, "two");
    poll(5);

    assertThat(notifications).hasValue(1);
  }

  @Test
  void shouldDetectAtomicRename() throws IOException {
    var next = Files.writeString(directory.resolve("next"), "two");
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    poll(2);

    assertThat(notifications).hasValue(1);
  }

  @Test
  void shouldNotifyOnlyWhenContentIsStable() throws IOException {
    for (int piece = 0; piece < 5; piece++) {
      Files.writeString(file, "more", StandardOpenOption.APPEND);
      poll(1);
      assertThat(notifications).hasValue(0);
    }
    poll(1);

    assertThat(notifications).hasValue(1);
  }

  @Test
  void shouldIgnoreTransientChange() throws IOException {
    Files.writeString(file, "two");
    poll(1);
    Files.writeString(file, "one");
    poll(3);

    assertThat(notifications).hasValue(0);
  }

  @Test
  void shouldReportUnchangedFileOnceOnRequest() {
    watcher.reportAgain();
    poll(3);

    assertThat(notifications).hasValue(1);
  }

  @Test
  void shouldIgnoreRewriteWithSameContent() throws IOException {
    Files.writeString(file, "one");
    poll(3);

    assertThat(notifications).hasValue(0);
  }

  /** Mimics a ConfigMap mount, where files link through {@code ..data} to a versioned directory. */
  @Test
  void shouldDetectConfigMapSymlinkSwap() throws IOException {
    var data = directory.resolve("..data");
    Files.createSymbolicLink(data, createVersionDir("one"));
    var mounted = directory.resolve("mounted.yaml");
    Files.createSymbolicLink(mounted, Path.of("..data", "proxy.yaml"));
    watcher =
        new FileWatcher(() -> List.of(mounted), new TreeMap<>(), notifications::incrementAndGet);

    var swap = directory.resolve("..data_tmp");
    Files.createSymbolicLink(swap, createVersionDir("two"));
    Files.move(swap, data, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    poll(2);

    assertThat(notifications).hasValue(1);
  }

  @Test
  void shouldDetectDeletionAndRecreation() throws IOException {
    Files.delete(file);
    poll(2);
    Files.writeString(file, "two");
    poll(2);

    assertThat(notifications).hasValue(2);
  }

  @Test
  void shouldKeepNotifyingAfterCallbackThrows() throws IOException {
    watcher =
        new FileWatcher(
            () -> List.of(file),
            new TreeMap<>(),
            () -> {
              notifications.incrementAndGet();
              throw new IllegalStateException("injected failure");
            });
    Files.writeString(file, "two");
    poll(2);
    Files.writeString(file, "three");
    poll(2);

    assertThat(notifications).hasValue(2);
  }

  private Path createVersionDir(String content) throws IOException {
    var dir = Files.createDirectory(directory.resolve("..version_" + content));
    Files.writeString(dir.resolve("proxy.yaml"), content);
    return dir.getFileName();
  }

  private void poll(int times) {
    for (int i = 0; i < times; i++) {
      watcher.poll();
    }
  }
}
