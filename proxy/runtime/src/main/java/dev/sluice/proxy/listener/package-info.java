/** PLACEHOLDER. */
@NullMarked
package dev.sluice.proxy.listener;

import org.jspecify.annotations.NullMarked;
