// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.runtime.lock.LockHeldException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileRollStoreTest {

  @TempDir private Path dir;

  @Test
  void shouldExcludeRollerWithSameStateDirectoryUntilReleased() throws IOException {
    var other = new FileRollStore(dir, "cluster");
    try (var _ = new FileRollStore(dir, "cluster").lock(_ -> {})) {
      assertThatThrownBy(() -> other.lock(_ -> {}))
          .isInstanceOf(LockHeldException.class)
          .hasMessageContaining("process " + ProcessHandle.current().pid());
    }
    other.lock(_ -> {}).close();
  }

  @Test
  void shouldKeepLockOwnerForSameDirectoryButNotForCopy() throws IOException {
    String owner = lockOwner(dir.resolve("a"));
    Files.copy(
        dir.resolve("a/cluster/owner-id"),
        Files.createDirectories(dir.resolve("b/cluster")).resolve("owner-id"));

    assertThat(lockOwner(dir.resolve("a"))).isEqualTo(owner);
    assertThat(lockOwner(dir.resolve("b"))).isNotEqualTo(owner);
  }

  private static String lockOwner(Path stateDir) throws IOException {
    var store = new FileRollStore(stateDir, "cluster");
    try (var _ = store.lock(_ -> {})) {
      return store.kafkaLockOwner();
    }
  }
}
