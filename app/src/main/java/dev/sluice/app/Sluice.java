package dev.sluice.app;

import dev.sluice.app.cli.CommandLineFactory;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.logging.StandardStreams;
import java.security.Security;

/** Entry point of the {@code sluice} command. */
public final class Sluice {

  private Sluice() {}

  /** Runs one command and exits with its status. */
  public static void main(String[] arguments) {
    StandardStreams.install();
    limitDnsCache();
    System.exit(CommandLineFactory.create(Terminal.system()).execute(arguments));
  }

  /**
   * Follows a broker whose name moves to another address within a second, as librdkafka does,
   * instead of the JVM's 30. The last result is still used for that long while the name does not
   * resolve.
   */
  private static void limitDnsCache() {
    if (Security.getProperty("networkaddress.cache.ttl") == null
        && System.getProperty("sun.net.inetaddr.ttl") == null) {
      Security.setProperty("networkaddress.cache.ttl", "1");
      Security.setProperty("networkaddress.cache.negative.ttl", "1");
      Security.setProperty("networkaddress.cache.stale.ttl", "30");
    }
  }
}
