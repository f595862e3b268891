// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import dev.sluice.proxy.runtime.config.InitializationException;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/** Indicates that at least one of a generation's ports could not be bound. */
public final class PortBindException extends Exception {

  private static final long serialVersionUID = 1L;

  private static final Comparator<Failure> BOOTSTRAP_FIRST =
      Comparator.comparing((Failure failure) -> failure.endpoint().nodeId().isPresent())
          .thenComparingInt(Failure::port);

  /** The failure of one port. */
  record Failure(GatewayEndpoint endpoint, Throwable cause) {

    int port() {
      return endpoint.localAddress().getPort();
    }

    /** Checks the message, which unlike the exception type is the same for all transports. */
    boolean isAddressInUse() {
      var message = cause.getMessage();
      return message != null && message.contains("already in use");
    }

    private String reason(Map<Integer, String> owners) {
      if (isAddressInUse()) {
        var owner = owners.get(port());
        return owner == null ? "is already in use" : "is already in use by " + owner;
      }
      return "cannot be bound on "
          + endpoint.localAddress().getHostString()
          + ": "
          + cause.getMessage();
    }
  }

  private final transient List<Failure> failures;

  PortBindException(List<Failure> failures) {
    super("Cannot bind " + failures);
    this.failures = failures.stream().sorted(BOOTSTRAP_FIRST).toList();
  }

  public List<Integer> portsInUse() {
    return failures.stream().filter(Failure::isAddressInUse).map(Failure::port).toList();
  }

  /**
   * Creates the error shown to the operator.
   *
   * @param owners descriptions of the known port owners, by port
   */
  public InitializationException toInitializationException(Map<Integer, String> owners) {
    // A port can be in use on several addresses, and other errors usually affect all ports of an
    // address. Each is reported only once.
    var reported = new HashSet<String>();
    var ports = new ArrayList<String>();
    for (var failure : failures) {
      var reason = failure.reason(owners);
      if (reported.add(failure.isAddressInUse() ? failure.port() + reason : reason)) {
        ports.add(
            "port " + failure.port() + " (" + failure.endpoint().description() + ") " + reason);
      }
    }
    var problem = "Cannot listen: " + TruncatedListFormat.format(ports) + ". ";
    if (!failures.stream().allMatch(Failure::isAddressInUse)) {
      return new InitializationException(
          "bind_failed",
          problem
              + "Check that bindAddress is a local address and that this process may bind the ports.");
    }
    var remedy =
        failures.stream().anyMatch(failure -> failure.endpoint().isAutomatic())
            ? "Free the ports, move the block of broker ports, or shorten it with nodePortCount."
            : "Free the ports or configure different ones.";
    return new InitializationException("port_busy", problem + remedy);
  }
}
