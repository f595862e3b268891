package dev.sluice.integration.switchover;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Injects one {@link SwitchoverLab#small} lab into all classes of a run. They must hold {@link
 * SwitchoverLab#LOCK}, and undo what they change on the brokers.
 */
final class SharedLabExtension implements ParameterResolver {

  /**
   * The shared clusters use CPU time until the run ends, so the classes that need them run last.
   */
  static final int ORDER = Integer.MAX_VALUE;

  private static final Namespace NAMESPACE = Namespace.create(SharedLabExtension.class);

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == SwitchoverLab.class;
  }

  @Override
  public SwitchoverLab resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return context
        .getRoot()
        .getStore(NAMESPACE)
        .computeIfAbsent("lab", _ -> start(), SwitchoverLab.class);
  }

  private static SwitchoverLab start() {
    try {
      return SwitchoverLab.small();
    } catch (Exception e) {
      throw new ParameterResolutionException("Cannot start the clusters", e);
    }
  }
}
