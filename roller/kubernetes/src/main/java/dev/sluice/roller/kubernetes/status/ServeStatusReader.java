// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.status;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.coordination.JournalSummary;
import dev.sluice.roller.kubernetes.coordination.LeaseAcquirer;
import dev.sluice.roller.kubernetes.coordination.ServeStatus;
import dev.sluice.roller.kubernetes.model.DesiredState;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.ResourceNames;
import dev.sluice.roller.kubernetes.observe.DesiredStateReader;
import dev.sluice.roller.kubernetes.status.WaitResult.Holder;
import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;

/** Polls the outcome of {@code roll serve}, with nothing but read access to the namespace. */
public final class ServeStatusReader implements AutoCloseable {
  private final NamespacedApi api;
  private final InstantSource clock;
  private final boolean findsJournal;
  private Optional<String> journalName;
  private Optional<Instant> lastRenewTime = Optional.empty();
  private Instant renewalSeenAt = Instant.MIN;

  /**
   * Creates a reader, which closes the API's client.
   *
   * @param clusterId empty to use the only journal in the namespace
   */
  public ServeStatusReader(NamespacedApi api, Optional<String> clusterId, InstantSource clock) {
    this.api = api;
    this.clock = clock;
    this.findsJournal = clusterId.isEmpty();
    this.journalName = clusterId.map(ResourceNames::forCluster);
  }

  /**
   * Reads the roller's status, and compares it with what Kubernetes asks for now.
   *
   * @throws KubernetesApiException if a request fails
   * @throws IOException if there are several journals, or the status is unusable
   */
  public WaitResult poll() throws IOException {
    if (journalName.isEmpty()) {
      journalName = findOnlyJournal();
    }
    Optional<JournalSummary> journal =
        journalName.isEmpty() ? Optional.empty() : JournalSummary.read(api, journalName.get());
    if (journal.isEmpty()) {
      String reason =
          "namespace %s has no journal%s, so no roller is active there. Set another namespace in the kubeconfig's context, or pass --config"
              .formatted(api.namespace(), journalName.map(name -> " " + name).orElse(""));
      return new WaitResult(ServeStatus.State.PENDING, "waiting: " + reason, List.of());
    }
    Holder holder = readHolder(journal.get().name());
    if (findsJournal && !(holder instanceof Holder.Active)) {
      journalName = Optional.empty(); // It may be left over from a cluster that was reinstalled.
    }
    if (journal.get().status().isEmpty()) {
      return WaitResult.pending(
          "the journal has no status, which 'roll serve' writes unless it is an older version",
          holder,
          List.of());
    }
    ServeStatus status = journal.get().status().get();
    return WaitResult.of(status, journal.get().retryRequested(), readDesiredState(status), holder);
  }

  private Optional<String> findOnlyJournal() throws IOException {
    List<String> names = JournalSummary.listNames(api);
    if (names.size() <= 1) {
      return names.stream().findFirst();
    }
    var journals = new StringJoiner(", ");
    for (String name : names) {
      Optional<ServeStatus> status = JournalSummary.read(api, name).flatMap(JournalSummary::status);
      journals.add(name + status.map(it -> " of cluster " + it.clusterId()).orElse(""));
    }
    throw new IOException(
        "Namespace %s has several journals: %s. Choose one with --cluster-id."
            .formatted(api.namespace(), journals));
  }

  /** Only the selection of pods matters, so the other settings are placeholders. */
  private DesiredState readDesiredState(ServeStatus status) throws KubernetesApiException {
    var anyId = new PodNodeMapping.NodeIdSource.Ordinal(0);
    List<PodNodeMapping> selections =
        status.pods().stream()
            .map(pods -> new PodNodeMapping(pods.labels(), pods.roles(), anyId))
            .toList();
    var settings =
        new PodRollSettings(
            Optional.empty(),
            Optional.empty(),
            selections,
            "",
            PodRollSettings.RestartMethod.EVICT,
            Optional.empty());
    return new DesiredStateReader(api, settings).read(status.covers().configs().keySet());
  }

  private Holder readHolder(String name) throws KubernetesApiException {
    Optional<Lease> lease;
    try {
      lease = api.get(Lease.class, name);
    } catch (KubernetesApiException e) {
      if (e.statusCode() != KubernetesApiException.FORBIDDEN) {
        throw e;
      }
      return new Holder.Hidden();
    }
    var spec = lease.map(Lease::getSpec).orElse(null);
    if (spec == null || spec.getRenewTime() == null) {
      return new Holder.Nobody();
    }
    String identity = Objects.requireNonNullElse(spec.getHolderIdentity(), "");
    // If this machine's clock is ahead of the roller's, only a change shows that the holder lives.
    Instant renewTime = spec.getRenewTime().toInstant();
    if (lastRenewTime.isPresent() && !lastRenewTime.get().equals(renewTime)) {
      renewalSeenAt = clock.instant();
    }
    lastRenewTime = Optional.of(renewTime);
    Instant expiry =
        Collections.max(List.of(renewTime, renewalSeenAt)).plus(LeaseAcquirer.LEASE_DURATION);
    boolean isHeld = !identity.isEmpty() && clock.instant().isBefore(expiry);
    return isHeld ? new Holder.Active(identity) : new Holder.Nobody();
  }

  @Override
  public void close() {
    api.client().close();
  }
}
