// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.users;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.TableFormatter;
import dev.sluice.proxy.runtime.login.ScramVerifier;
import dev.sluice.proxy.runtime.login.UsersFile;
import dev.sluice.proxy.runtime.tls.FileReference;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Replaces a users file atomically. As in Git, a command creates {@code FILE.lock} exclusively
 * before it reads the file, writes the new content there, and renames it. Two commands therefore
 * cannot undo each other's change.
 */
final class UsersFileEditor {

  private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration LOCK_RETRY_INTERVAL = Duration.ofMillis(20);
  private static final int MAX_SYMBOLIC_LINKS = 40;

  /** The verifiers by user name. */
  record Change(Map<String, List<ScramVerifier>> before, Map<String, List<ScramVerifier>> after) {
    boolean isEmpty() {
      return before.equals(after);
    }
  }

  private UsersFileEditor() {}

  /** Lets {@code edit} modify a copy of the current file's users. A missing file has none. */
  static Change edit(Path path, BiConsumer<UsersFile, Map<String, List<ScramVerifier>>> edit)
      throws IOException, InterruptedException {
    var file = followLinks(path.toAbsolutePath());
    var lock = Path.of(file + ".lock");
    var channel = acquire(lock);
    boolean renamed = false;
    try (channel) {
      boolean isNew = Files.notExists(file);
      var current = isNew ? UsersFile.empty() : UsersFile.read(file);
      var users = new TreeMap<>(current.users());
      edit.accept(current, users);
      var change = new Change(current.users(), users);
      if (!change.isEmpty()) {
        var content = format(current, users);
        while (content.hasRemaining()) {
          channel.write(content);
        }
        if (!isNew) {
          copyAccess(file, lock);
        }
        channel.force(true);
        Files.move(lock, file, StandardCopyOption.ATOMIC_MOVE);
        renamed = true;
        // Otherwise a power failure could bring a removed user back.
        try (var directory = FileChannel.open(file.resolveSibling("."))) {
          directory.force(true);
        }
      }
      return change;
    } finally {
      if (!renamed) { // After the rename, a file with this name is another command's lock.
        Files.deleteIfExists(lock);
      }
    }
  }

  /** Unlike {@link Path#toRealPath}, also follows a link whose target does not exist yet. */
  private static Path followLinks(Path path) throws IOException {
    var file = path;
    for (int links = 0; Files.isSymbolicLink(file); links++) {
      if (links == MAX_SYMBOLIC_LINKS) {
        throw new CommandFailedException(path + " is a loop of symbolic links.");
      }
      file = file.resolveSibling(Files.readSymbolicLink(file));
    }
    return file;
  }

  private static FileChannel acquire(Path lock) throws InterruptedException {
    for (long i = 0; i < LOCK_TIMEOUT.dividedBy(LOCK_RETRY_INTERVAL); i++) {
      try {
        return FileChannel.open(
            lock,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      } catch (FileAlreadyExistsException _) {
        Thread.sleep(LOCK_RETRY_INTERVAL);
      } catch (IOException e) {
        throw new CommandFailedException(
            "Cannot create " + lock + ". Its directory must exist and be writable.", e);
      }
    }
    throw new CommandFailedException(
        "Nothing was changed, because %s exists. If no other 'sluice users' is running, delete it."
            .formatted(lock));
  }

  private static ByteBuffer format(UsersFile current, Map<String, List<ScramVerifier>> users) {
    users.forEach(
        (name, verifiers) -> {
          try {
            var _ = UsersFile.empty().withUsers(Map.of(name, verifiers));
          } catch (IllegalArgumentException e) {
            throw new CommandFailedException(
                "Cannot add user '%s': %s."
                    .formatted(TableFormatter.untrusted(name), e.getMessage()),
                e);
          }
        });
    var content = UTF_8.encode(current.withUsers(users).format());
    if (content.remaining() > FileReference.MAX_BYTES) {
      throw new CommandFailedException(
          "The file would exceed the %d bytes that a proxy reads."
              .formatted(FileReference.MAX_BYTES));
    }
    return content;
  }

  /** A proxy that can no longer read the file would keep accepting a removed user. */
  private static void copyAccess(Path from, Path to) throws IOException {
    var old = Files.readAttributes(from, PosixFileAttributes.class);
    var view =
        Files.getFileAttributeView(to, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
    try {
      view.setGroup(old.group());
      view.setOwner(old.owner());
      view.setPermissions(old.permissions());
    } catch (IOException e) {
      throw new CommandFailedException(
          "Nothing was changed, because %s would no longer belong to %s:%s. Run the command as that user or as root."
              .formatted(from, old.owner().getName(), old.group().getName()),
          e);
    }
  }
}
