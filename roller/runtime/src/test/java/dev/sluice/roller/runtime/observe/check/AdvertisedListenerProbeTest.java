// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.snapshot.ListenerProperty;
import dev.sluice.roller.planner.snapshot.ListenerProperty.Kind;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.snapshot.ListenerReport.Check;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.client.PreloadedSslEngineFactory;
import dev.sluice.roller.runtime.model.RollNode;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import javax.net.ServerSocketFactory;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("integration")
class AdvertisedListenerProbeTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final Instant tomorrow = Instant.now().plus(Duration.ofDays(1));
  private final StubAuthority authority = new StubAuthority("trusted");
  private final Map<String, Object> sluiceConfig = new HashMap<>();

  private String clusterId = "c";
  private int nodeId = 1;
  private Optional<String> usedAddress = Optional.empty();
  private Optional<List<ListenerProperty>> expected = Optional.empty();
  private boolean controller;

  AdvertisedListenerProbeTest() throws Exception {
    sluiceConfig.put("bootstrap.servers", "localhost:1");
    sluiceConfig.put("sasl.mechanism", "PLAIN");
    sluiceConfig.put(
        "sasl.jaas.config",
        PlainLoginModule.class.getName() + " required username=sluice password=s3cret;");
    PreloadedSslEngineFactory.install(sluiceConfig, authority.clientContext());
  }

  @Test
  void shouldConfirmEverythingAboutTrustedListener() throws Exception {
    try (var stub = tlsListener(authority, "localhost", tomorrow)) {
      var checks = probe(stub.port(), SecurityProtocol.SASL_SSL);

      assertThat(failures(checks)).isEmpty();
      assertThat(checks)
          .extracting(check -> check.property().kind())
          .containsExactlyInAnyOrderElementsOf(EnumSet.complementOf(EnumSet.of(Kind.OWN_ADDRESS)));
      assertThat(stub.logins()).isNotEmpty().allMatch(login -> login.endsWith("s3cret"));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "localhost, -1, CERTIFICATE_DATES, CN=localhost expired at",
    "localhost, 3, CERTIFICATE_DATES, CN=localhost is not valid before",
    "other.example, 1, CERTIFICATE_NAME, No name matching localhost"
  })
  void shouldNameDefectOfCertificateAndNotLogIn(
      String host, int daysLeft, Kind kind, String message) throws Exception {
    try (var stub = tlsListener(authority, host, Instant.now().plus(Duration.ofDays(daysLeft)))) {
      var failures = failures(probe(stub.port(), SecurityProtocol.SASL_SSL));

      assertThat(failures).containsOnlyKeys(kind, Kind.TRUSTED, Kind.CLUSTER);
      assertThat(failures.get(kind)).contains(message);
      assertThat(stub.logins()).isEmpty();
    }
  }

  @Test
  void shouldCheckCertificateAndMechanismsOfUnknownAuthorityWithoutLoggingIn() throws Exception {
    try (var stub = tlsListener(new StubAuthority("unknown"), "localhost", tomorrow)) {
      var checks = probe(stub.port(), SecurityProtocol.SASL_SSL);

      assertThat(failures(checks)).containsOnlyKeys(Kind.TRUSTED, Kind.CLUSTER);
      assertThat(checks).allMatch(check -> check.lacksCredentials() == check.failure().isPresent());
      assertThat(confirmed(checks))
          .contains(new ListenerProperty("EXTERNAL", Kind.SASL_MECHANISM, "PLAIN"));
      assertThat(stub.logins()).isEmpty();
    }
  }

  @Test
  void shouldTellCertificatesWithSameExpiryApartWithoutTrustingThem() throws Exception {
    try (var first = tlsListener(authority, "localhost", tomorrow);
        var second = tlsListener(new StubAuthority("unknown"), "localhost", tomorrow)) {
      var before = run(first.port(), SecurityProtocol.SASL_SSL).certificate().orElseThrow();
      var after = run(second.port(), SecurityProtocol.SASL_SSL).certificate().orElseThrow();

      assertThat(after.expiresAt()).isEqualTo(tomorrow.truncatedTo(ChronoUnit.SECONDS));
      assertThat(after.sha256()).isNotEqualTo(before.sha256());
    }
  }

  @Test
  void shouldNotLogInToListenerThatIsNoLongerTrusted() throws Exception {
    try (var before = tlsListener(authority, "localhost", tomorrow);
        var after = tlsListener(new StubAuthority("unknown"), "localhost", tomorrow)) {
      expected = Optional.of(confirmed(probe(before.port(), SecurityProtocol.SASL_SSL)));

      var report =
          new ListenerReport(
              probe(after.port(), SecurityProtocol.SASL_SSL), Optional.empty(), Optional.empty());

      assertThat(report.findLost(expected.get()))
          .singleElement()
          .asString()
          .contains("no longer completes a TLS handshake");
      assertThat(after.logins()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldLogInWithoutTlsOnlyWhereSluiceAlreadyDoes(boolean controllerListener)
      throws Exception {
    controller = controllerListener;
    sluiceConfig.put("bootstrap.controllers", "");
    try (var stub = new StubListener(ServerSocketFactory.getDefault())) {
      var baseline = probe(stub.port(), SecurityProtocol.SASL_PLAINTEXT);
      expected = Optional.of(confirmed(baseline));
      var _ = probe(stub.port(), SecurityProtocol.SASL_PLAINTEXT);

      assertThat(failures(baseline)).containsOnlyKeys(Kind.CLUSTER);
      assertThat(stub.logins()).as("before and after a change").isEmpty();

      expected = Optional.empty();
      usedAddress = Optional.of("localhost:" + stub.port());
      sluiceConfig.put("bootstrap.controllers", usedAddress.get());

      assertThat(failures(probe(stub.port(), SecurityProtocol.SASL_PLAINTEXT))).isEmpty();
    }
  }

  @Test
  void shouldNotLogInWithoutTlsIfSluiceUsesTls() throws Exception {
    sluiceConfig.put("security.protocol", "SASL_SSL");
    try (var stub = new StubListener(ServerSocketFactory.getDefault())) {
      usedAddress = Optional.of("localhost:" + stub.port());

      assertThat(failures(probe(stub.port(), SecurityProtocol.SASL_PLAINTEXT)))
          .containsOnlyKeys(Kind.CLUSTER);
      assertThat(stub.logins()).isEmpty();
    }
  }

  @Test
  void shouldDetectOtherNodeAndOtherCluster() throws Exception {
    try (var stub = new StubListener(ServerSocketFactory.getDefault())) {
      nodeId = 2;
      assertThat(failures(probe(stub.port(), SecurityProtocol.PLAINTEXT)))
          .isEqualTo(Map.of(Kind.NODE, "another node answers"));

      clusterId = "other";
      assertThat(failures(probe(stub.port(), SecurityProtocol.PLAINTEXT)))
          .isEqualTo(Map.of(Kind.CLUSTER, "cluster c answers"));
    }
  }

  @Test
  void shouldConnectToAddressThatClientsAreGiven() throws Exception {
    try (var stub = new StubListener(ServerSocketFactory.getDefault());
        var alias = new StubListener(ServerSocketFactory.getDefault());
        var reserved = new Socket()) {
      stub.register(alias.port());
      assertThat(failures(probe(stub.port(), SecurityProtocol.PLAINTEXT))).isEmpty();

      reserved.bind(new InetSocketAddress("localhost", 0));
      stub.register(reserved.getLocalPort());
      assertThat(failures(probe(stub.port(), SecurityProtocol.PLAINTEXT)).get(Kind.CLUSTER))
          .startsWith("clients are sent on to localhost:" + reserved.getLocalPort());
    }
  }

  @Test
  void shouldStopAtDeadPort() throws Exception {
    // A bound socket that does not listen keeps other tests from taking the port.
    try (var reserved = new Socket()) {
      reserved.bind(new InetSocketAddress("localhost", 0));

      var checks = probe(reserved.getLocalPort(), SecurityProtocol.SASL_SSL);

      assertThat(failures(checks)).containsOnlyKeys(Kind.CONNECTS);
      assertThat(checks).noneMatch(Check::lacksCredentials);
      assertThat(confirmed(checks))
          .extracting(ListenerProperty::kind)
          .containsExactly(Kind.PROTOCOL);
    }
  }

  private static StubListener tlsListener(StubAuthority issuer, String host, Instant expiry)
      throws Exception {
    return new StubListener(issuer.serverContext(host, expiry).getServerSocketFactory());
  }

  private List<Check> probe(int port, SecurityProtocol protocol) {
    return run(port, protocol).checks();
  }

  /** Unless a test says otherwise, Sluice's own settings have the listener's protocol. */
  private AdvertisedListenerProbe.Result run(int port, SecurityProtocol protocol) {
    sluiceConfig.putIfAbsent("security.protocol", protocol.name);
    var mechanism = Optional.of("PLAIN").filter(_ -> protocol.name.startsWith("SASL"));
    return new AdvertisedListenerProbe(
            new AdvertisedListener("EXTERNAL", "localhost", port, protocol, mechanism, controller),
            new AdvertisedListenerProbe.Target(
                clusterId, new RollNode(nodeId, Set.of(NodeRole.BROKER), usedAddress), expected),
            sluiceConfig,
            TIMEOUT)
        .run();
  }

  private static List<ListenerProperty> confirmed(List<Check> checks) {
    return new ListenerReport(checks, Optional.empty(), Optional.empty()).confirmed();
  }

  private static Map<Kind, String> failures(List<Check> checks) {
    return checks.stream()
        .filter(check -> check.failure().isPresent())
        .collect(
            Collectors.toMap(
                check -> check.property().kind(), check -> check.failure().orElseThrow()));
  }
}
