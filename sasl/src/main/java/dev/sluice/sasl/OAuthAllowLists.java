// SPDX-License-Identifier: Apache-2.0
package dev.sluice.sasl;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;

/**
 * Lets Kafka's OAuth login use the URLs and files that the client properties name.
 *
 * <p>Kafka uses only those listed in two system properties, to protect services that accept client
 * properties from untrusted users. Sluice reads them only from its operator's files. A list that
 * the operator has set is left unchanged. Thread-safe.
 */
public final class OAuthAllowLists {

  private static final List<AllowList> LISTS =
      List.of(
          new AllowList(
              BrokerSecurityConfigs.ALLOWED_SASL_OAUTHBEARER_URLS_CONFIG,
              SaslConfigs.SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL,
              SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL),
          new AllowList(
              BrokerSecurityConfigs.ALLOWED_SASL_OAUTHBEARER_FILES_CONFIG,
              SaslConfigs.SASL_OAUTHBEARER_ASSERTION_FILE,
              SaslConfigs.SASL_OAUTHBEARER_ASSERTION_PRIVATE_KEY_FILE,
              SaslConfigs.SASL_OAUTHBEARER_ASSERTION_TEMPLATE_FILE));

  private record AllowList(String systemProperty, boolean setByOperator, List<String> keys) {
    AllowList(String systemProperty, String... keys) {
      this(systemProperty, System.getProperty(systemProperty) != null, List.of(keys));
    }
  }

  private OAuthAllowLists() {}

  /** Call before logging in with these Kafka client properties. */
  public static synchronized void allow(Map<String, ?> clientProperties) {
    for (var list : LISTS) {
      for (var key : list.keys()) {
        var value = clientProperties.get(key);
        if (value != null && !list.setByOperator()) {
          var combined = System.getProperty(list.systemProperty(), "") + "," + value;
          var entries = new LinkedHashSet<>(List.of(combined.split(",", -1)));
          entries.remove("");
          System.setProperty(list.systemProperty(), String.join(",", entries));
        }
      }
    }
  }
}
