// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Removes users who share their broker login with one who stays. */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class UserRemovalIT {

  private static final String LOGIN = "{ users: [%s], propertiesFile: app.properties }";

  @ParameterizedTest
  @ValueSource(strings = {"applied", "failed"})
  void shouldDisconnectOnlyRemovedUsers(
      String outcome, SharedSecuredClusters clusters, @TempDir Path directory) throws Exception {
    var cluster = clusters.get(KafkaVersion.V4_4);
    var target = LoginProxy.target(cluster, SharedSecuredClusters.PLAIN_LISTENER);
    var brokerUser = cluster.newUser();
    try (var proxy = new LoginProxy(directory, "alice", "deleted", "unmapped")) {
      proxy.writeLogin("app.properties", "PLAIN", brokerUser, SecuredCluster.PASSWORD);
      proxy.configure(LoginProxy.USERS_FILE, target, LOGIN.formatted("alice, deleted, unmapped"));
      proxy.start();
      try (var alice = proxy.connectAs("alice");
          var deleted = proxy.connectAs("deleted");
          var unmapped = proxy.connectAs("unmapped")) {
        RollTestHarness.runSluice(
            List.of("users", "remove", "deleted", "--file=" + directory.resolve("users.txt")));
        proxy.configure(LoginProxy.USERS_FILE, target, LOGIN.formatted("alice, deleted"));
        if (outcome.equals("failed")) {
          proxy.writeLogin("app.properties", "PLAIN", brokerUser, "mistyped-s3cret");
        }

        var result = proxy.reload();

        assertThat(result.path("outcome").asText()).as("%s", result).isEqualTo(outcome);
        // The users file is renewed by itself, whereas logins changes only by a reload.
        if (outcome.equals("failed")) {
          assertThat(result.toString()).contains("still admits: user unmapped");
          LoginProxy.assertServed(unmapped);
          proxy.writeLogin("app.properties", "PLAIN", brokerUser, SecuredCluster.PASSWORD);
          assertThatThrownBy(() -> LoginProxy.assertServed(deleted))
              .isInstanceOf(IOException.class);
          assertThat(proxy.reload().path("outcome").asText()).isEqualTo("applied");
        }
        for (var removed : List.of(deleted, unmapped)) {
          assertThatThrownBy(() -> LoginProxy.assertServed(removed))
              .isInstanceOf(IOException.class)
              .isNotInstanceOf(SocketTimeoutException.class);
        }
        LoginProxy.assertServed(alice);
      }
      Awaitility.await()
          .atMost(JavaClients.TIMEOUT)
          .untilAsserted(
              () ->
                  assertThat(proxy.disconnects())
                      .singleElement()
                      .asString()
                      .contains("untrusted")
                      .endsWith(" 2.0"));
      assertThatThrownBy(() -> proxy.connectAs("deleted"))
          .isInstanceOf(SaslAuthenticationException.class);
      assertThatThrownBy(() -> proxy.connectAs("unmapped"))
          .isInstanceOf(SaslAuthenticationException.class);
      proxy.connectAs("alice").close();
      proxy.assertNoSecretShown();
    }
  }
}
