// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.kubernetes.LeaseTakeoverInjector;
import dev.sluice.roller.kubernetes.SimApiServer;
import dev.sluice.roller.kubernetes.SimKubelet;
import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.coordination.LeaseTakeoverRule.LeaseState;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("integration")
class RollLeaseTest {

  private static final Duration LONG_DURATION = Duration.ofHours(1);
  private static final Duration SHORT_DURATION = Duration.ofSeconds(1);
  private static final Duration RENEW_INTERVAL = Duration.ofMillis(500);
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private final SimApiServer apiServer = new SimApiServer();
  private final KubernetesClient client = apiServer.client();
  private final NamespacedApi api = new NamespacedApi(client, SimKubelet.NAMESPACE);
  private final List<String> lossReasons = new CopyOnWriteArrayList<>();

  @AfterEach
  void tearDown() {
    client.close();
    apiServer.close();
  }

  @ParameterizedTest
  @CsvSource({
    "'',      1, 1,  0, FREE",
    "me,      1, 1,  0, FREE",
    "another, 1, 1,  0, UNDECIDED",
    "another, 1, 1, 29, UNDECIDED",
    "another, 1, 1, 31, FREE",
    "another, 2, 1,  0, HELD",
    "another, 2, 1, 31, FREE"
  })
  void shouldAllowTakeoverOnlyWhenUnownedOwnOrExpired(
      String holder, String version, String first, int seconds, LeaseState expected) {
    assertThat(
            new LeaseTakeoverRule(holder, version, Duration.ofSeconds(30))
                .evaluate("me", first, Duration.ofSeconds(seconds)))
        .isEqualTo(expected);
  }

  @Test
  void shouldAcquireLeaseAfterRelease() throws Exception {
    var second = acquirer("second", LONG_DURATION, LONG_DURATION);
    try (var first =
        acquirer("first", LONG_DURATION, LONG_DURATION)
            .tryAcquire(lossReasons::add)
            .orElseThrow()) {
      assertThat(first.isHeld()).isTrue();
      assertThat(second.tryAcquire(lossReasons::add)).isEmpty();
      assertThat(second.holder()).isEqualTo("first");
    }
    try (var lease = second.tryAcquire(lossReasons::add).orElseThrow()) {
      assertThat(lease.isHeld()).isTrue();
    }
    assertThat(lossReasons).isEmpty();
  }

  @Test
  void shouldReportHolderAfterObservingRenewal() throws Exception {
    var second = acquirer("second", LONG_DURATION, LONG_DURATION);
    try (var _ =
        acquirer("first", LONG_DURATION, RENEW_INTERVAL)
            .tryAcquire(lossReasons::add)
            .orElseThrow()) {
      assertThat(second.tryAcquire(lossReasons::add)).isEmpty();
      await("a renewal is seen")
          .atMost(TIMEOUT)
          .untilAsserted(
              () ->
                  assertThatThrownBy(() -> second.tryAcquire(lossReasons::add))
                      .isInstanceOf(LeaseAcquirer.LeaseHeldException.class)
                      .hasMessageContaining("Another roller (first) holds the lease"));
    }
  }

  @Test
  void shouldLoseLeaseWhenRenewalsFail() throws Exception {
    try (var lease =
        acquirer("first", SHORT_DURATION, RENEW_INTERVAL)
            .tryAcquire(lossReasons::add)
            .orElseThrow()) {
      apiServer.reject("PUT /apis/coordination", KubernetesApiException.FORBIDDEN, "no");

      await("the lease loss is reported").atMost(TIMEOUT).until(() -> !lossReasons.isEmpty());
      assertThat(lease.isHeld()).isFalse();
      assertThat(lossReasons)
          .singleElement()
          .asString()
          .contains("Missing permission to update leases");
    }
  }

  @Test
  void shouldLoseLeaseWhenHolderChanges() throws Exception {
    try (var lease =
        acquirer("first", LONG_DURATION, RENEW_INTERVAL)
            .tryAcquire(lossReasons::add)
            .orElseThrow()) {
      LeaseTakeoverInjector.takeOver(client);

      await("the lease loss is reported").atMost(TIMEOUT).until(() -> !lossReasons.isEmpty());
      assertThat(lease.isHeld()).isFalse();
      assertThat(lossReasons).containsExactly("lost the lease: taken over by thief");
    }
  }

  @Test
  void shouldAcquireExpiredLease() throws Exception {
    var dead =
        acquirer("dead", SHORT_DURATION, LONG_DURATION).tryAcquire(lossReasons::add).orElseThrow();

    await("the lease expires").atMost(TIMEOUT).until(() -> !dead.isHeld());
    var second = acquirer("second", LONG_DURATION, LONG_DURATION);
    assertThat(second.tryAcquire(lossReasons::add)).isEmpty();

    dead.close();

    await("the second roller acquires the lease")
        .atMost(TIMEOUT)
        .until(() -> second.tryAcquire(lossReasons::add), Optional::isPresent)
        .orElseThrow()
        .close();
  }

  private LeaseAcquirer acquirer(String identity, Duration duration, Duration renewInterval) {
    return new LeaseAcquirer(api, "c", identity, duration, renewInterval);
  }
}
