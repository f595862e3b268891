// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import java.util.List;
import java.util.regex.Pattern;

/** Selects the lines of a node's log that a halt shows. */
public final class LogTail {

  /**
   * What a node logs about once a second because of Sluice: the renewals of its lock, and the
   * Kerberos logins of its probes (SaslServerCallbackHandler). The script for systemd hosts has the
   * same pattern.
   */
  private static final Pattern NOISE =
      Pattern.compile(
          "sluice-roll-(lock|mark)|Quota types enabled|Successfully authenticated client");

  private LogTail() {}

  /** Returns the last lines, without those that Sluice has caused. */
  public static List<String> of(String log, int maxLines) {
    List<String> lines = log.lines().filter(NOISE.asPredicate().negate()).toList();
    return lines.subList(Math.max(0, lines.size() - maxLines), lines.size());
  }
}
