package dev.sluice.app.proxy.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.proxy.config.ProxyConfigLoader;
import dev.sluice.app.proxy.config.ProxyConfigLoader.Result.Accepted;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProtectionCheckerTest {

  private static final ProxyConfigLoader LOADER =
      new ProxyConfigLoader(ConfigSchema.loadProxy(), _ -> Optional.empty());

  private static final String CONFIG =
      """
      virtualClusters:
        - name: orders
          filters: [ rules, tenant ]
          limits: { maxConnectionsPerAddress: 5 }
          targetCluster:
            bootstrapServers: kafka:9092
            clusterId: an-id
            tls:
              key: { storeFile: client.p12 }
              trust: { storeFile: brokers.pem }
          gateways:
            - name: public
              portIdentifiesNode:
                bootstrapAddress: proxy.example:9192
                bindAddress: 10.0.0.1
              proxyProtocol: { mode: required, trustedSenders: [ 10.0.0.2 ] }
              tls:
                key: { storeFile: server.p12 }
                protocols: { allowed: [ TLSv1.3 ] }
                cipherSuites: { denied: [ TLS_AES_128_GCM_SHA256 ] }
                trust:
                  storeFile: clients.pem
                  crlFile: clients.crl
      filterDefinitions:
        - name: rules
          type: ProduceValidation
          config:
            maxRecordSize: 1000
            keyRequired: true
        - name: tenant
          type: TopicPrefix
          config:
            prefix: a.b.
      """;

  @Test
  void shouldNoticeEveryLostLineThatLeavesValidFile() {
    var valid =
        CONFIG
            .lines()
            .map(line -> CONFIG.replaceFirst("(?m)^" + Pattern.quote(line) + "\\n", ""))
            .filter(text -> LOADER.load(text, Path.of("")) instanceof Accepted)
            // The JVM's trust store still verifies the brokers.
            .filter(text -> text.contains("brokers.pem"))
            .toList();

    assertThat(valid).hasSizeGreaterThan(8).allMatch(text -> !dropped(CONFIG, text).isEmpty());
    assertThat(valid).allMatch(text -> dropped(text, CONFIG).isEmpty());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          prefix: a.b.             | prefix: a.                         | filter tenant
          \\[ rules, tenant ]     | []                                 | filter rules
          storeFile: brokers.pem   | insecure: true                     | certificate verification for
          crlFile: clients.crl     | trustOptions: { clientAuth: REQUESTED } | certificate verification on
          (?s) {8}tls:.*clients.crl | #                                 | TLS on gateway public
          (?s)tls:.*brokers.pem }  | #                                  | TLS for its target cluster
          """)
  void shouldNoticeDropAlsoAfterRenaming(String regex, String replacement, String expected) {
    var next = CONFIG.replaceFirst(regex, replacement);

    assertThat(dropped(CONFIG, next)).anyMatch(sentence -> sentence.contains(expected));
    assertThat(dropped(CONFIG, next.replace("orders", "renamed")))
        .anyMatch(sentence -> sentence.contains(expected));
  }

  @ParameterizedTest
  @CsvSource({"rules,checks", "1000,500", "kafka:9092,other:9092", "clients.pem,next.pem"})
  void shouldAllowOtherChanges(String text, String replacement) {
    assertThat(dropped(CONFIG, CONFIG.replace(text, replacement))).isEmpty();
  }

  @Test
  void shouldNoticeVirtualClusterThatReturnsWithoutItsFilters() {
    var checker = new ProtectionChecker(load(CONFIG));
    var withoutOrders = load(CONFIG.replace("orders", "other").replace("9192", "9292"));
    var unfiltered = load(CONFIG.replace("[ rules, tenant ]", "[]"));

    assertThat(checker.findDropped(withoutOrders)).isEmpty();
    checker.onApplied(withoutOrders, false);
    assertThat(checker.findDropped(unfiltered)).isNotEmpty();

    checker.onApplied(withoutOrders, true);
    assertThat(checker.findDropped(unfiltered)).isEmpty();
  }

  private static List<String> dropped(String current, String next) {
    return ProtectionChecker.findDropped(load(current), load(next));
  }

  private static ProxyServerConfig load(String text) {
    var result = LOADER.load(text, Path.of(""));
    assertThat(result).isInstanceOf(Accepted.class);
    return ((Accepted) result).config();
  }
}
