// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.login;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.tools.attach.VirtualMachine;
import dev.sluice.audit.Audit;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.integration.fixture.ClientImpactAssertions;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Changes a SCRAM login under audited clients, while the brokers' sessions keep expiring. */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
@Isolated("A broker that is starved for half a session closes the connection")
class LoginRotationIT {

  private static final String FILE = "app.properties";

  /** Omits the share consumer, whose session cannot move to another broker connection. */
  private static final String CLIENTS =
      "java-acks0,java-plain,java-idempotent,java-transactional,java-classic";

  @ParameterizedTest
  @EnumSource(names = {"V3_9", "V4_4"})
  void shouldKeepClientsThroughRenewalsRotationAndWrongPassword(
      KafkaVersion version, SharedSecuredClusters clusters, @TempDir Path directory)
      throws Exception {
    var cluster = clusters.get(version);
    var oldUser = createUser(cluster);
    var newUser = createUser(cluster);
    try (var proxy = new LoginProxy(directory, "alice")) {
      proxy.writeLogin(FILE, LoginProxy.SCRAM, oldUser, LoginProxy.password(oldUser));
      proxy.configure(
          LoginProxy.USERS_FILE,
          LoginProxy.target(cluster, SharedSecuredClusters.SHORT_SESSION_LISTENER),
          "{ users: [alice], propertiesFile: app.properties }");
      proxy.start();
      var config =
          DeliveryAudits.lightConfig(
                  proxy.bootstrap().toString(),
                  cluster.kafka().bootstrapServers(),
                  ClientSelection.parse(CLIENTS))
              .withClientConfigs(proxy.clientConfig("alice"));
      try (var audit = DeliveryAudits.start(config)) {
        awaitRenewals(cluster, proxy, audit);
        audit.enterPhase(AuditPhase.EVENT);
        var disconnects = proxy.disconnects();
        assertThat(proxy.connections("brokerLogin")).contains(oldUser);

        proxy.writeLogin(FILE, LoginProxy.SCRAM, newUser, LoginProxy.password(newUser));
        var rotation = proxy.reload();
        assertThat(rotation.path("outcome").asText()).as("%s", rotation).isEqualTo("applied");
        alter(cluster, new UserScramCredentialDeletion(oldUser, ScramMechanism.SCRAM_SHA_512));
        awaitRenewals(cluster, proxy, audit);

        proxy.writeLogin(FILE, LoginProxy.SCRAM, newUser, "mistyped-s3cret");
        assertThat(proxy.dryRun()).contains("rejected the login", FILE);
        var mistake = proxy.reload();
        assertThat(mistake.path("outcome").asText()).as("%s", mistake).isEqualTo("failed");
        assertThat(mistake.toString()).contains("rejected the login", FILE);
        awaitRenewals(cluster, proxy, audit);
        proxy.connectAs("alice").close();

        assertThat(proxy.connections("brokerLogin")).contains(newUser).doesNotContain(oldUser);
        assertThat(proxy.disconnects()).isEqualTo(disconnects);
        proxy.assertNoSecretShown();
        ClientImpactAssertions.assertNoClientImpact(audit.finish());
      }
    }
  }

  private static String createUser(SecuredCluster cluster) throws Exception {
    var user = cluster.newUser();
    for (var type :
        List.of(ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID)) {
      cluster.allow(user, new ResourcePattern(type, "*", PatternType.LITERAL), AclOperation.ALL);
    }
    var info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
    alter(cluster, new UserScramCredentialUpsertion(user, info, LoginProxy.password(user)));
    return user;
  }

  private static void alter(SecuredCluster cluster, UserScramCredentialAlteration change)
      throws Exception {
    JavaClients.getResult(cluster.admin().alterUserScramCredentials(List.of(change)).all());
    cluster.awaitMetadataPropagation();
  }

  /** Waits until broker 1 has counted three renewals per connection, which outlasts a session. */
  private static void awaitRenewals(SecuredCluster cluster, LoginProxy proxy, Audit audit)
      throws Exception {
    int connections = Collections.frequency(proxy.connections("nodeId"), "1");
    assertThat(connections).isPositive();
    try (var broker = attach(cluster.kafka().node(1).pid())) {
      double target = reauthentications(broker) + 3 * connections;
      Awaitility.await("re-authentications")
          .atMost(JavaClients.TIMEOUT)
          .pollInterval(Duration.ofMillis(500))
          .until(() -> reauthentications(broker), count -> count >= target);
    }
    DeliveryAudits.awaitProgress(audit);
  }

  @SuppressWarnings("BanJNDI") // The address comes from a child process.
  private static JMXConnector attach(long pid) throws Exception {
    var jvm = VirtualMachine.attach(Long.toString(pid));
    try {
      return JMXConnectorFactory.connect(new JMXServiceURL(jvm.startLocalManagementAgent()));
    } finally {
      jvm.detach();
    }
  }

  private static double reauthentications(JMXConnector broker) throws Exception {
    var beans = broker.getMBeanServerConnection();
    var processors =
        new ObjectName(
            "kafka.server:type=socket-server-metrics,networkProcessor=*,listener="
                + SharedSecuredClusters.SHORT_SESSION_LISTENER);
    double total = 0;
    for (var name : beans.queryNames(processors, null)) {
      total += (Double) beans.getAttribute(name, "successful-reauthentication-total");
    }
    return total;
  }
}
