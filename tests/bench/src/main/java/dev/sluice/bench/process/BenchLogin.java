// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.process;

import dev.sluice.proxy.runtime.login.ScramVerifier;
import dev.sluice.proxy.runtime.login.UsersFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.security.scram.ScramLoginModule;

/** The SCRAM user of the variants with SASL. */
final class BenchLogin {

  static final String USER = "bench";
  static final String MECHANISM = "SCRAM-SHA-512";
  static final String USERS_FILE = "users.txt";
  static final String PROPERTIES_FILE = "login.properties";

  private static final String PASSWORD = "bench-password";

  static final Map<String, String> CLIENT_CONFIG =
      Map.of(
          "security.protocol",
          "SASL_PLAINTEXT",
          "sasl.mechanism",
          MECHANISM,
          "sasl.jaas.config",
          "%s required username=\"%s\" password=\"%s\";"
              .formatted(ScramLoginModule.class.getName(), USER, PASSWORD));

  private BenchLogin() {}

  /** Creates the user on the broker, and the proxy's files in the directory. */
  static void create(Admin admin, Path dir) throws IOException, InterruptedException {
    var verifier = ScramVerifier.generate(MECHANISM, PASSWORD);
    Files.writeString(
        dir.resolve(USERS_FILE),
        UsersFile.empty().withUsers(Map.of(USER, List.of(verifier))).format());
    Files.write(
        dir.resolve(PROPERTIES_FILE),
        CLIENT_CONFIG.entrySet().stream().map(it -> it.getKey() + "=" + it.getValue()).toList());
    var info =
        new ScramCredentialInfo(ScramMechanism.fromMechanismName(MECHANISM), verifier.iterations());
    try {
      admin
          .alterUserScramCredentials(
              List.of(new UserScramCredentialUpsertion(USER, info, PASSWORD)))
          .all()
          .get();
    } catch (ExecutionException e) {
      throw new IOException("Cannot create the SCRAM user", e);
    }
  }
}
