// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy;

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
  public record RequiredPort(String address, int port, String owner) {

    private Optional<BindFailure> tryBind() {
      try (var socket = new ServerSocket()) {
        socket.setReuseAddress(true);
        socket.bind(
            address.isEmpty()
                ? new InetSocketAddress(port)
                : new InetSocketAddress(InetAddress.getByName(address), port));
        return Optional.empty();
      } catch (IOException e) {
        return Optional.of(new BindFailure(this, e));
      }
    }
  }

  private record BindFailure(RequiredPort requiredPort, IOException cause) {

    private boolean isAddressInUse() {
      return String.valueOf(cause.getMessage()).contains("already in use");
    }

    private String describe() {
      return requiredPort.port() + " (" + requiredPort.owner() + ")";
    }

    private String describeWithCause() {
      var location = requiredPort.address().isEmpty() ? "" : " on " + requiredPort.address();
      return describe() + location + ": " + cause.getMessage();
    }
  }

  /**
   * Checks that all ports can be bound.
   *
   * @throws PortInUseException listing each unavailable port and its owner
   */
  public static void checkAvailable(List<RequiredPort> ports) {
    var failures = ports.stream().map(RequiredPort::tryBind).flatMap(Optional::stream).toList();
    if (!failures.isEmpty()) {
      throw new PortInUseException(message(failures));
    }
  }

  private static String message(List<BindFailure> failures) {
    return failures.stream().allMatch(BindFailure::isAddressInUse)
        ? "Ports already in use: "
            + join(failures, BindFailure::describe)
            + ". Stop the process that uses them or choose other ports."
        : "Cannot bind ports: "
            + join(failures, BindFailure::describeWithCause)
            + ". Check that the bind address is local, or choose other ports.";
  }

  private static String join(List<BindFailure> failures, Function<BindFailure, String> formatter) {
    return failures.stream().map(formatter).collect(Collectors.joining(", "));
  }
}
