// SPDX-License-Identifier: Apache-2.0
/** YAML parsing and schema validation that report every problem with its line and column. */
@NullMarked
package dev.sluice.app.config;

import org.jspecify.annotations.NullMarked;
