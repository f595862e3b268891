package dev.sluice.app.cli.switchover;

import static java.util.stream.Collectors.joining;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigNode;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.config.YamlDocument;
import dev.sluice.app.roller.config.KafkaClientConfig;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.tls.OAuthAllowLists;
import dev.sluice.roller.cluster.client.ClientSettings;
import dev.sluice.switchover.command.client.KafkaCluster;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/** The configuration file of the {@code sluice switchover} commands. */
public record SwitchoverFile(
    ConfigNode node,
    String virtualCluster,
    List<URI> instances,
    Cluster source,
    Cluster target,
    List<String> excludedTopics,
    List<String> acceptGaps,
    List<String> acceptDifferences,
    List<String> stoppedTransactionalIds,
    List<String> aclOnlyUsers,
    MirrorControl mirror) {

  /** The source or the target. */
  record Cluster(List<Endpoint> bootstrapServers, Optional<Path> propertiesFile) {

    String addresses() {
      return bootstrapServers.stream().map(Endpoint::toString).collect(joining(","));
    }

    Map<String, String> readProperties() throws IOException {
      return KafkaClientConfig.of(propertiesFile).readProperties();
    }

    KafkaCluster connect(String role) throws IOException {
      var properties = readProperties();
      OAuthAllowLists.allow(properties);
      try {
        return new KafkaCluster(role, addresses(), properties);
      } catch (RuntimeException e) {
        // The cause is omitted because --debug would print it, and it can quote a password.
        throw new IOException(
            "Cannot create a client for the " + role + ": " + ClientSettings.describeFailure(e));
      }
    }
  }

  /** The Kafka Connect cluster that runs the mirror. */
  record MirrorControl(URI connectUrl, Optional<String> connector) {}

  String connector() {
    return mirror.connector().orElse("sluice-" + virtualCluster);
  }

  /**
   * Parses a file's content, and passes on its errors and warnings.
   *
   * @param directory the base for relative paths
   * @return empty if there is an error
   */
  public static Optional<SwitchoverFile> parse(
      String text,
      Path directory,
      Function<String, Optional<String>> environment,
      Consumer<ConfigIssue> issues) {
    var document = YamlDocument.parse(text, environment);
    Optional<SwitchoverFile> file =
        document.root().isMissingNode()
            ? Optional.empty()
            : ConfigSchema.loadSwitchover()
                .validate(document, directory, _ -> false)
                .bind(SwitchoverFile.class);
    document.issues().sorted().forEach(issues);
    return document.issues().hasErrors() ? Optional.empty() : file;
  }

  /** Omits the values, because a URL may contain a password. */
  @Override
  public String toString() {
    return "SwitchoverFile[" + virtualCluster + "]";
  }
}
