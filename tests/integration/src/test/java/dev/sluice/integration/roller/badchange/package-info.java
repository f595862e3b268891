// SPDX-License-Identifier: Apache-2.0
/** Rolls out changes that break a broker, and publishes how far they get. */
@NullMarked
package dev.sluice.integration.roller.badchange;

import org.jspecify.annotations.NullMarked;
