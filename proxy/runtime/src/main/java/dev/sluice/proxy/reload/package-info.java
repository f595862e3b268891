/** PLACEHOLDER. */
@NullMarked
package dev.sluice.proxy.reload;

import org.jspecify.annotations.NullMarked;
