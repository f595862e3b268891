// SPDX-License-Identifier: Apache-2.0
/**
 * The produce validation filter. It removes each partition that has an invalid record from the
 * request and reports the record to the producer as a broker would. The other partitions are
 * forwarded.
 */
@NullMarked
package dev.sluice.proxy.filter.builtin.produce;

import org.jspecify.annotations.NullMarked;
