package dev.sluice.integration;

import dev.sluice.localcluster.EmbeddedCluster;
import dev.sluice.localcluster.LocalClusterConfig;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Injects a three-node Kafka cluster that all tests of a run share.
 *
 * <p>Tests that disrupt a cluster must start their own.
 */
public final class KafkaCluster implements ParameterResolver {

  private static final Namespace NAMESPACE = Namespace.create(KafkaCluster.class);

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext test) {
    return parameter.getParameter().getType() == EmbeddedCluster.class;
  }

  @Override
  public EmbeddedCluster resolveParameter(ParameterContext parameter, ExtensionContext test) {
    return test.getRoot()
        .getStore(NAMESPACE)
        .computeIfAbsent("cluster", _ -> start(), EmbeddedCluster.class);
  }

  private static EmbeddedCluster start() {
    try {
      return EmbeddedCluster.start(LocalClusterConfig.combined(3));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while a cluster started", e);
    }
  }
}
