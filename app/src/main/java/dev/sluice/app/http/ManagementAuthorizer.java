// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import io.javalin.http.Context;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authorizes every request to the HTTP endpoints of the proxy and the roller.
 *
 * <p>A configured token is required for everything except the probes and the dashboard's static
 * files. Without one, a {@link GeneratedToken} is required for changes, and for the status unless
 * the caller is on loopback. The metrics are then open.
 */
public final class ManagementAuthorizer implements AutoCloseable {
  /**
   * Followed by the digest of a configuration file. Without a configured token, a caller who has
   * the whole file may learn what became of it. The Helm chart's hook has no other credential.
   */
  public static final String CONFIGURATION_FILES_PATH = "/api/v1/configuration-files/";

  private static final Logger LOG = LoggerFactory.getLogger(ManagementAuthorizer.class);
  private static final String BEARER = "bearer ";
  private static final Set<String> READ_METHODS = Set.of("GET", "HEAD");

  private final Optional<TokenFile> configured;
  private final GeneratedToken generated;
  private final String bindAddress;
  private final Predicate<String> isKnownDigest;

  /**
   * Creates an authorizer, which must be closed.
   *
   * @param isKnownDigest tests whether a digest is that of the server's configuration file
   */
  public ManagementAuthorizer(
      Optional<Path> tokenFile, String bindAddress, Predicate<String> isKnownDigest) {
    this(tokenFile, GeneratedToken.create(), bindAddress, isKnownDigest);
  }

  ManagementAuthorizer(
      Optional<Path> tokenFile,
      GeneratedToken generated,
      String bindAddress,
      Predicate<String> isKnownDigest) {
    this.configured = tokenFile.map(TokenFile::new);
    this.generated = generated;
    this.bindAddress = bindAddress;
    this.isKnownDigest = isKnownDigest;
  }

  /** Writes the generated token, unless one is configured. Call once the server owns its port. */
  public void publishToken(int port) {
    if (configured.isEmpty()) {
      generated
          .publish(new InetSocketAddress(bindAddress, port))
          .ifPresent(file -> LOG.atInfo().log("Wrote the management token to {}", file));
    }
  }

  /** Rejects the request with 401 or 403 unless it is allowed. Must run before every route. */
  public void authorize(Context ctx) {
    if (Probes.isProbe(ctx)) {
      return; // Health checkers send any Host or none. The handlers call mayReadStatus.
    }
    boolean readOnly = READ_METHODS.contains(ctx.method().name());
    boolean hasToken = hasValidToken(ctx);
    if (configured.isEmpty() && !hasToken) {
      checkHost(ctx);
    }
    if (readOnly && Dashboard.serves(ctx.path())) {
      return;
    }
    checkOrigin(ctx);
    if (hasToken) {
      LimitedConnector.exemptFromEviction(ctx);
    } else if (!readOnly || !mayReadWithoutToken(ctx)) {
      throw tokenRequired(ctx);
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

  private boolean mayReadWithoutToken(Context ctx) {
    if (configured.isPresent()) {
      return false;
    }
    var path = ctx.path();
    if (isLoopback(ctx.ip()) || path.equals(HttpServers.METRICS_PATH)) {
      return true;
    }
    return path.startsWith(CONFIGURATION_FILES_PATH)
        && isKnownDigest.test(path.substring(CONFIGURATION_FILES_PATH.length()));
  }

  /** Returns whether the caller of a probe may also see its reasons. */
  public boolean mayReadStatus(Context ctx) {
    return hasValidToken(ctx) || (mayReadWithoutToken(ctx) && isHostAllowed(ctx));
  }

  private ProblemException tokenRequired(Context ctx) {
    if (configured.isPresent()) {
      ctx.header("WWW-Authenticate", "Bearer");
      return new ProblemException(
          401,
          "The bearer token is missing or invalid. Send the first line of the server's token file; on the command line, use --token-file. A rotated token needs 16 characters, or as many as the first.");
    }
    var file = generated.publish(new InetSocketAddress(bindAddress, ctx.req().getLocalPort()));
    if (file.isEmpty()) {
      return forbidden(
          "This request needs a token, but the server cannot write one to a file. Its log says why.");
    }
    ctx.header("WWW-Authenticate", "Bearer");
    return new ProblemException(
        401,
        "Unauthorized",
        "This request needs the token in %s, which only the server's user and root can read. Run the command as one of them, or pass a copy with --token-file. If the server has its own file system, as in a container or with PrivateTmp, the file is there."
            .formatted(file.get()),
        Map.of("tokenFile", file.get().toString()));
  }

  private static void checkHost(Context ctx) {
    if (!isHostAllowed(ctx)) {
      throw forbidden(
          (ctx.host() == null ? "A request without a Host header" : "Host '" + ctx.host() + "'")
              + " is not allowed. Use 127.0.0.1 or configure a token.");
    }
  }

  /** DNS rebinding needs a host name. Scrapers behind a sidecar use an IP address. */
  private static boolean isHostAllowed(Context ctx) {
    var host = stripPort(ctx.host());
    return !isLoopback(ctx.ip()) || host.equalsIgnoreCase("localhost") || isIpAddress(host);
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
    var token = header.substring(BEARER.length()).strip();
    return configured.isPresent() ? configured.get().matches(token) : generated.matches(token);
  }

  private static String stripPort(@Nullable String hostAndPort) {
    return hostAndPort == null ? "" : hostAndPort.replaceFirst(":[0-9]+$", "");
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

  /** Removes the generated token's file. */
  @Override
  public void close() {
    generated.close();
  }
}
