/** PLACEHOLDER. */
@NullMarked
package dev.sluice.proxy.filter;

import org.jspecify.annotations.NullMarked;
