// SPDX-License-Identifier: Apache-2.0
/** The compatibility matrix, which compares clients connected directly and through the proxy. */
@NullMarked
package dev.sluice.integration.compatibility;

import org.jspecify.annotations.NullMarked;
