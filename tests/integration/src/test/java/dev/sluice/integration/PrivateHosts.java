package dev.sluice.integration;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Resolves test host names to loopback in child processes by mounting a private {@code /etc/hosts}.
 *
 * <p>Requires Linux user and mount namespaces.
 */
final class PrivateHosts {

  private static final String MOUNTED = "mount --bind \"$0\" /etc/hosts && exec \"$@\"";

  private final Path hosts;

  private PrivateHosts(Path hosts) {
    this.hosts = hosts;
  }

  /** Writes a hosts file to the given directory. */
  static PrivateHosts with(Path folder, String... names) {
    var lines =
        Stream.concat(Stream.of("localhost"), Stream.of(names))
            .map(name -> "127.0.0.1 " + name)
            .toList();
    try {
      return new PrivateHosts(Files.write(folder.resolve("hosts"), lines));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns whether mount namespaces are available, and prints the reason if they are not. */
  boolean isPossible() throws InterruptedException {
    if (Child.find("unshare").isPresent()) {
      var tried = Child.run(command(List.of("true")), "");
      if (tried.exitStatus() == 0) {
        return true;
      }
      System.err.println(
          "SKIPPED: no mount namespace of one's own here: " + tried.output().strip());
      return false;
    }
    System.err.println("SKIPPED: unshare is not installed (Debian package util-linux)");
    return false;
  }

  /**
   * Wraps a command so that it uses this hosts file. The wrapper execs the command and keeps its
   * PID.
   */
  List<String> command(List<String> program) {
    var command =
        new ArrayList<>(
            List.of(
                "unshare", "--map-root-user", "--mount", "sh", "-c", MOUNTED, hosts.toString()));
    command.addAll(program);
    return command;
  }

  /**
   * Writes wrapped launchers for the installed audit clients and returns the new clients directory.
   */
  Path launchers(Path programs, Path folder) {
    try {
      var bin = Files.createDirectories(folder.resolve("bin"));
      try (var all = Files.list(programs.resolve("bin"))) {
        for (var program : all.toList()) {
          var words =
              command(List.of(program.toAbsolutePath().toString())).stream()
                  .map(word -> "'" + word + "'")
                  .collect(Collectors.joining(" "));
          var launcher = bin.resolve(program.getFileName());
          Files.writeString(launcher, "#!/bin/sh\nexec " + words + "\n");
          Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
      }
      return folder;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
