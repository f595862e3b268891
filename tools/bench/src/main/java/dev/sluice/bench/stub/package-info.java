/** PLACEHOLDER. */
@NullMarked
package dev.sluice.bench.stub;

import org.jspecify.annotations.NullMarked;
