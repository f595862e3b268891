// SPDX-License-Identifier: Apache-2.0
/** Defines and records the metrics of the proxy, and limits the rate of repeated log messages. */
@NullMarked
package dev.sluice.proxy.runtime.metrics;

import org.jspecify.annotations.NullMarked;
