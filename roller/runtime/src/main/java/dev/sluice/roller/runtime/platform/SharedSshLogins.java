// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets read-only commands share one SSH login for each host, with OpenSSH's {@code ControlMaster}.
 * Every observation visits every host, so a roll would otherwise log in to each about once a
 * second.
 *
 * <p>If a host has rebooted, or refuses another session, ssh logs in again by itself. Thread-safe.
 */
public final class SharedSshLogins implements AutoCloseable {

  /** Outlasts a confirmation prompt, and ends the connections of a roller that was killed. */
  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(5);

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);
  private static final Logger LOG = LoggerFactory.getLogger(SharedSshLogins.class);

  private record Destination(List<String> client, String host) {}

  private final Map<Destination, List<String>> options = new ConcurrentHashMap<>();
  private final Map<Destination, Path> sockets = new HashMap<>();
  private @Nullable Path socketDir;

  /**
   * Returns the options that make a command use the shared login.
   *
   * @param client {@code ssh} with the user's options
   */
  List<String> optionsFor(List<String> client, String host, Duration timeout)
      throws IOException, InterruptedException {
    var destination = new Destination(List.copyOf(client), host);
    List<String> chosen = options.get(destination);
    if (chosen == null) {
      chosen = isSharedByUser(destination, timeout) ? List.of() : share(destination);
      options.put(destination, chosen);
    }
    return chosen;
  }

  /** The user's own connection may be the only way in, as when a login needs a second factor. */
  private static boolean isSharedByUser(Destination destination, Duration timeout)
      throws IOException, InterruptedException {
    var printConfig = new ArrayList<>(destination.client());
    printConfig.addAll(List.of("-G", "--", destination.host()));
    Map<String, String> config = new HashMap<>();
    for (String line : CommandResult.run(printConfig, timeout).output().lines().toList()) {
      String[] setting = line.split(" ", 2);
      if (setting.length == 2) {
        config.put(setting[0], setting[1]);
      }
    }
    String socket = config.get("controlpath");
    if (socket == null) {
      return false;
    }
    boolean opensConnection = "auto".equals(config.get("controlmaster"));
    boolean keepsConnection = !"no".equals(config.get("controlpersist"));
    return (opensConnection && keepsConnection) || Files.exists(Path.of(socket));
  }

  private synchronized List<String> share(Destination destination) {
    try {
      if (socketDir == null) {
        // The path of a socket is limited to about 100 bytes, which TMPDIR alone can exceed.
        socketDir = Files.createTempDirectory(Path.of("/tmp"), "sluice-ssh-");
      }
    } catch (IOException e) {
      LOG.warn(
          "Cannot create a directory in /tmp, so every check logs in to {} again: {}",
          destination.host(),
          e.toString());
      return List.of();
    }
    sockets.putIfAbsent(destination, socketDir.resolve(Integer.toString(sockets.size())));
    return List.of(
        "-oControlMaster=auto",
        "-oControlPath=" + sockets.get(destination),
        "-oControlPersist=" + IDLE_TIMEOUT.toSeconds());
  }

  /** Logs out of every host. */
  @Override
  public synchronized void close() {
    if (socketDir == null) {
      return;
    }
    try {
      for (Path socket : sockets.values()) {
        CommandResult.run(
            List.of("ssh", "-F", "/dev/null", "-S", socket.toString(), "-O", "exit", "unused"),
            CLOSE_TIMEOUT);
      }
      Utils.delete(socketDir.toFile());
    } catch (IOException e) {
      LOG.debug("Cannot close the shared SSH connections, which end after {}", IDLE_TIMEOUT, e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
