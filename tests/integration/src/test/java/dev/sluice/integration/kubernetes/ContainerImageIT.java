package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.PodRollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Builds the container image with buildah, and runs it as its own user on a read-only root file
 * system. Requires root.
 *
 * <p>No registry is needed: the base images are assembled from debootstrap and this JVM's JDK. The
 * output of debootstrap is kept in {@code ~/.cache/sluice}.
 */
@Tag("acceptance")
class ContainerImageIT {

  private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(10);
  private static final List<String> CODECS = List.of("gzip", "snappy", "lz4", "zstd");

  /** By default, buildah tries to raise these limits, which a container may not do. */
  private static final String ULIMITS = "--ulimit nofile=4096:4096 --ulimit nproc=4096:4096";

  /** Creates a slim Debian system unless it exists, and prints its directory. */
  private static final String BOOTSTRAP =
      """
      rootfs=${XDG_CACHE_HOME:-$HOME/.cache}/sluice/rootfs-bookworm
      if [ ! -d "$rootfs" ]; then
        debootstrap --variant=minbase bookworm "$rootfs.$$" >&2
        (cd "$rootfs.$$" && rm -rf var/cache/apt var/lib/apt/lists usr/share/doc usr/share/locale usr/share/man)
        mv -T "$rootfs.$$" "$rootfs"
      fi
      printf %s "$rootfs"
      """;

  private static final String BUILD =
      """
      mkdir -p "$HOME/.config/containers"
      echo '{"default": [{"type": "insecureAcceptAnything"}]}' > "$HOME/.config/containers/policy.json"
      buildah from --name base scratch
      buildah add base "$1" /
      buildah commit base base
      buildah add base "$JAVA_HOME" /opt/java
      # Debian's JDK packages link this file to one outside the JDK.
      cp --remove-destination "$JAVA_HOME/lib/security/cacerts" "$(buildah mount base)/opt/java/lib/security/"
      buildah config --env PATH=/opt/java/bin:/usr/bin:/bin base
      buildah commit --rm base jdk
      CONTAINER_ENGINE=buildah ../../tools/build/image $ULIMITS --pull=never --tag sluice:test \\
        --build-arg BASE_IMAGE=localhost/base --build-arg JDK_IMAGE=localhost/jdk
      buildah from $ULIMITS --name sluice sluice:test
      """;

  /** {@code buildah run} has no read-only option, so the container remounts its root itself. */
  private static final String RUN =
      """
      exec buildah run --network host --user 0 --cap-add CAP_SYS_ADMIN --volume "$HOME/config:/etc/sluice:ro" \\
        --env SLUICE_LOG_LEVEL="$LOG_LEVEL" --env KUBECONFIG=/etc/sluice/kubeconfig sluice -- sh -ec '
          mount -o remount,bind,ro /
          mount -t tmpfs tmpfs /tmp
          exec setpriv --reuid 65532 --regid 65532 --clear-groups --no-new-privs --bounding-set -all "$@"' sh "$@"
      """;

  @TempDir private static Path dir;

  @BeforeAll
  static void buildImage() throws Exception {
    Subprocess.assumeInstalled("buildah", "debootstrap", "unshare");
    assumeTrue(
        Subprocess.run(List.of("unshare", "--mount", "true"), "").exitStatus() == 0,
        "creating a mount namespace requires root");
    Files.setPosixFilePermissions(dir, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.createDirectory(dir.resolve("config"));
    Files.writeString(
        dir.resolve("storage.conf"),
        """
        [storage]
        driver = "vfs"
        graphroot = "%1$s/storage"
        runroot = "%1$s/run"
        """
            .formatted(dir));
    try (var bootstrap =
        SluiceProcess.start(Path.of("unshare"), "--mount", "sh", "-ec", BOOTSTRAP)) {
      assertThat(bootstrap.awaitExit(BUILD_TIMEOUT)).as(bootstrap.output()).isZero();
      outputOf(shell(BUILD, "INFO", bootstrap.stdout()));
    }
  }

  @Test
  void shouldRunAsNumericUserOnReadOnlyRootWithTrimmedRuntime() throws Exception {
    assertThat(imageConfig().path("User").asText()).isEqualTo("65532:65532");
    assertThat(outputOf(shell("buildah run --network host sluice id", "INFO")))
        .contains("uid=65532(sluice)");
    var script = "id -u; touch /var/tmp/file; command -v java javac; ls /opt/sluice/lib";

    assertThat(outputOf(shell(RUN, "INFO", "sh", "-c", script)))
        .contains("65532\n", "Read-only file system", "/opt/sluice/runtime/bin/java\n")
        .doesNotContain("javac", "\nkafka\n", ".aot");
  }

  @ParameterizedTest
  @ValueSource(strings = {"up", "demo"})
  void shouldExplainThatBrokersAreMissing(String command) throws Exception {
    try (var sluice = startSluice("INFO", command)) {
      assertThat(sluice.awaitExit()).as(sluice.output()).isEqualTo(1);
      assertThat(sluice.output()).contains("sluice-tools archive").doesNotContain("Exception");
    }
  }

  @Test
  void shouldProxyCompressedRecordsOverTlsWithEpoll() throws Exception {
    try (var kafka = LocalCluster.start(LocalClusterConfig.combined(1))) {
      assertProxiesCompressedRecordsOverTls(kafka);
    }
  }

  @Test
  @RequiresKubernetes
  void shouldRestartKafkaPod() throws Exception {
    var configDir = dir.resolve("config");
    try (var harness = PodRollTestHarness.start(LocalClusterConfig.combined(3), configDir)) {
      var kubernetes = harness.kubernetes();
      Files.writeString(
          configDir.resolve("kubeconfig"), kubernetes.kubectl("config", "view", "--flatten"));
      kubernetes.kubectl("annotate", "pod", "combined-1", "sluice.dev/restart=new disk");

      var output = outputOf(startSluice("INFO", "roll", "run", "-c", "/etc/sluice/roll.yaml"));

      assertThat(harness.pods().names())
          .as(output)
          .extracting(kubernetes::creationCount)
          .containsExactly(1, 2, 1);
    }
  }

  private static void assertProxiesCompressedRecordsOverTls(LocalCluster kafka) throws Exception {
    int port = FreePorts.allocateRange(2);
    var tls = writeProxyConfig(kafka, port);
    var clients = new JavaClients("localhost:" + port);
    var topic = new JavaClients(kafka.bootstrapServers()).createTopic(1, 1);
    try (var proxy = startSluice("DEBUG", strings(imageConfig().path("Cmd")))) {
      try {
        proxy.awaitOutput("is serving");
        assertThat(proxy.output()).containsIgnoringCase("transport=\"epoll\"");
        for (var codec : CODECS) {
          var properties = new HashMap<>(tls);
          properties.put("compression.type", codec);
          try (var producer = clients.producer(properties)) {
            JavaClients.produce(producer, topic, 10);
            assertThatThrownBy(() -> producer.send(new ProducerRecord<>(topic, "no key")).get())
                .as("the filter has decompressed " + codec)
                .hasCauseInstanceOf(InvalidRecordException.class)
                .hasMessageContaining("key");
          }
        }
        try (var consumer = clients.consumer("image", tls)) {
          consumer.subscribe(List.of(topic));
          assertThat(JavaClients.consume(consumer, 40)).hasSize(40);
        }
      } finally {
        proxy.descendants().stream()
            .filter(process -> process.info().command().orElse("").endsWith("/java"))
            .forEach(ProcessHandle::destroy);
      }
      assertThat(proxy.awaitExit()).as(proxy.output()).isZero();
    }
  }

  /** Returns the properties of a client that trusts the proxy. */
  private static Map<String, Object> writeProxyConfig(LocalCluster kafka, int port)
      throws Exception {
    var authority = TestCertificateAuthority.create("ca");
    var certificate = authority.issue("proxy", "dns:localhost");
    certificate.writeCertificateChain(dir.resolve("config/tls.crt"));
    certificate.writePrivateKey(dir.resolve("config/tls.key"));
    Files.writeString(
        dir.resolve("config/proxy.yaml"),
        """
        management: { port: 0 }
        filterDefinitions: [ { name: validate, type: ProduceValidation, config: { keyRequired: true } } ]
        defaultFilters: [ validate ]
        virtualClusters:
          - name: orders
            targetCluster: { bootstrapServers: "%s" }
            gateways:
              - name: local
                portIdentifiesNode: { bootstrapAddress: "localhost:%d", nodePortCount: 1 }
                tls: { key: { certificateFile: tls.crt, privateKeyFile: tls.key } }
        """
            .formatted(kafka.bootstrapServers(), port));
    outputOf(shell("chmod -R a+rX \"$HOME/config\"", "INFO"));
    return Map.of(
        "security.protocol", "SSL",
        "ssl.truststore.type", "PEM",
        "ssl.truststore.location",
            authority.root().writeCertificateChain(dir.resolve("ca.crt")).toString());
  }

  private static SluiceProcess startSluice(String logLevel, String... arguments) throws Exception {
    var command = new ArrayList<>(List.of(strings(imageConfig().path("Entrypoint"))));
    command.addAll(List.of(arguments));
    return shell(RUN, logLevel, command.toArray(String[]::new));
  }

  private static JsonNode imageConfig() throws Exception {
    var json = outputOf(shell("buildah inspect --type image sluice:test 2>/dev/null", "INFO"));
    return new ObjectMapper().readTree(json).at("/OCIv1/config");
  }

  private static String[] strings(JsonNode array) {
    return array.valueStream().map(JsonNode::asText).toArray(String[]::new);
  }

  /** Starts a script in its own mount namespace, with buildah's storage in the test directory. */
  private static SluiceProcess shell(String script, String logLevel, String... arguments)
      throws Exception {
    var command = new ArrayList<>(List.of("--mount", "sh", "-ec", script, "sh"));
    command.addAll(List.of(arguments));
    return SluiceProcess.start(
        Map.of(
            "CONTAINERS_STORAGE_CONF",
            dir.resolve("storage.conf").toString(),
            "BUILDAH_ISOLATION",
            "chroot",
            "SLUICE_DISTRIBUTION",
            SluiceProcess.home().toString(),
            "HOME",
            dir.toString(),
            "ULIMITS",
            ULIMITS,
            "LOG_LEVEL",
            logLevel),
        Path.of("unshare"),
        command.toArray(String[]::new));
  }

  private static String outputOf(SluiceProcess process) throws Exception {
    try (process) {
      assertThat(process.awaitExit(BUILD_TIMEOUT)).as(process.output()).isZero();
      return process.output();
    }
  }
}
