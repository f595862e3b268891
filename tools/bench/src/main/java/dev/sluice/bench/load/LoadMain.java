package dev.sluice.bench.load;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/**
 * The entry point of the load generator. Reads one {@link LoadRequest} per line from standard input
 * and prints {@code done} with a {@link LoadResult}, or {@code failed} with the error. All variants
 * share this JVM, so that its warm-up favors none.
 */
public final class LoadMain {

  public static final String DONE = "done ";
  static final String FAILED = "failed ";

  private LoadMain() {}

  public static void main(String[] args) throws IOException {
    var responses = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    var requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    var generator = new LoadGenerator();
    for (String line = requests.readLine(); line != null; line = requests.readLine()) {
      String request = line;
      Thread.ofPlatform().name("load").start(() -> responses.println(execute(generator, request)));
    }
    // The parent has exited. Running requests would otherwise retry for minutes.
    Runtime.getRuntime().halt(0);
  }

  private static String execute(LoadGenerator generator, String line) {
    try {
      return DONE + generator.execute(LoadRequest.parse(line)).toLine();
    } catch (Exception e) {
      return FAILED + String.valueOf(e).replace('\n', ' ');
    }
  }
}
