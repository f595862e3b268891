// SPDX-License-Identifier: Apache-2.0
/** The proxy's management API, lifecycle metrics and failure webhook. */
@NullMarked
package dev.sluice.app.proxy.api;

import org.jspecify.annotations.NullMarked;
