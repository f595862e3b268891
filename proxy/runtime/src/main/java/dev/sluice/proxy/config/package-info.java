/** PLACEHOLDER. */
@NullMarked
package dev.sluice.proxy.config;

import org.jspecify.annotations.NullMarked;
