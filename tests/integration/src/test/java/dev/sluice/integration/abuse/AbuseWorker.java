package dev.sluice.integration.abuse;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Main class of a child process that runs an {@link AbusiveClient} and a {@link FaultyBroker}.
 *
 * <p>Prints the broker's address, then reads commands from standard input until EOF. A line with a
 * scenario name and its {@link AbuseTargets} starts the scenario. An empty line stops it and prints
 * the attempt and connection counts.
 */
final class AbuseWorker {

  private AbuseWorker() {}

  static void main() throws IOException {
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    @Nullable AbusiveClient client = null;
    try (var broker = new FaultyBroker()) {
      System.out.println(broker.endpoint());
      for (var line = in.readLine(); line != null; line = in.readLine()) {
        if (client == null) {
          var args = List.of(line.split(" ", -1));
          var targets = AbuseTargets.parse(args.subList(1, args.size()));
          client = AbuseScenario.valueOf(args.getFirst()).start(targets, broker);
          System.out.println("begun");
        } else {
          client.close();
          System.out.println(client.attempts() + " " + client.connections());
          client = null;
        }
      }
    }
    System.exit(0); // Do not wait for running threads.
  }
}
