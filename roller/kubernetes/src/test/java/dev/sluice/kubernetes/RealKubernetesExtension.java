package dev.sluice.kubernetes;

import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Injects one {@link RealKubernetesFixture} that is shared by all test classes, or skips them if
 * the binaries are missing.
 */
final class RealKubernetesExtension implements ExecutionCondition, ParameterResolver {

  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    if (RealApiServer.isAvailable()) {
      return ConditionEvaluationResult.enabled("kube-apiserver is installed");
    }
    if (context.getTestMethod().isEmpty()) {
      System.out.printf(
          "SKIPPED: %s, no kube-apiserver in %s; see control-plane/build%n",
          context.getDisplayName(), RealApiServer.binariesDir());
    }
    return ConditionEvaluationResult.disabled("kube-apiserver is not installed");
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == RealKubernetesFixture.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return context
        .getRoot()
        .getStore(Namespace.GLOBAL)
        .computeIfAbsent(RealKubernetesFixture.class, _ -> start(), RealKubernetesFixture.class);
  }

  private static RealKubernetesFixture start() {
    try {
      return RealKubernetesFixture.start();
    } catch (Exception e) {
      throw new IllegalStateException("Failed to start kube-apiserver", e);
    }
  }
}
