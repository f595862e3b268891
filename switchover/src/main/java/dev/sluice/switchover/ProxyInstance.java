package dev.sluice.switchover;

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

  /** Returns the prefix of the virtual cluster's topics, which is empty without one. */
  String prefix() throws IOException, InterruptedException;

  Description describe() throws IOException, InterruptedException;

  /** Makes the instance read the logs and act on them. */
  SwitchoverStatus sync() throws IOException, InterruptedException;

  /**
   * The virtual cluster's configuration and clients.
   *
   * @param prefix that of its {@code TopicPrefix} filter, or empty
   * @param clusterId of the Kafka cluster that it serves, if the instance knows it
   * @param users those who are connected
   * @param neighbors the prefixes of the other virtual clusters on that Kafka cluster, by name
   */
  record Description(
      String name,
      String prefix,
      Optional<String> clusterId,
      Optional<SwitchoverStatus> switchover,
      Set<String> users,
      Map<String, String> neighbors) {}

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
      @Nullable String error) {

    boolean hasMoved() {
      return phase.equals("moved");
    }
  }

  /** A version of an API that a client has used. */
  record ApiInUse(short apiKey, short version, String clientId) {}
}
