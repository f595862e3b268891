package dev.sluice.integration.switchover;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.config.KafkaClasspath;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Moves SCRAM clients, whose passwords the operator does not know, to a cluster that has only PLAIN
 * and other user names. Both clusters deny admin APIs, as managed services do. On the source, alice
 * is a super user who also has an ACL, and batch has only a few ACLs.
 */
@Tag("acceptance")
@ResourceLock(SwitchoverLab.LOCK)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SwitchoverLoginsIT {
  private static final String SCRAM_MODULE =
      "org.apache.kafka.common.security.scram.ScramLoginModule required";

  /** The group and the transactional ID of user batch. */
  private static final String BATCH = SwitchoverLab.TENANTS + "batch";

  /** Compiled against the brokers' class path. */
  private static final String AUTHORIZER =
      """
      import java.util.*;
      import org.apache.kafka.common.protocol.ApiKeys;
      import org.apache.kafka.server.authorizer.*;

      public class Withholding extends org.apache.kafka.metadata.authorizer.StandardAuthorizer {
        private String withheld;

        public void configure(Map<String, ?> config) {
          super.configure(config);
          withheld = (String) config.get("withheld.apis");
        }

        public List<AuthorizationResult> authorize(AuthorizableRequestContext request, List<Action> actions) {
          return !request.principal().getName().equals("ANONYMOUS") && ApiKeys.forId(request.requestType()).name.matches(withheld)
              ? Collections.nCopies(actions.size(), AuthorizationResult.DENIED)
              : actions.stream()
                  .map(it -> request.principal().getName().equals("operator") && it.resourcePattern().name().equals("hidden")
                      ? AuthorizationResult.DENIED
                      : super.authorize(request, List.of(it)).get(0))
                  .toList();
        }
      }
      """;

  private final StringBuilder output = new StringBuilder();
  private Path dir;
  private SwitchoverLab lab;

  @BeforeAll
  void startLab(@TempDir Path keys) throws Exception {
    dir = keys;
    var classpath = compileAuthorizer();
    var source =
        SwitchoverLab.securedConfig(1, 2, KafkaVersion.V4_4, dir)
            .withClasspath(classpath)
            .withProperty("authorizer.class.name", "Withholding")
            .withProperty("withheld.apis", "DescribeLogDirs")
            .withProperty("super.users", "User:ANONYMOUS;User:alice;User:operator")
            .withProperty("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512")
            .withProperty(
                "listener.name.client.scram-sha-512.sasl.jaas.config", SCRAM_MODULE + ";");
    var target =
        SwitchoverLab.securedConfig(2, 2, KafkaVersion.V4_4, dir)
            .withClasspath(classpath)
            .withProperty("authorizer.class.name", "Withholding")
            .withProperty(
                "withheld.apis",
                "Describe(LogDirs|Acls|UserScramCredentials|ClientQuotas|Quorum)|ListPartitionReassignments");
    lab = SwitchoverLab.secured(KafkaVersion.V4_4, dir, source, target);
  }

  @AfterAll
  void stopLab() {
    lab.close();
  }

  @Test
  void shouldMoveImportedUsersToOtherCredentials() throws Exception {
    for (var user : List.of("alice", "batch", "forgotten")) {
      setPassword(user, SwitchoverLab.PASSWORD);
    }
    importUsers();
    SwitchoverScenario.run(
        lab,
        SwitchoverScenario.Scope.WHOLE_CLUSTER,
        SwitchoverInstances.Layout.ONE,
        scenario -> {
          scenario
              .load()
              .start(
                  scenario
                      .auditConfig("java-idempotent,java-classic", 10)
                      .withClientConfigs(scram("alice", SwitchoverLab.PASSWORD)),
                  Set.of(PositionedConsumer.Kind.values()));
          checkRefusals(scenario);

          importUsers();
          checkMissingPermissions(scenario);
          scenario.prepare();
          var plan = scenario.tryPlan();
          output.append(plan.output());
          assertThat(plan.status()).as(plan.output()).isZero();
          assertThat(plan.json().path("logins").toString())
              .contains("discovery has 7 of the 7 permissions");
          assertThat(plan.json().path("warnings").toString())
              .contains(
                  "after the move: user forgotten", "quotas", "aclOnlyUsers says: user batch.");
          scenario.load().beginEvents();
          scenario.move();
          scenario.checkAfterMove();
          finish(scenario);
          scenario.verify(SwitchoverLoad.Disruption.NONE);
          output.append(scenario.instances().output(0));
        });

    var keys =
        Pattern.compile("_key=([^,]+)")
            .matcher(Files.readString(dir.resolve("users.txt")))
            .results()
            .map(it -> it.group(1))
            .toList();
    assertThat(output).doesNotContain(SwitchoverLab.PASSWORD).doesNotContain(keys);
  }

  private void checkRefusals(SwitchoverScenario scenario) throws Exception {
    var admin = lab.sourceAdmin();
    getResult(admin.createTopics(List.of(new NewTopic("hidden", 1, (short) 1))).all());
    mapTo(scenario, login("alice", SwitchoverLab.APP, SwitchoverLab.PASSWORD + "-wrong"));
    assertThat(refusals(scenario, "plan"))
        .contains("rejected the login in", "Topic hidden is hidden");
    getResult(admin.deleteTopics(List.of("hidden")).all());

    var offsets = Map.of(new TopicPartition(scenario.topic(), 0), new OffsetAndMetadata(0));
    getResult(admin.alterConsumerGroupOffsets(BATCH, offsets).all());
    getResult(admin.fenceProducers(List.of(BATCH)).all());
    scenario.configure("stoppedTransactionalIds: [ " + BATCH + " ]", "aclOnlyUsers: [ batch ]");
    setPassword("batch", SwitchoverLab.PASSWORD + "-new");
    mapTo(scenario, login("batch", SwitchoverLab.OPERATOR, SwitchoverLab.PASSWORD));
    assertThat(refusals(scenario, "plan"))
        .contains("The verifier of user batch", "user alice is not in switchover.to.logins")
        .doesNotContain("Login operator", "login operator");
    assertThat(
            getResult(
                lab.targetAdmin().listTopics(new ListTopicsOptions().listInternal(true)).names()))
        .as("after all probes")
        .doesNotContain(scenario.topic(), "__transaction_state");
    assertThat(getResult(lab.targetAdmin().listGroups().all()))
        .noneMatch(it -> it.groupId().equals(BATCH));
  }

  /** Ends with logins that have what they need, which for batch is no more than its ACLs. */
  private void checkMissingPermissions(SwitchoverScenario scenario) throws Exception {
    var topic = new ResourcePattern(ResourceType.TOPIC, scenario.topic(), PatternType.LITERAL);
    var group = new ResourcePattern(ResourceType.GROUP, BATCH, PatternType.LITERAL);
    var id = new ResourcePattern(ResourceType.TRANSACTIONAL_ID, BATCH, PatternType.LITERAL);
    // Leaves alice's groups without any ACL, which must not count as open to batch.
    var groupAcls = new ResourcePatternFilter(ResourceType.GROUP, null, PatternType.ANY);
    getResult(
        lab.sourceAdmin()
            .deleteAcls(List.of(new AclBindingFilter(groupAcls, AccessControlEntryFilter.ANY)))
            .all());
    allow(lab.sourceAdmin(), "batch", AclOperation.WRITE, topic, id);
    allow(lab.sourceAdmin(), "batch", AclOperation.ALL, group);
    allow(lab.sourceAdmin(), "alice", AclOperation.READ, topic);
    allow(lab.targetAdmin(), SwitchoverLab.DISCOVERY, AclOperation.DESCRIBE, topic, group, id);
    mapTo(
        scenario,
        login("alice", SwitchoverLab.APP, SwitchoverLab.PASSWORD),
        login("batch", SwitchoverLab.DISCOVERY, SwitchoverLab.PASSWORD));

    assertThat(refusals(scenario, "run"))
        .contains(
            "Login discovery lacks READ, DELETE on GROUP %s; WRITE on TOPIC %s, TRANSACTIONAL_ID %s."
                .formatted(BATCH, scenario.topic(), BATCH),
            "Login app lacks WRITE, DESCRIBE on TRANSACTIONAL_ID " + BATCH,
            "add alice to aclOnlyUsers");
    assertThat(scenario.instances().serving()).containsOnly("source");

    allow(lab.targetAdmin(), SwitchoverLab.DISCOVERY, AclOperation.WRITE, topic, id);
    allow(lab.targetAdmin(), SwitchoverLab.DISCOVERY, AclOperation.ALL, group);
    allow(lab.targetAdmin(), SwitchoverLab.APP, AclOperation.WRITE, id);
  }

  private static void allow(
      Admin admin, String user, AclOperation operation, ResourcePattern... resources)
      throws Exception {
    var acls = Stream.of(resources).map(it -> SwitchoverLab.allow(user, it, operation)).toList();
    getResult(admin.createAcls(acls).all());
  }

  private String refusals(SwitchoverScenario scenario, String command) throws Exception {
    var exit = scenario.sluiceJson(command);
    output.append(exit.output());
    assertThat(exit.status()).as(exit.output()).isEqualTo(3);
    return String.join("\n", exit.refusals());
  }

  /** Applies the printed logins and map. */
  private void finish(SwitchoverScenario scenario) throws Exception {
    var finish = scenario.sluice("finish");
    assertThat(finish.status()).as(finish.output()).isZero();
    var line =
        finish
            .stdout()
            .lines()
            .filter(it -> it.contains("targetCluster: {"))
            .findFirst()
            .orElseThrow();
    var printed = line.substring(line.indexOf("clusterId"), line.lastIndexOf('}'));
    scenario
        .instances()
        .configure(new SwitchoverInstances.Upstream(targetWith(printed), authentication()));
    scenario.instances().reload();
    scenario.load().awaitProgress("finish");
  }

  private String login(String user, String login, String password) throws Exception {
    var file =
        Files.write(
            dir.resolve(user + ".properties"),
            lab.clientConfig(login).entrySet().stream()
                .map(it -> it.toString().replace(SwitchoverLab.PASSWORD, password))
                .toList());
    return "{ users: [ %s ], propertiesFile: '%s' }".formatted(user, file);
  }

  private void mapTo(SwitchoverScenario scenario, String... logins) throws Exception {
    var to = targetWith("logins: [ " + String.join(", ", logins) + " ]");
    scenario
        .instances()
        .configure(lab.source(), authentication() + "\n    switchover: { to: " + to + " }");
    scenario.instances().reload();
  }

  private String targetWith(String keys) {
    return "{ " + keys + "," + lab.upstreamYaml(lab.target()).substring(1);
  }

  private String authentication() {
    return "authentication: { usersFile: '%s' }".formatted(dir.resolve("users.txt"));
  }

  private Map<String, String> scram(String user, String password) {
    var config = new HashMap<>(lab.clientConfig(user));
    config.put("sasl.mechanism", "SCRAM-SHA-512");
    config.put(
        "sasl.jaas.config",
        "%s username='%s' password='%s';"
            .formatted(SCRAM_MODULE, user, password)
            .replace('\'', '"'));
    return config;
  }

  /** Returns once every broker of the source accepts the password. */
  private void setPassword(String user, String password) throws Exception {
    var credential = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
    getResult(
        lab.sourceAdmin()
            .alterUserScramCredentials(
                List.of(new UserScramCredentialUpsertion(user, credential, password)))
            .all());
    for (var server : lab.servers(lab.source()).split(",", -1)) {
      var config = new HashMap<String, Object>(scram(user, password));
      config.put("bootstrap.servers", server);
      await()
          .atMost(JavaClients.TIMEOUT)
          .ignoreExceptions()
          .untilAsserted(
              () -> {
                try (var admin = Admin.create(config)) {
                  assertThat(getResult(admin.describeCluster().nodes())).isNotEmpty();
                }
              });
    }
  }

  private void importUsers() throws Exception {
    var segment =
        Path.of(
            lab.source().node(1).properties().getProperty("log.dirs"),
            "__cluster_metadata-0",
            "0".repeat(20) + ".log");
    var dump = dir.resolve("dump.txt");
    var tool =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                "org.apache.kafka.tools.DumpLogSegments",
                "--cluster-metadata-decoder",
                "--files",
                segment.toString())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .redirectOutput(dump.toFile())
            .start();
    assertThat(tool.waitFor()).as(Files.readString(dump)).isZero();
    try (var command =
        SluiceProcess.start(
            "users",
            "import",
            "--replace",
            "--file",
            dir.resolve("users.txt").toString(),
            dump.toString())) {
      assertThat(command.awaitExit()).as(command::output).isZero();
      output.append(command.output());
    }
  }

  private KafkaClasspath compileAuthorizer() throws Exception {
    var entries = new ArrayList<>(KafkaVersion.V4_4.classpath().entries());
    var classpath =
        entries.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    var source = Files.writeString(dir.resolve("Withholding.java"), AUTHORIZER);
    runTool("javac", "-cp", classpath, source.toString());
    entries.add(dir.resolve("authorizer.jar"));
    runTool("jar", "cf", entries.getLast().toString(), "-C", dir.toString(), "Withholding.class");
    return new KafkaClasspath(entries);
  }

  private static void runTool(String name, String... arguments) {
    assertThat(ToolProvider.findFirst(name).orElseThrow().run(System.out, System.err, arguments))
        .isZero();
  }
}
