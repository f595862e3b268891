/** PLACEHOLDER. */
@NullMarked
package dev.sluice.proxy.net;

import org.jspecify.annotations.NullMarked;
