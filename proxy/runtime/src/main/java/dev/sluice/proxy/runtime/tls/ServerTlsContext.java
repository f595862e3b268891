// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import javax.net.ssl.SSLContext;

/**
 * Server-side TLS context for a gateway or the management API.
 *
 * @param context the Netty context
 * @param protocols the enabled protocols
 * @param certificate the certificate presented to clients
 * @param subjectAltNames all names of that certificate
 */
public record ServerTlsContext(
    SslContext context,
    List<String> protocols,
    ClientAuth clientAuth,
    CertificateInfo certificate,
    SubjectAltNames subjectAltNames) {

  public ServerTlsContext {
    protocols = List.copyOf(protocols);
  }

  /** Returns the JDK context, for servers that do not use Netty. */
  public SSLContext jdkContext() {
    return SslContextLoader.jdkContextOf(context).context();
  }

  /** Returns the JSSE names of the enabled cipher suites. */
  public List<String> cipherSuites() {
    return context.cipherSuites();
  }
}
