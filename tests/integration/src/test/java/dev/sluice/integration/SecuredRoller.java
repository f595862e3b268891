package dev.sluice.integration;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;

/** Runs {@code sluice roll} against a {@link SecuredCluster} through the command platform. */
final class SecuredRoller {

  private final SecuredCluster cluster;
  private final Path directory;
  private final String user;
  private String controllerConfig = "";
  private String policy = RollBench.POLICY;

  SecuredRoller(SecuredCluster cluster, Path directory, String user) {
    this.cluster = cluster;
    this.directory = directory;
    this.user = user;
  }

  /** Grants exactly the ACLs that the guide lists as the minimum. */
  SecuredRoller grantMinimumAcls() throws Exception {
    cluster.allow(user, SecuredCluster.CLUSTER, AclOperation.DESCRIBE);
    cluster.allow(
        user, SecuredCluster.topic("*"), AclOperation.DESCRIBE, AclOperation.DESCRIBE_CONFIGS);
    return this;
  }

  /** Also connects to the controller listener, for which the user needs Alter on the cluster. */
  SecuredRoller useControllerListener() throws IOException {
    controllerConfig =
        ", bootstrapControllers: '%s', controllerPropertiesFile: '%s'"
            .formatted(
                cluster.kafka().controllerBootstrapServers(),
                cluster.writeProperties(cluster.controllerClientConfig(user)));
    return this;
  }

  /** Replaces the end of the configuration file, which starts with the {@code policy} key. */
  SecuredRoller policy(String yaml) {
    policy = yaml;
    return this;
  }

  SluiceProcess start(String subcommand, String... options) throws IOException {
    var kafka =
        "kafka: { bootstrapServers: '%s', propertiesFile: '%s'%s }"
            .formatted(
                cluster.bootstrapServers(),
                cluster.writeProperties(cluster.clientConfig(user)),
                controllerConfig);
    var file =
        Files.writeString(
            directory.resolve("roll.yaml"),
            String.join(
                "\n",
                CommandPlatformConfig.yaml(cluster.kafka(), directory),
                kafka,
                "stateFolder: state",
                policy));
    var arguments = new ArrayList<>(List.of("roll", subcommand, "-c", file.toString()));
    arguments.addAll(List.of(options));
    return SluiceProcess.start(arguments.toArray(String[]::new));
  }
}
