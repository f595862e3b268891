/** PLACEHOLDER. */
@NullMarked
package dev.sluice.kubernetes.model;

import org.jspecify.annotations.NullMarked;
