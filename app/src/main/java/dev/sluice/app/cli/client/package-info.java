/** PLACEHOLDER. */
@NullMarked
package dev.sluice.app.cli.client;

import org.jspecify.annotations.NullMarked;
