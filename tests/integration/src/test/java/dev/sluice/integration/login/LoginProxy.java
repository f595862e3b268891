// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.http.GeneratedTokens;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.login.ScramVerifier;
import dev.sluice.proxy.runtime.login.UsersFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * A proxy process whose virtual cluster {@code orders} has {@code logins} and a TLS gateway. It
 * logs at debug level, and keeps the responses of its API for {@link #assertNoSecretShown}.
 */
final class LoginProxy implements AutoCloseable {

  static final String SCRAM = "SCRAM-SHA-512";
  static final String USERS_FILE = "{ usersFile: users.txt }";

  private static final String CLUSTER_PATH = "/api/v1/virtual-clusters/orders";
  private static final Pattern VERIFIER_KEY = Pattern.compile("(?:_key=|decoy-key )([^,=\\s]+)");

  private final Path directory;
  private final ProxyTlsFixture tls;
  private final SSLContext clientContext;
  private final int managementPort = FreePorts.allocateRange(5);
  private final HttpClient http = HttpClient.newHttpClient();
  private final List<String> secrets = new ArrayList<>();
  private final List<String> responses = new ArrayList<>();
  private @Nullable SluiceProcess process;

  /** Writes the gateway's certificate and {@code users.txt}, and does not start the process. */
  LoginProxy(Path directory, String... users) throws IOException {
    this.directory = directory;
    tls = new ProxyTlsFixture(directory);
    clientContext = tls.sslContext(null);
    tls.authority().root().writeCertificateChain(caCertificate());
    var certificate = tls.issue("gateway");
    certificate.writeCertificateChain(directory.resolve("gateway.crt"));
    certificate.writePrivateKey(directory.resolve("gateway.key"));

    var verifiers = new HashMap<String, List<ScramVerifier>>();
    for (var user : users) {
      secrets.add(password(user));
      verifiers.put(
          user,
          ScramVerifier.MECHANISMS.stream()
              .map(mechanism -> ScramVerifier.generate(mechanism, password(user)))
              .toList());
    }
    var text = UsersFile.empty().withUsers(verifiers).format();
    Files.writeString(directory.resolve("users.txt"), text);
    VERIFIER_KEY.matcher(text).results().forEach(key -> secrets.add(key.group(1)));
  }

  static String password(String user) {
    return "s3cret-of-" + user;
  }

  /** Returns the keys of a {@code targetCluster} for one of the brokers' TLS listeners. */
  static String target(SecuredCluster cluster, String listener) {
    return "bootstrapServers: '%s', tls: { trust: { storeFile: '%s' } }"
        .formatted(cluster.kafka().bootstrapServers(listener), cluster.caCertificate());
  }

  /** Returns the mapping of four ports to the bootstrap address and the brokers 1 to 3. */
  static String ports(int first) {
    return "{ bootstrapAddress: '127.0.0.1:%d', nodeIdRanges: [{ name: all, start: 1, end: 3 }] }"
        .formatted(first);
  }

  /** Writes the configuration from YAML in flow style, without the brackets of the last two. */
  void configure(String authentication, String target, String logins) throws IOException {
    Files.writeString(
        directory.resolve("proxy.yaml"),
        """
        management: { port: %d }
        reload: { watch: false }
        virtualClusters:
          - name: orders
            authentication: %s
            targetCluster: { %s, logins: [ %s ] }
            drainTimeout: 60s
            gateways:
              - name: sasl
                portIdentifiesNode: %s
                tls: { key: { certificateFile: gateway.crt, privateKeyFile: gateway.key } }
        """
            .formatted(managementPort, authentication, target, logins, ports(bootstrap().port())));
  }

  void addGateway(String yaml) throws IOException {
    append(yaml.indent(6));
  }

  void addVirtualCluster(String yaml) throws IOException {
    append(yaml.indent(2));
  }

  private void append(String yaml) throws IOException {
    Files.writeString(directory.resolve("proxy.yaml"), yaml, StandardOpenOption.APPEND);
  }

  void writeLogin(String file, String mechanism, String user, String password) throws IOException {
    secrets.add(password);
    Files.write(
        directory.resolve(file),
        List.of(
            "sasl.mechanism=" + mechanism, "sasl.jaas.config=" + jaas(mechanism, user, password)));
  }

  private static String jaas(String mechanism, String user, String password) {
    var module = mechanism.equals("PLAIN") ? PlainLoginModule.class : ScramLoginModule.class;
    return "%s required username=\"%s\" password=\"%s\";"
        .formatted(module.getName(), user, password);
  }

  void start() throws IOException {
    start(Map.of());
  }

  void start(Map<String, String> environment) throws IOException {
    var variables = new HashMap<>(environment);
    variables.putIfAbsent("SLUICE_LOG_LEVEL", "DEBUG");
    process =
        SluiceProcess.start(variables, "proxy", "-c", directory.resolve("proxy.yaml").toString());
    process.awaitOutput("serving");
    awaitReady("orders");
  }

  void awaitReady(String virtualCluster) {
    Awaitility.await()
        .atMost(SluiceProcess.TIMEOUT)
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(
            () -> assertThat(call("GET", "/readyz/" + virtualCluster)).contains("\"ready\":true"));
  }

  Endpoint bootstrap() {
    return new Endpoint("127.0.0.1", managementPort + 1);
  }

  /** Returns the CA of the gateway, which the brokers do not trust. */
  TestCertificateAuthority authority() {
    return tls.authority();
  }

  Path caCertificate() {
    return directory.resolve("ca.crt");
  }

  /** Returns a modifiable copy of a user's settings for SCRAM. */
  Map<String, String> clientConfig(String user) {
    var config = new HashMap<String, String>();
    config.put("security.protocol", "SASL_SSL");
    config.put("ssl.truststore.type", "PEM");
    config.put("ssl.truststore.location", caCertificate().toString());
    config.put("sasl.mechanism", SCRAM);
    config.put("sasl.jaas.config", jaas(SCRAM, user, password(user)));
    return config;
  }

  /** Opens a TLS connection from a local address. Thread-safe. */
  RawKafkaClient connect(String localAddress, int port) throws IOException {
    return new RawKafkaClient(
        clientContext
            .getSocketFactory()
            .createSocket(bootstrap().host(), port, InetAddress.ofLiteral(localAddress), 0));
  }

  /**
   * Returns a connection to broker 1 that has been served. Unlike a client, it never reconnects.
   */
  RawKafkaClient connectAs(String user) throws IOException {
    var client = connect("127.0.0.1", bootstrap().port() + 1);
    try {
      logIn(client, user, password(user)).maybeThrow();
      assertServed(client);
      return client;
    } catch (Throwable t) {
      client.close();
      throw t;
    }
  }

  /** Logs in with PLAIN. */
  static Errors logIn(RawKafkaClient client, String user, String password) throws IOException {
    client.sendAndReceive(new SaslHandshakeRequestData().setMechanism("PLAIN"), (short) 1);
    var request =
        new SaslAuthenticateRequestData()
            .setAuthBytes(String.join("\0", "", user, password).getBytes(UTF_8));
    var response = (SaslAuthenticateResponseData) client.sendAndReceive(request, (short) 1);
    return Errors.forCode(response.errorCode());
  }

  static void assertServed(RawKafkaClient client) throws IOException {
    var response =
        (MetadataResponseData) client.sendAndReceive(new MetadataRequestData(), (short) 12);
    assertThat(response.brokers()).isNotEmpty();
  }

  /** Runs {@code sluice reload}, and returns its result as JSON. */
  JsonNode reload() throws Exception {
    try (var command =
        SluiceProcess.start("reload", "-o", "json", "--management-url", managementUrl())) {
      command.awaitExit();
      responses.add(command.output());
      return new ObjectMapper().readTree(command.stdout());
    }
  }

  /** Runs a command against this proxy, and returns its output. It must succeed. */
  String run(String command, String argument) throws Exception {
    try (var sluice = SluiceProcess.start(command, argument, "--management-url", managementUrl())) {
      assertThat(sluice.awaitExit()).as(sluice.output()).isZero();
      return sluice.output();
    }
  }

  /** Waits for a text in the log, and returns the whole log. */
  String awaitLog(String text) {
    requireNonNull(process).awaitOutput(text);
    return process.output();
  }

  String dryRun() throws Exception {
    return call("POST", "/api/v1/reload?dryRun=true");
  }

  /** Returns one field of all client connections that have it. */
  List<String> connections(String field) throws Exception {
    return new ObjectMapper()
        .readTree(call("GET", CLUSTER_PATH + "/connections"))
        .findValuesAsText(field);
  }

  /** Returns the metrics for the connections that were not closed by their client. */
  List<String> disconnects() throws Exception {
    return call("GET", "/metrics")
        .lines()
        .filter(line -> line.startsWith("sluice_disconnects_total{"))
        .filter(line -> !line.contains("client_closed") && !line.endsWith(" 0.0"))
        .toList();
  }

  /**
   * Searches the log, API, metrics and a dry run for passwords, verifiers and the given secrets.
   */
  void assertNoSecretShown(String... others) throws Exception {
    assertThat(call("GET", CLUSTER_PATH)).contains(".properties");
    assertThat(call("GET", CLUSTER_PATH + "/config")).contains(".properties");
    assertThat(call("GET", CLUSTER_PATH + "/connections")).contains("matched");
    assertThat(call("GET", "/metrics")).contains("sluice_client_connections");
    assertThat(dryRun()).contains("outcome");
    var log = requireNonNull(process).output();
    assertThat(log).contains("DEBUG");
    secrets.addAll(List.of(others));

    assertThat(
            Stream.concat(log.lines(), responses.stream())
                .filter(text -> secrets.stream().anyMatch(text::contains)))
        .as("output with a secret")
        .isEmpty();
  }

  private String managementUrl() {
    return "http://127.0.0.1:" + managementPort;
  }

  private String call(String method, String path) throws IOException, InterruptedException {
    var request =
        GeneratedTokens.request(URI.create(managementUrl() + path))
            .method(method, HttpRequest.BodyPublishers.noBody());
    var body = http.send(request.build(), HttpResponse.BodyHandlers.ofString()).body();
    responses.add(body);
    return body;
  }

  @Override
  public void close() throws IOException {
    http.close();
    if (process != null) {
      System.out.println(process.output());
      process.close();
    }
  }
}
