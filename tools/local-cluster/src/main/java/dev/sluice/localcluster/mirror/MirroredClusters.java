package dev.sluice.localcluster.mirror;

import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.KafkaClasspath;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import dev.sluice.localcluster.config.ProcessRole;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;

/** A source cluster, a target cluster, and a mirror that has no connectors yet. Thread-safe. */
public record MirroredClusters(LocalCluster source, LocalCluster target, LocalMirror mirror)
    implements AutoCloseable {

  /**
   * Starts the smallest clusters that can be aged, without security: brokers 1 and 2 as the source,
   * and another broker 2 as the target.
   */
  public static MirroredClusters startSmall(KafkaClasspath kafka, KafkaClasspath mirror)
      throws IOException, InterruptedException {
    var combined = Set.of(ProcessRole.BROKER, ProcessRole.CONTROLLER);
    var source =
        List.of(
            new LocalNodeConfig(1, combined), new LocalNodeConfig(2, Set.of(ProcessRole.BROKER)));
    return start(
        LocalClusterConfig.of(source).withClasspath(kafka),
        LocalClusterConfig.of(List.of(new LocalNodeConfig(2, combined))).withClasspath(kafka),
        mirror,
        "PLAINTEXT",
        Map.of());
  }

  /**
   * Starts both clusters at once and waits for them. The mirror may still be starting.
   *
   * @param listener the target's listener that the mirror writes to
   * @param security the mirror's client properties for that listener
   */
  public static MirroredClusters start(
      LocalClusterConfig sourceConfig,
      LocalClusterConfig targetConfig,
      KafkaClasspath mirror,
      String listener,
      Map<String, String> security)
      throws IOException, InterruptedException {
    try (var executor = Executors.newCachedThreadPool()) {
      var source = executor.submit(() -> startCluster(sourceConfig));
      var target = executor.submit(() -> startCluster(targetConfig));
      try {
        return new MirroredClusters(
            source.get(),
            target.get(),
            LocalMirror.launch(
                mirror,
                target.get().dir().resolve("mirror"),
                target.get().bootstrapServers(listener),
                security));
      } catch (ExecutionException | IOException e) {
        for (var cluster : List.of(source, target)) {
          try {
            cluster.get().close();
          } catch (ExecutionException _) {
            // It has stopped itself.
          }
        }
        throw new IOException("Cannot start the clusters: " + e.getMessage(), e);
      }
    }
  }

  /** A broker needs several heartbeats to start, and must not be fenced on a busy machine. */
  private static LocalCluster startCluster(LocalClusterConfig config) throws InterruptedException {
    return LocalCluster.start(
        config
            .withProperty("broker.heartbeat.interval.ms", "500")
            .withProperty("broker.session.timeout.ms", "60000")
            .withProperty("metadata.max.idle.interval.ms", "5000"));
  }

  /**
   * Ages the source's topics as {@link ClusterAging#ageTopics} does, and makes the source hand out
   * producer IDs that the target has yet to hand out. Call before clients start.
   */
  public void ageSource(Collection<String> topics)
      throws IOException, ExecutionException, InterruptedException {
    var _ =
        ClusterAging.takeProducerIds(
            source, Collections.min(ClusterAging.takeProducerIds(target, 0)) + 1);
    ClusterAging.ageTopics(source, topics);
  }

  @Override
  public void close() {
    try (source;
        target) {
      mirror.close();
    }
  }
}
