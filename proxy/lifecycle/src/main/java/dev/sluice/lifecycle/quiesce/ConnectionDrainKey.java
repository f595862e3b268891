package dev.sluice.lifecycle.quiesce;

/**
 * Identifies a connection for drain ordering.
 *
 * @param connectionId an ID that is unique within the drain
 * @param nodeId the broker's node ID, or {@link #BOOTSTRAP}
 */
public record ConnectionDrainKey(long connectionId, ClientKey client, int nodeId) {

  /** The node ID of a bootstrap connection, which clients are not expected to reopen. */
  public static final int BOOTSTRAP = -1;

  /** Identifies a client by client ID and source address. */
  public record ClientKey(String clientId, String address) implements Comparable<ClientKey> {
    @Override
    public int compareTo(ClientKey other) {
      int byId = clientId.compareTo(other.clientId);
      return byId != 0 ? byId : address.compareTo(other.address);
    }
  }
}
