/** PLACEHOLDER. */
@NullMarked
package dev.sluice.kubernetes.observe;

import org.jspecify.annotations.NullMarked;
