/** PLACEHOLDER. */
@NullMarked
package dev.sluice.kubernetes.coordination;

import org.jspecify.annotations.NullMarked;
