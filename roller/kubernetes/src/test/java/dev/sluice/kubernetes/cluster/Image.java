package dev.sluice.kubernetes.cluster;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/** Stands in for a container image by starting a process on this machine. */
@FunctionalInterface
public interface Image {

  /** Starts no process and runs until it is stopped. */
  Image PAUSE =
      _ ->
          new Container() {
            private volatile boolean stopped;

            @Override
            public OptionalInt exitCode() {
              return stopped ? OptionalInt.of(0) : OptionalInt.empty();
            }

            @Override
            public void stop(Duration gracePeriod) {
              stopped = true;
            }

            @Override
            public String output() {
              return "";
            }
          };

  /**
   * What a container is started with. Paths and addresses already refer to this machine.
   *
   * @param command the replacement for the image's entry point, or empty
   * @param dir a directory that belongs to the pod
   */
  record Launch(
      String podName, List<String> command, List<String> args, Map<String, String> env, Path dir) {}

  Container start(Launch launch);

  /** Returns an image with the given entry point. A pod's JAVA_OPTS extend those of the test. */
  static Image ofEntryPoint(Path program) {
    return launch -> {
      List<String> command = new ArrayList<>(launch.command());
      if (command.isEmpty()) {
        command.add(program.toString());
      } else if (Path.of(command.getFirst()).endsWith(program.getFileName())) {
        command.set(0, program.toString());
      }
      command.addAll(launch.args());
      var builder = new ProcessBuilder(command).directory(launch.dir().toFile());
      launch
          .env()
          .forEach(
              (name, value) ->
                  builder
                      .environment()
                      .merge(
                          name,
                          value,
                          (test, pod) -> name.equals("JAVA_OPTS") ? test + " " + pod : pod));
      return new Command(builder, launch.dir().resolve("output.log"));
    };
  }
}
