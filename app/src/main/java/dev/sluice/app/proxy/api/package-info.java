/** PLACEHOLDER. */
@NullMarked
package dev.sluice.app.proxy.api;

import org.jspecify.annotations.NullMarked;
