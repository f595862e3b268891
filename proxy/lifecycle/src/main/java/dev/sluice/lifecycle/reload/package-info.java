/** The addresses that generations listen on, which a reload can move between virtual clusters. */
@NullMarked
package dev.sluice.lifecycle.reload;

import org.jspecify.annotations.NullMarked;
