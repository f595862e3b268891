// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import java.io.IOException;
import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.jose4j.http.Get;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;

/**
 * The public keys of an identity provider (RFC 7517), fetched on demand. Thread-safe, and does not
 * block.
 */
final class SigningKeys {

  /** How long a key that the provider has withdrawn is still accepted. */
  private static final Duration MAX_AGE = Duration.ofMinutes(5);

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(10);

  /** Anyone can cause a fetch, with a token that names an unknown key. */
  private static final long MIN_FETCH_INTERVAL_MS = 1_000;

  private static final int TIMEOUT_MS = 5_000;

  /**
   * A login waits for a fetch even if its connection closes, so connection limits do not bound
   * this.
   */
  private static final int MAX_WAITING_BYTES = 8 << 20;

  private static final int BYTES_PER_LOGIN = 8 << 10;

  /**
   * The result of a fetch.
   *
   * @param keys after an error, the last known keys
   */
  record Fetched(List<JsonWebKey> keys, Optional<String> error, Instant at) {

    /** An empty key set is no error, because a provider withdraws its last key that way. */
    Optional<String> problem() {
      return error.isEmpty() && keys.isEmpty()
          ? Optional.of("authentication.oauth.jwksUrl lists no public key")
          : error;
    }
  }

  private final URI url;
  private final Optional<SSLContext> tls;
  private final Clock clock;
  private volatile Fetched latest = new Fetched(List.of(), Optional.empty(), Instant.EPOCH);

  /** The fetch that has not started yet, if any. */
  private @Nullable CompletableFuture<Fetched> queued;

  private long waitingBytes;

  /** Completes when the next fetch may start. */
  private CompletableFuture<?> idle = CompletableFuture.completedFuture(true);

  /** Creates a source that trusts the given context, or else the JVM's CAs. */
  SigningKeys(URI url, Optional<SSLContext> tls, Clock clock) {
    this.tls = tls;
    this.url = url;
    this.clock = clock;
  }

  /** Returns why the last fetch has given no keys, or empty before the first one. */
  Optional<String> problem() {
    var known = latest;
    return known.at().equals(Instant.EPOCH) ? Optional.empty() : known.problem();
  }

  /** Starts a fetch if one is due, so that {@link #problem} stays current without any client. */
  synchronized void poll() {
    var age = Duration.between(latest.at(), clock.instant()).abs();
    if (idle.isDone() && age.compareTo(problem().isPresent() ? RETRY_INTERVAL : MAX_AGE) >= 0) {
      var _ = refresh(0);
    }
  }

  /** Returns the keys, after a {@link #refresh} if they are old. */
  CompletableFuture<Fetched> current(int tokenBytes) {
    var known = latest;
    return Duration.between(known.at(), clock.instant()).abs().compareTo(MAX_AGE) < 0
        ? CompletableFuture.completedFuture(known)
        : refresh(tokenBytes);
  }

  /**
   * Returns the result of a fetch that starts after this call.
   *
   * @param tokenBytes the size of the token that the caller keeps meanwhile
   */
  synchronized CompletableFuture<Fetched> refresh(int tokenBytes) {
    if (queued == null) {
      waitingBytes = 0;
      Executor thread = Thread::startVirtualThread;
      queued = idle.thenComposeAsync(_ -> fetch(thread), thread);
      idle =
          queued.handleAsync(
              (_, _) -> true,
              CompletableFuture.delayedExecutor(
                  MIN_FETCH_INTERVAL_MS, TimeUnit.MILLISECONDS, thread));
    }
    waitingBytes += tokenBytes + BYTES_PER_LOGIN;
    return waitingBytes <= MAX_WAITING_BYTES
        ? queued
        : CompletableFuture.completedFuture(failed("too many logins are waiting for them"));
  }

  private CompletableFuture<Fetched> fetch(Executor thread) {
    synchronized (this) {
      queued = null;
    }
    // The socket's timeouts do not end a response that trickles.
    return CompletableFuture.supplyAsync(this::download, thread)
        .completeOnTimeout(failed("no complete response"), 2L * TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .thenApply(result -> latest = result);
  }

  private Fetched download() {
    var request = new Get();
    tls.ifPresent(context -> request.setSslSocketFactory(context.getSocketFactory()));
    request.setRetries(0);
    request.setConnectTimeout(TIMEOUT_MS);
    request.setReadTimeout(TIMEOUT_MS);
    try {
      // With a published symmetric key, anyone could sign.
      var keys =
          new JsonWebKeySet(request.get(url.toString()).getBody())
              .getJsonWebKeys().stream().filter(PublicJsonWebKey.class::isInstance).toList();
      return new Fetched(keys, Optional.empty(), clock.instant());
    } catch (IOException e) {
      return failed(e.toString().replace(url.toString(), "that URL")); // Its query may be a secret.
    } catch (JoseException | RuntimeException _) {
      return failed("the response is not a JSON Web Key Set");
    }
  }

  private Fetched failed(String reason) {
    return new Fetched(
        latest.keys(),
        Optional.of("cannot get the signing keys from authentication.oauth.jwksUrl: " + reason),
        clock.instant());
  }
}
