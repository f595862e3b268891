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
 * @param places the addresses the cluster listens on
 */
public record ConfigFingerprint(Map<ConfigSection, String> values, SortedSet<BindAddress> places) {

  public ConfigFingerprint {
    values = Collections.unmodifiableMap(copy(values));
    places = Collections.unmodifiableSortedSet(new TreeSet<>(places));
  }

  private static Map<ConfigSection, String> copy(Map<ConfigSection, String> values) {
    var copy = new EnumMap<ConfigSection, String>(ConfigSection.class);
    copy.putAll(values);
    return copy;
  }

  /** Returns the sections that differ. */
  public Set<ConfigSection> differences(ConfigFingerprint other) {
    var differing = EnumSet.noneOf(ConfigSection.class);
    for (var aspect : ConfigSection.values()) {
      if (!Objects.equals(values.get(aspect), other.values.get(aspect))) {
        differing.add(aspect);
      }
    }
    return Collections.unmodifiableSet(differing);
  }

  /** Returns whether gateways and upstream addresses match, which suggests a rename. */
  boolean looksLike(ConfigFingerprint other) {
    var differing = differences(other);
    return !differing.contains(ConfigSection.GATEWAYS)
        && !differing.contains(ConfigSection.UPSTREAM_ADDRESSES);
  }

  SortedSet<BindAddress> placesBeyond(ConfigFingerprint other) {
    var beyond = new TreeSet<>(places);
    beyond.removeAll(other.places);
    return beyond;
  }
}
