// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The main class of a node's JVM. Formats the storage if necessary and runs Kafka. Halts when
 * standard input reaches EOF, which means that the supervisor has exited.
 *
 * <p>Kafka's entry points are called reflectively, so that any Kafka version can be used.
 *
 * <p>The arguments are the properties file, the cluster ID and further options for {@code
 * kafka-storage format}.
 */
final class NodeMain {

  /** The same exit code as for SIGKILL. */
  private static final int ORPHANED_EXIT_CODE = 137;

  private static final MethodType MAIN = MethodType.methodType(void.class, String[].class);
  private static final MethodType EXECUTE =
      MethodType.methodType(int.class, String[].class, PrintStream.class);

  private NodeMain() {}

  public static void main(String[] args) throws Throwable {
    Thread.ofPlatform().daemon().name("supervisor-watch").start(NodeMain::haltWhenSupervisorExits);
    BrokerStateAgent.start(Path.of(args[0]).resolveSibling("agent.port"));
    awaitStartDelay(Path.of(args[0]).resolveSibling(NodeDirectory.START_DELAY_FILE));
    int formatExitCode = format(formatOptions(args));
    if (formatExitCode != 0) {
      System.exit(formatExitCode);
    }
    MethodHandles.publicLookup()
        .findStatic(Class.forName("kafka.Kafka"), "main", MAIN)
        .invokeExact(new String[] {args[0]});
  }

  private static void awaitStartDelay(Path file) throws IOException, InterruptedException {
    if (Files.exists(file)) {
      Thread.sleep(Duration.parse(Files.readString(file)));
    }
  }

  private static int format(String[] options) throws Throwable {
    Class<?> tool = Class.forName("kafka.tools.StorageTool");
    try {
      return (int)
          MethodHandles.publicLookup()
              .findStatic(tool, "execute", EXECUTE)
              .invokeExact(options, System.out);
    } catch (NoSuchMethodException _) {
      // Older versions have only a main method, which exits the JVM.
      List<String> command =
          new ArrayList<>(
              List.of(
                  JavaArguments.javaExecutable(),
                  "-XX:TieredStopAtLevel=1",
                  "--class-path",
                  System.getProperty("java.class.path"),
                  tool.getName()));
      command.addAll(List.of(options));
      return new ProcessBuilder(command).inheritIO().start().waitFor();
    }
  }

  private static String[] formatOptions(String[] args) {
    List<String> options =
        new ArrayList<>(
            List.of("format", "--ignore-formatted", "--config", args[0], "--cluster-id", args[1]));
    options.addAll(Arrays.asList(args).subList(2, args.length));
    return options.toArray(String[]::new);
  }

  private static void haltWhenSupervisorExits() {
    try (InputStream in = System.in) {
      while (in.read() >= 0) {
        // Wait for EOF.
      }
    } catch (IOException _) {
      // Treat a read error as EOF.
    }
    Runtime.getRuntime().halt(ORPHANED_EXIT_CODE);
  }
}
