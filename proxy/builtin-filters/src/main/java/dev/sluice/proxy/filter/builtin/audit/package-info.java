// SPDX-License-Identifier: Apache-2.0
/**
 * The audit log filter, which logs requests and their outcomes. It logs resource names but never
 * values, which may contain passwords.
 */
@NullMarked
package dev.sluice.proxy.filter.builtin.audit;

import org.jspecify.annotations.NullMarked;
