// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.HttpFlood;
import dev.sluice.app.HttpFlood.Attack;
import dev.sluice.app.http.Json;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.roller.kubernetes.EvictionReviewer.Decision;
import dev.sluice.roller.kubernetes.EvictionReviewer.Request;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class EvictionWebhookServerTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final String SECRET = "0123456789abcdef";
  private static final String REVIEW =
      """
      {"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview",
       "request": {"uid": "u", "namespace": "kafka", "name": "%s", "subResource": "eviction", "dryRun": true,
                   "object": {"metadata": {"annotations": {"a": "b"}}}}}
      """;

  private final TestCertificateAuthority authority = TestCertificateAuthority.create("first");
  private final List<Request> requests = new CopyOnWriteArrayList<>();
  private final CountDownLatch finishSlowReview = new CountDownLatch(1);

  @TempDir Path dir;

  @Test
  void shouldDenyWithStatusThatDrainRetries() throws Exception {
    writeCertificate(authority);
    try (var server = start()) {
      var allowed = response(post(server, authority, REVIEW.formatted("kafka-0")));
      var denied = response(post(server, authority, REVIEW.formatted("kafka-1")));

      assertThat(allowed).hasToString("{\"uid\":\"u\",\"allowed\":true}");
      assertThat(denied.path("allowed").asBoolean(true)).isFalse();
      assertThat(denied.at("/status/code").asInt()).isEqualTo(429);
      assertThat(denied.at("/status/message").asText())
          .startsWith("Cannot evict pod kafka-1 yet: the reason.")
          .endsWith("kubectl annotate pod kafka-1 -n kafka sluice.dev/allow-eviction=true");
      assertThat(requests)
          .first()
          .isEqualTo(new Request("kafka", "kafka-0", Map.of("a", "b"), true));
    }
  }

  @Test
  void shouldRecognizeDryRunInDeleteOptions() throws Exception {
    var eviction = REVIEW.formatted("a").replace("true", "false");
    var dryRun =
        eviction.replace(
            "\"metadata\"", "\"deleteOptions\": {\"dryRun\": [\"All\"]}, \"metadata\"");
    writeCertificate(authority);
    try (var server = start()) {
      var _ = post(server, authority, eviction);
      var _ = post(server, authority, dryRun);

      assertThat(requests).extracting(Request::dryRun).containsExactly(false, true);
    }
  }

  @Test
  void shouldFinishReviewInProgressWhenClosed() throws Exception {
    writeCertificate(authority);
    var server = start();
    int port = server.port();
    var response = new FutureTask<>(() -> post(server, authority, REVIEW.formatted("slow")));
    Thread.startVirtualThread(response);
    await().atMost(TIMEOUT).until(() -> !requests.isEmpty());

    var closer = Thread.startVirtualThread(server::close);
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () ->
                assertThatThrownBy(() -> new Socket(InetAddress.getLoopbackAddress(), port).close())
                    .isInstanceOf(IOException.class));
    finishSlowReview.countDown();

    assertThat(response(response.get()).at("/status/code").asInt()).isEqualTo(429);
    assertThat(response.get().headers().firstValue("Connection")).hasValue("close");
    closer.join();
  }

  @Test
  void shouldReviewWhileUnfinishedHandshakesReconnect() throws Exception {
    writeCertificate(authority);
    try (var server = start();
        var _ = HttpFlood.fromOtherAddress(server.port(), Attack.SLOW_TLS_HANDSHAKE)) {
      var review = response(post(server, authority, REVIEW.formatted("kafka-0")));

      assertThat(review.path("allowed").asBoolean()).isTrue();
    }
  }

  @Test
  void shouldKeepReviewInProgressDuringFloodFromSameAddress() throws Exception {
    writeCertificate(authority);
    try (var server = start()) {
      var slow = new FutureTask<>(() -> post(server, authority, REVIEW.formatted("slow")));
      Thread.startVirtualThread(slow);
      await().atMost(TIMEOUT).until(() -> !requests.isEmpty());

      try (var _ = HttpFlood.fromSameAddress(server.port(), Attack.SLOW_TLS_HANDSHAKE)) {
        assertThat(post(server, authority, REVIEW.formatted("a")).statusCode()).isEqualTo(200);
      } finally {
        finishSlowReview.countDown();
      }

      assertThat(slow.get().statusCode()).isEqualTo(200);
    }
  }

  @Test
  void shouldDenyWithoutReviewWhileTooManyAreInProgress() throws Exception {
    writeCertificate(authority);
    try (var server = start();
        var http = newClient(authority)) {
      try {
        for (int i = 0; i < 64; i++) {
          var _ =
              http.sendAsync(
                  request(server, REVIEW.formatted("slow")),
                  HttpResponse.BodyHandlers.discarding());
        }
        await().atMost(TIMEOUT).until(() -> requests.size() == 64);

        var review = response(post(server, authority, REVIEW.formatted("kafka-0")));

        assertThat(review.at("/status/code").asInt()).isEqualTo(429);
        assertThat(requests).hasSize(64);
      } finally {
        finishSlowReview.countDown();
      }
    }
  }

  @Test
  void shouldReviewNothingWithoutSecretAndNeverQuoteIt() throws Exception {
    writeCertificate(authority);
    try (var server = start();
        var http = newClient(authority)) {
      for (String pathEnd :
          List.of("", "/", "/0123456789abcde", "/" + SECRET + "0", "/" + SECRET + "/x")) {
        var response =
            http.send(
                request(server, pathEnd, REVIEW.formatted("kafka-0")),
                HttpResponse.BodyHandlers.ofString());

        assertThat(response.statusCode()).as(pathEnd).isEqualTo(404);
        assertThat(response.body()).doesNotContain("0123456789");
      }
      assertThat(requests).isEmpty();
    }
  }

  @Test
  void shouldNotStartWithSecretThatIsWeakOrInvalidInPath() {
    writeCertificate(authority);
    for (String secret : List.of("", "tooshort", "0123456789ABCDEF")) {
      assertThatThrownBy(() -> start(secret))
          .hasMessageContaining("16 to 63 lowercase letters and digits");
    }
  }

  @Test
  void shouldRejectOversizedReview() throws Exception {
    writeCertificate(authority);
    try (var server = start()) {
      var padded = REVIEW.formatted("a") + " ".repeat(64 * 1024);

      assertThat(post(server, authority, padded).statusCode()).isEqualTo(413);
    }
  }

  @Test
  void shouldRejectOtherRequests() throws Exception {
    writeCertificate(authority);
    try (var server = start()) {
      for (var body :
          List.of(
              "",
              "{",
              "null",
              "[]",
              REVIEW.formatted("../secrets/x"),
              REVIEW.formatted("a").replace("eviction", "exec"))) {
        assertThat(post(server, authority, body).statusCode()).as(body).isEqualTo(400);
      }
      assertThat(requests).isEmpty();
    }
  }

  @Test
  void shouldReloadCertificateUnlessItIsUnusable() throws Exception {
    var next = TestCertificateAuthority.create("second");
    writeCertificate(authority);
    try (var server = start()) {
      Files.writeString(dir.resolve("tls.key"), "garbage");
      server.reloadCertificate();
      assertThat(post(server, authority, REVIEW.formatted("a")).statusCode()).isEqualTo(200);

      writeCertificate(next);
      server.reloadCertificate();
      assertThat(post(server, next, REVIEW.formatted("a")).statusCode()).isEqualTo(200);
    }
  }

  @Test
  void shouldNotStartWithoutCertificate() {
    assertThatThrownBy(this::start)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("Cannot load the webhook certificate");
  }

  private EvictionWebhookServer start() throws IOException {
    return start(SECRET + "\r\n");
  }

  private EvictionWebhookServer start(String secretFile) throws IOException {
    return EvictionWebhookServer.start(
        new EvictionWebhookServer.Config(
            "127.0.0.1",
            0,
            dir.resolve("tls.crt"),
            dir.resolve("tls.key"),
            Files.writeString(dir.resolve("secret"), secretFile)),
        request -> {
          requests.add(request);
          if (request.podName().equals("slow")) {
            finishSlowReview.await();
          }
          return new Decision(request.podName().equals("kafka-0"), "the reason");
        });
  }

  private void writeCertificate(TestCertificateAuthority issuer) {
    var certificate = issuer.issue("webhook", "ip:127.0.0.1");
    var _ = certificate.writeCertificateChain(dir.resolve("tls.crt"));
    var _ = certificate.writePrivateKey(dir.resolve("tls.key"));
  }

  private static JsonNode response(HttpResponse<String> response) throws IOException {
    assertThat(response.statusCode()).isEqualTo(200);
    return Json.deserialize(response.body(), JsonNode.class).path("response");
  }

  private HttpResponse<String> post(
      EvictionWebhookServer server, TestCertificateAuthority trusted, String body)
      throws Exception {
    try (var http = newClient(trusted)) {
      return http.send(request(server, body), HttpResponse.BodyHandlers.ofString());
    }
  }

  private static HttpRequest request(EvictionWebhookServer server, String body) {
    return request(server, "/" + SECRET, body);
  }

  private static HttpRequest request(EvictionWebhookServer server, String pathEnd, String body) {
    var uri =
        URI.create("https://127.0.0.1:" + server.port() + EvictionWebhookServer.PATH + pathEnd);
    return HttpRequest.newBuilder(uri).POST(HttpRequest.BodyPublishers.ofString(body)).build();
  }

  private HttpClient newClient(TestCertificateAuthority trusted) throws Exception {
    var trustStore = KeyStore.getInstance("PKCS12");
    trustStore.load(null, null);
    try (var in =
        Files.newInputStream(trusted.root().writeCertificateChain(dir.resolve("ca.crt")))) {
      trustStore.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
    }
    var trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(trustStore);
    var context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return HttpClient.newBuilder().sslContext(context).connectTimeout(HttpFlood.TIMEOUT).build();
  }
}
