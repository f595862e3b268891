package dev.sluice.lifecycle.reload;

import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A comparable summary of a virtual cluster's configuration. It contains no secrets; files are
 * represented by digests.
 *
 * @param values a string per section that changes exactly when the section does; absent for
 *     defaults
 * @param bindAddresses the addresses the cluster listens on
 */
public record ConfigFingerprint(
    Map<ConfigSection, String> values, SortedSet<BindAddress> bindAddresses) {

  public ConfigFingerprint {
    values = Collections.unmodifiableMap(copy(values));
    bindAddresses = Collections.unmodifiableSortedSet(new TreeSet<>(bindAddresses));
  }

  private static Map<ConfigSection, String> copy(Map<ConfigSection, String> values) {
    var copy = new EnumMap<ConfigSection, String>(ConfigSection.class);
    copy.putAll(values);
    return copy;
  }

  /** Returns the sections that differ. */
  public Set<ConfigSection> differences(ConfigFingerprint other) {
    var changed = EnumSet.noneOf(ConfigSection.class);
    for (var section : ConfigSection.values()) {
      if (!Objects.equals(values.get(section), other.values.get(section))) {
        changed.add(section);
      }
    }
    return Collections.unmodifiableSet(changed);
  }

  /** Returns whether gateways and upstream addresses match, which suggests a rename. */
  boolean hasSameEndpoints(ConfigFingerprint other) {
    var changed = differences(other);
    return !changed.contains(ConfigSection.GATEWAYS)
        && !changed.contains(ConfigSection.UPSTREAM_ADDRESSES);
  }

  SortedSet<BindAddress> bindAddressesNotIn(ConfigFingerprint other) {
    var difference = new TreeSet<>(bindAddresses);
    difference.removeAll(other.bindAddresses);
    return difference;
  }
}
