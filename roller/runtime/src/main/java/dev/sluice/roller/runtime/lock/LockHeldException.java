// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.lock;

import java.io.IOException;

/** Thrown when another roller holds the lock. */
public final class LockHeldException extends IOException {
  private static final long serialVersionUID = 1L;

  private final String owner;

  public LockHeldException(String owner) {
    this(owner, "Wait for it to finish, or stop it.");
  }

  public LockHeldException(String owner, String remedy) {
    super("Another roller (" + owner + ") holds the lock for this cluster. " + remedy);
    this.owner = owner;
  }

  public String owner() {
    return owner;
  }
}
