/** PLACEHOLDER. */
@NullMarked
package dev.sluice.app.cli.audit;

import org.jspecify.annotations.NullMarked;
