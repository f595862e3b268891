// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import dev.sluice.localcluster.tls.IssuedCertificate;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.tls.AllowDenyList;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.KeyStoreConfig;
import dev.sluice.proxy.runtime.tls.PrivateKeyConfig;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** Creates certificates, TLS configurations and TLS sockets from one test CA. */
public final class ProxyTlsFixture {

  /**
   * Whether the proxy is expected to use BoringSSL. Tests tagged "tls" also run without it, unless
   * they are tagged "boringssl".
   */
  public static final boolean BORINGSSL = !Boolean.getBoolean("io.netty.handler.ssl.noOpenSsl");

  private final Path dir;
  private final TestCertificateAuthority authority;
  private int fileCount;

  public ProxyTlsFixture(Path dir) {
    this.dir = dir;
    this.authority = TestCertificateAuthority.create("test");
  }

  public TestCertificateAuthority authority() {
    return authority;
  }

  /** Issues a certificate for the loopback address and the given hostnames. */
  public IssuedCertificate issue(String name, String... hostnames) {
    var subjectAltNames = new ArrayList<String>(List.of("ip:127.0.0.1"));
    for (var hostname : hostnames) {
      subjectAltNames.add("dns:" + hostname);
    }
    return authority.issue(name, subjectAltNames.toArray(String[]::new));
  }

  public IssuedCertificate issueForWrongHost(String name) {
    return authority.issue(name, "dns:nobody.example");
  }

  /** Returns a gateway configuration that presents the certificate. */
  public TlsConfig serverConfig(IssuedCertificate certificate) {
    return new TlsConfig(
        Optional.of(keyConfig(certificate)),
        new TrustConfig.Platform(),
        AllowDenyList.DEFAULT,
        AllowDenyList.DEFAULT);
  }

  /** Returns a gateway configuration that also verifies client certificates against the CA. */
  public TlsConfig mutualTlsServerConfig(IssuedCertificate certificate, ClientAuth clientAuth) {
    return new TlsConfig(
        Optional.of(keyConfig(certificate)),
        new TrustConfig.Store(trustStore(), clientAuth),
        AllowDenyList.DEFAULT,
        AllowDenyList.DEFAULT);
  }

  /** Returns an upstream configuration that trusts the CA. */
  public TlsConfig clientConfig() {
    return new TlsConfig(
        Optional.empty(),
        new TrustConfig.Store(trustStore(), ClientAuth.NONE),
        AllowDenyList.DEFAULT,
        AllowDenyList.DEFAULT);
  }

  private KeyStoreConfig trustStore() {
    return new KeyStoreConfig(
        FileReference.read(authority.root().writeCertificateChain(dir.resolve("ca.crt"))),
        KeyStoreConfig.Type.PEM,
        Optional.empty());
  }

  private PrivateKeyConfig keyConfig(IssuedCertificate certificate) {
    int number = ++fileCount;
    return new PrivateKeyConfig.PemFiles(
        FileReference.read(certificate.writeCertificateChain(dir.resolve(number + ".crt"))),
        FileReference.read(certificate.writePrivateKey(dir.resolve(number + ".key"))),
        Optional.empty());
  }

  /** Connects a client that trusts the CA and has no certificate. */
  public SSLSocket connect(Endpoint endpoint) throws IOException {
    return connect(endpoint, null);
  }

  /** Connects a client that sends the given SNI hostname. */
  public SSLSocket connect(Endpoint endpoint, @Nullable String host) throws IOException {
    return connectAndWrap(new Socket(), endpoint, host);
  }

  private SSLSocket connectAndWrap(Socket plain, Endpoint endpoint, @Nullable String host)
      throws IOException {
    plain.connect(new InetSocketAddress(endpoint.host(), endpoint.port()));
    return wrap(plain, endpoint, host);
  }

  /** Layers TLS over a connected socket. */
  public SSLSocket wrap(Socket plain, Endpoint endpoint, @Nullable String host) throws IOException {
    var socket =
        (SSLSocket)
            sslContext(null)
                .getSocketFactory()
                .createSocket(plain, endpoint.host(), endpoint.port(), true);
    if (host != null) {
      var parameters = socket.getSSLParameters();
      parameters.setServerNames(List.of(new SNIHostName(host)));
      socket.setSSLParameters(parameters);
    }
    return socket;
  }

  /** Opens a server socket that presents the certificate. */
  public ServerSocket listen(IssuedCertificate certificate) throws IOException {
    return sslContext(certificate).getServerSocketFactory().createServerSocket(0);
  }

  /** Returns a context that trusts the CA and presents the certificate, if any. */
  public SSLContext sslContext(@Nullable IssuedCertificate certificate) {
    try {
      var trust = KeyStore.getInstance("PKCS12");
      trust.load(null, null);
      trust.setCertificateEntry("root", authority.root().chain().getFirst());
      var trustManagers =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trustManagers.init(trust);
      var keyManagers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      var keyStore = KeyStore.getInstance("PKCS12");
      keyStore.load(null, null);
      if (certificate != null) {
        keyStore.setKeyEntry(
            "own", certificate.key(), new char[0], certificate.chain().toArray(Certificate[]::new));
      }
      keyManagers.init(keyStore, new char[0]);
      var context = SSLContext.getInstance("TLS");
      context.init(keyManagers.getKeyManagers(), trustManagers.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException(e);
    }
  }
}
