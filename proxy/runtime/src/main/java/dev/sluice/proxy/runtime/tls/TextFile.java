// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.commons.io.ByteOrderMark.UTF_16BE;
import static org.apache.commons.io.ByteOrderMark.UTF_16LE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/**
 * Reads a text file as an editor shows it: a byte order mark selects the encoding. Blocking.
 *
 * <p>The message of an exception is a clause such as "does not exist". It quotes neither the
 * content nor the path, because a secret may have been given in place of its file.
 */
public final class TextFile {

  /** The limit for a configuration, properties, password or token file. */
  public static final int MAX_BYTES = 4 << 20;

  private TextFile() {}

  /** Reads a file that is UTF-8 unless it has a byte order mark. */
  public static String read(Path file, int maxBytes) throws IOException {
    return decode(readBytes(file, maxBytes), UTF_8);
  }

  /** Reads a password or a token. */
  public static String readFirstLine(Path file) throws IOException {
    return read(file, MAX_BYTES).lines().findFirst().orElse("");
  }

  /** Reads no further than the limit, because the file may be a device without an end. */
  public static byte[] readBytes(Path file, int maxBytes) throws IOException {
    byte[] content;
    try (var in = Files.newInputStream(file)) {
      content = in.readNBytes(maxBytes + 1);
    } catch (IOException _) {
      String ifPresent = Files.isDirectory(file) ? "is a directory" : "is not readable";
      throw new IOException(Files.exists(file) ? ifPresent : "does not exist");
    }
    if (content.length > maxBytes) {
      throw new IOException("exceeds the limit of " + (maxBytes >> 20) + " MiB");
    }
    return content;
  }

  /** Decodes content, which has the given charset unless it has a byte order mark. */
  public static String decode(byte[] content, Charset withoutMark) throws IOException {
    var source = BOMInputStream.builder().setByteArray(content);
    var in = source.setByteOrderMarks(ByteOrderMark.UTF_8, UTF_16LE, UTF_16BE).get();
    Charset charset = in.hasBOM() ? Charset.forName(in.getBOMCharsetName()) : withoutMark;
    try {
      return charset.newDecoder().decode(ByteBuffer.wrap(in.readAllBytes())).toString();
    } catch (CharacterCodingException _) {
      throw new IOException("is not valid " + charset);
    }
  }
}
