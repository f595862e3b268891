// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.SluiceProcess;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Runs the distribution's {@code patch-host} with real apt and systemd, but without Kafka. */
@OnHosts
class PatchHostIT {

  private static final String PATCH = "/opt/sluice/hosts/patch-host";
  private static final String CHECK = PATCH + " --check";
  private static final int UP_TO_DATE = 99;
  private static final int APT_FAILED = 100;

  private TestHosts hosts;
  private HostShell host;
  private AptRepository repository;

  @BeforeEach
  void bootHost() throws Exception {
    hosts = TestHosts.boot(TestHosts.DEBIAN_13, Map.of("/opt/sluice", SluiceProcess.home()));
    host = hosts.host("kafka-1");
    repository = new AptRepository(host);
    repository.offerUpdates();
  }

  @AfterEach
  void removeHost() throws Exception {
    hosts.close();
  }

  @Test
  void shouldSelectHostUntilItIsPatchedAndRebooted() throws Exception {
    String before = repository.installed();
    assertThat(host.run(CHECK)).contains("pending updates");
    assertThat(repository.installed()).isEqualTo(before);

    host.run(PATCH);
    assertThat(repository.installed()).isEqualTo(AptRepository.UPDATED);
    assertThat(host.run(CHECK)).contains("pending reboot");

    host.run("rm /run/reboot-required"); // As a reboot does.
    host.run("apt-mark hold plain");
    repository.offerUpdate("plain", 3, "true");
    host.run(CHECK, UP_TO_DATE);
    host.run(PATCH);
    host.run(CHECK, UP_TO_DATE);
    assertThat(repository.installed()).isEqualTo(AptRepository.UPDATED);
  }

  /** By default, apt only warns of a source that it cannot reach, and exits with 0. */
  @Test
  void shouldFailIfSourceIsUnreachableOrCallIsWrong() throws Exception {
    String before = repository.installed();
    host.write("/etc/apt/sources.list.d/gone.list", "deb http://127.0.0.1:1/ ./\n");
    host.write("/etc/apt/apt.conf.d/retries", "Acquire::Retries 0;\n");

    assertThat(host.run(PATCH, APT_FAILED)).contains("127.0.0.1:1");
    host.run(CHECK, APT_FAILED);
    assertThat(host.run(PATCH + " --chek", 2)).contains("usage");
    assertThat(host.run("runuser -u nobody -- " + CHECK, 1)).contains("root");
    assertThat(repository.installed()).isEqualTo(before);
  }

  @Test
  void shouldWaitForEachLock() throws Exception {
    host.run("mkfifo /gate");
    int version = 3;
    for (String lock :
        new String[] {
          "/var/lib/apt/lists/lock", "/var/lib/dpkg/lock-frontend", "/var/cache/apt/archives/lock"
        }) {
      repository.offerUpdate("plain", version, "true");
      try (var holder = holdLock(lock)) {
        holder.awaitOutput("locked");
        try (var patch = host.start("exec " + PATCH)) {
          patch.awaitOutput("Waiting for");
          host.run("echo > /gate");
          assertThat(patch.awaitExit(HostCluster.TIMEOUT)).as(patch::output).isZero();
        }
      }
      assertThat(repository.installed()).contains("plain " + version++);
    }
  }

  @Test
  void shouldLetNoPackageStartKafkaAndFinishAfterInterruption() throws Exception {
    host.write(
        "/etc/systemd/system/kafka.service",
        "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n");
    host.run("systemctl enable kafka; touch /interrupt");
    repository.offerUpdate(
        "plain",
        3,
        """
        if rm /interrupt; then kill -KILL $PPID; exit; fi
        systemctl restart kafka
        deb-systemd-invoke start kafka.service
        invoke-rc.d kafka restart
        """);

    host.run(PATCH, APT_FAILED);
    host.run(PATCH);

    assertThat(repository.installed()).contains("plain 3", "growing 2", "edited 2", "mine");
    assertThat(host.run("systemctl show kafka -p ActiveState --value")).isEqualTo("inactive");
  }

  /** Takes a lock as apt does, with fcntl, and holds it until the file /gate is written. */
  private SluiceProcess holdLock(String file) throws Exception {
    return host.start(
        "exec python3 -uc \"import fcntl; f = open('%s', 'w'); fcntl.lockf(f, fcntl.LOCK_EX); print('locked'); open('/gate').read()\""
            .formatted(file));
  }
}
