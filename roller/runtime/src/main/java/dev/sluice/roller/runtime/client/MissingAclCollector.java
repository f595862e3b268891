// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import dev.sluice.roller.planner.snapshot.NodeRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.errors.ClusterAuthorizationException;

/** Collects the ACLs that denied requests would have needed. Thread-safe. */
public final class MissingAclCollector {

  public static final String ALTER = "Alter";
  public static final String ALTER_CONFIGS = "AlterConfigs";
  public static final String DESCRIBE = "Describe";
  public static final String DESCRIBE_CONFIGS = "DescribeConfigs";

  private static final int MAX_NAMED_TOPICS = 5;

  private final Set<String> clusterAcls = new TreeSet<>();
  private final Map<String, List<String>> topicsByOperation = new TreeMap<>();

  /** Wraps a request that needs an operation on the cluster resource. */
  public <T> Callable<T> requiring(String operation, NodeRole recipient, Callable<T> request) {
    return () -> {
      try {
        return request.call();
      } catch (ExecutionException e) {
        onClusterRequestFailed(operation, recipient, e);
        throw e;
      }
    };
  }

  /**
   * Records the operation if Kafka denied the request.
   *
   * @param recipient whether the request went to a broker or a controller, because Sluice may log
   *     in to the two as different principals
   */
  public synchronized void onClusterRequestFailed(
      String operation, NodeRole recipient, Exception failure) {
    if (failure.getCause() instanceof ClusterAuthorizationException) {
      clusterAcls.add(
          switch (recipient) {
            case BROKER -> operation + " on Cluster";
            case CONTROLLER -> operation + " on Cluster, for the connection to the controllers";
          });
    }
  }

  public synchronized void onTopicDenied(String operation, String topic) {
    List<String> topics = topicsByOperation.computeIfAbsent(operation, _ -> new ArrayList<>());
    if (topics.size() <= MAX_NAMED_TOPICS) {
      topics.add(topics.size() < MAX_NAMED_TOPICS ? topic : "and others");
    }
  }

  /** Returns the ACLs collected since the last call, named as in {@code kafka-acls.sh}. */
  public synchronized List<String> drain() {
    List<String> acls = new ArrayList<>(clusterAcls);
    topicsByOperation.forEach(
        (operation, topics) -> acls.add(operation + " on Topic " + String.join(", ", topics)));
    clusterAcls.clear();
    topicsByOperation.clear();
    return acls;
  }
}
