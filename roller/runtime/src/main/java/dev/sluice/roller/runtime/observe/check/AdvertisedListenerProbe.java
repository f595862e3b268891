// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.planner.snapshot.ListenerProperty;
import dev.sluice.roller.planner.snapshot.ListenerProperty.Kind;
import dev.sluice.roller.planner.snapshot.ListenerReport.Check;
import dev.sluice.roller.planner.snapshot.ServedCertificate;
import dev.sluice.roller.runtime.client.CertificateInspector;
import dev.sluice.roller.runtime.client.NodeConnection;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.client.PreloadedSslEngineFactory;
import dev.sluice.roller.runtime.model.RollNode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.EndpointType;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeClusterRequest;
import org.apache.kafka.common.requests.DescribeClusterResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.apache.kafka.common.requests.SaslHandshakeResponse;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.Utils;

/**
 * Tests one listener in the order in which a client would use it: the TCP connection, the
 * certificate, a Kafka request, the SASL mechanisms, and whether the right cluster and node answer.
 *
 * <p>Sluice sends its credentials only to a listener that it already uses, or to a listener whose
 * certificate it trusts. An instance is used once, on one thread, and blocks.
 */
final class AdvertisedListenerProbe {

  private static final String PROTOCOL = AdminClientConfig.SECURITY_PROTOCOL_CONFIG;

  private final AdvertisedListener listener;
  private final Target target;
  private final Map<String, Object> sluiceConfig;
  private final int timeoutMs;
  private final CertificateInspector certificate;
  private final List<Check> checks = new ArrayList<>();
  private final Set<String> offeredMechanisms = new TreeSet<>();

  /**
   * The node that must answer.
   *
   * @param expected the properties to test; empty to find out which ones hold. Skipping the others
   *     avoids repeated timeouts, and failed logins in the broker's log.
   */
  record Target(String clusterId, RollNode node, Optional<List<ListenerProperty>> expected) {}

  record Result(List<Check> checks, Optional<ServedCertificate> certificate) {}

  /** The outcome of one test of the listener. */
  private record Outcome(Optional<String> failure, boolean lacksCredentials) {
    static final Outcome PASSED = new Outcome(Optional.empty());

    Outcome(Optional<String> failure) {
      this(failure, false);
    }

    static Outcome failed(Errors error) {
      return new Outcome(
          Optional.of(error.message()), error == Errors.CLUSTER_AUTHORIZATION_FAILED);
    }

    static Outcome failed(String reason) {
      return new Outcome(Optional.of(reason));
    }

    /** Attributes the failure, if there is one, to Sluice's credentials instead of the listener. */
    Outcome forLackOfCredentials() {
      return new Outcome(failure, !passed());
    }

    boolean passed() {
      return failure.isEmpty();
    }
  }

  /**
   * Creates a probe.
   *
   * @param sluiceConfig Sluice's client settings for this kind of listener
   * @param timeout applies separately to each connection and request
   */
  AdvertisedListenerProbe(
      AdvertisedListener listener,
      Target target,
      Map<String, Object> sluiceConfig,
      Duration timeout) {
    this.listener = listener;
    this.target = target;
    this.sluiceConfig = sluiceConfig;
    this.timeoutMs = (int) timeout.toMillis();
    this.certificate = new CertificateInspector(listener.name());
  }

  Result run() {
    recordValue(Kind.PROTOCOL, listener.protocol().name);
    if (isWanted(Kind.CONNECTS)) {
      Outcome connects = connect(listener.host(), listener.port());
      record(Kind.CONNECTS, connects);
      if (connects.passed()) {
        checkKafkaProtocol();
      }
    }
    return new Result(checks, certificate.served());
  }

  private void checkKafkaProtocol() {
    // With TLS, this first connection also captures the certificate.
    Map<String, Object> anonymous = anonymousConfig();
    Outcome anonymousAnswer = exchange(anonymous, this::readMechanisms);
    boolean trusted = listener.usesTls() && checkCertificate();

    // A listener that requires a client certificate rejects the anonymous connection. It still
    // passes if the connection with Sluice's keystore and truststore has worked.
    Outcome answers = trusted ? Outcome.PASSED : anonymousAnswer;
    record(Kind.ANSWERS, listener.usesTls() ? answers.forLackOfCredentials() : answers);
    if (!answers.passed()) {
      return;
    }
    offeredMechanisms.forEach(mechanism -> recordValue(Kind.SASL_MECHANISM, mechanism));

    if (listener.saslMechanism().isEmpty()) {
      checkIdentity(trusted ? tlsOnlyConfig() : anonymous);
    } else if (mayLogIn(trusted)) {
      checkIdentity(sluiceConfig);
    } else {
      record(
          Kind.CLUSTER,
          Outcome.failed("Sluice has no credentials for it, so only a canary can test that")
              .forLackOfCredentials());
    }
  }

  /** Returns client settings that have no credentials and accept any certificate. */
  private Map<String, Object> anonymousConfig() {
    Map<String, Object> config = new HashMap<>();
    config.put(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, listener.address());
    if (listener.usesTls()) {
      config.put(PROTOCOL, SecurityProtocol.SSL.name);
      PreloadedSslEngineFactory.install(config, certificate.sslContext());
    }
    return config;
  }

  /** Returns client settings that use Sluice's truststore and keystore, but no SASL login. */
  private Map<String, Object> tlsOnlyConfig() {
    Map<String, Object> config = new HashMap<>(sluiceConfig);
    config.put(PROTOCOL, SecurityProtocol.SSL.name);
    return config;
  }

  /** Records the certificate's checks, and returns whether Sluice's truststore has accepted it. */
  private boolean checkCertificate() {
    record(Kind.CERTIFICATE_DATES, new Outcome(certificate.datesFailure()));
    record(Kind.CERTIFICATE_NAME, new Outcome(certificate.nameFailure()));
    if (!isWanted(Kind.TRUSTED)) {
      return false;
    }
    Outcome trusted = exchange(tlsOnlyConfig(), this::readMechanisms);
    record(Kind.TRUSTED, trusted.forLackOfCredentials());
    return trusted.passed();
  }

  /** Returns whether Sluice's SASL credentials fit this listener, and are safe to send to it. */
  private boolean mayLogIn(boolean certificateTrusted) {
    String protocol = String.valueOf(sluiceConfig.get(PROTOCOL)).strip();
    Object mechanism =
        sluiceConfig.getOrDefault(SaslConfigs.SASL_MECHANISM, SaslConfigs.DEFAULT_SASL_MECHANISM);
    boolean sameProtocol = listener.protocol().name.equalsIgnoreCase(protocol);
    boolean mechanismOffered = offeredMechanisms.contains(String.valueOf(mechanism).strip());
    if (!sameProtocol || !mechanismOffered) {
      return false;
    }
    return listener.usesTls() ? certificateTrusted : isUsedBySluice();
  }

  private boolean isUsedBySluice() {
    if (target.expected().isPresent()) {
      // The node has been changed. A login is then tried only on listeners where it succeeded
      // before the change, so the credentials go to no new listener.
      return true;
    }
    if (listener.controller()) {
      Object controllers = sluiceConfig.get(AdminClientConfig.BOOTSTRAP_CONTROLLERS_CONFIG);
      return !String.valueOf(controllers).isEmpty();
    }
    return target.node().address().equals(Optional.of(listener.address()));
  }

  /** Checks that the address leads to the right cluster and, if so, to the right node. */
  private void checkIdentity(Map<String, Object> config) {
    if (!isWanted(Kind.CLUSTER)) {
      return;
    }
    Outcome rightCluster = exchange(config, this::checkCluster);
    record(Kind.CLUSTER, rightCluster);
    if (rightCluster.passed() && isWanted(Kind.NODE)) {
      record(Kind.NODE, exchange(config, this::checkNode));
    }
  }

  /**
   * Collects the SASL mechanisms that the listener offers. The handshake names a configured
   * mechanism, because the broker would count any other as a failed login
   * (SaslServerAuthenticator.handleHandshakeRequest).
   */
  private Outcome readMechanisms(NodeConnection connection) throws IOException {
    if (listener.saslMechanism().isPresent()) {
      var data = new SaslHandshakeRequestData().setMechanism(listener.saslMechanism().get());
      var response =
          connection.send(new SaslHandshakeRequest.Builder(data), SaslHandshakeResponse.class);
      offeredMechanisms.addAll(response.enabledMechanisms());
    }
    return Outcome.PASSED;
  }

  private Outcome checkCluster(NodeConnection connection) throws IOException {
    EndpointType type = listener.controller() ? EndpointType.CONTROLLER : EndpointType.BROKER;
    var request =
        new DescribeClusterRequest.Builder(
            new DescribeClusterRequestData().setEndpointType(type.id()));
    var response = connection.send(request, DescribeClusterResponse.class).data();
    Errors error = Errors.forCode(response.errorCode());
    if (error != Errors.NONE) {
      return Outcome.failed(error);
    }
    if (!response.clusterId().equals(target.clusterId())) {
      return Outcome.failed("cluster " + response.clusterId() + " answers");
    }
    DescribeClusterBroker registered = response.brokers().find(target.node().id());
    if (listener.controller() || registered == null) {
      return Outcome.PASSED;
    }
    return checkRegisteredAddress(registered.host(), registered.port());
  }

  /**
   * Checks the address that clients are given, which can differ from the one in the config. For an
   * empty host, a broker registers its canonical host name
   * (ListenerInfo.withWildcardHostnamesResolved).
   */
  private Outcome checkRegisteredAddress(String host, int port) {
    if (host.equals(listener.host()) && port == listener.port()) {
      return Outcome.PASSED;
    }
    Optional<String> failure = connect(host, port).failure();
    if (failure.isEmpty()) {
      return Outcome.PASSED;
    }
    String address = Utils.formatAddress(host, port);
    return Outcome.failed("clients are sent on to " + address + ": " + failure.get());
  }

  /**
   * Checks which node answers. No Kafka response names its sender, so this asks for the expected
   * node's config, which every other node refuses to describe (ConfigHelper.describeConfigs).
   */
  private Outcome checkNode(NodeConnection connection) throws IOException {
    var resource =
        new DescribeConfigsResource()
            .setResourceType(ConfigResource.Type.BROKER.id())
            .setResourceName(Integer.toString(target.node().id()))
            .setConfigurationKeys(List.of("node.id"));
    var request =
        new DescribeConfigsRequest.Builder(
            new DescribeConfigsRequestData().setResources(List.of(resource)));
    var response = connection.send(request, DescribeConfigsResponse.class).data();
    Errors error = Errors.forCode(response.results().getFirst().errorCode());
    return switch (error) {
      case NONE -> Outcome.PASSED;
      case INVALID_REQUEST -> Outcome.failed("another node answers");
      default -> Outcome.failed(error);
    };
  }

  private Outcome connect(String host, int port) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(host, port), timeoutMs);
      return Outcome.PASSED;
    } catch (UnknownHostException _) {
      return Outcome.failed("the host name does not resolve");
    } catch (IOException | IllegalArgumentException e) {
      return Outcome.failed(ParallelProbeRunner.errorMessage(e));
    }
  }

  /** Runs a test on a new connection. The test also fails if the connection does. */
  private Outcome exchange(Map<String, Object> config, NodeConnection.Exchange<Outcome> test) {
    var node = new Node(0, listener.host(), listener.port());
    try {
      return NodeConnection.exchange(node, config, timeoutMs, test)
          .orElse(Outcome.failed("no response within " + timeoutMs + "ms"));
    } catch (IOException _) {
      return Outcome.failed("the connection was closed or timed out");
    } catch (KafkaException e) {
      return Outcome.failed(ParallelProbeRunner.errorMessage(e));
    }
  }

  /** Before a change, every property is tested. Afterwards, only those that held before are. */
  private boolean isWanted(Kind kind) {
    if (target.expected().isEmpty()) {
      return true;
    }
    return target.expected().get().contains(new ListenerProperty(listener.name(), kind, ""));
  }

  private void record(Kind kind, Outcome outcome) {
    var property = new ListenerProperty(listener.name(), kind, "");
    checks.add(
        new Check(property, listener.address(), outcome.failure(), outcome.lacksCredentials()));
  }

  /** Records a protocol or mechanism that the listener has, as a check that passed. */
  private void recordValue(Kind kind, String value) {
    var property = new ListenerProperty(listener.name(), kind, value);
    checks.add(new Check(property, listener.address(), Optional.empty()));
  }
}
