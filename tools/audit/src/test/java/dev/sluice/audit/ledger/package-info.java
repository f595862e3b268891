// SPDX-License-Identifier: Apache-2.0
@NullMarked
package dev.sluice.audit.ledger;

import org.jspecify.annotations.NullMarked;
