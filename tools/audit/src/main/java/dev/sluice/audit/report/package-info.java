/** Formats audit reports as tables and JSON. */
@NullMarked
package dev.sluice.audit.report;

import org.jspecify.annotations.NullMarked;
