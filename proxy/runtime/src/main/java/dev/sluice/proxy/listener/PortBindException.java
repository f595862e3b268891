package dev.sluice.proxy.listener;

import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.config.TruncatedListFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Indicates that at least one of a generation's ports could not be bound. */
public final class PortBindException extends Exception {

  private static final long serialVersionUID = 1L;

  /**
   * The failure of one port.
   *
   * @param description the port's role, such as {@code node 1 of gateway local}
   */
  record Failure(int port, String description, Throwable cause) {

    static Failure of(GatewayEndpoint endpoint, Throwable cause) {
      return new Failure(endpoint.localAddress().getPort(), endpoint.description(), cause);
    }

    /** Checks the message, which unlike the exception type is the same for all transports. */
    boolean isAddressInUse() {
      var message = cause.getMessage();
      return message != null && message.contains("already in use");
    }

    private String format(Map<Integer, String> owners) {
      var reason =
          isAddressInUse()
              ? Optional.ofNullable(owners.get(port))
                  .map(owner -> "is already in use by " + owner)
                  .orElse("is already in use")
              : "cannot be bound: " + cause.getMessage();
      return "port " + port + " (" + description + ") " + reason;
    }
  }

  private final transient List<Failure> failures;

  PortBindException(List<Failure> failures) {
    super("Cannot bind " + failures);
    this.failures = List.copyOf(failures);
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
    var ports = TruncatedListFormat.format(failures, failure -> failure.format(owners));
    return failures.stream().allMatch(Failure::isAddressInUse)
        ? new InitializationException(
            "port_busy",
            "Cannot listen: " + ports + ". Free the ports or configure different ones.")
        : new InitializationException(
            "bind_failed",
            "Cannot listen: "
                + ports
                + ". Check that bindAddress is a local address and that this process may bind the ports.");
  }
}
