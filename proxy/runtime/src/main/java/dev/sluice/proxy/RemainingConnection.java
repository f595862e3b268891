package dev.sluice.proxy;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/**
 * A connection that a drain or generation switch is waiting for.
 *
 * @param clientId the sanitized and truncated client ID, or empty if unknown
 * @param api the API of the blocking request, or empty if none is in flight
 * @param since the time since that request was read, or else since the last activity
 * @param requestsInFlight the number of requests whose responses have not been written
 */
public record RemainingConnection(
    String clientId,
    InetSocketAddress from,
    Wait cause,
    Optional<String> api,
    Duration since,
    int requestsInFlight) {

  private static final int LONGEST_CLIENT_ID = 100;
  private static final double MILLIS = 1000.0;

  /** The event that the connection is waiting for. */
  public enum Wait {
    /** The broker has not responded yet. */
    ANSWER("its broker has not answered"),
    /** The client has not read its response. */
    READING("the client does not read its answer"),
    /** The broker connection is being established. */
    BROKER("no broker is reached yet"),
    /** The client has not closed its side. */
    CLIENT("the client does not say its end"),
    /** Nothing is in flight, and the connection is scheduled to close. */
    TURN("nothing is in flight, its turn to go comes");

    private final String sentence;

    Wait(String sentence) {
      this.sentence = sentence;
    }

    /** Returns the name used in the management API. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** Returns a human-readable description. */
    public String sentence() {
      return sentence;
    }
  }

  /** Sanitizes the untrusted client ID to prevent log injection. */
  public RemainingConnection {
    var plain = clientId.replaceAll("\\p{Cntrl}", "?");
    clientId = plain.substring(0, Math.min(plain.length(), LONGEST_CLIENT_ID));
  }

  /** Returns the client's address as {@code host:port}. */
  public String address() {
    return from.getHostString() + ":" + from.getPort();
  }

  @Override
  public String toString() {
    return "%s at %s (%s%s for %s s%s)"
        .formatted(
            clientId.isEmpty() ? "a client" : clientId,
            address(),
            api.map(name -> name + ": ").orElse(""),
            cause.sentence(),
            String.format(Locale.ROOT, "%.1f", since.toMillis() / MILLIS),
            requestsInFlight > 1 ? ", " + requestsInFlight + " in flight" : "");
  }
}
