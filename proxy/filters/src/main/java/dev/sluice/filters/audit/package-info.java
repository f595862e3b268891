/**
 * The audit log filter, which logs requests and their outcomes. It logs resource names but never
 * values, which may contain passwords.
 */
@NullMarked
package dev.sluice.filters.audit;

import org.jspecify.annotations.NullMarked;
