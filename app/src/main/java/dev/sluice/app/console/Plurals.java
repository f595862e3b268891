// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.console;

/** Formats counts with nouns that have a regular plural. */
public final class Plurals {

  private Plurals() {}

  /** Returns, for example, "1 request" or "2 requests". */
  public static String count(long count, String noun) {
    return count + " " + noun + (count == 1 ? "" : "s");
  }
}
