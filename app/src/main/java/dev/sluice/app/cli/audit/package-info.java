/** The {@code sluice audit} command. */
@NullMarked
package dev.sluice.app.cli.audit;

import org.jspecify.annotations.NullMarked;
