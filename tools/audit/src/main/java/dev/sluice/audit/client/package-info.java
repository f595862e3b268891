/** PLACEHOLDER. */
@NullMarked
package dev.sluice.audit.client;

import org.jspecify.annotations.NullMarked;
