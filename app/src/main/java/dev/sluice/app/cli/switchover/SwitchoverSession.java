package dev.sluice.app.cli.switchover;

import dev.sluice.app.cli.client.ManagementCredentialOptions;
import dev.sluice.app.console.ProgressLine;
import dev.sluice.app.console.Terminal;
import dev.sluice.switchover.command.client.ConnectMirror;
import dev.sluice.switchover.command.client.MoveEndpoints;
import dev.sluice.switchover.command.client.MoveFiles;
import dev.sluice.switchover.command.client.TopicPatterns;
import java.io.IOException;
import java.net.URI;
import java.util.List;

/** The clients of one command. */
record SwitchoverSession(
    SwitchoverFile file,
    List<InstanceClient> instances,
    MoveEndpoints endpoints,
    ProgressLine progress)
    implements AutoCloseable {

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
    var mirror =
        new ConnectMirror(file.mirror().connectUrl(), file.connector(), MirrorSettings.of(file));
    var source = file.source().connect("source");
    try {
      var target = file.target().connect("target");
      return new SwitchoverSession(
          file,
          instances,
          new MoveEndpoints(
              file.virtualCluster(),
              new TopicPatterns(file.excludedTopics()),
              source,
              target,
              List.copyOf(instances),
              mirror,
              new MoveFiles(file.node().directory(), file.virtualCluster()),
              progress::update),
          progress);
    } catch (IOException e) {
      source.close();
      throw e;
    }
  }

  @Override
  public void close() {
    endpoints.source().close();
    endpoints.target().close();
    instances.forEach(instance -> instance.client().close());
  }
}
