package dev.sluice.switchover;

import java.io.IOException;

/** Controls MirrorMaker 2. Every {@code IOException} has a message for the operator. */
public interface Mirror {

  /** The key of the mirror's configuration that tells which switchover it belongs to. */
  String ID_KEY = "sluice.switchover";

  /** Returns the value of {@link #ID_KEY}. */
  static String id(String sourceClusterId, String targetClusterId, String prefix) {
    return sourceClusterId + ">" + targetClusterId + ":" + prefix;
  }

  /**
   * Fails if this is known to be another switchover's mirror. The right one would keep running, and
   * could write duplicates after the move.
   */
  void requireId(String id) throws IOException, InterruptedException;

  /** Fails if the mirror is known not to be running, with the error of a task that has failed. */
  void requireRunning() throws IOException, InterruptedException;

  /** Stops the mirror gracefully, and returns once it can write no more. */
  void stop() throws IOException, InterruptedException;

  /** Starts the mirror, unless it is running. */
  void start() throws IOException, InterruptedException;
}
