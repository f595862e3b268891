@NullMarked
package dev.sluice.roller.kubernetes;

import org.jspecify.annotations.NullMarked;
