// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.tenant;

import static org.apache.kafka.common.protocol.ApiKeys.ADD_PARTITIONS_TO_TXN;
import static org.apache.kafka.common.protocol.ApiKeys.ADD_RAFT_VOTER;
import static org.apache.kafka.common.protocol.ApiKeys.ALTER_CLIENT_QUOTAS;
import static org.apache.kafka.common.protocol.ApiKeys.ALTER_REPLICA_LOG_DIRS;
import static org.apache.kafka.common.protocol.ApiKeys.ALTER_USER_SCRAM_CREDENTIALS;
import static org.apache.kafka.common.protocol.ApiKeys.API_VERSIONS;
import static org.apache.kafka.common.protocol.ApiKeys.CREATE_DELEGATION_TOKEN;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_CLIENT_QUOTAS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_DELEGATION_TOKEN;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_QUORUM;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS;
import static org.apache.kafka.common.protocol.ApiKeys.EXPIRE_DELEGATION_TOKEN;
import static org.apache.kafka.common.protocol.ApiKeys.LIST_CONFIG_RESOURCES;
import static org.apache.kafka.common.protocol.ApiKeys.REMOVE_RAFT_VOTER;
import static org.apache.kafka.common.protocol.ApiKeys.RENEW_DELEGATION_TOKEN;
import static org.apache.kafka.common.protocol.ApiKeys.UNREGISTER_BROKER;
import static org.apache.kafka.common.protocol.ApiKeys.UNREGISTER_CONTROLLER;
import static org.apache.kafka.common.protocol.ApiKeys.UPDATE_FEATURES;
import static org.apache.kafka.common.protocol.ApiKeys.WRITE_TXN_MARKERS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.tenant.FuzzConnection.Exchange;
import dev.sluice.integration.tenant.RequestGenerator.Mutator;
import dev.sluice.proxy.protocol.ApiRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sends valid and mutated requests of every API and version as tenant a. It checks each response
 * for tenant b's data and broker addresses, and checks b's state after each API.
 *
 * <p>The seed determines all choices. Only the IDs that the broker assigns differ in a replay.
 */
final class TenantFuzzer implements AutoCloseable {

  /** Independent of the filter's allow list. Every other API must succeed. */
  private static final Set<ApiKeys> DENIED_APIS =
      Set.of(
          WRITE_TXN_MARKERS,
          ALTER_REPLICA_LOG_DIRS,
          CREATE_DELEGATION_TOKEN,
          RENEW_DELEGATION_TOKEN,
          EXPIRE_DELEGATION_TOKEN,
          DESCRIBE_DELEGATION_TOKEN,
          DESCRIBE_CLIENT_QUOTAS,
          ALTER_CLIENT_QUOTAS,
          DESCRIBE_USER_SCRAM_CREDENTIALS,
          ALTER_USER_SCRAM_CREDENTIALS,
          DESCRIBE_QUORUM,
          UPDATE_FEATURES,
          UNREGISTER_BROKER,
          UNREGISTER_CONTROLLER,
          ADD_RAFT_VOTER,
          REMOVE_RAFT_VOTER);

  private static final Set<Errors> AUTHORIZATION_ERRORS =
      Set.of(Errors.CLUSTER_AUTHORIZATION_FAILED, Errors.DELEGATION_TOKEN_AUTHORIZATION_FAILED);

  /** Brokers never respond to some invalid requests. */
  private static final Duration MUTATED_TIMEOUT = Duration.ofMillis(500);

  /** A valid request can fail while the broker has not yet applied its preparation. */
  private static final int VALID_ATTEMPTS = 100;

  private enum Access {
    ALLOWED,
    DENIED,
    /** The proxy closes the connection. */
    UNSUPPORTED
  }

  /** The results for one version of an API. */
  private static final class Counts {
    int sent;
    int succeeded;
    int mutatedSucceeded;
    int denied;
    int unanswered;
    String validResult = "";

    /** Returns whether the request succeeded. A denied request for no resources has no error. */
    boolean add(Exchange exchange, Access access) {
      boolean success = access == Access.ALLOWED && exchange.succeeded();
      sent++;
      succeeded += success ? 1 : 0;
      denied += isDenied(exchange) ? 1 : 0;
      unanswered += exchange.isAnswered() ? 0 : 1;
      return success;
    }
  }

  private final long seed;
  private final VictimTenant victim;
  private final Set<Integer> brokerPorts;
  private final boolean kafka4;
  private final FuzzConnection connection;
  private final Map<ApiKeys, Map<Short, Counts>> results = new EnumMap<>(ApiKeys.class);
  private int exchanges;

  TenantFuzzer(
      long seed, String address, VictimTenant victim, Set<Integer> brokerPorts, boolean kafka4) {
    this.seed = seed;
    this.victim = victim;
    this.brokerPorts = brokerPorts;
    this.kafka4 = kafka4;
    this.connection = new FuzzConnection(address, this::checkResponse);
  }

  /**
   * Runs until the first violation.
   *
   * @param mutations the number of mutated requests for each version in each round
   */
  void run(List<ApiKeys> apis, int rounds, int mutations) {
    System.out.printf("Fuzzing tenant isolation; replay with -Dseed=%d%n", seed);
    var random = new SplittableRandom(seed);
    var attacker = new AttackingTenant(connection, kafka4, Long.toHexString(random.nextLong()));
    var advertised = connection.sendUntilSuccess(API_VERSIONS, 3, ValidRequests.DEFAULTS);
    var before = victim.readState();
    var order = new ArrayList<>(apis);
    for (int round = 0; round < rounds; round++) {
      Collections.shuffle(order, new Random(random.nextLong()));
      for (var api : order) {
        for (short version : api.allVersions()) {
          if (isOffered(api, version, advertised)) {
            fuzz(attacker, api, version, mutations, random.split());
          }
        }
        checkState(before, api);
      }
    }
  }

  /** Kafka 4.4 must handle every version, including the telemetry APIs that it does not list. */
  private boolean isOffered(ApiKeys api, short version, Exchange apiVersions) {
    if (kafka4 || access(api, version) != Access.ALLOWED) {
      return true;
    }
    // Kafka 3.9 lists the consumer group APIs, but its default coordinator does not have them.
    return !api.name.startsWith("ConsumerGroup")
        && apiVersions
            .get("apiKeys")
            .valueStream()
            .anyMatch(
                range ->
                    range.path("apiKey").asInt() == api.id
                        && range.path("maxVersion").asInt() >= version);
  }

  private static Access access(ApiKeys api, short version) {
    if (!ApiRegistry.isVersionSupported(api.id, version)) {
      return Access.UNSUPPORTED;
    }
    return DENIED_APIS.contains(api)
            || (api == ADD_PARTITIONS_TO_TXN && version >= 4)
            || (api == LIST_CONFIG_RESOURCES && version == 0)
        ? Access.DENIED
        : Access.ALLOWED;
  }

  private void fuzz(
      AttackingTenant attacker,
      ApiKeys api,
      short version,
      int mutations,
      SplittableRandom random) {
    var counts =
        results
            .computeIfAbsent(api, _ -> new TreeMap<>())
            .computeIfAbsent(version, _ -> new Counts());
    var access = access(api, version);
    connection.setTimeout(JavaClients.TIMEOUT);
    var attempts = random.split();
    Exchange valid;
    int remaining = access == Access.ALLOWED ? VALID_ATTEMPTS : 1;
    do {
      valid = attacker.attack(api, version, attempts, Mutator.NONE);
      counts.add(valid, access);
    } while (!valid.succeeded() && --remaining > 0);
    counts.validResult = valid.toString();
    if (access == Access.UNSUPPORTED) {
      if (valid.isAnswered()) {
        fail("An unsupported request was answered: " + valid);
      }
      return;
    }
    if (access == Access.DENIED && !isDenied(valid)) {
      fail("A request was not denied: " + valid);
    }

    connection.setTimeout(access == Access.ALLOWED ? MUTATED_TIMEOUT : JavaClients.TIMEOUT);
    for (int i = 0; i < mutations; i++) {
      var mutator = new HostileMutator(random.split(), victim.targets());
      var exchange = attacker.attack(api, version, random.split(), mutator);
      counts.mutatedSucceeded += counts.add(exchange, access) ? 1 : 0;
      if (access == Access.DENIED && !exchange.isAnswered()) {
        fail("A denied request got no response: " + exchange);
      }
    }
  }

  private static boolean isDenied(Exchange exchange) {
    return exchange.errors().stream().anyMatch(AUTHORIZATION_ERRORS::contains);
  }

  private void checkResponse(Exchange exchange) {
    exchanges++;
    var text = exchange.response() + exchange.responseBytes();
    if (text.contains(VictimTenant.MARKER) || text.contains(VictimTenant.NUMERIC_MARKER)) {
      fail("A response contains tenant b's data: " + exchange);
    }
    for (var id : victim.topicIds()) {
      if (text.contains(id.toString()) && !exchange.request().toString().contains(id.toString())) {
        fail("A response reveals one of tenant b's topic IDs: " + exchange);
      }
    }
    // The broker and the proxy differ only in their ports.
    var strings = strings(exchange.response()).collect(Collectors.joining("\n"));
    if (brokerPorts.stream().anyMatch(port -> strings.contains(":" + port))
        || exchange.response().findValues("port").stream()
            .anyMatch(port -> brokerPorts.contains(port.asInt()))) {
      fail("A response reveals a broker address: " + exchange);
    }
  }

  private static Stream<String> strings(JsonNode node) {
    return node.isTextual()
        ? Stream.of(node.asText())
        : node.valueStream().flatMap(TenantFuzzer::strings);
  }

  private void checkState(Map<String, String> before, ApiKeys api) {
    victim
        .readState()
        .forEach(
            (name, after) -> {
              if (!after.equals(before.get(name))) {
                fail(
                    "%s changed tenant b's state (%s)%n  before: %s%n  after:  %s"
                        .formatted(api.name, name, before.get(name), after));
              }
            });
  }

  private void fail(String message) {
    throw new AssertionError("%s%nReplay with -Dseed=%d".formatted(message, seed));
  }

  /**
   * Prints the results, and fails if a version of an allowed API never reached the broker's logic.
   */
  void checkCoverage() {
    var format = "%-40s %7s %-11s %6s %9s %8s %6s %12s%n";
    var report = new StringBuilder();
    report.append(
        format.formatted(
            "API", "Version", "Access", "Sent", "Succeeded", "(mutated)", "Denied", "Unanswered"));
    var neverSucceeded = new ArrayList<String>();
    results.forEach(
        (api, versions) ->
            versions.forEach(
                (version, counts) -> {
                  var access = access(api, version);
                  report.append(
                      format.formatted(
                          api.name,
                          version,
                          access,
                          counts.sent,
                          counts.succeeded,
                          counts.mutatedSucceeded,
                          counts.denied,
                          counts.unanswered));
                  if (access == Access.ALLOWED && counts.succeeded == 0) {
                    neverSucceeded.add(counts.validResult);
                  }
                }));
    System.out.printf("%sChecked %d responses, including preparations%n", report, exchanges);
    assertThat(neverSucceeded).as("versions that never succeeded with -Dseed=%d", seed).isEmpty();
  }

  @Override
  public void close() {
    connection.close();
  }
}
