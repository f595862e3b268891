// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.ConfigLocation;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import dev.sluice.roller.kubernetes.model.TextExcerpts;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.Placeholders;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;

/** Finds the ConfigMap or Secret that holds a node's desired config. Performs no I/O. */
final class ConfigLocator {
  private ConfigLocator() {}

  /** Uses the pod's annotation, its owner's annotation or the settings, in that order. */
  static Optional<ConfigLocation> find(
      RollNode node, PodSetSnapshot snapshot, PodRollSettings settings) throws IOException {
    Optional<String> annotation =
        snapshot.podOf(node.id()).flatMap(pod -> findAnnotation(pod, snapshot));
    if (annotation.isPresent()) {
      return Optional.of(expand(parseAnnotation(annotation.get()), node, snapshot));
    }
    if (settings.configuration().isPresent()) {
      return Optional.of(expand(settings.configuration().get(), node, snapshot));
    }
    return Optional.empty();
  }

  /** Returns the annotation that locates the config, from the pod or else from the pod's owner. */
  private static Optional<String> findAnnotation(PodInfo pod, PodSetSnapshot snapshot) {
    String onPod = pod.annotations().get(Annotations.CONFIGURATION);
    if (onPod != null) {
      return Optional.of(onPod);
    }
    return snapshot.ownerOf(pod).map(owner -> owner.annotations().get(Annotations.CONFIGURATION));
  }

  private static ConfigLocation parseAnnotation(String text) throws IOException {
    String[] parts = text.strip().split("/", 3);
    boolean secret = parts[0].equalsIgnoreCase("secret");
    boolean validKind = secret || parts[0].equalsIgnoreCase("configmap");
    if (parts.length < 3 || !validKind) {
      throw new IOException(
          "Invalid value '%s' in annotation %s: use configmap/NAME/KEY or secret/NAME/KEY"
              .formatted(TextExcerpts.excerpt(text), Annotations.CONFIGURATION));
    }
    return new ConfigLocation(secret, parts[1], parts[2]);
  }

  static ConfigLocation expand(ConfigLocation source, RollNode node, PodSetSnapshot snapshot)
      throws IOException {
    Optional<String> pod = snapshot.podNameOf(node.id());
    if (pod.isEmpty() && (source.name() + source.key()).contains("{pod}")) {
      throw new IOException("Node " + node.id() + " has no pod");
    }
    return new ConfigLocation(
        source.secret(), expand(source.name(), node, pod), expand(source.key(), node, pod));
  }

  private static String expand(String text, RollNode node, Optional<String> pod)
      throws IOException {
    String role = "controller";
    if (node.isBroker()) {
      role = node.roles().contains(NodeRole.CONTROLLER) ? "combined" : "broker";
    }
    return Placeholders.expand(
        text,
        node.id(),
        Map.of("id", Integer.toString(node.id()), "role", role, "pod", pod.orElse("")));
  }
}
