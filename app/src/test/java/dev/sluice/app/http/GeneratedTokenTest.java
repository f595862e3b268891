// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.javalin.Javalin;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import org.eclipse.jetty.server.ForwardedRequestCustomizer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GeneratedTokenTest {
  private static final InetSocketAddress ADDRESS =
      new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 9190);

  @TempDir private Path dir;
  private String caller = "127.0.0.1";

  @Test
  void shouldWriteFileThatOnlyItsUserCanReadAndRemoveIt() throws IOException {
    Path file;
    try (var token = create()) {
      file = token.publish(ADDRESS).orElseThrow();

      assertThat(file).isEqualTo(dir.resolve("state/127.0.0.1-9190.token"));
      assertThat(Files.getPosixFilePermissions(file))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
      assertThat(token.matches(Files.readString(file).strip())).isTrue();
      assertThat(token.matches("")).isFalse();
    }
    assertThat(file).doesNotExist();
  }

  @Test
  void shouldLeaveFileToProcessThatHasTakenOver() throws IOException {
    try (var next = create()) {
      Path file;
      try (var previous = create()) {
        assertThat(previous.publish(ADDRESS)).isPresent();
        file = next.publish(ADDRESS).orElseThrow();
      }

      assertThat(next.matches(Files.readString(file).strip())).isTrue();
    }
  }

  @Test
  void shouldWriteRemovedFileAgainWhereverItCan() throws IOException {
    try (var token = create()) {
      Files.delete(token.publish(ADDRESS).orElseThrow());
      Files.delete(dir.resolve("state"));
      Files.createFile(dir.resolve("state"));

      var file = token.publish(ADDRESS).orElseThrow();

      assertThat(token.matches(Files.readString(file).strip())).isTrue();
    }
  }

  @Test
  void shouldReadOnlyTheFileOfTheServerThatGetsTheToken() throws IOException {
    try (var token = create()) {
      var file = token.publish(ADDRESS).orElseThrow();
      var link = Files.createSymbolicLink(dir.resolve("127.0.0.1-9191.token"), file);
      var otherPort = new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 9191);

      assertThat(GeneratedToken.readFor(ADDRESS, file.toString()))
          .hasValueSatisfying(value -> assertThat(token.matches(value)).isTrue());
      assertThat(GeneratedToken.readFor(otherPort, file.toString())).isEmpty();
      assertThat(GeneratedToken.readFor(otherPort, link.toString())).isEmpty();
      assertThat(
              GeneratedToken.readFor(
                  new InetSocketAddress(InetAddress.ofLiteral("127.0.0.2"), 9190), file.toString()))
          .isEmpty();
    }
  }

  @Test
  void shouldNotReadTokenOfLocalServerForAnotherHost() {
    try (var token = create()) {
      var file =
          token
              .publish(new InetSocketAddress(InetAddress.ofLiteral("::"), 9190))
              .orElseThrow()
              .toString();

      assertThat(GeneratedToken.readFor(ADDRESS, file)).isPresent();
      assertThat(
              GeneratedToken.readFor(
                  new InetSocketAddress(InetAddress.ofLiteral("203.0.113.77"), 9190), file))
          .isEmpty();
    }
  }

  @Test
  void shouldKeepStatusFromOtherHostsWithoutToken() throws Exception {
    var server = startServer(create());
    caller = "203.0.113.77";
    try {
      assertThat(status(server, "GET", "/metrics")).isEqualTo(200);
      assertThat(status(server, "GET", "/livez")).isEqualTo(200);
      assertThat(status(server, "GET", "/api/v1/configuration-files/known")).isEqualTo(200);
      assertThat(status(server, "GET", "/api/v1/configuration-files/other")).isEqualTo(401);
      assertThat(status(server, "GET", "/api/v1/virtual-clusters")).isEqualTo(401);
      assertThat(status(server, "GET", "/api/v1/rolls/current")).isEqualTo(401);
      assertThat(status(server, "POST", "/metrics")).isEqualTo(401);
    } finally {
      server.stop();
    }
  }

  @Test
  void shouldRefuseOnlyChangesWithoutWritablePlace() throws Exception {
    var server = startServer(new GeneratedToken(List.of(), dir.resolve("missing")));
    try {
      assertThat(status(server, "GET", "/api/v1/virtual-clusters")).isEqualTo(200);
      assertThat(status(server, "POST", "/api/v1/stop")).isEqualTo(403);
    } finally {
      server.stop();
    }
  }

  private GeneratedToken create() {
    return new GeneratedToken(List.of(dir.resolve("state")), dir);
  }

  /** Starts a server on loopback, which takes the caller's address from a header. */
  private static Javalin startServer(GeneratedToken token) {
    var authorizer =
        new ManagementAuthorizer(Optional.empty(), token, "127.0.0.1", "known"::equals);
    return Javalin.create(
            config -> {
              config.jetty.modifyHttpConfiguration(
                  http -> http.addCustomizer(new ForwardedRequestCustomizer()));
              config.routes.before(authorizer::authorize);
              config.routes.get("*", ctx -> ctx.result(""));
              config.routes.exception(
                  ProblemException.class, (problem, ctx) -> ctx.status(problem.status()));
            })
        .start("127.0.0.1", 0);
  }

  private int status(Javalin server, String method, String path) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
            .header("X-Forwarded-For", caller)
            .method(method, BodyPublishers.noBody());
    try (var http = HttpClient.newHttpClient()) {
      return http.send(request.build(), BodyHandlers.discarding()).statusCode();
    }
  }
}
