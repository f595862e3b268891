package dev.sluice.app.roller.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.kubernetes.model.PodNodeMapping;
import dev.sluice.kubernetes.model.PodNodeMapping.NodeIdSource;
import dev.sluice.kubernetes.model.PodRollSettings;
import dev.sluice.kubernetes.model.PodRollSettings.ConfigLocation;
import dev.sluice.kubernetes.model.PodRollSettings.RestartMethod;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/** Parses {@code platform.kubernetes}. */
final class KubernetesConfigParser {

  private final ConfigTreeNode kubernetes;

  KubernetesConfigParser(ConfigTreeNode kubernetes) {
    this.kubernetes = kubernetes;
  }

  /** Returns the settings, or empty if an error was reported for a required value. */
  Optional<PodRollSettings> parse() {
    var selections = selections();
    if (selections.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new PodRollSettings(
            kubernetes.getString("context"),
            kubernetes.getString("namespace"),
            selections,
            kubernetes.getString("container").orElse(PodRollSettings.DEFAULT_CONTAINER),
            kubernetes.getString("action").filter("delete"::equals).isPresent()
                ? RestartMethod.DELETE
                : RestartMethod.EVICT,
            configSource()));
  }

  private List<PodNodeMapping> selections() {
    var strimzi = kubernetes.getString("strimzi");
    if (strimzi.isPresent()) {
      return List.of(PodNodeMapping.strimzi(strimzi.get()));
    }
    var selections = new ArrayList<PodNodeMapping>();
    for (var pods : kubernetes.children("pods")) {
      var labels = new TreeMap<>(pods.getStringMap("labels"));
      var roles = pods.getStringList("roles").map(RollConfigParser::parseRoles);
      if (!labels.isEmpty() && roles.isPresent() && !roles.get().isEmpty()) {
        selections.add(new PodNodeMapping(labels, roles.get(), nodeId(pods)));
      }
    }
    return selections;
  }

  private static NodeIdSource nodeId(ConfigTreeNode selection) {
    return selection
        .getString("nodeIdLabel")
        .<NodeIdSource>map(NodeIdSource.Label::new)
        .or(() -> selection.getString("nodeIdAnnotation").map(NodeIdSource.Annotation::new))
        .orElseGet(() -> new NodeIdSource.Ordinal(selection.getInt("nodeIdOffset").orElse(0)));
  }

  private Optional<ConfigLocation> configSource() {
    if (!kubernetes.has("configuration")) {
      return kubernetes.getString("strimzi").map(_ -> ConfigLocation.STRIMZI);
    }
    var config = kubernetes.child("configuration");
    var secret = config.has("secret");
    var name = config.getString(secret ? "secret" : "configMap");
    var key = config.getString("key");
    return name.isPresent() && key.isPresent()
        ? Optional.of(new ConfigLocation(secret, name.get(), key.get()))
        : Optional.empty();
  }
}
