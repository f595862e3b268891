// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.listener;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests listener reference counting and lingering. */
class ListenerSetTest {

  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final Instant EXPIRY = NOW.plus(ListenerSet.LINGER_TIMEOUT);
  private static final String LOCAL = "127.0.0.1";
  private static final String GATEWAY = "internal";
  private static final ListenerKey OLD = key(LOCAL, 1);
  private static final ListenerKey NEW = key(LOCAL, 2);

  @Test
  void shouldOpenListenerOnlyOnce() {
    var first = ListenerSet.EMPTY.retain(Set.of(OLD));
    var second = first.listeners().retain(Set.of(OLD));

    assertThat(first.toOpen()).containsExactly(OLD);
    assertThat(second.toOpen()).isEmpty();
  }

  @Test
  void shouldKeepListenerReferencedByAnotherGeneration() {
    var update = serving(OLD).retain(Set.of(OLD)).listeners().release(Set.of(OLD), NOW);

    assertThat(update.toClose()).isEmpty();
    assertThat(update.toLinger()).isEmpty();
  }

  @Test
  void shouldNotLingerWhenNeverActive() {
    var update = serving(OLD).retain(Set.of(NEW)).listeners().release(Set.of(NEW), NOW);

    assertThat(update.toClose()).containsExactly(NEW);
  }

  @Test
  void shouldCloseAllWhenNoneIsReferenced() {
    assertThat(afterHandover().release(Set.of(NEW), NOW).toClose()).containsExactly(OLD, NEW);
  }

  @Test
  void shouldIgnoreReleaseAfterCloseAll() {
    var closed = afterHandover().closeAll();

    assertThat(closed.toClose()).containsExactly(OLD, NEW);
    assertThat(closed.listeners().release(Set.of(NEW), NOW).toClose()).isEmpty();
  }

  @Test
  void shouldLingerWhenActiveListenerIsReleased() {
    var update = duringHandoverTo(NEW).release(Set.of(OLD), NOW);

    assertThat(update.toClose()).isEmpty();
    assertThat(update.toLinger()).containsExactly(OLD);
    assertThat(update.listeners().lingering()).containsEntry(OLD, EXPIRY).hasSize(1);
  }

  @Test
  void shouldCloseAfterLingerTimeout() {
    assertThat(afterHandover().nextExpiry()).hasValue(EXPIRY);
    assertThat(afterHandover().expire(EXPIRY.minusMillis(1)).toClose()).isEmpty();

    var update = afterHandover().expire(EXPIRY);
    assertThat(update.toClose()).containsExactly(OLD);
    assertThat(update.listeners().nextExpiry()).isEmpty();
  }

  @Test
  void shouldNotExtendExpiryOnFurtherHandover() {
    var later = NOW.plusSeconds(60);
    var third = key(LOCAL, 3);
    var listeners = afterHandover().retain(Set.of(third)).listeners();
    listeners =
        listeners
            .activate(gateways(third), later)
            .listeners()
            .release(Set.of(NEW), later)
            .listeners();

    assertThat(listeners.lingering())
        .containsEntry(OLD, EXPIRY)
        .containsEntry(NEW, later.plus(ListenerSet.LINGER_TIMEOUT));
  }

  @Test
  void shouldKeepExpiryWhenRetainedButNotActivated() {
    var retained = afterHandover().retain(Set.of(OLD));
    assertThat(retained.toOpen()).isEmpty();
    assertThat(retained.listeners().lingering()).isEmpty();

    var released = retained.listeners().release(Set.of(OLD), NOW.plusSeconds(5));
    assertThat(released.listeners().lingering()).containsEntry(OLD, EXPIRY);
  }

  @Test
  void shouldResetExpiryWhenReactivated() {
    var later = NOW.plusSeconds(60);
    var reverted =
        afterHandover().retain(Set.of(OLD)).listeners().activate(gateways(OLD), later).listeners();
    reverted = reverted.release(Set.of(NEW), later).listeners();
    assertThat(reverted.lingering()).containsOnlyKeys(NEW);

    var movedAgain =
        reverted.retain(Set.of(NEW)).listeners().activate(gateways(NEW), later).listeners();
    assertThat(movedAgain.release(Set.of(OLD), later).listeners().lingering())
        .containsEntry(OLD, later.plus(ListenerSet.LINGER_TIMEOUT))
        .hasSize(1);
  }

  @Test
  void shouldKeepButNotStartLingeringWhileSuspended() {
    var suspended = afterHandover().retain(Set.of(key(LOCAL, 3))).listeners().suspend();

    assertThat(suspended.expire(NOW).toClose()).isEmpty();
    assertThat(suspended.release(Set.of(NEW), NOW).toClose()).containsExactly(NEW);
    assertThat(suspended.expire(EXPIRY).toClose()).containsExactly(OLD);
  }

  @Test
  void shouldCloseOldestWhenTooManyLinger() {
    var first = new ArrayList<ListenerKey>();
    var second = new ArrayList<ListenerKey>();
    for (int port = 1; port <= ListenerSet.MAX_LINGERING; port++) {
      first.add(key(LOCAL, port));
      second.add(key(LOCAL, 10_000 + port));
    }
    var last = key(LOCAL, 30_000);
    var listeners = handOver(ListenerSet.EMPTY, first, List.of(), NOW);
    listeners = handOver(listeners, second, first, NOW);
    assertThat(listeners.lingering()).hasSize(ListenerSet.MAX_LINGERING);

    listeners = handOver(listeners, List.of(last), second, NOW.plusSeconds(1));
    assertThat(listeners.lingering()).containsOnlyKeys(second);
  }

  @Test
  void shouldNotLingerWhenGatewayIsRemoved() {
    var listeners = serving(OLD).retain(Set.of(NEW)).listeners();
    var update = listeners.activate(new TreeMap<>(Map.of(NEW, "other")), NOW).listeners();

    assertThat(update.release(Set.of(OLD), NOW).toClose()).containsExactly(OLD);
  }

  @Test
  void shouldNotLingerOnRemovedAddress() {
    var wildcard = key("", 1);
    var update = handOver(serving(wildcard), List.of(NEW), List.of(wildcard), NOW);

    assertThat(update.states()).containsOnlyKeys(NEW);
  }

  @Test
  void shouldLingerOnSpecificAddressAfterMoveToWildcard() {
    assertThat(handOver(serving(OLD), List.of(key("", 2)), List.of(OLD), NOW).lingering())
        .containsOnlyKeys(OLD);
  }

  @Test
  void shouldCloseWildcardAfterMoveToSpecificAddressOnSamePort() {
    var wildcard = key("", 1);
    assertThat(handOver(serving(wildcard), List.of(OLD), List.of(wildcard), NOW).states())
        .containsOnlyKeys(OLD);
  }

  @Test
  void shouldKeepSpecificAddressOpenWhileWildcardCoversIt() {
    var wildcard = key("", 1);
    var covered = handOver(serving(OLD), List.of(wildcard), List.of(OLD), NOW);
    assertThat(covered.states()).containsOnlyKeys(wildcard, OLD);
    assertThat(covered.lingering()).isEmpty();

    assertThat(handOver(covered, List.of(key("", 2)), List.of(wildcard), NOW).lingering())
        .containsOnlyKeys(wildcard, OLD);
  }

  @Test
  void shouldYieldLingeringAddressToOtherCluster() {
    assertThat(afterHandover().yieldToOtherCluster(Set.of(OLD.bindAddress()), NOW).toClose())
        .containsExactly(OLD);
    assertThat(afterHandover().yieldToOtherCluster(Set.of(new BindAddress("", 1)), NOW).toClose())
        .containsExactly(OLD);
  }

  @Test
  void shouldNotYieldReferencedOrUnrelatedAddress() {
    assertThat(afterHandover().yieldToOtherCluster(Set.of(NEW.bindAddress()), NOW).toClose())
        .isEmpty();
    assertThat(
            afterHandover()
                .yieldToOtherCluster(Set.of(new BindAddress("127.0.0.2", 1)), NOW)
                .toClose())
        .isEmpty();
  }

  @Test
  void shouldNotYieldListenerThatIsRetainedAgain() {
    var retained = afterHandover().retain(Set.of(OLD)).listeners();

    assertThat(retained.yieldToOtherCluster(Set.of(OLD.bindAddress()), NOW).toClose()).isEmpty();
  }

  @Test
  void shouldLetHostNamesLingerOnSharedPort() {
    var bindAddress = new BindAddress("", 443).asShared();
    var old = new ListenerKey(bindAddress, "old");
    var listeners =
        handOver(serving(old), List.of(new ListenerKey(bindAddress, "new")), List.of(old), NOW);

    assertThat(listeners.lingering()).containsOnlyKeys(old);
    assertThat(listeners.yieldToOtherCluster(Set.of(bindAddress), NOW).toClose()).isEmpty();
    assertThat(listeners.yieldToOtherCluster(Set.of(new BindAddress("", 443)), NOW).toClose())
        .containsExactly(old);
  }

  @Test
  void shouldYieldToOwnGenerationWhenPortSharingChanges() {
    var shared = new BindAddress(LOCAL, 1).asShared();
    var old = new ListenerKey(shared, "old");
    var previous = handOver(serving(old), List.of(NEW), List.of(old), NOW);

    assertThat(afterHandover().yieldToOwnGeneration(Set.of(shared), NOW).toClose())
        .containsExactly(OLD);
    assertThat(previous.yieldToOwnGeneration(Set.of(OLD.bindAddress()), NOW).toClose())
        .containsExactly(old);
    assertThat(afterHandover().yieldToOwnGeneration(Set.of(OLD.bindAddress()), NOW).toClose())
        .isEmpty();
    assertThat(previous.yieldToOwnGeneration(Set.of(shared), NOW).toClose()).isEmpty();
  }

  @Test
  void shouldRetryFailedBindEvenWhenCoveredByWildcard() {
    var retained = serving(key("", 1)).retain(Set.of(OLD)).listeners();
    var failed = retained.onBindFailed(Set.of(OLD));

    assertThat(failed.toClose()).containsExactly(OLD);
    assertThat(failed.listeners().release(Set.of(OLD), NOW).listeners().states())
        .containsOnlyKeys(key("", 1));
    assertThat(failed.listeners().retain(Set.of(OLD)).toOpen()).containsExactly(OLD);
  }

  private static ListenerKey key(String address, int port) {
    return new ListenerKey(new BindAddress(address, port));
  }

  private static SortedMap<ListenerKey, String> gateways(ListenerKey... keys) {
    var gateways = new TreeMap<ListenerKey, String>();
    List.of(keys).forEach(key -> gateways.put(key, GATEWAY));
    return gateways;
  }

  private static ListenerSet serving(ListenerKey key) {
    return handOver(ListenerSet.EMPTY, List.of(key), List.of(), NOW);
  }

  /** Returns a set in which the new generation serves and the previous one is not yet released. */
  private static ListenerSet duringHandoverTo(ListenerKey next) {
    return serving(OLD).retain(Set.of(next)).listeners().activate(gateways(next), NOW).listeners();
  }

  private static ListenerSet afterHandover() {
    return duringHandoverTo(NEW).release(Set.of(OLD), NOW).listeners();
  }

  private static ListenerSet handOver(
      ListenerSet listeners, List<ListenerKey> next, List<ListenerKey> previous, Instant now) {
    return listeners
        .retain(next)
        .listeners()
        .activate(gateways(next.toArray(ListenerKey[]::new)), now)
        .listeners()
        .release(previous, now)
        .listeners();
  }
}
