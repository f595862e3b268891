package dev.sluice.proxy;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Indicates that at least one of a generation's ports could not be bound. */
final class PortBindException extends Exception {

  private static final long serialVersionUID = 1L;

  /**
   * The failure of one port.
   *
   * @param purpose the port's role, such as {@code node 1 of gateway local}
   */
  record Refused(int port, String purpose, Throwable cause) {

    static Refused at(GatewayEndpoint entrance, Throwable cause) {
      return new Refused(entrance.at().getPort(), entrance.purpose(), cause);
    }

    /** Checks the message, which unlike the exception type is the same for all transports. */
    boolean isBusy() {
      var message = cause.getMessage();
      return message != null && message.contains("already in use");
    }

    private String inWords(Map<Integer, String> holders) {
      var why =
          isBusy()
              ? Optional.ofNullable(holders.get(port))
                  .map(holder -> "taken by " + holder)
                  .orElse("already in use")
              : "refused: " + cause.getMessage();
      return "port " + port + " (" + purpose + ") " + why;
    }
  }

  private final transient List<Refused> refused;

  PortBindException(List<Refused> refused) {
    super("could not listen on " + refused);
    this.refused = List.copyOf(refused);
  }

  List<Integer> busy() {
    return refused.stream().filter(Refused::isBusy).map(Refused::port).toList();
  }

  /**
   * Creates the error shown to the operator.
   *
   * @param holders descriptions of the known port owners, by port
   */
  InitializationException explained(Map<Integer, String> holders) {
    var ports = ListFormat.of(refused, one -> one.inWords(holders));
    return refused.stream().allMatch(Refused::isBusy)
        ? new InitializationException(
            "port-busy",
            "expected free ports to listen on, found "
                + ports
                + "; free them or choose others, then try again")
        : new InitializationException(
            "bind-failed",
            "expected ports that this process may listen on, at an address of this machine, found "
                + ports
                + "; correct bindAddress or the ports, then try again");
  }
}
