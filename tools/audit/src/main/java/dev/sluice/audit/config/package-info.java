// SPDX-License-Identifier: Apache-2.0
/** The configuration of an audit: client selection, load and security. */
@NullMarked
package dev.sluice.audit.config;

import org.jspecify.annotations.NullMarked;
