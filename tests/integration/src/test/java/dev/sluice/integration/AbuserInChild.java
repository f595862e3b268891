package dev.sluice.integration;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Main class of a child process that runs an {@link Abuser} and a {@link MoodyUpstream}.
 *
 * <p>Prints the broker's address, then reads commands from standard input until EOF. A line with a
 * scenario name and its {@link Targets} starts the scenario. An empty line stops it and prints the
 * attempt and connection counts.
 */
final class AbuserInChild {

  private AbuserInChild() {}

  static void main() throws IOException {
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    @Nullable Abuser abuser = null;
    try (var upstream = new MoodyUpstream()) {
      System.out.println(upstream.endpoint());
      for (var line = in.readLine(); line != null; line = in.readLine()) {
        if (abuser == null) {
          var words = List.of(line.split(" ", -1));
          var targets = Targets.of(words.subList(1, words.size()));
          abuser = Abuse.valueOf(words.getFirst()).begin(targets, upstream);
          System.out.println("begun");
        } else {
          abuser.close();
          System.out.println(abuser.attempts() + " " + abuser.connections());
          abuser = null;
        }
      }
    }
    System.exit(0); // Do not wait for running threads.
  }
}
