package dev.sluice.app.management;

import io.javalin.http.Context;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authorizes every request to the HTTP endpoints of the proxy and the roller.
 *
 * <p>A configured token is required for everything except the probes and the dashboard's static
 * files. Without one, anyone who can connect may read, and only local callers may make changes.
 */
final class ManagementAuthorizer {

  private static final Logger LOG = LoggerFactory.getLogger(ManagementAuthorizer.class);
  private static final String BEARER = "bearer ";
  private static final Set<String> READ_METHODS = Set.of("GET", "HEAD");
  private static final Set<String> PROBES = Set.of("/livez", "/readyz");

  private final Optional<Path> tokenFile;

  ManagementAuthorizer(Optional<Path> tokenFile) {
    this.tokenFile = tokenFile;
  }

  /** Rejects the request with 401 or 403 unless it is allowed. Must run before every route. */
  void authorize(Context call) {
    boolean read = READ_METHODS.contains(call.method().name());
    if (tokenFile.isEmpty()) {
      checkAnonymous(call, read);
    }
    if (read && (PROBES.contains(call.path()) || Dashboard.serves(call.path()))) {
      return;
    }
    checkOrigin(call);
    if (!mayReadStatus(call)) {
      call.header("WWW-Authenticate", "Bearer");
      throw new ProblemException(
          401,
          "Unauthorized",
          "The bearer token is missing or invalid. Send the first line of the server's token file; on the command line, use --token-file.");
    }
    if (!read) {
      LOG.atInfo()
          .addKeyValue("method", call.method().name())
          .addKeyValue("path", call.path())
          .addKeyValue("remoteAddress", call.ip())
          .log("Authorized management request");
    }
  }

  /** Returns whether the caller sent the token or none is configured. */
  boolean mayReadStatus(Context call) {
    return tokenFile.isEmpty() || hasValidToken(call);
  }

  /** A posted configuration can use the proxy's keys, so being a local caller is not enough. */
  void authorizePostedConfig(Context call) {
    if (!hasValidToken(call)) {
      throw forbidden(
          "Posting a configuration requires a token. Start the proxy with management.tokenFile, or edit its configuration file and reload without a body.");
    }
  }

  private static void checkAnonymous(Context call, boolean read) {
    if (!isLoopback(call.ip())) {
      if (!read) {
        throw forbidden("Changes from another host require a token. Set management.tokenFile.");
      }
      return;
    }
    // DNS rebinding needs a host name. Probes and scrapers behind a sidecar use an IP address.
    var host = host(call.host());
    if (!isLoopbackName(host) && !(read && isAddress(host))) {
      throw forbidden(
          "Host '" + call.host() + "' is not allowed. Use 127.0.0.1 or configure a token.");
    }
  }

  private static void checkOrigin(Context call) {
    var origin = call.header("Origin");
    if (origin != null && !origin.equalsIgnoreCase(call.scheme() + "://" + call.host())) {
      throw forbidden("Cross-origin requests from '" + origin + "' are not allowed.");
    }
  }

  private static ProblemException forbidden(String detail) {
    return new ProblemException(403, "Forbidden", detail);
  }

  private boolean hasValidToken(Context call) {
    var header = call.header("Authorization");
    if (header == null || !header.toLowerCase(Locale.ROOT).startsWith(BEARER)) {
      return false;
    }
    var token = header.substring(BEARER.length()).strip();
    return expected().filter(expected -> same(expected, token)).isPresent();
  }

  private static boolean same(String right, String shown) {
    return MessageDigest.isEqual(
        right.getBytes(StandardCharsets.UTF_8), shown.getBytes(StandardCharsets.UTF_8));
  }

  /** Reads the file on every request, so that the token can be rotated without a restart. */
  private Optional<String> expected() {
    return tokenFile.flatMap(ManagementAuthorizer::firstLine).filter(token -> !token.isEmpty());
  }

  private static Optional<String> firstLine(Path file) {
    try (var lines = Files.lines(file)) {
      return lines.findFirst().map(String::strip);
    } catch (IOException | UncheckedIOException _) {
      return Optional.empty();
    }
  }

  private static String host(@Nullable String hostAndPort) {
    return hostAndPort == null ? "" : hostAndPort.replaceFirst(":[0-9]+$", "");
  }

  private static boolean isLoopbackName(String name) {
    return name.equalsIgnoreCase("localhost") || isLoopback(name);
  }

  private static boolean isLoopback(String address) {
    return literal(address).filter(InetAddress::isLoopbackAddress).isPresent();
  }

  private static boolean isAddress(String name) {
    return literal(name).isPresent();
  }

  private static Optional<InetAddress> literal(String address) {
    try {
      return Optional.of(InetAddress.ofLiteral(address.replace("[", "").replace("]", "")));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }
}
