package dev.sluice.roller.verify;

import dev.sluice.planner.observe.ListenerProperty;
import dev.sluice.planner.observe.ListenerProperty.Kind;
import dev.sluice.planner.observe.ListenerReport.Check;
import dev.sluice.planner.observe.ServedCertificate;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.cluster.client.NodeConnection;
import dev.sluice.roller.cluster.client.ParallelProbeRunner;
import dev.sluice.roller.cluster.client.PreloadedSslEngineFactory;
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

/**
 * Tests one listener as far as Sluice can, in the order in which a client would use it.
 *
 * <p>Sluice's credentials go only to a listener that it already uses, or over TLS that its own
 * stores have verified. An instance is used once, on one thread, and blocks.
 */
final class AdvertisedListenerProbe {

  private static final String PROTOCOL = AdminClientConfig.SECURITY_PROTOCOL_CONFIG;

  private final AdvertisedListener listener;
  private final Target target;
  private final Map<String, Object> sluiceConfig;
  private final int timeoutMs;
  private final CertificateInspector certificate;
  private final List<Check> checks = new ArrayList<>();

  /**
   * The node that must answer.
   *
   * @param expected the properties to test; empty to find out which ones hold. Skipping the others
   *     avoids repeated timeouts, and failed logins in the broker's log.
   */
  record Target(String clusterId, RollNode node, Optional<List<ListenerProperty>> expected) {}

  record Result(List<Check> checks, Optional<ServedCertificate> certificate) {}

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
    add(Kind.PROTOCOL, listener.protocol().name, Optional.empty());
    if (isWanted(Kind.CONNECTS) && add(Kind.CONNECTS, "", connect())) {
      checkConnections();
    }
    return new Result(checks, certificate.served());
  }

  private void checkConnections() {
    Map<String, Object> anonymous =
        new HashMap<>(Map.of(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, listener.address()));
    Map<String, Object> withStores = new HashMap<>(sluiceConfig);
    withStores.put(PROTOCOL, SecurityProtocol.SSL.name);
    if (listener.usesTls()) {
      anonymous.put(PROTOCOL, SecurityProtocol.SSL.name);
      PreloadedSslEngineFactory.install(anonymous, certificate.sslContext());
    }
    Set<String> mechanisms = new TreeSet<>();
    Optional<String> silence =
        exchange(anonymous, connection -> readMechanisms(connection, mechanisms));
    boolean trusted = false;
    if (listener.usesTls()) {
      add(Kind.CERTIFICATE_DATES, "", certificate.datesFailure());
      add(Kind.CERTIFICATE_NAME, "", certificate.nameFailure());
      // The stores also hold the client certificate that a listener may require.
      trusted =
          isWanted(Kind.TRUSTED)
              && add(
                  Kind.TRUSTED,
                  "",
                  exchange(withStores, connection -> readMechanisms(connection, mechanisms)));
    }
    if (!add(Kind.ANSWERS, "", trusted ? Optional.empty() : silence)) {
      return;
    }
    mechanisms.forEach(mechanism -> add(Kind.SASL_MECHANISM, mechanism, Optional.empty()));
    if (listener.saslMechanism().isEmpty()) {
      checkIdentity(trusted ? withStores : anonymous);
    } else if (mayLogIn(mechanisms, trusted)) {
      checkIdentity(sluiceConfig);
    } else {
      add(
          Kind.CLUSTER,
          "",
          Optional.of("Sluice has no credentials for it, so only a canary can test that"));
    }
  }

  private boolean mayLogIn(Set<String> mechanisms, boolean trusted) {
    boolean inUse =
        target.expected().isPresent()
            || (listener.controller()
                ? !String.valueOf(sluiceConfig.get(AdminClientConfig.BOOTSTRAP_CONTROLLERS_CONFIG))
                    .isEmpty()
                : target.node().address().equals(Optional.of(listener.address())));
    return listener
            .protocol()
            .name
            .equalsIgnoreCase(String.valueOf(sluiceConfig.get(PROTOCOL)).strip())
        && mechanisms.contains(
            String.valueOf(
                    sluiceConfig.getOrDefault(
                        SaslConfigs.SASL_MECHANISM, SaslConfigs.DEFAULT_SASL_MECHANISM))
                .strip())
        && (listener.usesTls() ? trusted : inUse);
  }

  private void checkIdentity(Map<String, Object> config) {
    if (isWanted(Kind.CLUSTER)
        && add(Kind.CLUSTER, "", exchange(config, this::checkCluster))
        && isWanted(Kind.NODE)) {
      add(Kind.NODE, "", exchange(config, this::checkNode));
    }
  }

  /** Asks for a mechanism that should exist, which the broker does not count as a failed login. */
  private Optional<String> readMechanisms(NodeConnection connection, Set<String> mechanisms)
      throws IOException {
    if (listener.saslMechanism().isPresent()) {
      var request = new SaslHandshakeRequestData().setMechanism(listener.saslMechanism().get());
      mechanisms.addAll(
          connection
              .send(new SaslHandshakeRequest.Builder(request), SaslHandshakeResponse.class)
              .enabledMechanisms());
    }
    return Optional.empty();
  }

  private Optional<String> checkCluster(NodeConnection connection) throws IOException {
    var request =
        new DescribeClusterRequestData()
            .setEndpointType(
                (listener.controller() ? EndpointType.CONTROLLER : EndpointType.BROKER).id());
    var response =
        connection
            .send(new DescribeClusterRequest.Builder(request), DescribeClusterResponse.class)
            .data();
    var error = describe(Errors.forCode(response.errorCode()));
    if (error.isEmpty() && !response.clusterId().equals(target.clusterId())) {
      return Optional.of("cluster " + response.clusterId() + " answers");
    }
    return error;
  }

  /** No response names the node that sends it, but a node refuses to describe another's configs. */
  private Optional<String> checkNode(NodeConnection connection) throws IOException {
    var resource =
        new DescribeConfigsResource()
            .setResourceType(ConfigResource.Type.BROKER.id())
            .setResourceName(Integer.toString(target.node().id()))
            .setConfigurationKeys(List.of("node.id"));
    var request =
        new DescribeConfigsRequest.Builder(
            new DescribeConfigsRequestData().setResources(List.of(resource)));
    Errors error =
        Errors.forCode(
            connection
                .send(request, DescribeConfigsResponse.class)
                .data()
                .results()
                .getFirst()
                .errorCode());
    return error == Errors.INVALID_REQUEST ? Optional.of("another node answers") : describe(error);
  }

  private static Optional<String> describe(Errors error) {
    return error == Errors.NONE ? Optional.empty() : Optional.of(error.message());
  }

  private Optional<String> connect() {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(listener.host(), listener.port()), timeoutMs);
      return Optional.empty();
    } catch (UnknownHostException _) {
      return Optional.of("the host name does not resolve");
    } catch (IOException | IllegalArgumentException e) {
      return Optional.of(ParallelProbeRunner.errorMessage(e));
    }
  }

  /** Returns the failure of the connection or of the exchange. */
  private Optional<String> exchange(
      Map<String, Object> config, NodeConnection.Exchange<Optional<String>> exchange) {
    try {
      return NodeConnection.exchange(
              new Node(0, listener.host(), listener.port()), config, timeoutMs, exchange)
          .orElse(Optional.of("no response within " + timeoutMs + "ms"));
    } catch (IOException _) {
      return Optional.of("the connection was closed or timed out");
    } catch (KafkaException e) {
      return Optional.of(ParallelProbeRunner.errorMessage(e));
    }
  }

  private boolean isWanted(Kind kind) {
    return target
        .expected()
        .map(expected -> expected.contains(new ListenerProperty(listener.name(), kind, "")))
        .orElse(true);
  }

  /** Records a check and returns whether it passed. */
  private boolean add(Kind kind, String value, Optional<String> failure) {
    checks.add(
        new Check(new ListenerProperty(listener.name(), kind, value), listener.address(), failure));
    return failure.isEmpty();
  }
}
