/** PLACEHOLDER. */
@NullMarked
package dev.sluice.kubernetes.restart;

import org.jspecify.annotations.NullMarked;
