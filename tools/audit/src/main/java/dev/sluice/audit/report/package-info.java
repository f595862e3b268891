/** PLACEHOLDER. */
@NullMarked
package dev.sluice.audit.report;

import org.jspecify.annotations.NullMarked;
