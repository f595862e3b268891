// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import dev.sluice.proxy.runtime.tls.TextFile;
import io.javalin.http.Context;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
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
public final class ManagementAuthorizer {

  private static final Logger LOG = LoggerFactory.getLogger(ManagementAuthorizer.class);
  private static final String BEARER = "bearer ";
  private static final Set<String> READ_METHODS = Set.of("GET", "HEAD");

  private static final int SAFE_TOKEN_LENGTH = 16;

  private final Optional<Path> tokenFile;

  /** A file that is cut off while it is rotated must not leave a token that is easy to guess. */
  private final int minTokenLength;

  public ManagementAuthorizer(Optional<Path> tokenFile) {
    this.tokenFile = tokenFile;
    int length = tokenFile.flatMap(ManagementAuthorizer::firstLine).orElse("").length();
    this.minTokenLength = Math.clamp(length, 1, SAFE_TOKEN_LENGTH);
  }

  /** Rejects the request with 401 or 403 unless it is allowed. Must run before every route. */
  public void authorize(Context ctx) {
    if (Probes.isProbe(ctx)) {
      return; // Health checkers send any Host or none. The handlers call mayReadStatus.
    }
    boolean readOnly = READ_METHODS.contains(ctx.method().name());
    if (tokenFile.isEmpty()) {
      checkAnonymous(ctx, readOnly);
    }
    if (readOnly && Dashboard.serves(ctx.path())) {
      return;
    }
    checkOrigin(ctx);
    if (!mayReadStatus(ctx)) {
      ctx.header("WWW-Authenticate", "Bearer");
      throw new ProblemException(
          401,
          "The bearer token is missing or invalid. Send the first line of the server's token file; on the command line, use --token-file. A rotated token needs 16 characters, or as many as the first.");
    }
    if (tokenFile.isPresent()) {
      LimitedConnector.exemptFromEviction(ctx);
    }
    if (!readOnly) {
      LOG.atInfo()
          .addKeyValue("method", ctx.method().name())
          .addKeyValue("path", ctx.path())
          // Operations without a dry run reject this parameter, so it cannot hide a real change.
          .addKeyValue("dryRun", "true".equals(ctx.queryParam("dryRun")))
          .addKeyValue("remoteAddress", ctx.ip())
          .log("Authorized management request");
    }
  }

  /** Returns whether the caller sent the token or, if none is configured, an allowed Host. */
  public boolean mayReadStatus(Context ctx) {
    return tokenFile.isEmpty() ? isHostAllowed(ctx, true) : hasValidToken(ctx);
  }

  /** A posted configuration can use the proxy's keys, so being a local caller is not enough. */
  public void authorizePostedConfig(Context ctx) {
    if (!hasValidToken(ctx)) {
      throw forbidden(
          "Posting a configuration requires a token. Start the proxy with management.tokenFile, or edit its configuration file and run 'sluice reload --dry-run' without -c, so that the proxy reads the file itself.");
    }
  }

  private static void checkAnonymous(Context ctx, boolean readOnly) {
    if (!readOnly && !isLoopback(ctx.ip())) {
      throw forbidden("Changes from another host require a token. Set management.tokenFile.");
    }
    if (!isHostAllowed(ctx, readOnly)) {
      throw forbidden(
          (ctx.host() == null ? "A request without a Host header" : "Host '" + ctx.host() + "'")
              + " is not allowed. Use 127.0.0.1 or configure a token.");
    }
  }

  /** DNS rebinding needs a host name. Scrapers behind a sidecar use an IP address. */
  private static boolean isHostAllowed(Context ctx, boolean readOnly) {
    var host = stripPort(ctx.host());
    return !isLoopback(ctx.ip()) || isLoopbackName(host) || (readOnly && isIpAddress(host));
  }

  private static void checkOrigin(Context ctx) {
    var origin = ctx.header("Origin");
    if (origin != null && !origin.equalsIgnoreCase(ctx.scheme() + "://" + ctx.host())) {
      throw forbidden("Cross-origin requests from '" + origin + "' are not allowed.");
    }
  }

  private static ProblemException forbidden(String detail) {
    return new ProblemException(403, detail);
  }

  private boolean hasValidToken(Context ctx) {
    var header = ctx.header("Authorization");
    if (header == null || !header.toLowerCase(Locale.ROOT).startsWith(BEARER)) {
      return false;
    }
    return isValidToken(header.substring(BEARER.length()).strip());
  }

  /** Returns whether a token is configured and equals the given one. Blocks on file I/O. */
  public boolean isValidToken(String token) {
    var expected = readToken();
    return expected.isPresent() && constantTimeEquals(expected.get(), token);
  }

  private static boolean constantTimeEquals(String expected, String actual) {
    return MessageDigest.isEqual(
        expected.getBytes(StandardCharsets.UTF_8), actual.getBytes(StandardCharsets.UTF_8));
  }

  /** Reads the file on every request, so that the token can be rotated without a restart. */
  public Optional<String> readToken() {
    return tokenFile
        .flatMap(ManagementAuthorizer::firstLine)
        .filter(token -> token.length() >= minTokenLength);
  }

  private static Optional<String> firstLine(Path file) {
    try {
      return Optional.of(TextFile.readFirstLine(file).strip());
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private static String stripPort(@Nullable String hostAndPort) {
    return hostAndPort == null ? "" : hostAndPort.replaceFirst(":[0-9]+$", "");
  }

  private static boolean isLoopbackName(String name) {
    return name.equalsIgnoreCase("localhost") || isLoopback(name);
  }

  private static boolean isLoopback(String address) {
    var parsed = parseIpAddress(address);
    return parsed.isPresent() && parsed.get().isLoopbackAddress();
  }

  private static boolean isIpAddress(String name) {
    return parseIpAddress(name).isPresent();
  }

  private static Optional<InetAddress> parseIpAddress(String address) {
    try {
      return Optional.of(InetAddress.ofLiteral(address.replace("[", "").replace("]", "")));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }
}
