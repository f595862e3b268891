// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.client;

import dev.sluice.app.console.CommandFailedException;
import dev.sluice.proxy.runtime.tls.AllowDenyList;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.KeyStoreConfig;
import dev.sluice.proxy.runtime.tls.PrivateKeyConfig;
import dev.sluice.proxy.runtime.tls.SslContextLoader;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TlsMaterialException;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import java.net.URI;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** Configures TLS for the management client and explains handshake failures. */
public final class ManagementClientTls {

  private ManagementClientTls() {}

  /**
   * Creates the TLS context, or returns empty if the JVM default applies.
   *
   * @param caFile a PEM file with the trusted CA certificates
   * @param keyFile a PEM file with the client's private key and certificate chain
   */
  public static Optional<SSLContext> createContext(Optional<Path> caFile, Optional<Path> keyFile) {
    if (caFile.isEmpty() && keyFile.isEmpty()) {
      return Optional.empty();
    }
    var trust =
        caFile
            .map(ManagementClientTls::pemStore)
            .<TrustConfig>map(store -> new TrustConfig.Store(store, ClientAuth.NONE))
            .orElseGet(TrustConfig.Platform::new);
    var keyConfig =
        keyFile
            .map(ManagementClientTls::pemStore)
            .<PrivateKeyConfig>map(store -> new PrivateKeyConfig.Store(store, Optional.empty()));
    try {
      return Optional.of(
          SslContextLoader.forJdkClient(
              new TlsConfig(keyConfig, trust, AllowDenyList.DEFAULT, AllowDenyList.DEFAULT)));
    } catch (TlsMaterialException e) {
      throw new CommandFailedException(e.message(optionNames()), e);
    }
  }

  /** Creates a context that accepts only the certificate of this key, whatever the host name. */
  static SSLContext trustOnlyCertificateOf(PrivateKeyConfig key) {
    try {
      var context = SSLContext.getInstance("TLS");
      var trustManager = new PinnedTrustManager(SslContextLoader.loadCertificate(key));
      context.init(null, new TrustManager[] {trustManager}, null);
      return context;
    } catch (TlsMaterialException e) {
      throw new CommandFailedException("management." + e.message(), e);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("Failed to initialize the TLS context", e);
    }
  }

  private static KeyStoreConfig pemStore(Path file) {
    return new KeyStoreConfig(FileReference.read(file), KeyStoreConfig.Type.PEM, Optional.empty());
  }

  private static Map<String, String> optionNames() {
    return Map.of(
        "tls.trust.storeFile", "--ca",
        "tls.key", "--client-key",
        "tls.key.storeFile", "--client-key",
        "tls.key.keyPassword", "A password, which --client-key does not support,");
  }

  /**
   * Returns the cause and remedy of a TLS failure, or empty for other failures.
   *
   * @param customTrust whether the user supplied CA certificates
   */
  public static Optional<CommandFailedException> describeFailure(
      Throwable failure, URI url, boolean customTrust) {
    if (findCause(failure, SSLException.class) == null
        && findCause(failure, CertificateException.class) == null) {
      return Optional.empty();
    }
    var diagnosis = diagnose(failure, url, customTrust);
    String problem =
        "TLS handshake with the management API at " + url + " failed: " + diagnosis.cause() + ".";
    if (diagnosis.remedy().isEmpty()) {
      return Optional.of(new CommandFailedException(problem, failure));
    }
    return Optional.of(CommandFailedException.withRemedy(problem, diagnosis.remedy(), failure));
  }

  private record Diagnosis(String cause, String remedy) {}

  private static Diagnosis diagnose(Throwable failure, URI url, boolean customTrust) {
    var message = String.valueOf(failure.getMessage());
    if (findCause(failure, CertificateExpiredException.class) != null) {
      return new Diagnosis(
          "the server certificate has expired", "Renew the certificate in management.tls.");
    }
    if (findCause(failure, CertificateNotYetValidException.class) != null) {
      return new Diagnosis(
          "the server certificate is not yet valid", "Check the clocks on both hosts.");
    }
    if (findCause(failure, CertPathBuilderException.class) != null) {
      return customTrust
          ? new Diagnosis(
              "the server certificate is not signed by any CA in --ca",
              "Specify the CA that issued it.")
          : new Diagnosis(
              "the server certificate is signed by an unknown CA",
              "Specify the CA with --ca FILE.");
    }
    if (message.contains("certificate_required") || message.contains("bad_certificate")) {
      return new Diagnosis(
          "the server requires a trusted client certificate",
          "Specify one with --client-key FILE.");
    }
    if (findCause(failure, PinnedTrustManager.MismatchException.class) != null) {
      return new Diagnosis(
          "the server presents a different certificate than the one in management.tls", "");
    }
    var certificateError = findCause(failure, CertificateException.class);
    if (certificateError != null) {
      return new Diagnosis(
          "the server certificate is not valid for '"
              + url.getHost()
              + "' ("
              + certificateError.getMessage()
              + ")",
          "Use a hostname from the certificate in --management-url.");
    }
    return message.contains("SSL message")
        ? new Diagnosis("the server does not use TLS", "Use http:// to connect in plaintext.")
        : new Diagnosis(message, "Check the proxy's log and management.tls.");
  }

  private static <T extends Throwable> @Nullable T findCause(Throwable failure, Class<T> type) {
    for (@Nullable Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (type.isInstance(cause)) {
        return type.cast(cause);
      }
    }
    return null;
  }
}
