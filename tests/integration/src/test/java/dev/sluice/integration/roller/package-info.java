// SPDX-License-Identifier: Apache-2.0
/** Tests rolling restarts and dynamic reconfiguration of local Kafka clusters. */
@NullMarked
package dev.sluice.integration.roller;

import org.jspecify.annotations.NullMarked;
