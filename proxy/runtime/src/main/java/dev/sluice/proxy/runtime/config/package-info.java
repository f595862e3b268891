// SPDX-License-Identifier: Apache-2.0
/**
 * The immutable configuration of the proxy, and the address mappings and fingerprints derived from
 * it. The application parses and validates the configuration file.
 */
@NullMarked
package dev.sluice.proxy.runtime.config;

import org.jspecify.annotations.NullMarked;
