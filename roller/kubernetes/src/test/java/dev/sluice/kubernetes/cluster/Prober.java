package dev.sluice.kubernetes.cluster;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.fabric8.kubernetes.api.model.HTTPGetAction;
import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.Probe;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Runs an HTTP or TCP probe of one container. To save time, a probe that has not succeeded is
 * repeated more often than its period. Not thread-safe.
 */
final class Prober {

  private static final int RETRY_INTERVAL_MS = 500;

  /** The default of one second is too short for a machine that runs a whole cluster. */
  private static final int TIMEOUT_MS = 60_000;

  private final @Nullable Probe probe;
  private final Function<IntOrString, InetSocketAddress> addresses;
  private Instant nextRun = Instant.now();
  private boolean passing;
  private int failures;

  /** Creates a prober for a container that has just started. A null probe always passes. */
  Prober(@Nullable Probe probe, Function<IntOrString, InetSocketAddress> addresses) {
    this.probe = probe;
    this.addresses = addresses;
    if (probe != null && probe.getInitialDelaySeconds() != null) {
      nextRun = nextRun.plusSeconds(probe.getInitialDelaySeconds());
    }
  }

  /** Runs the probe if it is due, and returns whether it is passing. */
  boolean poll() {
    if (probe == null) {
      return true;
    }
    if (!Instant.now().isBefore(nextRun)) {
      failures = succeeds(probe) ? 0 : failures + 1;
      passing = failures == 0 || (passing && failures < probe.getFailureThreshold());
      nextRun =
          passing
              ? Instant.now().plusSeconds(probe.getPeriodSeconds())
              : Instant.now().plusMillis(RETRY_INTERVAL_MS);
    }
    return passing;
  }

  private boolean succeeds(Probe probe) {
    HTTPGetAction http = probe.getHttpGet();
    if (http == null && probe.getTcpSocket() == null) {
      throw new IllegalStateException("The test kubelet runs only HTTP and TCP probes");
    }
    var address = addresses.apply(http == null ? probe.getTcpSocket().getPort() : http.getPort());
    try (Socket socket =
        http != null && http.getScheme().equals("HTTPS") ? tlsSocket() : new Socket()) {
      socket.connect(address, TIMEOUT_MS);
      if (http == null) {
        return true;
      }
      socket.setSoTimeout(TIMEOUT_MS);
      String request =
          "GET %s HTTP/1.1\r\nHost: %s:%d\r\nConnection: close\r\n\r\n"
              .formatted(http.getPath(), address.getHostString(), address.getPort());
      socket.getOutputStream().write(request.getBytes(US_ASCII));
      String statusLine =
          new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII)).readLine();
      return statusLine != null && statusLine.matches("HTTP/\\S+ [23]\\d\\d.*");
    } catch (IOException | GeneralSecurityException _) {
      return false;
    }
  }

  /** Like the kubelet, does not verify the server's certificate. */
  private static Socket tlsSocket() throws GeneralSecurityException, IOException {
    var trustAll =
        new X509TrustManager() {
          @Override
          public void checkClientTrusted(X509Certificate[] chain, String authType) {}

          @Override
          public void checkServerTrusted(X509Certificate[] chain, String authType) {}

          @Override
          public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
          }
        };
    var context = SSLContext.getInstance("TLS");
    context.init(null, new TrustManager[] {trustAll}, null);
    return context.getSocketFactory().createSocket();
  }
}
