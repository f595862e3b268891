// SPDX-License-Identifier: Apache-2.0
// Renders the transitions of virtual clusters, and picks those that the charts mark.

import { element, emptyState, formatDuration, muted, timeElement } from "./page.js";
import { clusterLink, describeConnections } from "./status.js";

const MAX_ACTIVITY = 6;

const RELOAD_REASONS = new Set(["reloaded", "reload_needs_drain", "configuration_changed"]);

/** Returns the reloads, restarts, drains and failures of a virtual cluster, each with a time, a label and the state whose color it has. */
export function findMarkers({ history }) {
  return history.flatMap(({ at, to, reason }) => {
    if (reason.code === "restarted" || RELOAD_REASONS.has(reason.code)) {
      return { at, label: reason.code === "restarted" ? "restart" : "reload", state: "initializing" };
    }
    return to === "draining" || to === "failed" ? { at, label: to === "failed" ? "failure" : "drain", state: to } : [];
  });
}

/** Renders the latest transitions of all virtual clusters. */
export function renderActivity(clusters) {
  const latest = clusters
    .flatMap(({ name, history }) => history.map((transition) => ({ name, ...transition })).reverse())
    .sort((a, b) => Date.parse(b.at) - Date.parse(a.at))
    .slice(0, MAX_ACTIVITY);
  return latest.length > 0 ? renderTransitions(latest) : emptyState("No state changes yet.");
}

export function renderHistory({ state, history, lastDrain, lastFailure }) {
  return [
    lastFailure && state !== "failed" && element("p", { class: "failure" }, "Last failure at ", timeElement(lastFailure.at), `: ${lastFailure.message}`),
    lastDrain && renderLastDrain(lastDrain),
    history.length > 0 ? renderTransitions(history.toReversed()) : emptyState("No state changes yet."),
  ];
}

function renderLastDrain({ since, durationMs, ...counts }) {
  return element(
    "p",
    { class: "last-drain" },
    element("strong", {}, "Last drain, restart or reload "),
    timeElement(since),
    muted(` · took ${formatDuration(durationMs)} · ${describeConnections(counts)}`),
  );
}

const renderTransitions = (transitions) => element("ol", { class: "transitions" }, ...transitions.map(renderTransition));

const renderTransition = ({ name, from, to, at, reason }) =>
  element(
    "li",
    { "data-key": `${name} ${at} ${reason.code}`, "data-state": to },
    timeElement(at),
    element(
      "div",
      {},
      element("p", {}, name && clusterLink(name), " ", element("strong", {}, from === to ? to : `${from} → ${to}`)),
      element("p", { class: "muted" }, reason.message),
    ),
  );
