/** PLACEHOLDER. */
@NullMarked
package dev.sluice.audit.client.external;

import org.jspecify.annotations.NullMarked;
