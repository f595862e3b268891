/**
 * Makes a proxy instance follow a switchover. The proxy knows this module only as an {@code
 * UpstreamSelector}.
 */
@NullMarked
package dev.sluice.switchover.proxy;

import org.jspecify.annotations.NullMarked;
