/** PLACEHOLDER. */
@NullMarked
package dev.sluice.audit.config;

import org.jspecify.annotations.NullMarked;
