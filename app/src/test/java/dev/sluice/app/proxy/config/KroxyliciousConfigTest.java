// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.ProxyProtocol;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import dev.sluice.proxy.runtime.tls.AllowDenyList;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the keys that Sluice accepts or explains because Kroxylicious has them. */
class KroxyliciousConfigTest {

  private static final ProxyConfigLoader LOADER =
      new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());

  /** Each comment marks a place where a test can add a key. */
  private static final String TEMPLATE =
      """
      #root
      virtualClusters:
        - name: orders
          #cluster
          targetCluster:
            bootstrapServers: kafka:9092
            #target
          gateways:
            - name: local
              #gateway
              portIdentifiesNode:
                bootstrapAddress: localhost:9192
                #ports
      """;

  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          root    | useIoUring: true                                     | useIoUring
          root    | micrometer: [ { type: Tags, config: { zone: a } } ]  | micrometer
          root    | development: { anything: 1 }                         | development
          root    | network: { management: { workerThreadCount: 1 } }    | network.management
          root    | network: { proxy: { shutdownQuietPeriod: 0s } }      | shutdownQuietPeriod
          root    | network: { proxy: { shutdownQuietPeriodSeconds: 2 } }| shutdownQuietPeriodSeconds
          cluster | logNetwork: false                                    | logNetwork
          cluster | logFrames: true                                      | logFrames
          cluster | topicNameCache: { maxSize: 5, expireAfterWrite: 1d } | topicNameCache
          target  | bootstrapServerSelection: { strategy: random }       | bootstrapServerSelection
          target  | connectTimeout: 3s                                   | connectTimeout
          """)
  void shouldIgnoreTuningKeyWithWarning(String place, String yaml, String key) {
    var result = load(place, yaml);

    assertThat(accepted(result)).isEqualTo(accepted(LOADER.load(TEMPLATE, directory)));
    assertThat(result.issues())
        .singleElement()
        .satisfies(
            issue -> {
              assertThat(issue.severity()).isEqualTo(Severity.WARNING);
              assertThat(issue.path()).endsWith(key);
              assertThat(issue.message()).startsWith("ignored; ");
            });
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          cluster | subjectBuilder: { type: Any }                        | no subject builders
          root    | routerDefinitions: [ { name: a } ]                   | no routers
          root    | adminHttp: {}                                        | replaced by management
          target  | tls: { credentialSupplier: { type: Any } }           | no TLS credential suppliers
          target  | tls: { namedGroups: { allowed: [ X25519 ] } }        | TLS named groups
          gateway | tls: { trust: { insecure: true } }                   | without verifying
          root    | filterDefinitions: [ { name: a, type: RecordEncryption } ] | no record encryption
          root    | filterDefinitions: [ { name: a, type: x.MultiTenant } ]    | with its TopicPrefix
          gateway | tls:                                                 | must be a mapping
          target  | tls:                                                 | must be a mapping
          target  | tls: { trust: null }                                 | must be a mapping
          root    | proxyProtocol: { mode: sometimes }                   | must be required, allowed
          root    | proxyProtocol: {}                                    | missing required key 'mode'
          cluster | logFrame: true                                       | unknown key 'logFrame'
          gateway | logFrames: true                                      | unknown key 'logFrames'
          cluster | target: { cluster: a, router: b }                    | no routers
          gateway | tls: { trust: { insecure: false } }                  | without verifying
          gateway | tls: { trust: {} }                                   | none is set
          root    | management: { tls: { trust: { insecure: true } } }   | without verifying
          target  | tls: { trust: { storeFile: a, trustOptions: {} } }   | only to gateways
          target  | tls: { protocols: { denyed: [ a ] } }                | did you mean 'denied'?
          """)
  void shouldRejectWithExplanation(String place, String yaml, String message) {
    assertThat(load(place, yaml).issues())
        .filteredOn(issue -> issue.severity() == Severity.ERROR)
        .extracting(ConfigIssue::message)
        .anySatisfy(text -> assertThat(text).contains(message));
  }

  @ParameterizedTest
  @CsvSource({
    "root, routerDefinitions: []",
    "ports, nodeIdRanges: []",
    "root, filterDefinitions:",
    "root, clusterDefinitions:",
    "root, routerDefinitions:"
  })
  void shouldTreatEmptyListAsOmitted(String place, String yaml) {
    var result = load(place, yaml);

    assertThat(result.issues()).isEmpty();
    assertThat(accepted(result)).isEqualTo(accepted(LOADER.load(TEMPLATE, directory)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          cluster | filters:
          cluster | filters: ${env:EMPTY}
          cluster | limits:
          cluster | logFrames:
          root    | defaultFilters:
          root    | management:
          root    | filterDefinitions: [ { name: a, type: ProduceValidation, config: } ]
          root    | filterDefinitions: [ { name: a, type: TopicPrefix, config: { prefix: "t-${env:EMPTY}" } } ]
          target  | tls: { protocols: { denied: } }
          target  | tls: { protocols: { allowed: [] } }
          target  | tls: { cipherSuites: { allowed: [] } }
          """)
  void shouldRejectEmptyValue(String place, String yaml) {
    var loader = new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.of(""));

    assertThat(loader.load(TEMPLATE.replace("#" + place, yaml), directory).issues())
        .filteredOn(issue -> issue.severity() == Severity.ERROR)
        .extracting(ConfigIssue::message)
        .anyMatch(message -> message.contains("empty"));
  }

  @ParameterizedTest
  @CsvSource({"cluster, filters:", "root, defaultFilters:"})
  void shouldSuggestEmptyListForFiltersWithoutValue(String place, String yaml) {
    assertThat(load(place, yaml).issues())
        .extracting(ConfigIssue::message)
        .singleElement()
        .asString()
        .endsWith("write [] if you want none");
    assertThat(load(place, yaml + " []").issues()).isEmpty();
  }

  @Test
  void shouldSuggestEmptyMappingForSectionWithoutValue() {
    assertThat(load("root", "management:").issues())
        .extracting(ConfigIssue::message)
        .singleElement()
        .asString()
        .endsWith("write {} if you want the defaults");
    assertThat(load("root", "management: {}").issues()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"RecordEncryption", "io.kroxylicious.sample.Other", "SampleProduceRequest"})
  void shouldSayThatKroxyliciousFiltersCannotRun(String type) {
    assertThat(load("root", "filterDefinitions: [ { name: a, type: " + type + " } ]").issues())
        .extracting(ConfigIssue::message)
        .anyMatch(message -> message.contains("cannot run Kroxylicious filters"));
  }

  @Test
  void shouldApplyAllowedAndDeniedLists() {
    var config =
        accepted(
            load(
                "target",
                "tls: { protocols: { allowed: [ TLSv1.3 ] }, cipherSuites: { denied: [ a ] } }"));

    var tls = config.virtualClusters().getFirst().upstreamTls().orElseThrow();
    assertThat(tls.protocols()).isEqualTo(new AllowDenyList(List.of("TLSv1.3"), List.of()));
    assertThat(tls.cipherSuites()).isEqualTo(new AllowDenyList(List.of(), List.of("a")));
  }

  @Test
  void shouldApplyAuthenticatedIdleTimeout() {
    var config = accepted(load("root", "network: { proxy: { authenticatedIdleTimeout: 1d2h } }"));

    assertThat(config.network().idleTimeout()).isEqualTo(Duration.ofHours(26));
  }

  @Test
  void shouldApplyTopLevelProxyProtocolUnlessGatewayOverridesIt() {
    var text =
        TEMPLATE.replace(
                "#root", "proxyProtocol: { mode: required, trustedSenders: [ 192.0.2.10 ] }")
            + """
                  - name: other
                    proxyProtocol: { mode: allowed }
                    portIdentifiesNode: { bootstrapAddress: "localhost:9392" }
            """;

    assertThat(accepted(LOADER.load(text, directory)).virtualClusters().getFirst().gateways())
        .extracting(GatewayConfig::proxyProtocol)
        .containsExactly(ProxyProtocol.REQUIRED, ProxyProtocol.ALLOWED);
  }

  @Test
  void shouldNotTakeFilterSettingForIgnoredKey() {
    var filter = "filterDefinitions: [ { name: a, type: AuditLog, config: { logFrames: true } } ]";

    assertThat(load("root", filter)).isInstanceOf(Result.Rejected.class);
  }

  private Result load(String place, String yaml) {
    return LOADER.load(TEMPLATE.replace("#" + place, yaml), directory);
  }

  private static ProxyConfig accepted(Result result) {
    assertThat(result).isInstanceOf(Result.Accepted.class);
    return ((Result.Accepted) result).config().proxy();
  }
}
