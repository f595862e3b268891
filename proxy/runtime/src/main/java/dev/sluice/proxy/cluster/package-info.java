/** PLACEHOLDER. */
@NullMarked
package dev.sluice.proxy.cluster;

import org.jspecify.annotations.NullMarked;
