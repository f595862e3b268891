// SPDX-License-Identifier: Apache-2.0
/** Terminal output, exit statuses, signal handling and options that commands share. */
@NullMarked
package dev.sluice.app.console;

import org.jspecify.annotations.NullMarked;
