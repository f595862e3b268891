// SPDX-License-Identifier: Apache-2.0
/** Tests the audit against a real broker behind a fault-injecting relay. */
@NullMarked
package dev.sluice.audit;

import org.jspecify.annotations.NullMarked;
