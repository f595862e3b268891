// SPDX-License-Identifier: Apache-2.0
/** Text and JSON log formats, implemented with Logback, and the streams that carry them. */
@NullMarked
package dev.sluice.app.logging;

import org.jspecify.annotations.NullMarked;
