package dev.sluice.switchover;

import java.io.IOException;
import java.util.Optional;

/** Controls MirrorMaker 2. Every {@code IOException} has a message for the operator. */
public interface Mirror {

  /** Returns whether the mirror is running, or empty if that cannot be known. */
  Optional<Boolean> isRunning() throws IOException, InterruptedException;

  /** Stops the mirror gracefully, and returns once it can write no more. */
  void stop() throws IOException, InterruptedException;

  /** Starts the mirror, unless it is running. */
  void start() throws IOException, InterruptedException;
}
