/** PLACEHOLDER. */
@NullMarked
package dev.sluice.kubernetes.client;

import org.jspecify.annotations.NullMarked;
