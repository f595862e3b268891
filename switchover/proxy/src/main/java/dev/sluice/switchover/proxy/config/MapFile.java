package dev.sluice.switchover.proxy.config;

import dev.sluice.proxy.tls.FileReference;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The {@code targetCluster.map} of a virtual cluster. Like a key store, an unusable map file fails
 * only that virtual cluster. Equality compares only {@code file} and {@code problem}.
 *
 * @param move absent if there is a problem
 * @param problem why the file cannot be used, or empty
 */
public record MapFile(FileReference file, Optional<SwitchoverFilters.Move> move, String problem) {

  /** Returns the map's ID or, for an unusable file, a placeholder that matches no map's ID. */
  public String id() {
    return move.map(SwitchoverFilters.Move::mapId).orElse("unusable");
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof MapFile map && file.equals(map.file) && problem.equals(map.problem);
  }

  @Override
  public int hashCode() {
    return file.hashCode();
  }
}
