package dev.sluice.app.cli.switchover;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.proxy.config.ClientPrincipal;
import dev.sluice.switchover.command.client.MoveFiles;
import dev.sluice.switchover.command.cutover.MoveCompletion;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice switchover finish}. */
@Command(
    name = "finish",
    description =
        "After a move, write its map next to the configuration file, print the targetCluster that replaces switchover, and delete the connector.",
    footer = {"", "Examples:", "  sluice switchover finish -c switchover.yaml"})
final class SwitchoverFinishCommand implements Callable<Integer> {

  private final Terminal terminal;

  @Mixin private final SwitchoverOptions options = new SwitchoverOptions();

  private record TargetClusterJson(
      String bootstrapServers, String clusterId, String map, @Nullable JsonNode logins) {}

  SwitchoverFinishCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (var session = options.open(terminal)) {
      var file = session.file();
      var committed = MoveCompletion.verify(session.endpoints());
      var path = session.endpoints().files().mapFile(committed.clientMap().id());
      MoveFiles.write(path, committed.format() + "\n");
      var logins = toConfig(session.instances().getFirst().status().path("logins"));
      var target =
          new TargetClusterJson(
              String.join(",", session.instances().getFirst().bootstrapServers()),
              committed.clientMap().map().targetClusterId(),
              path.toString(),
              logins.isEmpty() ? null : logins);
      options
          .output()
          .print(
              terminal,
              Json.toTree(target),
              List.of(
                  "Wrote " + path + ". Keep it safe, and give it to every instance.",
                  "In virtual cluster %s, replace targetCluster and switchover with this, plus any tls and discovery of switchover.to. Then reload."
                      .formatted(file.virtualCluster()),
                  "",
                  "    targetCluster: { bootstrapServers: \"%s\", clusterId: \"%s\", map: %s%s }"
                      .formatted(
                          target.bootstrapServers(),
                          target.clusterId(),
                          path.getFileName(),
                          logins.isEmpty() ? "" : ", logins: " + logins),
                  ""));
      terminal.out().flush();
      boolean deleted = MoveCompletion.deleteMirror(session.endpoints(), committed.clientMap());
      terminal
          .err()
          .println(
              (deleted ? "Deleted connector %s." : "This move has no connector %s to delete.")
                  .formatted(file.connector()));
      return ExitStatus.SUCCESS;
    }
  }

  /** Turns the logins of a status into those of a configuration. JSON is also valid YAML. */
  static JsonNode toConfig(JsonNode status) {
    var logins = JsonNodeFactory.instance.arrayNode();
    for (var login : status) {
      var entry = logins.addObject();
      for (var client : login.path("clients")) {
        addClient(entry, client.asText());
      }
      entry.set("propertiesFile", login.path("propertiesFile"));
    }
    return logins;
  }

  private static void addClient(ObjectNode entry, String description) {
    for (var type : ClientPrincipal.Type.values()) {
      var prefix = new ClientPrincipal(type, "").toString();
      if (description.startsWith(prefix)) {
        var name = description.substring(prefix.length());
        switch (type) {
          case USER -> entry.withArrayProperty("users").add(name);
          case TOKEN_SUBJECT -> entry.withArrayProperty("tokenSubjects").add(name);
          case CERTIFICATE -> entry.withArrayProperty("certificates").add(name);
          case ANONYMOUS -> entry.put("anonymous", true);
        }
      }
    }
  }
}
