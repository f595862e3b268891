// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.roller.config.RollConfig.PlatformConfig;
import dev.sluice.app.roller.config.RollConfigLoader.Result;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.ConfigLocation;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.Exemption;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RollConfigLoaderTest {

  private static final String MINIMAL_CONFIG =
      """
      platform: { command: { status: [a], restart: [b] } }
      kafka: { bootstrapServers: "localhost:9092" }
      """;

  private static final String COMMAND_CONFIG =
      """
      platform:
        command: { status: [ssh, "{host}", status], restart: [ssh, "{host}", restart] }
      kafka: { bootstrapServers: "localhost:9092", tls: {} }
      """;

  private static Result load(String text) {
    return new RollConfigLoader(ConfigSchema.loadRoll(), _ -> Optional.empty())
        .load(text, Path.of("/etc/roll"));
  }

  private static RollConfig loadValid(String text) {
    var result = load(text);
    assertThat(result.issues()).isEmpty();
    return ((Result.Accepted) result).config();
  }

  private static List<String> issues(String text) {
    var result = load(text);
    assertThat(result).isInstanceOf(Result.Rejected.class);
    return result.issues().stream().map(issue -> issue.format("f")).toList();
  }

  @Test
  void shouldUseBrokerSettingsForControllersByDefault() {
    assertThat(loadValid(COMMAND_CONFIG).kafka().controllers().tls()).isPresent();
  }

  @Test
  void shouldParseBootstrapServersLikeProxy() {
    var kafka =
        loadValid(MINIMAL_CONFIG.replace("localhost:9092", "SASL_SSL://a:1, [::1]:2")).kafka();
    assertThat(kafka.bootstrapServers()).isEqualTo("a:1,[::1]:2");
    assertThat(issues(MINIMAL_CONFIG.replace("localhost:9092", "a")))
        .singleElement()
        .asString()
        .contains("invalid address 'a'");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "kafka: { bootstrapServers: 'a:1' }\nrecovery: { agent: 'http://a:1', token: s3cret }",
        "kafka: { bootstrapServers: 'a:1', sasl: 'bob:s3cret' }",
        "kafka: { bootstrapServers: 'a:1' }\nverify: { canaries: 'ssl.key.password=s3cret' }"
      })
  void shouldNotRepeatInvalidValueThatMayBeSecret(String sections) {
    assertThat(
            issues("platform: { command: { status: [a], restart: [b] } }\n" + sections).toString())
        .contains("[hidden]")
        .doesNotContain("s3cret");
  }

  @Test
  void shouldCompareWithPerPodConfigMapsOfStrimziByDefault() {
    var config =
        loadValid(
            MINIMAL_CONFIG.replace(
                "command: { status: [a], restart: [b] }", "kubernetes: { strimzi: a }"));

    assertThat(((PlatformConfig.Kubernetes) config.platform()).settings().configuration())
        .contains(new ConfigLocation(false, "{pod}", "server.config"));
  }

  @Test
  void shouldUseDefaultPolicyForMinimalConfig() {
    var config = loadValid(MINIMAL_CONFIG);

    assertThat(config.policy()).isEqualTo(RollPolicy.DEFAULT);
    assertThat(((PlatformConfig.Command) config.platform()).commands().restartTimeout())
        .hasMinutes(10);
  }

  @Test
  void shouldRejectStepsThatPlatformCannotRun() {
    var hooks = "hooks: { whileStopped: { command: [patch] } }, ";

    assertThat(issues(COMMAND_CONFIG.replace("status:", hooks + "status:")))
        .anyMatch(issue -> issue.contains("whileStopped: requires stop and start"));
    assertThat(
            issues(
                MINIMAL_CONFIG.replace(
                    "command: { status: [a], restart: [b] }",
                    "kubernetes: { " + hooks + "strimzi: a }")))
        .anyMatch(issue -> issue.contains("hooks"));
    assertThat(issues(COMMAND_CONFIG.replace("restart:", "start:")))
        .anyMatch(issue -> issue.contains("set both stop and start"));
    assertThat(
            issues(
                COMMAND_CONFIG.replace(
                    "status:", "hooks: { afterReady: { command: [''] } }, status:")))
        .anyMatch(issue -> issue.contains("must be a list that starts with the name of a program"));
  }

  @Test
  void shouldParsePolicy() {
    var policy =
        loadValid(
                MINIMAL_CONFIG
                    + """
                    policy:
                      maxParallel: 4
                      minReadyTime: 0s
                      exemptions: [ { node: 3, rule: eligible-leader } ]
                      maintenanceWindows: [ { days: [sunday], start: "01:30", duration: 4h, zone: Europe/Berlin } ]
                    nodes: [ { id: 7, skip: true } ]
                    """)
            .policy();

    assertThat(policy.maxParallel()).isEqualTo(4);
    assertThat(policy.timeouts().minReadyTime()).isZero();
    assertThat(policy.skippedNodes()).containsExactly(7);
    assertThat(policy.exemptions()).containsExactly(new Exemption(3, SafetyRule.ELIGIBLE_LEADER));
    assertThat(policy.maintenanceWindows().getFirst().days()).containsExactly(DayOfWeek.SUNDAY);
  }

  @Test
  void shouldReadVariablesAndClientPropertiesAsStrings() {
    var config =
        loadValid(
            COMMAND_CONFIG
                + """
                nodes:
                  - { id: 1, roles: [broker], variables: { host: kafka-1, port: 22 } }
                """);

    assertThat(config.kafka().brokers().tls()).isPresent();
    assertThat(config.variables().get(1)).containsEntry("port", "22");
  }

  @Test
  void shouldReportAllErrorsWithPositions() {
    assertThat(
            issues(
                """
                platform: { kubernetes: { strimzi: a }, command: { status: [a], restart: [b] } }
                kafka: { bootstrapServer: "localhost:9092" }
                policy: { minReadyTime: soon, maxParalel: 2 }
                nodes: [ { id: 1 }, { id: 1 } ]
                """))
        .anyMatch(issue -> issue.contains("f:1:11: platform: set exactly one of command"))
        .anyMatch(issue -> issue.contains("did you mean 'bootstrapServers'?"))
        .anyMatch(issue -> issue.startsWith("f:3:25: policy.minReadyTime: must be a duration"))
        .anyMatch(issue -> issue.contains("did you mean 'maxParallel'?"))
        .anyMatch(issue -> issue.contains("nodes[1].id: duplicate node ID 1"));
  }

  @Test
  void shouldRequireRolesOnlyForNodeWithAddress() {
    assertThat(load(COMMAND_CONFIG)).isInstanceOf(Result.Accepted.class);
    assertThat(load(COMMAND_CONFIG + "nodes: [ { id: 1 } ]\n")).isInstanceOf(Result.Accepted.class);
    assertThat(issues(COMMAND_CONFIG + "nodes: [ { id: 1, address: 'a:1' } ]\n"))
        .anyMatch(issue -> issue.contains("nodes[0].address: requires 'roles'"));
  }

  @Test
  void shouldRejectRestartCommandSharedByNodes() {
    var nodes =
        """
        nodes:
          - { id: 1, roles: [broker], variables: { host: a } }
          - { id: 2, roles: [broker], variables: { host: a } }
        """;

    assertThat(issues(COMMAND_CONFIG + nodes))
        .anyMatch(
            issue -> issue.contains("nodes 1 and 2 share the command 'ssh' and its arguments"));
    assertThat(
            load(
                COMMAND_CONFIG
                    + nodes.replace(
                        "id: 2, roles: [broker], variables: { host: a }",
                        "id: 2, roles: [broker], variables: { host: b }")))
        .isInstanceOf(Result.Accepted.class);
  }

  @Test
  void shouldRejectInvalidWindowDurationAndZone() {
    assertThat(
            issues(
                MINIMAL_CONFIG
                    + """
                    policy:
                      maintenanceWindows:
                        - { start: "01:00", duration: 25h }
                        - { start: "01:00", duration: 1h, zone: Atlantis }
                    """))
        .anyMatch(issue -> issue.contains("maintenanceWindows[0].duration: must be at most 24h"))
        .anyMatch(issue -> issue.contains("maintenanceWindows[1].zone: must be a time zone"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          agent: 'http://a', username: u                   | must be set together
          agent: 'http://a', password: { password: p }     | must be set together
          jmx: 'service:jmx:a', token: { password: p }     | a token requires agent
          agent: 'http://a', username: u, password: { password: p }, token: { password: p } | a token requires agent
          agent: 'http://a', tls: {}                       | must start with https://
          username: u, password: { password: p }           | require agent or jmx
          """)
  void shouldRejectInconsistentRecoveryCredentials(String recovery, String message) {
    assertThat(issues(COMMAND_CONFIG + "recovery: { " + recovery + " }"))
        .singleElement()
        .asString()
        .contains(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          canaries: [missing.properties] | verify.canaries: cannot read properties file /etc/roll/missing.properties
          canaries: [/]                  | verify.canaries: cannot read properties file /
          canaries: client.properties    | verify.canaries: must be a list of file paths
          canaryTopic: probe             | verify.canaryTopic: requires a canary
          soak: 10                       | verify.soak: must be a duration
          hook: { timeout: 5s }          | command
          hook: { command: check }       | verify.hook.command: must be a list
          ignoredListener: [OLD]         | did you mean 'ignoredListeners'?
          """)
  void shouldRejectInvalidVerifySetting(String setting, String message) {
    assertThat(issues(MINIMAL_CONFIG + "verify: { " + setting + " }"))
        .singleElement()
        .asString()
        .contains(message);
  }

  @Test
  void shouldParsePodSelectors() {
    var config =
        loadValid(
            """
            kafka: { bootstrapServers: "kafka:9092" }
            platform:
              kubernetes:
                action: delete
                pods:
                  - { labels: { app: a }, roles: [broker], nodeIdOffset: 100 }
                  - { labels: { app: b }, roles: [controller], nodeIdLabel: id }
                configuration: { secret: s, key: k }
            """);

    var settings = ((PlatformConfig.Kubernetes) config.platform()).settings();
    assertThat(settings.action()).isEqualTo(PodRollSettings.RestartMethod.DELETE);
    assertThat(settings.container()).isEqualTo("kafka");
    assertThat(settings.configuration()).contains(new ConfigLocation(true, "s", "k"));
    assertThat(settings.selections())
        .extracting(PodNodeMapping::nodeIdSource)
        .containsExactly(
            new PodNodeMapping.NodeIdSource.Ordinal(100),
            new PodNodeMapping.NodeIdSource.Label("id"));
  }
}
