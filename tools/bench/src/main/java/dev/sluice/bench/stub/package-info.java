/** A stub broker and a minimal TCP relay, which serve as baselines. */
@NullMarked
package dev.sluice.bench.stub;

import org.jspecify.annotations.NullMarked;
