/** PLACEHOLDER. */
@NullMarked
package dev.sluice.app.proxy.config;

import org.jspecify.annotations.NullMarked;
