package dev.sluice.bench;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Builds command lines that run a main class with this JVM's JDK and class path. */
final class JavaCommand {

  static final String PROGRAM = tool("java");

  static final String COLLECTOR = tool("jcmd");

  private JavaCommand() {}

  private static String tool(String name) {
    return Path.of(System.getProperty("java.home"), "bin", name).toString();
  }

  static List<String> of(Class<?> main, String... options) {
    var command = new ArrayList<String>();
    command.add(PROGRAM);
    command.addAll(
        List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"));
    command.addAll(List.of(options));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    return command;
  }
}
