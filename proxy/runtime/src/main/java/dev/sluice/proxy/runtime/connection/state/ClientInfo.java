// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.state;

import dev.sluice.proxy.filter.api.ClientIdentity;
import dev.sluice.proxy.lifecycle.quiesce.ClientTraits;
import dev.sluice.proxy.lifecycle.quiesce.ClientTraits.ThrottleBehavior;
import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.RemovedApiVersion;
import dev.sluice.proxy.protocol.RequestHeaderParser;
import dev.sluice.proxy.runtime.login.BrokerLogin;
import dev.sluice.proxy.runtime.login.LoginRegistry;
import dev.sluice.proxy.runtime.login.VerifiedClient;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.SocketChannel;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * The identity and capabilities of a client, as learned from its requests. Updated only on the
 * connection's event loop.
 */
public final class ClientInfo {

  private static final List<String> HONORS_THROTTLE = List.of("apache-kafka-java", "kgo", "sarama");

  /** Parts of the software names of librdkafka and its bindings. */
  private static final List<String> LIBRDKAFKA = List.of("rdkafka", "confluent-kafka");

  /** The Java client reserves the correlation IDs from here on for its SASL login. */
  private static final int JAVA_MIN_SASL_CORRELATION_ID = Integer.MAX_VALUE - 7;

  /** KafkaJS starts a connection with this version of ApiVersions, or with SaslHandshake v1. */
  private static final short KAFKAJS_API_VERSIONS_VERSION = 2;

  /**
   * kafka-go sends no software name, but can be recognized by this version of ApiVersions, which it
   * sends on every connection before it fetches.
   */
  private static final short KAFKA_GO_API_VERSIONS_VERSION = 0;

  private volatile String clientId = "";
  private volatile ClientIdentity identity = ClientIdentity.ANONYMOUS;
  private volatile List<RemovedApiVersion> removedApiVersions = List.of();
  private ThrottleBehavior throttleSupport = ThrottleBehavior.UNKNOWN;
  private volatile Optional<LastError> lastError = Optional.empty();
  private volatile boolean shareConsumer;
  private volatile boolean sentSasl;
  private volatile boolean saslTerminated;
  private volatile Optional<VerifiedClient> verified = Optional.empty();
  private boolean sentRegularRequest;
  private boolean mayBeKafkaGo;
  private boolean needsReroutingBeforeLogin;
  private boolean acksZeroProducer;
  private boolean fetches;
  private OptionalLong lastCommitAt = OptionalLong.empty();

  /** When the next OffsetCommit request is due if the client keeps its last interval. */
  private OptionalLong nextCommitAt = OptionalLong.empty();

  /** Thread-safe. */
  public ClientIdentity identity() {
    return identity;
  }

  public void setIdentity(ClientIdentity identity) {
    this.identity = identity;
  }

  /** Records the client ID and the capabilities that follow from the client's first request. */
  public void onFirstRequest(
      RequestHeaderParser header, String clientId, @Nullable String softwareName) {
    this.clientId = clientId;
    this.throttleSupport = throttleSupport(softwareName);
    this.needsReroutingBeforeLogin =
        header.correlationId() < JAVA_MIN_SASL_CORRELATION_ID && !mayBeKafkaJs(header);
  }

  private static boolean mayBeKafkaJs(RequestHeaderParser firstRequest) {
    return firstRequest.apiKey() == ApiKeys.API_VERSIONS.id
        ? firstRequest.apiVersion() == KAFKAJS_API_VERSIONS_VERSION
        : !firstRequest.isLegacySaslHandshake();
  }

  /**
   * Returns whether a connection to the wrong broker should be closed before the SASL login
   * completes, because the client may send records right after it.
   *
   * <p>The exceptions are the Java client, which sends ApiVersions before any records, and KafkaJS,
   * which treats a disconnect during the login as a fatal authentication error.
   */
  public boolean needsReroutingBeforeLogin() {
    return needsReroutingBeforeLogin;
  }

  /** Returns the client ID, or an empty string if there is none. */
  public String clientId() {
    return clientId;
  }

  /** Called when a request's header has arrived, before the request is admitted. */
  public void onRequestHeader(RequestHeaderParser header) {
    short apiKey = header.apiKey();
    // The Java client begins its SASL login with the same version.
    if (apiKey == ApiKeys.API_VERSIONS.id
        && header.apiVersion() == KAFKA_GO_API_VERSIONS_VERSION
        && header.correlationId() < JAVA_MIN_SASL_CORRELATION_ID) {
      mayBeKafkaGo = true;
    }
    sentRegularRequest =
        sentRegularRequest
            || !(apiKey == ApiKeys.API_VERSIONS.id || ApiRegistry.isAuthentication(apiKey));
  }

  /** Returns whether the client has begun any request other than ApiVersions and SASL. */
  public boolean hasSentRegularRequest() {
    return sentRegularRequest;
  }

  public void onRequest(short apiKey) {
    if (apiKey == ApiKeys.SHARE_FETCH.id || apiKey == ApiKeys.SHARE_ACKNOWLEDGE.id) {
      shareConsumer = true;
    } else if (ApiRegistry.isAuthentication(apiKey)) {
      sentSasl = true;
    } else if (apiKey == ApiKeys.FETCH.id) {
      fetches = true;
    } else if (apiKey == ApiKeys.OFFSET_COMMIT.id) {
      long now = System.nanoTime();
      lastCommitAt.ifPresent(last -> nextCommitAt = OptionalLong.of(now + (now - last)));
      lastCommitAt = OptionalLong.of(now);
    }
  }

  /** Records the use of a version, and returns whether it is the first. */
  public boolean addRemovedApiVersion(RemovedApiVersion removed) {
    if (removedApiVersions.contains(removed)) {
      return false;
    }
    removedApiVersions = Stream.concat(removedApiVersions.stream(), Stream.of(removed)).toList();
    return true;
  }

  /** Thread-safe. */
  public List<RemovedApiVersion> removedApiVersions() {
    return removedApiVersions;
  }

  /** Thread-safe. */
  public Optional<LastError> lastError() {
    return lastError;
  }

  public void setLastError(LastError error) {
    lastError = Optional.of(error);
  }

  public void onAcksZeroRequest() {
    acksZeroProducer = true;
  }

  public boolean isAcksZeroProducer() {
    return acksZeroProducer;
  }

  /**
   * Returns whether the client has sent a SASL request. It may not have been accepted; see {@link
   * #identity}.
   */
  public boolean hasSentSasl() {
    return sentSasl;
  }

  /**
   * Returns whether the broker holds a login or acquired records for its connection. Thread-safe.
   */
  public boolean hasBrokerSession() {
    return hasForwardedSasl() || shareConsumer;
  }

  /**
   * Returns whether the broker has got a SASL request, which ties the client to that connection.
   */
  public boolean hasForwardedSasl() {
    return sentSasl && !saslTerminated;
  }

  /** Records that the proxy answers this client's SASL requests. */
  public void markSaslTerminated() {
    saslTerminated = true;
  }

  /** Returns who the client has proved to be, if the proxy logs in for it. Thread-safe. */
  public Optional<VerifiedClient> verified() {
    return verified;
  }

  public void setVerified(VerifiedClient client) {
    verified = Optional.of(client);
  }

  /** Returns the broker login that a generation has for the {@link #verified} client. */
  public Optional<BrokerLogin> loginIn(LoginRegistry logins) {
    return verified.flatMap(client -> logins.loginOf(client.principal()));
  }

  public ClientTraits traits(long roundTripNanos, boolean behindLoadBalancer) {
    // A commit could queue behind a long poll. Java consumers commit on a separate connection.
    return new ClientTraits(
        throttleSupport,
        roundTripNanos,
        behindLoadBalancer,
        acksZeroProducer,
        fetches ? OptionalLong.empty() : nextCommitAt);
  }

  /**
   * Returns whether the response to a full Fetch must list the requested partitions. kafka-go
   * reports a missing topic if it gets the empty response with which a broker throttles a client.
   */
  public boolean needsPartitionsInFetchResponse() {
    return mayBeKafkaGo;
  }

  /** Returns the kernel's round-trip estimate, or 0 if it is unavailable. */
  public static long roundTripNanos(SocketChannel channel) {
    return channel instanceof EpollSocketChannel epoll && epoll.isOpen()
        ? TimeUnit.MICROSECONDS.toNanos(epoll.tcpInfo().rtt())
        : 0;
  }

  /**
   * Looks up a client's support for client-side throttling (KIP-219).
   *
   * @param softwareName the name from the ApiVersions request, or null if there is none
   */
  private static ThrottleBehavior throttleSupport(@Nullable String softwareName) {
    if (softwareName == null) {
      return ThrottleBehavior.UNKNOWN;
    }
    if (HONORS_THROTTLE.stream().anyMatch(softwareName::startsWith)) {
      return ThrottleBehavior.HONORS;
    }
    boolean librdkafka = LIBRDKAFKA.stream().anyMatch(softwareName::contains);
    return librdkafka ? ThrottleBehavior.IGNORES : ThrottleBehavior.UNKNOWN;
  }
}
