// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.apache.commons.io.ByteOrderMark.UTF_16BE;
import static org.apache.commons.io.ByteOrderMark.UTF_16LE;
import static org.apache.commons.io.ByteOrderMark.UTF_8;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.commons.io.input.BOMInputStream;

/**
 * Reads Kafka's properties files. A byte order mark selects the encoding. Without one, a file is
 * ISO 8859-1, as it is for brokers and Kafka's tools (Utils.loadProps).
 */
public final class PropertiesFile {

  private static final int MAX_BYTES = 4 << 20;

  private PropertiesFile() {}

  /**
   * Reads a file.
   *
   * @throws IOException with the message "FILE (reason)", which quotes nothing from the file
   */
  public static SortedMap<String, String> read(Path file) throws IOException {
    // Unlike Files.newInputStream, this stream says why it cannot open a file.
    try (var in = new FileInputStream(file.toFile())) {
      return parse(in.readNBytes(MAX_BYTES + 1), file.toString());
    }
  }

  /** Like {@link #read}, for content that messages call by the given name. */
  public static SortedMap<String, String> parse(byte[] content, String name) throws IOException {
    if (content.length > MAX_BYTES) {
      throw new IOException(name + " (exceeds the limit of " + (MAX_BYTES >> 20) + " MiB)");
    }
    var source = BOMInputStream.builder().setByteArray(content);
    var properties = new Properties();
    try (var in = source.setByteOrderMarks(UTF_8, UTF_16LE, UTF_16BE).get()) {
      var charset = in.hasBOM() ? Charset.forName(in.getBOMCharsetName()) : ISO_8859_1;
      properties.load(new InputStreamReader(in, charset.newDecoder()));
    } catch (CharacterCodingException _) {
      throw new IOException(name + " (does not have the encoding of its byte order mark)");
    } catch (IllegalArgumentException _) {
      throw new IOException(name + " (malformed Unicode escape; write a backslash as \\\\)");
    }
    var values = new TreeMap<String, String>();
    properties.forEach((key, value) -> values.put(key.toString(), value.toString()));
    return values;
  }
}
