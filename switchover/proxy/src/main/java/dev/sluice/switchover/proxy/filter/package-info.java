/** The filters that a switchover adds after the filters of a virtual cluster. */
@NullMarked
package dev.sluice.switchover.proxy.filter;

import org.jspecify.annotations.NullMarked;
