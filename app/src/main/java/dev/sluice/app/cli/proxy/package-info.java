/** PLACEHOLDER. */
@NullMarked
package dev.sluice.app.cli.proxy;

import org.jspecify.annotations.NullMarked;
