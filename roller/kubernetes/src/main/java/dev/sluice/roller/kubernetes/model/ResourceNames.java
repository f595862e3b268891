// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Names the Kubernetes resources that Sluice creates. */
public final class ResourceNames {

  public static final String PREFIX = "sluice-roll-";

  private static final int DIGEST_BYTES = 8;

  private ResourceNames() {}

  /**
   * Returns the name of the lease and the journal. The cluster ID is hashed because it may not be a
   * valid resource name.
   */
  public static String forCluster(String clusterId) {
    try {
      byte[] digest =
          MessageDigest.getInstance("SHA-256").digest(clusterId.getBytes(StandardCharsets.UTF_8));
      return PREFIX + HexFormat.of().formatHex(digest, 0, DIGEST_BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
  }
}
