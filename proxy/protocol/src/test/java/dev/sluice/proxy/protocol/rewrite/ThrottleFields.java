// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

/** Tells tests in which responses a {@link ThrottleTimeWriter} can set the throttle time. */
public final class ThrottleFields {

  private ThrottleFields() {}

  public static boolean hasThrottleTime(short key, short version) {
    return ThrottleSupport.scanPlan(key, version) != null;
  }
}
