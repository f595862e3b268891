package dev.sluice.app.run;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Thrown when required ports are in use or cannot be bound for another reason. */
public final class PortInUseException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private PortInUseException(String message) {
    super(message);
  }

  /**
   * A port that must be available.
   *
   * @param address the bind address, or an empty string for all local addresses
   * @param port the port, or 0 for an ephemeral port
   * @param owner the component to name in error messages
   */
  public record Wanted(String address, int port, String owner) {

    private Optional<Refusal> refusal() {
      try (var socket = new ServerSocket()) {
        socket.setReuseAddress(true);
        socket.bind(
            address.isEmpty()
                ? new InetSocketAddress(port)
                : new InetSocketAddress(InetAddress.getByName(address), port));
        return Optional.empty();
      } catch (IOException e) {
        return Optional.of(new Refusal(this, e));
      }
    }
  }

  private record Refusal(Wanted wanted, IOException cause) {

    private boolean isBusy() {
      return String.valueOf(cause.getMessage()).contains("already in use");
    }

    private String inWords() {
      return wanted.port() + " (" + wanted.owner() + ")";
    }

    private String withCause() {
      var at = wanted.address().isEmpty() ? "" : " at " + wanted.address();
      return inWords() + at + ": " + cause.getMessage();
    }
  }

  /**
   * Checks that all ports can be bound.
   *
   * @throws PortInUseException listing each unavailable port and its owner
   */
  public static void check(List<Wanted> wanted) {
    var refusals = wanted.stream().map(Wanted::refusal).flatMap(Optional::stream).toList();
    if (!refusals.isEmpty()) {
      throw new PortInUseException(message(refusals));
    }
  }

  private static String message(List<Refusal> refusals) {
    return refusals.stream().allMatch(Refusal::isBusy)
        ? "Expected free ports, found in use: "
            + joined(refusals, Refusal::inWords)
            + "; stop what listens there, or choose others."
        : "Expected ports that this process may listen on, at an address of this machine, found"
            + " refused: "
            + joined(refusals, Refusal::withCause)
            + "; correct the address, or choose other ports.";
  }

  private static String joined(List<Refusal> refusals, Function<Refusal, String> words) {
    return refusals.stream().map(words).collect(Collectors.joining(", "));
  }
}
