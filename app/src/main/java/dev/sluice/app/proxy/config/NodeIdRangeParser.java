package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.app.config.DuplicateNameDetector;
import dev.sluice.proxy.config.GatewayConfig.NodeIdRange;
import java.util.ArrayList;
import java.util.List;

/** Parses a gateway's {@code nodeIdRanges}. */
final class NodeIdRangeParser {

  private NodeIdRangeParser() {}

  static List<NodeIdRange> parse(ConfigTreeNode section) {
    var ranges = new ArrayList<NodeIdRange>();
    var names = new DuplicateNameDetector("range", false);
    for (var item : section.children("nodeIdRanges")) {
      var name = item.getString("name");
      name.ifPresent(n -> names.add(item, n));
      var start = item.getInt("start");
      var end = item.getInt("end");
      if (start.isEmpty() || end.isEmpty()) {
        continue;
      }
      if (end.get() < start.get()) {
        item.error("end", "must not be less than start (" + start.get() + "), but is " + end.get());
        continue;
      }
      var range = new NodeIdRange(name.orElse("default"), start.get(), end.get());
      ranges.stream()
          .filter(other -> range.start() <= other.end() && other.start() <= range.end())
          .findFirst()
          .ifPresent(other -> item.error("start", overlapMessage(range, other)));
      ranges.add(range);
    }
    return ranges;
  }

  private static String overlapMessage(NodeIdRange range, NodeIdRange other) {
    return "node ID range " + format(range) + " overlaps " + format(other);
  }

  private static String format(NodeIdRange range) {
    return range.name() + " (" + range.start() + " to " + range.end() + ")";
  }
}
