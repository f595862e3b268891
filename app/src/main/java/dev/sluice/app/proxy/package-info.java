/** PLACEHOLDER. */
@NullMarked
package dev.sluice.app.proxy;

import org.jspecify.annotations.NullMarked;
