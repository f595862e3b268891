// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The random bearer token of a server that has no configured one. It is written to a file that only
 * the server's user can read.
 *
 * <p>The server names that file when it rejects a request, so a command finds it whatever its own
 * user and environment are. The file's name is the server's address, which keeps a command from
 * sending the token, or any other file, to a different server.
 *
 * <p>Thread-safe, and blocks on file I/O.
 */
public final class GeneratedToken implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GeneratedToken.class);
  private static final int TOKEN_BYTES = 32;
  private static final InetAddress ALL_INTERFACES = InetAddress.ofLiteral("0.0.0.0");

  private final String value;
  private final List<Path> directories;
  private final Path temporaryRoot;

  private @Nullable Path file;
  private @Nullable Path temporaryDirectory;
  private boolean hasWarned;
  private boolean closed;

  /**
   * Creates a token without writing it.
   *
   * @param directories where to write it, in order of preference
   * @param temporaryRoot where to create a directory if none of those is writable
   */
  GeneratedToken(List<Path> directories, Path temporaryRoot) {
    var bytes = new byte[TOKEN_BYTES];
    new SecureRandom().nextBytes(bytes);
    this.value = HexFormat.of().formatHex(bytes);
    this.directories = List.copyOf(directories);
    this.temporaryRoot = temporaryRoot;
  }

  /**
   * Creates a token for a systemd unit's runtime directory, or else the user's state directory.
   * XDG_RUNTIME_DIR would not do, because it is removed when the user logs out (pam_systemd(8)).
   */
  static GeneratedToken create() {
    var directories = new ArrayList<Path>();
    // systemd separates several directories with colons (systemd.exec(5)).
    directories.add(
        Path.of(System.getenv().getOrDefault("RUNTIME_DIRECTORY", "").split(":", -1)[0]));
    directories.add(Path.of(System.getenv().getOrDefault("XDG_STATE_HOME", ""), "sluice"));
    directories.add(Path.of(System.getProperty("user.home"), ".local", "state", "sluice"));
    directories.removeIf(directory -> !directory.isAbsolute());
    return new GeneratedToken(
        directories, Path.of(System.getProperty("java.io.tmpdir")).toAbsolutePath());
  }

  boolean matches(String token) {
    return TokenFile.constantTimeEquals(value, token);
  }

  /**
   * Writes the token unless its file still has it. A cleaner of old files may have removed the
   * file, and a process whose take-over has failed may have replaced it.
   *
   * @param bound the server's address, which it must have bound so that no other owns the file
   * @return the file, or empty if there is no writable place
   */
  synchronized Optional<Path> publish(InetSocketAddress bound) {
    if (closed) {
      return Optional.empty();
    }
    if (!isPublished()) {
      file = writeAnywhere(fileName(bound.getAddress(), bound.getPort()));
    }
    return Optional.ofNullable(file);
  }

  private boolean isPublished() {
    return file != null && read(file).equals(Optional.of(value));
  }

  private @Nullable Path writeAnywhere(String name) {
    var ownerOnly =
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
    for (var directory : directories) {
      try {
        return write(Files.createDirectories(directory, ownerOnly).resolve(name));
      } catch (IOException e) {
        LOG.atDebug().setCause(e).log("Cannot write the management token to {}", directory);
      }
    }
    try {
      // Another user could create a directory with a fixed name first.
      if (temporaryDirectory == null || !Files.isDirectory(temporaryDirectory)) {
        temporaryDirectory = Files.createTempDirectory(temporaryRoot, "sluice-", ownerOnly);
      }
      return write(temporaryDirectory.resolve(name));
    } catch (IOException e) {
      LOG.atLevel(hasWarned ? Level.DEBUG : Level.WARN)
          .log(
              "Cannot write the management token to {} or {}, so requests that need it are refused. Make one of them writable, or configure a token file. The last error was: {}",
              directories,
              temporaryRoot,
              e.toString());
      hasWarned = true;
      return null;
    }
  }

  private Path write(Path target) throws IOException {
    var ownerOnly =
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
    var temporary =
        Files.createTempFile(requireNonNull(target.getParent()), ".token", "", ownerOnly);
    try {
      Files.writeString(temporary, value + "\n");
      return Files.move(temporary, target, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  private static String fileName(InetAddress address, int port) {
    return (address.isAnyLocalAddress() ? ALL_INTERFACES : address).getHostAddress()
        + "-"
        + port
        + ".token";
  }

  /**
   * Reads the file that a server has named, if that server runs on this host and owns the file.
   *
   * @param server the address to which the token will be sent
   */
  public static Optional<String> readFor(InetSocketAddress server, String path) {
    try {
      var address = server.getAddress();
      if (address == null || !isLocal(address)) {
        return Optional.empty();
      }
      var file = Path.of(path);
      var ownNames =
          List.of(fileName(address, server.getPort()), fileName(ALL_INTERFACES, server.getPort()));
      if (!file.isAbsolute() || ownNames.stream().noneMatch(file::endsWith)) {
        return Optional.empty();
      }
      // Resolved by name, /proc/PID/root stays in this file system. Opened as it is, it would lead
      // into a container, whose server has the same address in another network.
      return read(requireNonNull(file.getParent()).toRealPath().resolve(file.getFileName()));
    } catch (IOException | InvalidPathException _) {
      return Optional.empty();
    }
  }

  private static boolean isLocal(InetAddress address) throws SocketException {
    return address.isLoopbackAddress()
        || address.isAnyLocalAddress()
        || NetworkInterface.getByInetAddress(address) != null;
  }

  /** Reads only a regular file, because a link with the right name could lead to any other. */
  private static Optional<String> read(Path file) {
    if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
      return Optional.empty();
    }
    try (var in = Files.newInputStream(file, LinkOption.NOFOLLOW_LINKS)) {
      var token = new String(in.readNBytes(2 * TOKEN_BYTES), StandardCharsets.US_ASCII);
      return token.matches("[0-9a-f]{" + 2 * TOKEN_BYTES + "}")
          ? Optional.of(token)
          : Optional.empty();
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /** Removes the file, unless a process that has taken over has replaced it. */
  @Override
  public synchronized void close() {
    closed = true;
    try {
      if (isPublished()) {
        Files.delete(requireNonNull(file));
      }
      if (temporaryDirectory != null) {
        Files.deleteIfExists(temporaryDirectory);
      }
    } catch (IOException e) {
      LOG.atDebug().setCause(e).log("Cannot remove the management token");
    }
  }
}
