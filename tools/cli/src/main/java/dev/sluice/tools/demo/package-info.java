// SPDX-License-Identifier: Apache-2.0
/** The {@code sluice up} and {@code sluice demo} commands, which start a local Kafka cluster. */
@NullMarked
package dev.sluice.tools.demo;

import org.jspecify.annotations.NullMarked;
