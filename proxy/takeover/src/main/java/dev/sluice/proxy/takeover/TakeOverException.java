// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.takeover;

/** Thrown when a take-over fails. The message is meant for the operator. */
public final class TakeOverException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public TakeOverException(String message) {
    super(message);
  }
}
