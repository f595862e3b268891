/** PLACEHOLDER. */
@NullMarked
package dev.sluice.audit.client.jvm;

import org.jspecify.annotations.NullMarked;
