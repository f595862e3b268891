package dev.sluice.bench.process;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Builds command lines that run a main class with this JVM's JDK and class path. */
public final class JavaCommand {

  static final String JAVA = tool("java");

  static final String JCMD = tool("jcmd");

  private JavaCommand() {}

  private static String tool(String name) {
    return Path.of(System.getProperty("java.home"), "bin", name).toString();
  }

  public static List<String> of(Class<?> main, String... options) {
    var command = new ArrayList<String>();
    command.add(JAVA);
    command.addAll(
        List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"));
    command.addAll(List.of(options));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    return command;
  }
}
