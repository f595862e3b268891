// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import dev.sluice.proxy.runtime.login.ScramVerifier;
import dev.sluice.proxy.runtime.login.UsersFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.security.plain.PlainLoginModule;

/** What an operator has written into the files of a proxy with one virtual cluster. */
final class AccessFiles {

  static final List<String> CLIENTS = List.of("alice", "bob", AccessStubs.TOKEN_SUBJECT);

  /** The gateway has one of these bootstrap ports, each followed by the broker's port. */
  static final int ADDRESSES = 2;

  private static final List<String> LOGINS = List.of("a.properties", "b.properties");
  private static final List<String> USERS_FILES = List.of("users-1", "users-2");

  /** The same password has another salt in each file. */
  private static final Map<String, List<ScramVerifier>> VERIFIERS =
      USERS_FILES.stream()
          .collect(
              Collectors.toMap(
                  file -> file,
                  _ ->
                      List.of(
                          ScramVerifier.generate(AccessClient.MECHANISM, AccessClient.PASSWORD))));

  private static final UsersFile NO_USERS = UsersFile.empty();

  private final Path dir;
  private final AccessStubs stubs;
  private final int firstPort;

  private final Map<String, String> loginByClient = new TreeMap<>();
  private final Map<String, String> brokerUserByLogin =
      new TreeMap<>(Map.of("a.properties", "svc-0", "b.properties", "svc-1"));
  private final Set<String> mistypedLogins = new HashSet<>();
  private final Set<String> withoutBob = new HashSet<>();
  private final Set<String> damaged = new HashSet<>();
  private String name = "orders";
  private String prefix = "";
  private String usersFile = USERS_FILES.getFirst();
  private String keysPath = "/1";
  private String host = "127.0.0.1";
  private int address;
  private int cluster;

  AccessFiles(Path dir, AccessStubs stubs, int firstPort) throws IOException {
    this.dir = dir;
    this.stubs = stubs;
    this.firstPort = firstPort;
    loginByClient.putAll(
        Map.of(
            "alice",
            "a.properties",
            "bob",
            "b.properties",
            AccessStubs.TOKEN_SUBJECT,
            "b.properties"));
    correctMistakes();
  }

  Path config() {
    return dir.resolve("proxy.yaml");
  }

  int port(int address) {
    return firstPort + 2 * address;
  }

  /** Changes one setting, and describes the result. */
  String edit(RandomGenerator random) throws IOException {
    switch (random.nextInt(10)) {
      case 0 -> name = pick(random, List.of("orders", "renamed"));
      case 1 -> prefix = pick(random, List.of("", "one.", "two."));
      case 2, 3 -> usersFile = pick(random, USERS_FILES);
      case 4 -> keysPath = pick(random, List.of("/1", "/2"));
      case 5 -> address = random.nextInt(ADDRESSES);
      case 6 -> cluster = random.nextInt(AccessStubs.CLUSTERS);
      case 7 -> host = pick(random, List.of("127.0.0.1", "kafka.invalid"));
      default -> remap(pick(random, CLIENTS), random);
    }
    write("proxy.yaml", yaml());
    return "wrote "
        + List.of(name, prefix, usersFile, keysPath, address, host, cluster, loginByClient);
  }

  private void remap(String client, RandomGenerator random) {
    if (loginByClient.size() > 1 && random.nextBoolean()) {
      loginByClient.remove(client);
    } else {
      loginByClient.put(client, pick(random, LOGINS));
    }
  }

  String editLogin(RandomGenerator random) throws IOException {
    var login = pick(random, LOGINS);
    brokerUserByLogin.put(login, "svc-" + random.nextInt(3));
    set(mistypedLogins, login, random.nextBoolean());
    writeLogin(login);
    return "%s has %s, mistyped: %s".formatted(login, brokerUserByLogin.get(login), mistypedLogins);
  }

  String editUsers(RandomGenerator random) throws IOException {
    var file = pick(random, USERS_FILES);
    set(withoutBob, file, random.nextBoolean());
    writeUsers(file);
    return "wrote %s, without bob: %s".formatted(file, withoutBob);
  }

  /** Deletes a file, or cuts off its end. */
  String damage(RandomGenerator random) throws IOException {
    var file =
        pick(
            random,
            Stream.of(List.of("proxy.yaml"), LOGINS, USERS_FILES).flatMap(List::stream).toList());
    var path = dir.resolve(file);
    if (damaged.add(file) && random.nextBoolean()) {
      var text = Files.readString(path);
      int length = random.nextInt(text.length() - 1);
      Files.writeString(path, text.substring(0, length));
      return "cut %s after %d characters".formatted(file, length);
    }
    Files.deleteIfExists(path);
    return "deleted " + file;
  }

  /** Leaves files with which every configured client can work. */
  void correctMistakes() throws IOException {
    host = "127.0.0.1";
    mistypedLogins.clear();
    withoutBob.clear();
    write("proxy.yaml", yaml());
    for (var login : LOGINS) {
      writeLogin(login);
    }
    for (var file : USERS_FILES) {
      writeUsers(file);
    }
  }

  /**
   * Returns what the operator wants a client to get at an address, as {@link AccessClient#access}.
   */
  String intendedAccess(String client, int at) {
    var login = loginByClient.get(client);
    return login == null || at != address
        ? AccessClient.REFUSED
        : String.join(
            " ",
            brokerUserByLogin.get(login),
            prefix + AccessClient.GROUP,
            AccessStubs.clusterId(cluster));
  }

  /** The required gateways come last, so that no truncated file is valid. */
  private String yaml() {
    var logins = new StringJoiner(", ");
    loginByClient.forEach(
        (client, login) ->
            logins.add(
                "{ %s: [ %s ], propertiesFile: %s }"
                    .formatted(
                        client.equals(AccessStubs.TOKEN_SUBJECT) ? "tokenSubjects" : "users",
                        client,
                        login)));
    return """
        network: { proxy: { workerThreadCount: 1 } }
        proxy: { onVirtualClusterFailure: { serve: remaining } }
        filterDefinitions:
          - { name: one, type: TopicPrefix, config: { prefix: one. } }
          - { name: two, type: TopicPrefix, config: { prefix: two. } }
        virtualClusters:
          - name: %s
            drainTimeout: 0s
            filters: [ %s ]
            authentication: { usersFile: %s, oauth: { jwksUrl: "http://127.0.0.1:%d%s", issuer: idp, audience: kafka } }
            targetCluster: { bootstrapServers: "%s:%d", clusterId: %s, logins: [ %s ] }
            gateways: [ { name: local, portIdentifiesNode: { bootstrapAddress: "127.0.0.1:%d", nodePortCount: 1 } } ]
        """
        .formatted(
            name,
            prefix.replace(".", ""),
            usersFile,
            stubs.providerPort(),
            keysPath,
            host,
            stubs.brokerPort(cluster),
            AccessStubs.clusterId(cluster),
            logins,
            port(address));
  }

  private void writeLogin(String login) throws IOException {
    write(
        login,
        "sasl.mechanism=PLAIN\nsasl.jaas.config=%s required username=\"%s\" password=\"%s\";\n"
            .formatted(
                PlainLoginModule.class.getName(),
                brokerUserByLogin.get(login),
                mistypedLogins.contains(login) ? "wrong" : AccessStubs.PASSWORD));
  }

  private void writeUsers(String file) throws IOException {
    var users = new HashMap<>(Map.of("alice", VERIFIERS.get(file), "bob", VERIFIERS.get(file)));
    if (withoutBob.contains(file)) {
      users.remove("bob");
    }
    write(file, NO_USERS.withUsers(users).format());
  }

  private void write(String file, String text) throws IOException {
    damaged.remove(file);
    Files.writeString(dir.resolve(file), text);
  }

  private static void set(Set<String> set, String element, boolean present) {
    if (present) {
      set.add(element);
    } else {
      set.remove(element);
    }
  }

  private static String pick(RandomGenerator random, List<String> values) {
    return values.get(random.nextInt(values.size()));
  }
}
