// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.recovery;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.rmi.ssl.SslRMIClientSocketFactory;

/**
 * Opens the TLS connections of all RMI clients in this process.
 *
 * <p>A JMX client cannot pass its own {@link SSLContext}: the server sends it an {@link
 * SslRMIClientSocketFactory}, which caches the JVM's default socket factory on first use. This
 * class is the default for that moment only, so other TLS clients keep the JVM's truststore.
 */
final class RmiTlsSocketFactory extends SSLSocketFactory {

  private static final int INVALID_PORT = -1;

  /** RMI has one TLS socket factory per JVM. */
  private static final RmiTlsSocketFactory INSTANCE =
      new RmiTlsSocketFactory((SSLSocketFactory) SSLSocketFactory.getDefault());

  private boolean installed;

  private volatile SSLSocketFactory delegate;

  private RmiTlsSocketFactory(SSLSocketFactory delegate) {
    this.delegate = delegate;
  }

  /** Makes new RMI connections use the context. */
  static synchronized void use(SSLContext context) throws IOException {
    INSTANCE.delegate = context.getSocketFactory();
    if (!INSTANCE.installed) {
      install(INSTANCE);
      INSTANCE.installed = true;
    }
  }

  private static void install(SSLSocketFactory factory) throws IOException {
    SSLContext original;
    try {
      original = SSLContext.getDefault();
    } catch (NoSuchAlgorithmException e) {
      throw new IOException("cannot load the JVM's default TLS settings", e);
    }
    SSLContext.setDefault(
        new SSLContext(new FactoryHolder(factory), original.getProvider(), "TLS") {});
    try {
      new SslRMIClientSocketFactory().createSocket("localhost", INVALID_PORT).close();
    } catch (IllegalArgumentException _) {
      // The factory is cached before the port is rejected.
    } finally {
      SSLContext.setDefault(original);
    }
  }

  private static Socket verifyingHost(Socket socket) {
    var tls = (SSLSocket) socket;
    var parameters = tls.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    tls.setSSLParameters(parameters);
    return tls;
  }

  @Override
  public Socket createSocket(String host, int port) throws IOException {
    return verifyingHost(delegate.createSocket(host, port));
  }

  @Override
  public Socket createSocket(InetAddress host, int port) throws IOException {
    return verifyingHost(delegate.createSocket(host, port));
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress localHost, int localPort)
      throws IOException {
    return verifyingHost(delegate.createSocket(host, port, localHost, localPort));
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort)
      throws IOException {
    return verifyingHost(delegate.createSocket(host, port, localHost, localPort));
  }

  @Override
  public Socket createSocket(Socket socket, String host, int port, boolean autoClose)
      throws IOException {
    return verifyingHost(delegate.createSocket(socket, host, port, autoClose));
  }

  @Override
  public String[] getDefaultCipherSuites() {
    return delegate.getDefaultCipherSuites();
  }

  @Override
  public String[] getSupportedCipherSuites() {
    return delegate.getSupportedCipherSuites();
  }

  private static final class FactoryHolder extends SSLContextSpi {
    private final SSLSocketFactory factory;

    FactoryHolder(SSLSocketFactory factory) {
      this.factory = factory;
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
      return factory;
    }

    @Override
    protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random) {
      throw new UnsupportedOperationException();
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
      throw new UnsupportedOperationException();
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
      throw new UnsupportedOperationException();
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String host, int port) {
      throw new UnsupportedOperationException();
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
      throw new UnsupportedOperationException();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
      throw new UnsupportedOperationException();
    }
  }
}
