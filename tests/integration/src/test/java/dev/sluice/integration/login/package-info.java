// SPDX-License-Identifier: Apache-2.0
/** Tests a proxy that authenticates its clients, and logs in to the brokers for them. */
@NullMarked
package dev.sluice.integration.login;

import org.jspecify.annotations.NullMarked;
