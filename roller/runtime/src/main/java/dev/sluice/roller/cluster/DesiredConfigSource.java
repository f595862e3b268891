package dev.sluice.roller.cluster;

import dev.sluice.planner.config.DesiredConfig;
import dev.sluice.roller.NodeConfig;
import java.io.IOException;
import java.util.Optional;

/** What servers should be configured with. Asked anew at every look. */
@FunctionalInterface
public interface DesiredConfigSource {

  /** Nobody compares configurations. */
  DesiredConfigSource NONE = _ -> Optional.empty();

  /**
   * Of one server.
   *
   * @return empty when its configuration is not to be compared
   * @throws IOException if it is to be, and cannot be read
   */
  Optional<DesiredConfig> of(NodeConfig server) throws IOException;
}
