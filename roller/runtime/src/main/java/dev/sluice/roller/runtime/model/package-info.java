/** The values that the loop and the packages around it exchange. */
@NullMarked
package dev.sluice.roller.runtime.model;

import org.jspecify.annotations.NullMarked;
