/** PLACEHOLDER. */
@NullMarked
package dev.sluice.proxy.connection;

import org.jspecify.annotations.NullMarked;
