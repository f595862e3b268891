// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.policy;

import dev.sluice.roller.planner.model.SafetyRule;

/** The operator's permission to bypass one safety rule for one node. Decisions report each use. */
public record Exemption(int nodeId, SafetyRule rule) {}
