// SPDX-License-Identifier: Apache-2.0
package dev.sluice.sasl;

import org.apache.kafka.common.KafkaException;

/**
 * There is no token or ticket to log in with, so no broker was asked. The message says why, and
 * contains no secret. The exception has no cause, because a cause could quote one.
 */
public final class CredentialsUnavailableException extends KafkaException {

  private static final long serialVersionUID = 1L;

  public CredentialsUnavailableException(String reason) {
    super(reason);
  }
}
