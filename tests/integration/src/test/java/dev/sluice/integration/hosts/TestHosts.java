// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.Subprocess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The hosts {@code ops} and {@code kafka-1} to {@code kafka-3}, which {@code tests/hosts/up} boots.
 *
 * <p>Each instance has its own network, so tests can use the names and ports in the guides. The
 * hosts are removed when the instance is closed or the JVM ends.
 */
final class TestHosts implements AutoCloseable {

  static final Path SCRIPTS = Path.of("../../tests/hosts").toAbsolutePath().normalize();

  static final String DEBIAN_12 = "bookworm";
  static final String DEBIAN_13 = "trixie";

  private final Process process;
  private final Path dir;

  private TestHosts(Process process, Path dir) {
    this.process = process;
    this.dir = dir;
  }

  static boolean isSupported() {
    boolean hasDebootstrap =
        Files.isExecutable(Path.of("/usr/sbin/debootstrap"))
            || Subprocess.findOnPath("debootstrap").isPresent();
    return System.getProperty("user.name").equals("root") && hasDebootstrap;
  }

  /**
   * Boots the hosts.
   *
   * @param release {@link #DEBIAN_13} or {@link #DEBIAN_12}
   * @param mounts the directories of this machine that every host can read, by path on the host
   */
  static TestHosts boot(String release, Map<String, Path> mounts) throws IOException {
    var command = new ArrayList<>(List.of(SCRIPTS.resolve("up").toString()));
    mounts.forEach((target, source) -> command.add(source.toAbsolutePath() + ":" + target));
    var errors = Files.createTempFile("hosts", ".err");
    try {
      var builder = new ProcessBuilder(command).redirectError(errors.toFile());
      builder.environment().put("DEBIAN_RELEASE", release);
      var process = builder.start();
      String dir = process.inputReader().readLine();
      if (dir == null) {
        process.getOutputStream().close();
        throw new IOException("The hosts did not boot: " + Files.readString(errors));
      }
      return new TestHosts(process, Path.of(dir));
    } finally {
      Files.delete(errors);
    }
  }

  /** Returns a shell for root on the host. */
  HostShell host(String name) {
    return new HostShell(dir, name, "root");
  }

  @Override
  public void close() throws IOException {
    process.getOutputStream().close();
    assertThat(process.onExit().join().exitValue()).as("exit status of tests/hosts/up").isZero();
    assertThat(dir).doesNotExist();
  }
}
