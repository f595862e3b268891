package dev.sluice.app.command;

import dev.sluice.proxy.tls.AllowDenyList;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.KeyConfig;
import dev.sluice.proxy.tls.SslContextLoader;
import dev.sluice.proxy.tls.StoreConfig;
import dev.sluice.proxy.tls.TlsConfig;
import dev.sluice.proxy.tls.TlsMaterialException;
import dev.sluice.proxy.tls.TrustConfig;
import dev.sluice.proxy.tls.TrustConfig.ClientAuth;
import java.net.URI;
import java.nio.file.Path;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Configures TLS for the management client and explains handshake failures. */
final class ManagementClientTls {

  private ManagementClientTls() {}

  /**
   * Creates the TLS context, or returns empty if the JVM default applies.
   *
   * @param authorities a PEM file with the trusted CA certificates
   * @param key a PEM file with the client's private key and certificate chain
   */
  static Optional<SSLContext> of(Optional<Path> authorities, Optional<Path> key) {
    if (authorities.isEmpty() && key.isEmpty()) {
      return Optional.empty();
    }
    var trust =
        authorities
            .map(ManagementClientTls::pem)
            .<TrustConfig>map(store -> new TrustConfig.Stored(store, ClientAuth.NONE))
            .orElseGet(TrustConfig.Platform::new);
    var shown =
        key.map(ManagementClientTls::pem)
            .<KeyConfig>map(store -> new KeyConfig.Stored(store, Optional.empty()));
    try {
      return Optional.of(
          SslContextLoader.ofCaller(
              new TlsConfig(shown, trust, AllowDenyList.USUAL, AllowDenyList.USUAL)));
    } catch (TlsMaterialException e) {
      throw new CommandFailedException(inOptions(e.sentence()), e);
    }
  }

  private static StoreConfig pem(Path file) {
    return new StoreConfig(FileReference.now(file), StoreConfig.Type.PEM, Optional.empty());
  }

  private static String inOptions(String sentence) {
    var said =
        sentence
            .replace("tls.trust.storeFile", "--ca")
            .replace("tls.key.storeFile", "--client-key")
            .replace("tls.key", "--client-key");
    return Character.toUpperCase(said.charAt(0)) + said.substring(1) + ".";
  }

  /**
   * Returns the cause and remedy of a TLS failure, or empty for other failures.
   *
   * @param told whether the user supplied CA certificates
   */
  static Optional<String> inWords(Throwable failure, URI called, boolean told) {
    if (find(failure, SSLException.class) == null
        && find(failure, CertificateException.class) == null) {
      return Optional.empty();
    }
    var found = found(failure, called, told);
    return Optional.of(
        "Expected to speak TLS with the management API at " + called + ", found " + found + ".");
  }

  private static String found(Throwable failure, URI called, boolean told) {
    var said = String.valueOf(failure.getMessage());
    if (find(failure, CertificateExpiredException.class) != null) {
      return "that its certificate has expired; have management.tls show a newer one";
    }
    if (find(failure, CertificateNotYetValidException.class) != null) {
      return "that its certificate is not good yet; compare the clocks of both machines";
    }
    if (find(failure, CertPathBuilderException.class) != null) {
      return told
          ? "a certificate that none in --ca has signed; name the authority that has"
          : "a certificate of an authority that this machine does not know; name that with --ca"
              + " FILE";
    }
    if (said.contains("certificate_required") || said.contains("bad_certificate")) {
      return "that it asks for a certificate that it believes; show one with --client-key FILE";
    }
    var other = find(failure, CertificateException.class);
    if (other != null) {
      return "a certificate that is not for '"
          + called.getHost()
          + "' ("
          + other.getMessage()
          + "); call it by a name that its certificate is for, with --management";
    }
    return said.contains("SSL message")
        ? "one that speaks no TLS; call http:// if you mean to"
        : "'" + said + "'; see the log of the proxy, and its management.tls";
  }

  private static <T extends Throwable> @Nullable T find(Throwable failure, Class<T> kind) {
    for (@Nullable Throwable each = failure; each != null; each = each.getCause()) {
      if (kind.isInstance(each)) {
        return kind.cast(each);
      }
    }
    return null;
  }
}
