// SPDX-License-Identifier: Apache-2.0
/** Obtains and renews the credentials with which the proxy and the roller log in to Kafka. */
@NullMarked
package dev.sluice.sasl;

import org.jspecify.annotations.NullMarked;
