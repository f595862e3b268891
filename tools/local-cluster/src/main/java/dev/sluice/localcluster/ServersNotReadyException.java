package dev.sluice.localcluster;

/** Thrown when nodes exit or are not ready in time. The message includes the tail of their logs. */
public final class ServersNotReadyException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final boolean portTaken;

  ServersNotReadyException(String message, boolean portTaken) {
    super(message);
    this.portTaken = portTaken;
  }

  /** Returns whether a node failed because its port was already in use. */
  boolean portTaken() {
    return portTaken;
  }
}
