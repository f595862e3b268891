package dev.sluice.proxy;

import dev.sluice.localcluster.IssuedCertificate;
import dev.sluice.localcluster.TestCertificateAuthority;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.tls.AllowDenyList;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.KeyConfig;
import dev.sluice.proxy.tls.StoreConfig;
import dev.sluice.proxy.tls.TlsConfig;
import dev.sluice.proxy.tls.TrustConfig;
import dev.sluice.proxy.tls.TrustConfig.ClientAuth;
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
final class TlsUnderTest {

  private final Path folder;
  private final TestCertificateAuthority authority;
  private int files;

  TlsUnderTest(Path folder) {
    this.folder = folder;
    this.authority = TestCertificateAuthority.create(folder, "test");
  }

  /** Issues a certificate for the loopback address and the given hostnames. */
  IssuedCertificate issue(String name, String... names) {
    var all = new ArrayList<String>(List.of("ip:127.0.0.1"));
    for (var each : names) {
      all.add("dns:" + each);
    }
    return authority.issue(name, all.toArray(String[]::new));
  }

  IssuedCertificate issueForNobody(String name) {
    return authority.issue(name, "dns:nobody.example");
  }

  /** Returns a gateway configuration that presents the certificate. */
  TlsConfig showing(IssuedCertificate shown) {
    return new TlsConfig(
        Optional.of(pair(shown)),
        new TrustConfig.Platform(),
        AllowDenyList.USUAL,
        AllowDenyList.USUAL);
  }

  /** Returns a gateway configuration that also verifies client certificates against the CA. */
  TlsConfig showingAndAsking(IssuedCertificate shown, ClientAuth clientAuth) {
    return new TlsConfig(
        Optional.of(pair(shown)),
        new TrustConfig.Stored(trusted(), clientAuth),
        AllowDenyList.USUAL,
        AllowDenyList.USUAL);
  }

  /** Returns an upstream configuration that trusts the CA. */
  TlsConfig trusting() {
    return new TlsConfig(
        Optional.empty(),
        new TrustConfig.Stored(trusted(), ClientAuth.NONE),
        AllowDenyList.USUAL,
        AllowDenyList.USUAL);
  }

  private StoreConfig trusted() {
    return new StoreConfig(
        FileReference.now(authority.root().certificates(folder.resolve("ca.crt"))),
        StoreConfig.Type.PEM,
        Optional.empty());
  }

  private KeyConfig pair(IssuedCertificate shown) {
    int number = ++files;
    return new KeyConfig.Pair(
        FileReference.now(shown.certificates(folder.resolve(number + ".crt"))),
        FileReference.now(shown.privateKey(folder.resolve(number + ".key"))),
        Optional.empty());
  }

  /** Connects a client that trusts the CA and has no certificate. */
  SSLSocket client(Endpoint endpoint) throws IOException {
    return client(endpoint, null);
  }

  /** Connects a client that sends the given SNI hostname. */
  SSLSocket client(Endpoint endpoint, @Nullable String host) throws IOException {
    return over(new Socket(), endpoint, host);
  }

  private SSLSocket over(Socket plain, Endpoint endpoint, @Nullable String host)
      throws IOException {
    plain.connect(new InetSocketAddress(endpoint.host(), endpoint.port()));
    return wrap(plain, endpoint, host);
  }

  /** Layers TLS over a connected socket. */
  SSLSocket wrap(Socket plain, Endpoint endpoint, @Nullable String host) throws IOException {
    var socket =
        (SSLSocket)
            speaking(null)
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
  ServerSocket listening(IssuedCertificate shown) throws IOException {
    return speaking(shown).getServerSocketFactory().createServerSocket(0);
  }

  private SSLContext speaking(@Nullable IssuedCertificate shown) {
    try {
      var trust = KeyStore.getInstance("PKCS12");
      trust.load(null, null);
      trust.setCertificateEntry("root", authority.root().chain().getFirst());
      var trusting = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trusting.init(trust);
      var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      var own = KeyStore.getInstance("PKCS12");
      own.load(null, null);
      if (shown != null) {
        own.setKeyEntry("own", shown.key(), new char[0], shown.chain().toArray(Certificate[]::new));
      }
      keys.init(own, new char[0]);
      var context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), trusting.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException(e);
    }
  }
}
