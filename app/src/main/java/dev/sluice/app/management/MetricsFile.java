package dev.sluice.app.management;

import dev.sluice.planner.RollDecision;
import dev.sluice.roller.Actuator;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes roll metrics to a file for a textfile collector, so that they outlive the process.
 *
 * <p>Write failures are logged and do not affect the roll.
 */
public final class MetricsFile implements RollListener {

  private static final Logger LOG = LoggerFactory.getLogger(MetricsFile.class);

  private final Path file;
  private final Supplier<String> scrape;

  /**
   * Creates a writer.
   *
   * @param file the target, which is replaced atomically
   * @param scrape supplies the metrics in Prometheus text format
   */
  public MetricsFile(Path file, Supplier<String> scrape) {
    this.file = file.toAbsolutePath();
    this.scrape = scrape;
  }

  @Override
  public void decided(Observation look, RollDecision plan) {
    write();
  }

  @Override
  public void acted(RollDecision.Act act, List<Actuator.Performed> performed) {
    write();
  }

  @Override
  public void ended(RollOutcome outcome) {
    write();
  }

  private void write() {
    var fresh = file.resolveSibling(file.getFileName() + ".new");
    try {
      Files.writeString(fresh, scrape.get());
      Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("file", file)
          .addKeyValue("found", e.toString())
          .log("The metrics of the roll could not be written");
    }
  }
}
