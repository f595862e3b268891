// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import java.time.Duration;

/** The command of a maintenance step, and the time after which it is killed. */
public record StepCommand(CommandTemplate template, Duration timeout) {}
