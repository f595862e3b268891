// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.TextFile;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.types.Password;

/**
 * An element of a target's {@code logins}: the credentials that brokers get for some clients.
 *
 * @param clients none of them may be in another element
 * @param propertiesFile Java client properties
 * @param properties the text of that file, or empty if it was unreadable. It is part of the
 *     configuration, because a newer password may be meant for other clients or brokers.
 * @param keyStore the file that the properties name in {@code ssl.keystore.location}, which is
 *     renewed without a reload
 */
public record LoginConfig(
    List<ClientPrincipal> clients,
    FileReference propertiesFile,
    Optional<Password> properties,
    Optional<FileReference> keyStore) {

  public LoginConfig {
    clients = List.copyOf(clients);
  }

  /**
   * Reads a properties file. If it is unusable, only its virtual cluster fails, later. Blocking.
   */
  public static LoginConfig read(List<ClientPrincipal> clients, Path propertiesFile) {
    try {
      var content = TextFile.readBytes(propertiesFile, TextFile.MAX_BYTES);
      var text = TextFile.decode(content, ISO_8859_1); // As in Kafka's Utils.loadProps.
      return new LoginConfig(
          clients,
          new FileReference(propertiesFile, FileReference.digestOf(content)),
          Optional.of(new Password(text)),
          findKeyStore(text).map(FileReference::read));
    } catch (IOException _) {
      return new LoginConfig(
          clients,
          new FileReference(propertiesFile, FileReference.UNREADABLE),
          Optional.empty(),
          Optional.empty());
    }
  }

  private static Optional<Path> findKeyStore(String text) throws IOException {
    try {
      var properties = new Properties();
      properties.load(new StringReader(text));
      return Optional.ofNullable(properties.getProperty(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG))
          .map(location -> Path.of(location.strip()));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /** Returns the files whose content determines the credentials. */
  public List<FileReference> files() {
    return Stream.concat(Stream.of(propertiesFile), keyStore.stream()).toList();
  }

  LoginConfig withKeyStore(Function<String, UnaryOperator<FileReference>> byPart) {
    return new LoginConfig(
        clients,
        propertiesFile,
        properties,
        keyStore.map(byPart.apply("login " + propertiesFile.path())));
  }
}
