// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

import java.util.Set;

/**
 * The operator's answer to a halt.
 *
 * @param retry whether to check failed nodes again, repair them and repeat failed steps
 * @param waivers the IDs of the journaled failures and incidents to accept
 */
public record Resolution(boolean retry, Set<String> waivers) {

  public static final Resolution RETRY = new Resolution(true, Set.of());

  public Resolution {
    waivers = Set.copyOf(waivers);
  }
}
