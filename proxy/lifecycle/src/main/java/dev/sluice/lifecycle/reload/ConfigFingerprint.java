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
 * A configuration of a virtual cluster as far as it can be compared: for each aspect a text that is
 * equal exactly where the aspect is. It holds no secrets: of a file there is a digest.
 *
 * @param values by aspect; an aspect that is not there has its default
 * @param places where it listens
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

  /** In what they differ. */
  public Set<ConfigSection> differences(ConfigFingerprint other) {
    var differing = EnumSet.noneOf(ConfigSection.class);
    for (var aspect : ConfigSection.values()) {
      if (!Objects.equals(values.get(aspect), other.values.get(aspect))) {
        differing.add(aspect);
      }
    }
    return Collections.unmodifiableSet(differing);
  }

  /** Whether a person would take the one for the other under another name. */
  boolean looksLike(ConfigFingerprint other) {
    var differing = differences(other);
    return !differing.contains(ConfigSection.GATEWAYS)
        && !differing.contains(ConfigSection.UPSTREAM_ADDRESSES);
  }

  /** Where it listens and the other does not. */
  SortedSet<BindAddress> placesBeyond(ConfigFingerprint other) {
    var beyond = new TreeSet<>(places);
    beyond.removeAll(other.places);
    return beyond;
  }
}
