// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.app.roller.config.RollConfigLoader;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.check.VerifySettings;
import dev.sluice.roller.runtime.platform.SharedSshLogins;
import dev.sluice.roller.runtime.session.RollNodeResolver;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RollComponentsFactoryTest {

  @TempDir private Path dir;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "log: [awk, '{print}']",
        "revision: [awk, '{print}']",
        "hooks: { afterReady: { command: [awk, '{print}'] } }"
      })
  void shouldRejectUndefinedPlaceholderInAnyCommand(String command) {
    var factory = factory(load(command, ""));

    assertThatThrownBy(factory::listKnownNodes)
        .hasMessageContainingAll("node 1", "variables.print", "\\{print}");
  }

  @Test
  void shouldNotRequireVariablesOfSkippedNodeOrUnknownHost() throws Exception {
    var config = load("log: [echo, '{host}', '{unit}']", "");

    assertThat(new RollNodeResolver(new ConfiguredRollEnvironment(config).config(), "c").offline())
        .extracting(RollNode::id)
        .containsExactly(1, 2, 3);
  }

  @Test
  void shouldKeepRecoveryProbeWhileCredentialsFileIsUnusable() throws Exception {
    var token = Files.writeString(dir.resolve("token"), "secret");
    var factory =
        factory(load("", "recovery: { agent: 'http://a', token: { passwordFile: token } }"));
    var probe = factory.recoveryProbe();

    Files.delete(token);

    assertThat(factory.recoveryProbe()).isSameAs(probe);
  }

  @Test
  void shouldRejectUndefinedPlaceholderInVerifyHookUnlessNodeIsSkipped() throws Exception {
    var factory = factory(load("", "verify: { hook: { command: [check, '{unit}'] } }"));

    assertThat(factory.verifySettings(List.of(broker(1), broker(3))).hook()).isPresent();
    assertThatThrownBy(() -> factory.verifySettings(List.of(broker(4))))
        .hasMessageContaining("{unit} for node 4");
  }

  @Test
  void shouldNameCanariesByPathOnlyIfFileNamesAreEqual() throws Exception {
    for (var name : List.of("a/client", "b/client", "b/other")) {
      Files.createDirectories(dir.resolve(name).getParent());
      Files.writeString(dir.resolve(name), "");
    }
    var factory = factory(load("", "verify: { canaries: [a/client, b/client, b/other] }"));

    assertThat(factory.verifySettings(List.of()).canaries())
        .extracting(VerifySettings.CanaryClient::name)
        .containsExactly(
            dir.resolve("a/client").toString(), dir.resolve("b/client").toString(), "other");
  }

  private static RollNode broker(int id) {
    return new RollNode(id, Set.of(NodeRole.BROKER), Optional.empty());
  }

  private static RollComponentsFactory factory(RollConfig config) {
    return new RollComponentsFactory(config, "c", Optional.empty(), new SharedSshLogins());
  }

  private RollConfig load(String command, String section) {
    var yaml =
        """
        kafka: { bootstrapServers: "a:1" }
        stateDir: .
        platform:
          command:
            status: [echo, "{id}"]
            restart: [echo, "{id}"]
            %s
        nodes:
          - { id: 1, roles: [broker, controller], variables: { host: a, unit: kafka } }
          - { id: 2, roles: [broker], variables: { unit: kafka } }
          - { id: 3, roles: [broker], variables: { host: c }, skip: true }
        %s
        """
            .formatted(command, section);
    var result =
        new RollConfigLoader(ConfigSchema.loadRoll(), _ -> Optional.empty()).load(yaml, dir);
    assertThat(result).isInstanceOf(RollConfigLoader.Result.Accepted.class);
    return ((RollConfigLoader.Result.Accepted) result).config();
  }
}
