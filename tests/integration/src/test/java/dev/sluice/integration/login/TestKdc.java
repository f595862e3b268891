// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.login;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.RollScript;
import dev.sluice.integration.fixture.Subprocess;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** MIT's key distribution center, on a loopback port and with its files in one directory. */
final class TestKdc implements AutoCloseable {

  static final String REALM = "SLUICE.TEST";

  private final Path directory;
  private final int port = FreePorts.allocate();
  private @Nullable Process process;

  /** Creates the realm and starts the KDC, or skips the test if MIT's programs are missing. */
  TestKdc(Path directory) throws Exception {
    Subprocess.assumeInstalled("krb5kdc", "kadmin.local", "kinit");
    this.directory = directory;
    Files.writeString(
        directory.resolve("krb5.conf"),
        """
        [libdefaults]
          default_realm = %1$s
          dns_lookup_kdc = false
          udp_preference_limit = 1
        [realms]
          %1$s = {
            kdc = 127.0.0.1:%2$d
          }
        """
            .formatted(REALM, port));
    Files.writeString(
        directory.resolve("kdc.conf"),
        """
        [realms]
          %1$s = {
            kdc_listen = 127.0.0.1:%2$d
            kdc_tcp_listen = 127.0.0.1:%2$d
            database_name = %3$s/principals
            key_stash_file = %3$s/stash
            max_renewable_life = 7d
          }
        """
            .formatted(REALM, port, directory));
    run("kdb5_util", "create", "-s", "-P", "master-password");
    start();
  }

  Path krb5Conf() {
    return directory.resolve("krb5.conf");
  }

  String jvmOption() {
    return "-Djava.security.krb5.conf=" + krb5Conf();
  }

  /** Adds a principal whose tickets last for the given time, and writes its {@link #keytab}. */
  void addPrincipal(String name, Duration ticketLifetime) throws InterruptedException {
    var lifetime = ticketLifetime.toSeconds() + "s";
    run("kadmin.local", "addprinc", "-randkey", "+requires_preauth", "-maxlife", lifetime, name);
    run("kadmin.local", "ktadd", "-k", keytab(name).toString(), name);
  }

  void deletePrincipal(String name) throws InterruptedException {
    run("kadmin.local", "delprinc", name);
  }

  Path keytab(String name) {
    return directory.resolve(name.replace('/', '_') + ".keytab");
  }

  /** Returns the value of {@code sasl.jaas.config} that logs in with the principal's keytab. */
  String keytabLogin(String name) {
    return login(
        "useKeyTab=true storeKey=true keyTab=\"%s\" principal=\"%s@%s\""
            .formatted(keytab(name), name, REALM));
  }

  static String login(String options) {
    return "com.sun.security.auth.module.Krb5LoginModule required " + options + ";";
  }

  /** Puts a ticket into a cache file. */
  void kinit(String name, Path cache, String... options) throws InterruptedException {
    var command = new ArrayList<>(List.of("kinit", "-k", "-t", keytab(name).toString()));
    command.addAll(List.of(options));
    command.addAll(List.of("-c", "FILE:" + cache, name));
    run(command.toArray(String[]::new));
  }

  /** Starts the KDC, unless it is running. */
  void start() throws IOException {
    if (process == null) {
      process =
          new ProcessBuilder(withRealm("krb5kdc", "-n"))
              .redirectErrorStream(true)
              .redirectOutput(directory.resolve("kdc.out").toFile())
              .start();
      RollScript.awaitPort("127.0.0.1:" + port);
    }
  }

  void stop() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
      process = null;
    }
  }

  private void run(String... command) throws InterruptedException {
    var result = Subprocess.run(withRealm(command), "");
    assertThat(result.exitStatus()).as(result.output()).isZero();
  }

  private List<String> withRealm(String... program) {
    var command = new ArrayList<>(List.of("env", "KRB5_CONFIG=" + krb5Conf()));
    command.add("KRB5_KDC_PROFILE=" + directory.resolve("kdc.conf"));
    command.addAll(List.of(program));
    return command;
  }

  @Override
  public void close() {
    stop();
  }
}
