// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app;

import dev.sluice.app.cli.CommandLineFactory;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.logging.StandardStreams;
import java.security.Security;
import java.util.function.Function;
import picocli.CommandLine;

/** Entry point of the {@code sluice} command. */
public final class Sluice {

  private Sluice() {}

  public static void main(String[] arguments) {
    run(CommandLineFactory::create, arguments);
  }

  /**
   * Prepares this process, runs one command of the given command line and exits with its status.
   */
  public static void run(Function<Terminal, CommandLine> commandLineFactory, String[] arguments) {
    StandardStreams.install();
    limitDnsCache();
    Terminal terminal = Terminal.system();
    CommandLine commandLine = commandLineFactory.apply(terminal);
    System.exit(CommandLineFactory.withPlainRollLog(commandLine, terminal).execute(arguments));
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
