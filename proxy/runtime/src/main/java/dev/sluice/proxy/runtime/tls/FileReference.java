// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;

/**
 * A file referenced by the configuration.
 *
 * @param path an absolute path, or one relative to the working directory
 * @param digest the digest of the content when the configuration was loaded, or {@link #UNREADABLE}
 */
public record FileReference(Path path, String digest) {

  /** The maximum number of bytes included in a digest. */
  public static final int MAX_BYTES = 16 * 1024 * 1024;

  /** The digest of a missing or unreadable file. */
  public static final String UNREADABLE = "unreadable";

  /** Creates a reference with the digest of the file's current content. Blocking. */
  public static FileReference read(Path path) {
    return new FileReference(path, digestOf(path));
  }

  /** Returns a reference to the same file with the digest of its current content. Blocking. */
  public FileReference reread() {
    return read(path);
  }

  /**
   * Returns the hexadecimal SHA-256 digest of a file, or of the {@code .crt} files in a directory,
   * following symbolic links. Blocking.
   */
  public static String digestOf(Path path) {
    try {
      var content = new ByteArrayOutputStream();
      for (var file : expand(path)) {
        try (var in = Files.newInputStream(file)) {
          content.writeBytes(in.readNBytes(MAX_BYTES - content.size()));
        }
      }
      return digestOf(content.toByteArray());
    } catch (IOException _) {
      return UNREADABLE;
    }
  }

  /**
   * Returns the {@code .crt} files of a directory in name order, or else the path itself. A mounted
   * Secret holds one such file for each CA while a CA is replaced. Blocking.
   */
  static List<Path> expand(Path path) {
    if (!Files.isDirectory(path)) {
      return List.of(path);
    }
    try (var entries = Files.list(path)) {
      var files = entries.filter(entry -> entry.toString().endsWith(".crt")).sorted().toList();
      return files.isEmpty() ? List.of(path) : files;
    } catch (IOException | UncheckedIOException _) {
      return List.of(path);
    }
  }

  /** Returns the SHA-256 digest of the bytes. */
  public static String digestOf(byte[] content) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
  }

  /**
   * Returns the name of a password or token file for a message. If no such file exists, the name
   * may be the secret itself, so it is hidden. Blocking.
   */
  public static String describeSecretFile(Path path) {
    return Files.exists(path) ? path.toString() : "[hidden]";
  }

  /** Returns whether the file was readable when the reference was created. */
  public boolean isReadable() {
    return !digest.equals(UNREADABLE);
  }
}
