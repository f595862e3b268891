package dev.sluice.switchover.command.client;

import dev.sluice.switchover.protocol.CopyProgress;
import dev.sluice.switchover.protocol.LoginReport;
import dev.sluice.switchover.protocol.map.CommittedMap;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The virtual cluster on one proxy instance. Every {@code IOException} has a message for the
 * operator.
 */
public interface ProxyInstance {

  /** Returns the instance's address, without credentials. */
  String name();

  Identity identify() throws IOException, InterruptedException;

  /** Returns the map that clients are being served with, if any. */
  Optional<CommittedMap> readMap() throws IOException, InterruptedException;

  /** Sends the progress of the copy to the instance, for display. */
  void report(CopyProgress progress) throws IOException, InterruptedException;

  Description describe() throws IOException, InterruptedException;

  /** Makes the instance try the target's logins, and check its clients against them. */
  LoginReport checkLogins(LoginReport.Request request) throws IOException, InterruptedException;

  /** Makes the instance read the control log and the fence log now, and act on them. */
  SwitchoverStatus sync() throws IOException, InterruptedException;

  /**
   * The settings of a virtual cluster that distinguish one move from another.
   *
   * @param prefix the prefix of the virtual cluster's {@code TopicPrefix} filter, or empty
   * @param map the ID of its {@code targetCluster.map}, or empty
   */
  record Identity(String prefix, String map, boolean hasSwitchover) {}

  /**
   * The virtual cluster's configuration and clients.
   *
   * @param clusterId the ID of the Kafka cluster behind the virtual cluster, if the instance knows
   *     it
   * @param users the users of the connected clients
   * @param neighbors the prefixes of the other virtual clusters on that Kafka cluster, by name
   */
  record Description(
      String name,
      Identity identity,
      Optional<String> clusterId,
      Optional<SwitchoverStatus> switchover,
      Set<String> users,
      Map<String, String> neighbors) {

    public boolean mapsLogins() {
      return switchover.filter(SwitchoverStatus::mapsLogins).isPresent();
    }
  }

  /**
   * The state of an instance that has a {@code switchover}, as its management API reports it.
   *
   * @param phase {@code ready}, {@code pausing}, {@code paused} or {@code moved}
   */
  record SwitchoverStatus(
      String phase,
      @Nullable String targetClusterId,
      @Nullable String attempt,
      int unansweredRequests,
      List<ApiInUse> apisInUse,
      boolean mapsLogins,
      @Nullable String error) {

    public boolean hasMoved() {
      return phase.equals("moved");
    }
  }

  /** A version of an API that a client has used. */
  record ApiInUse(short apiKey, short version, String clientId) {}
}
