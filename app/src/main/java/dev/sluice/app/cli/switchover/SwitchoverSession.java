package dev.sluice.app.cli.switchover;

import dev.sluice.app.cli.client.ManagementCredentialOptions;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ProgressLine;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.switchover.SwitchoverMapFile;
import dev.sluice.switchover.SwitchoverParties;
import dev.sluice.switchover.SwitchoverPlan;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The clients and the map file of one command. */
record SwitchoverSession(
    SwitchoverFile file,
    List<InstanceClient> instances,
    SwitchoverParties parties,
    ProgressLine progress)
    implements AutoCloseable {

  /** The {@code plan} field of the map file. */
  private record PlanJson(Map<String, SwitchoverPlan.TopicPlan> topics) {}

  static SwitchoverSession open(
      SwitchoverFile file, ManagementCredentialOptions credentials, Terminal terminal)
      throws IOException {
    var instances =
        file.instances().stream()
            .map(url -> URI.create(url.toString().replaceFirst("//[^/]*@", "//")))
            .map(
                url ->
                    new InstanceClient(
                        url.toString(),
                        credentials.createClient(url, terminal),
                        file.virtualCluster()))
            .toList();
    var progress = new ProgressLine(terminal);
    var source = file.source().connect("source");
    try {
      var target = file.target().connect("target");
      return new SwitchoverSession(
          file,
          instances,
          new SwitchoverParties(
              source, target, List.copyOf(instances), file.mirror().create(), progress::update),
          progress);
    } catch (IOException e) {
      source.close();
      throw e;
    }
  }

  SwitchoverMapFile readMap() {
    try {
      return SwitchoverMapFile.parse(Files.readString(file.map()));
    } catch (NoSuchFileException e) {
      throw new CommandFailedException(
          "Map file " + file.map() + " does not exist. Create it with 'sluice switchover plan'.",
          e);
    } catch (IOException | IllegalArgumentException e) {
      throw new CommandFailedException(
          "Cannot read map file " + file.map() + ": " + e.getMessage() + ".", e);
    }
  }

  SwitchoverPlan readPlan() {
    var stored = readMap();
    try {
      return new SwitchoverPlan(
          stored.map(),
          stored.plan().map(json -> Json.fromTree(json, PlanJson.class).topics()).orElse(Map.of()));
    } catch (IllegalArgumentException e) {
      throw new CommandFailedException(
          "Map file " + file.map() + " has no plan for its topics. Run 'sluice switchover plan'.",
          e);
    }
  }

  /** Replaces the map file atomically, because an instance may read it at any time. */
  void write(SwitchoverPlan plan) {
    var text =
        new SwitchoverMapFile(plan.map(), Optional.of(Json.toTree(new PlanJson(plan.topics()))))
            .format();
    try {
      var temporary = Files.writeString(Path.of(file.map() + ".tmp"), text);
      Files.move(temporary, file.map(), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new CommandFailedException(
          "Cannot write map file " + file.map() + ". Check its directory.", e);
    }
  }

  @Override
  public void close() {
    parties.source().close();
    parties.target().close();
    instances.forEach(instance -> instance.client().close());
  }
}
