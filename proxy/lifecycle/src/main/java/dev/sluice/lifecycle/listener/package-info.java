/** PLACEHOLDER. */
@NullMarked
package dev.sluice.lifecycle.listener;

import org.jspecify.annotations.NullMarked;
