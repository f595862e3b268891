// SPDX-License-Identifier: Apache-2.0
/** Reads the progress of a broker's log recovery from an HTTP agent or JMX. */
@NullMarked
package dev.sluice.roller.runtime.observe.recovery;

import org.jspecify.annotations.NullMarked;
