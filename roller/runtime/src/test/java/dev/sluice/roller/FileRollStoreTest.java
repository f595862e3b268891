package dev.sluice.roller;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileRollStoreTest {

  private final String clusterId = UUID.randomUUID().toString();

  @TempDir private Path dir;

  @Test
  void shouldExcludeRollerWithAnotherStateDirectoryUntilReleased() throws IOException {
    var other = new FileRollStore(dir.resolve("other"), clusterId);
    try (var _ = new FileRollStore(dir, clusterId).lock(_ -> {})) {
      assertThatThrownBy(() -> other.lock(_ -> {}))
          .isInstanceOf(RollFileLock.LockHeldException.class);
    }
    other.lock(_ -> {}).close();
  }

  @Test
  void shouldReleaseHostLockWhenDirectoryIsLocked() throws IOException {
    var store = new FileRollStore(dir, clusterId);
    try (var _ = RollFileLock.acquire(dir.resolve(clusterId))) {
      assertThatThrownBy(() -> store.lock(_ -> {}))
          .isInstanceOf(RollFileLock.LockHeldException.class);
    }
    store.lock(_ -> {}).close();
  }
}
