package dev.sluice.app.reload;

import dev.sluice.app.configuration.ManagementConfig;
import java.util.Optional;

/** The keys of the process itself, which no virtual cluster has. Safe for use from every thread. */
public interface ManagementTlsReloader {

  /** There are none. */
  ManagementTlsReloader NONE =
      new ManagementTlsReloader() {
        @Override
        public Optional<String> objection(ManagementConfig next) {
          return Optional.empty();
        }

        @Override
        public void take(ManagementConfig next) {}
      };

  /** Why what is named there cannot be used, in a sentence. Changes nothing. Blocks. */
  Optional<String> objection(ManagementConfig next);

  /** Goes on with what is named there. Blocks. */
  void take(ManagementConfig next);
}
