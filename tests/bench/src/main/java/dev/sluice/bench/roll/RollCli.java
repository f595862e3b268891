// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.roll;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Runs {@code sluice roll} in its own JVM. Its progress goes to standard error. */
record RollCli(Path launcher, String javaOptions) {

  /**
   * The result of a command that succeeded.
   *
   * @param seconds the lifetime of the process, including JVM startup
   */
  record Result(JsonNode output, double seconds) {

    List<Set<Integer>> plannedBatches() {
      var batches = new ArrayList<Set<Integer>>();
      for (JsonNode step : output.required("steps")) {
        var nodeIds = new TreeSet<Integer>();
        step.required("targets")
            .fieldNames()
            .forEachRemaining(id -> nodeIds.add(Integer.valueOf(id)));
        batches.add(nodeIds);
      }
      return batches;
    }

    List<Set<Integer>> executedBatches() {
      var batches = new ArrayList<Set<Integer>>();
      for (JsonNode batch : output.requiredAt("/report/batches")) {
        var nodeIds = new TreeSet<Integer>();
        batch.required("nodes").forEach(node -> nodeIds.add(node.required("nodeId").asInt()));
        batches.add(nodeIds);
      }
      return batches;
    }
  }

  Result run(String subcommand, String... options) throws IOException, InterruptedException {
    var command = new ArrayList<>(List.of(launcher.toString(), "roll", subcommand, "-o", "json"));
    command.addAll(List.of(options));
    var builder = new ProcessBuilder(command).redirectError(Redirect.INHERIT);
    builder
        .environment()
        .merge("JAVA_OPTS", javaOptions, (inherited, own) -> inherited + " " + own);
    long startNanos = System.nanoTime();
    Process process = builder.start();
    try {
      process.getOutputStream().close();
      var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      int status = process.waitFor();
      double seconds = (System.nanoTime() - startNanos) / 1e9;
      if (status != 0) {
        throw new IOException(
            "sluice roll %s exited with status %d: %s"
                .formatted(subcommand, status, output.strip()));
      }
      return new Result(new ObjectMapper().readTree(output), seconds);
    } finally {
      process.destroyForcibly();
    }
  }
}
