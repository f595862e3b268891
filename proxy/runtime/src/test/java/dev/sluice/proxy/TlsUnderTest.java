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

/** Keys and certificates of a test, and who speaks TLS with them. */
final class TlsUnderTest {

  private final Path folder;
  private final TestCertificateAuthority authority;
  private int files;

  TlsUnderTest(Path folder) {
    this.folder = folder;
    this.authority = TestCertificateAuthority.create(folder, "test");
  }

  /** For the loopback address, and for these names. */
  IssuedCertificate issue(String name, String... names) {
    var all = new ArrayList<String>(List.of("ip:127.0.0.1"));
    for (var each : names) {
      all.add("dns:" + each);
    }
    return authority.issue(name, all.toArray(String[]::new));
  }

  /** For no name and no address. */
  IssuedCertificate issueForNobody(String name) {
    return authority.issue(name, "dns:nobody.example");
  }

  /** What a gateway speaks that shows this. */
  TlsConfig showing(IssuedCertificate shown) {
    return new TlsConfig(
        Optional.of(pair(shown)),
        new TrustConfig.Platform(),
        AllowDenyList.USUAL,
        AllowDenyList.USUAL);
  }

  /** The same, and clients have to show a certificate of the authority. */
  TlsConfig showingAndAsking(IssuedCertificate shown, ClientAuth clientAuth) {
    return new TlsConfig(
        Optional.of(pair(shown)),
        new TrustConfig.Stored(trusted(), clientAuth),
        AllowDenyList.USUAL,
        AllowDenyList.USUAL);
  }

  /** What is spoken with brokers that show a certificate of the authority. */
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

  // ---- who speaks it -------------------------------------------------------------------------

  /** A client that trusts the authority, and shows nothing. */
  SSLSocket client(Endpoint endpoint) throws IOException {
    return client(endpoint, null);
  }

  /** The same, and it asks for a host. */
  SSLSocket client(Endpoint endpoint, @Nullable String host) throws IOException {
    return over(new Socket(), endpoint, host);
  }

  private SSLSocket over(Socket plain, Endpoint endpoint, @Nullable String host)
      throws IOException {
    plain.connect(new InetSocketAddress(endpoint.host(), endpoint.port()));
    return wrap(plain, endpoint, host);
  }

  /** Speaks TLS over what is connected. */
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

  /** Where a broker listens that shows this. */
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
