// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.api;

import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes roll metrics to a file for a textfile collector, so that they outlive the process.
 *
 * <p>Write failures are logged and do not affect the roll.
 */
public final class MetricsFileWriter implements RollListener {

  private static final Logger LOG = LoggerFactory.getLogger(MetricsFileWriter.class);

  private final Path file;
  private final Supplier<String> scrape;

  /**
   * Creates a writer.
   *
   * @param file the target, which is replaced atomically
   * @param scrape supplies the metrics in Prometheus text format
   */
  public MetricsFileWriter(Path file, Supplier<String> scrape) {
    this.file = file.toAbsolutePath();
    this.scrape = scrape;
  }

  @Override
  public void onDecision(Observation observation, RollDecision decision) {
    write();
  }

  @Override
  public void onBatchStarted(RollDecision.Execute batch) {
    write();
  }

  @Override
  public void onRollEnded(RollOutcome outcome) {
    write();
  }

  private void write() {
    var tempFile = file.resolveSibling(file.getFileName() + ".new");
    try {
      Files.writeString(tempFile, scrape.get());
      Files.move(
          tempFile, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("file", file)
          .addKeyValue("error", e.toString())
          .log("Failed to write the roll metrics file");
    }
  }
}
