// SPDX-License-Identifier: Apache-2.0
/** Tests TLS, SNI routing, SASL and the PROXY protocol. */
@NullMarked
package dev.sluice.integration.security;

import org.jspecify.annotations.NullMarked;
