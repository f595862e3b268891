// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsServer;
import dev.sluice.proxy.runtime.config.AuthenticationConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jose4j.jwk.EcJwkGenerator;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.keys.EllipticCurves;
import org.jose4j.lang.JoseException;

/** Signs tokens, publishes its current key, and has a clock that a test can set ahead. */
final class StubTokenIssuer implements AutoCloseable {

  static final Duration LIFETIME = Duration.ofHours(1);

  final AtomicInteger fetches = new AtomicInteger();
  volatile boolean down;
  volatile boolean withdrawn;
  volatile Duration clockOffset = Duration.ZERO;
  final Clock clock =
      ((InstantSource) () -> Instant.now().plus(clockOffset)).withZone(ZoneOffset.UTC);
  private final HttpServer server;
  private volatile PublicJsonWebKey key = newKey();

  StubTokenIssuer() throws IOException, JoseException {
    this(HttpServer.create());
  }

  StubTokenIssuer(HttpServer unbound) throws IOException, JoseException {
    server = unbound;
    server.bind(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            fetches.incrementAndGet();
            exchange.sendResponseHeaders(down ? 503 : 200, 0);
            exchange
                .getResponseBody()
                .write(
                    (withdrawn ? new JsonWebKeySet() : new JsonWebKeySet(key))
                        .toJson()
                        .getBytes(UTF_8));
          }
        });
    server.start();
  }

  private static PublicJsonWebKey newKey() throws JoseException {
    var generated = EcJwkGenerator.generateJwk(EllipticCurves.P256);
    generated.setKeyId(UUID.randomUUID().toString());
    return generated;
  }

  void rotateKey() throws JoseException {
    key = newKey();
  }

  AuthenticationConfig.OAuth config() {
    return new AuthenticationConfig.OAuth(
        URI.create(
            (server instanceof HttpsServer ? "https" : "http")
                + "://127.0.0.1:"
                + server.getAddress().getPort()),
        "issuer",
        "kafka");
  }

  String jwt(String subject, Consumer<JwtClaims> change) throws JoseException {
    var claims = new JwtClaims();
    claims.setSubject(subject);
    claims.setIssuer("issuer");
    claims.setAudience("kafka");
    claims.setClaim("exp", clock.instant().plus(LIFETIME).getEpochSecond());
    change.accept(claims);
    var signature = new JsonWebSignature();
    signature.setPayload(claims.toJson());
    signature.setAlgorithmHeaderValue("ES256");
    signature.setKeyIdHeaderValue(key.getKeyId());
    signature.setKey(key.getPrivateKey());
    return signature.getCompactSerialization();
  }

  byte[] token(String subject) throws JoseException {
    return bearer(jwt(subject, _ -> {}));
  }

  static byte[] bearer(String jwt) {
    return ("n,,\1auth=Bearer " + jwt + "\1\1").getBytes(UTF_8);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
