package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.filter.Settings;
import dev.sluice.filters.prefix.TopicPrefixFilterFactory;
import dev.sluice.filters.switchover.SwitchoverFilterFactory;
import dev.sluice.filters.switchover.SwitchoverMap;
import dev.sluice.lifecycle.switchover.Markers;
import dev.sluice.proxy.config.FilterConfig;
import dev.sluice.proxy.config.SwitchoverTarget;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.switchover.SwitchoverMapFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The {@code switchover} of a virtual cluster. */
record SwitchoverSection(ConfigNode node, ConfigNode to, Path map) {

  /**
   * Reads the map and checks it against the virtual cluster. Blocks on file I/O.
   *
   * @return empty after reporting an error
   */
  Optional<SwitchoverTarget> toConfig(Optional<TargetSection> source, List<FilterConfig> filters) {
    var target = TargetSection.bind(to);
    byte[] content;
    SwitchoverMap parsed;
    try (var in = Files.newInputStream(map)) {
      content = in.readNBytes(FileReference.MAX_BYTES);
      parsed = SwitchoverMapFile.parse(new String(content, StandardCharsets.UTF_8)).map();
    } catch (IOException _) {
      node.error("map", "cannot read file " + map + "; 'sluice switchover plan' writes it");
      return Optional.empty();
    } catch (IllegalArgumentException e) {
      node.error("map", "cannot use file " + map + ": " + e.getMessage());
      return Optional.empty();
    }
    check(
        "source cluster",
        parsed.sourceClusterId(),
        "the virtual cluster's clusterId",
        source.flatMap(TargetSection::clusterId));
    check(
        "target cluster",
        parsed.targetClusterId(),
        "to.clusterId",
        target.flatMap(TargetSection::clusterId));
    check(
        "prefix",
        parsed.prefix(),
        "the virtual cluster's TopicPrefix",
        Optional.of(prefixOf(filters)));
    var deltas = new HashMap<String, List<Long>>();
    parsed.topics().forEach((name, topic) -> deltas.put(name, topic.deltas()));
    return target.map(
        section ->
            new SwitchoverTarget(
                section.bootstrapServers(),
                section.tls(),
                section.discoveryProperties(),
                new FileReference(map, FileReference.digestOf(content)),
                new Markers(parsed.switchoverId(), parsed.hash()),
                parsed.sourceClusterId(),
                parsed.targetClusterId(),
                deltas,
                new FilterConfig(
                    "switchover",
                    new SwitchoverFilterFactory(parsed),
                    Settings.of(List.of(), Map.of()),
                    FilterConfig.DEFAULT_TIMEOUT)));
  }

  private void check(String what, String inMap, String key, Optional<String> configured) {
    if (configured.isPresent() && !configured.get().equals(inMap)) {
      node.error(
          "map",
          "the map is for the %s '%s', but %s is '%s'"
              .formatted(what, inMap, key, configured.get()));
    }
  }

  /** Returns what the filters put in front of a topic's name. */
  private static String prefixOf(List<FilterConfig> filters) {
    return filters.reversed().stream()
        .filter(filter -> filter.factory() instanceof TopicPrefixFilterFactory)
        .map(filter -> filter.settings().get(TopicPrefixFilterFactory.PREFIX))
        .collect(Collectors.joining());
  }
}
