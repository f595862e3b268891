// SPDX-License-Identifier: Apache-2.0
/** Tests that misbehaving clients and brokers do not affect other virtual clusters. */
@NullMarked
package dev.sluice.integration.abuse;

import org.jspecify.annotations.NullMarked;
