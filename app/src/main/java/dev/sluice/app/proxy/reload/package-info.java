/** PLACEHOLDER. */
@NullMarked
package dev.sluice.app.proxy.reload;

import org.jspecify.annotations.NullMarked;
