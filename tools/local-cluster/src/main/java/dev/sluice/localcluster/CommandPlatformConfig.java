// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;

/** Configures the roller's {@code command} platform to manage the nodes of a local cluster. */
public final class CommandPlatformConfig {

  /** Implements the commands by calling the cluster's supervisor. */
  private static final String SCRIPT =
      """
      #!/bin/bash
      set -eu
      folder=$1 verb=$2 id=$3
      if [ "$verb" = log ]; then
        tail -n 1000 "$folder/server-$id/server.log" || true
        grep -E 'Exception|^Error' "$folder/server-$id/server.out" | tail -n 3
        exit
      fi
      value() { sed -n "s/^$1=//p" "$folder/supervisor.properties"; }
      # Prints the CPU time of Kafka's log recovery threads, which only Linux shows.
      log_recovery() {
        cat /proc/"$1"/task/*/stat 2>/dev/null | awk '
          /^[0-9]+ [(]log-recovery-/ { sub(/.*[)] /, ""); ticks += $12 + $13; found = 1 }
          END { if (found) print "recoveryCpuMs=" ticks * 10 }'
      }
      if [ "$verb" = status ]; then
        sed -n 's/^directory[.]id=/storage=/p' "$folder/server-$id/data/meta.properties" 2>/dev/null || true
      fi
      question="facts -1 0"
      case $verb in restart | stop | start) question="$verb $id 60000" ;; esac
      exec 3<>"/dev/tcp/127.0.0.1/$(value port)"
      printf '%s\\n%s\\n' "$(value token)" "$question" >&3
      read -r answer <&3
      if [ "$answer" != ok ]; then echo "$answer" >&2; exit 1; fi
      while read -r server pid alive _ exit started ended _ running desired <&3; do
        if [ "$server" != "$id" ]; then continue; fi
        echo "exit=$exit"
        case "$verb $alive" in
          "status true" | "state true") echo "state=running"; echo "since=$started"; log_recovery "$pid" ;;
          "status false" | "state false") echo "state=failed"; echo "since=$ended" ;;
          "revision "*) echo "running=$running"; echo "desired=$desired" ;;
        esac
      done
      """;

  private CommandPlatformConfig() {}

  /** Writes the script to the directory and returns the {@code platform} and {@code nodes} keys. */
  public static String yaml(LocalCluster kafka, Path directory) throws IOException {
    var script = directory.resolve("server.sh");
    if (!Files.exists(script)) { // A roller may be running it.
      Files.writeString(script, SCRIPT);
    }
    var nodes =
        kafka.nodes().stream()
            .map(
                node ->
                    "  - { id: %d, roles: [%s] }"
                        .formatted(node.id(), node.properties().getProperty("process.roles")))
            .collect(Collectors.joining("\n"));
    return """
        platform:
          command:
            status: [bash, '%1$s', '%2$s', status, "{id}"]
            restart: [bash, '%1$s', '%2$s', restart, "{id}"]
            revision: [bash, '%1$s', '%2$s', revision, "{id}"]
            log: [bash, '%1$s', '%2$s', log, "{id}"]
            statusTimeout: 1m
        nodes:
        %3$s
        """
        .formatted(escape(script), escape(kafka.dir()), nodes);
  }

  /** Like {@link #yaml}, but with a status command that does not identify the storage. */
  public static String yamlWithoutStorageIds(LocalCluster kafka, Path directory)
      throws IOException {
    return yaml(kafka, directory).replace(", status, ", ", state, ");
  }

  private static String escape(Path path) {
    return path.toString().replace("'", "''");
  }
}
