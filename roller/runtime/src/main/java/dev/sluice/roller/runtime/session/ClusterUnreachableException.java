// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import java.io.IOException;

/** Thrown when no node responds, as opposed to a node that rejects the client. */
final class ClusterUnreachableException extends IOException {
  private static final long serialVersionUID = 1L;

  ClusterUnreachableException(String message) {
    super(message);
  }
}
