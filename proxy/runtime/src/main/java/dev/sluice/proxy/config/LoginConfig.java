package dev.sluice.proxy.config;

import dev.sluice.proxy.tls.FileReference;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.common.config.SslConfigs;

/**
 * An element of a target's {@code logins}: the credentials that brokers get for some clients.
 *
 * @param clients none of them may be in another element
 * @param propertiesFile Java client properties
 * @param keyStore the file that those name in {@code ssl.keystore.location}, so that a reload
 *     notices a renewed certificate
 */
public record LoginConfig(
    List<ClientPrincipal> clients, FileReference propertiesFile, Optional<FileReference> keyStore) {

  public LoginConfig {
    clients = List.copyOf(clients);
  }

  /** Refers to the current content of a properties file and of its key store. Blocking. */
  public static LoginConfig read(List<ClientPrincipal> clients, Path propertiesFile) {
    return new LoginConfig(
        clients,
        FileReference.read(propertiesFile),
        findKeyStore(propertiesFile).map(FileReference::read));
  }

  private static Optional<Path> findKeyStore(Path propertiesFile) {
    try (var in = Files.newInputStream(propertiesFile)) {
      var properties = new Properties();
      properties.load(new ByteArrayInputStream(in.readNBytes(FileReference.MAX_BYTES)));
      return Optional.ofNullable(properties.getProperty(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG))
          .map(location -> Path.of(location.strip()));
    } catch (IOException | IllegalArgumentException _) {
      return Optional
          .empty(); // Loading the login reports this, and fails only its virtual cluster.
    }
  }

  /** Returns the files whose content determines the credentials. */
  public List<FileReference> files() {
    return Stream.concat(Stream.of(propertiesFile), keyStore.stream()).toList();
  }

  LoginConfig withFiles(UnaryOperator<FileReference> replacement) {
    return new LoginConfig(clients, replacement.apply(propertiesFile), keyStore.map(replacement));
  }
}
