package dev.sluice.planner;

/** The operator's permission to bypass one safety rule for one node. Decisions report each use. */
public record Exemption(int server, SafetyRule rule) {}
