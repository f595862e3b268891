// Renders a virtual cluster as a card or in the details dialog.

import { badge, definitionList, element, formatAge, formatDuration, pluralize, timeElement } from "./page.js";
import { renderDiagram } from "./diagram.js";

/** The actions available in each state. */
const ACTIONS = {
  serving: ["restart", "drain"],
  failed: ["retry"],
  stopped: ["start"],
  draining: [],
  initializing: [],
};

const ACTION_DESCRIPTIONS = {
  restart: "Recreates the virtual cluster with its current configuration. Clients stay connected where possible.",
  drain: "Waits for in-flight requests, closes client connections and stops the virtual cluster.",
  retry: "Tries to start the failed virtual cluster again now.",
  start: "Starts the virtual cluster with its last configuration.",
};

/** The maximum number of connections that a card lists as blocking a drain. */
const MAX_CARD_BLOCKERS = 2;

const DRAIN_PURPOSE_LABELS = {
  manual: "Draining on request",
  reload: "Draining for a reload",
  removal: "Draining for removal",
  shutdown: "Draining for shutdown",
};

export const describeAction = (action) => ACTION_DESCRIPTIONS[action];

/**
 * @param onAction called with the action that the user selected
 * @param onOpen called when the user opens the details
 */
export function renderCard(cluster, onAction, onOpen) {
  const { name, state } = cluster;
  return element(
    "li",
    { class: "card", "data-state": state, "data-cluster": name },
    element(
      "div",
      { class: "top" },
      element("h3", {}, element("button", { type: "button", onclick: () => onOpen(name) }, name)),
      badge(state),
    ),
    element(
      "p",
      { class: "reason" },
      state === "failed" ? formatAge(cluster.since) : `${formatAge(cluster.since)} · ${cluster.reason.message}`,
    ),
    renderUpstreamSummary(cluster),
    definitionList([
      ["generation", cluster.generation],
      ["connections", cluster.connections],
      ["in flight", cluster.requestsInFlight],
    ]),
    cluster.drain && renderDrain(cluster, MAX_CARD_BLOCKERS),
    renderUnmappedNodes(cluster),
    cluster.state === "failed" && renderFailure(cluster),
    renderActions(cluster, onAction),
  );
}

function renderActions(cluster, onAction) {
  const actions = ACTIONS[cluster.state] ?? [];
  return (
    actions.length > 0 &&
    element(
      "div",
      { class: "actions" },
      ...actions.map((action) =>
        element(
          "button",
          {
            type: "button",
            "data-action": action,
            "aria-label": `${action} ${cluster.name}`,
            title: describeAction(action),
            onclick: () => onAction(action, cluster),
          },
          action,
        ),
      ),
    )
  );
}

/** Shows how many brokers respond to the proxy's probes. */
function renderUpstreamSummary({ upstream }) {
  if (!upstream?.brokers.length) {
    return false;
  }
  const { status, brokers } = upstream;
  const count = brokers.filter(({ reachable }) => reachable).length;
  const failing = status === "degraded" || status === "unreachable";
  return element("p", { class: failing ? "upstream warning" : "upstream reason" }, `Upstream ${status}: ${count} of ${brokers.length} reachable`);
}

const renderBrokers = ({ upstream }) =>
  upstream?.brokers.length > 0 &&
  element("section", {}, element("h3", {}, "Brokers"), element("ul", { class: "brokers" }, ...upstream.brokers.map(renderBroker)));

function renderBroker({ nodeId, address, reachable, lastResponseAt, lastError, lastErrorAt }) {
  const name = nodeId === undefined ? `Bootstrap server ${address}` : `Broker ${nodeId} at ${address}`;
  return element(
    "li",
    { class: reachable === false && "warning" },
    `${name}: ${reachable === undefined ? "unknown" : reachable ? "reachable" : "unreachable"}`,
    ...(lastResponseAt ? [" · last response ", timeElement(lastResponseAt)] : []),
    ...(lastError ? [" · last error ", timeElement(lastErrorAt), ` ${lastError}`] : []),
  );
}

/** Warns about brokers that are not advertised to clients. */
const renderUnmappedNodes = ({ unmappedNodeIds = [] }) =>
  unmappedNodeIds.length > 0 &&
  element("p", { class: "warning" }, `Clients cannot reach these brokers: ${unmappedNodeIds.join(", ")}. Increase nodePortCount or, if the gateway already has nodeIdRanges, add the IDs at their end.`);

/** Renders the progress of draining the virtual cluster or its previous generation. */
function renderDrain(cluster, limit = Infinity) {
  const { purpose, mode, deadline, initialConnections = 0, lateConnections = 0, remainingConnections = cluster.connections, blockedBy = [] } =
    cluster.drain;
  const seconds = Math.max(0, Math.round((Date.parse(deadline) - Date.now()) / 1000));
  const label = purpose ? DRAIN_PURPOSE_LABELS[purpose] : `Draining the previous generation (${mode})`;
  return element(
    "div",
    { class: "drain" },
    element("p", {}, `${label}: ${pluralize(remainingConnections, "connection")} left, timeout in ${seconds}s.`),
    initialConnections > 0 &&
      element("progress", {
        max: initialConnections + lateConnections,
        value: Math.max(0, initialConnections + lateConnections - remainingConnections),
        "aria-label": "drained connections",
      }),
    blockedBy.length > 0 && renderBlockers(blockedBy.map(({ message }) => message), limit),
  );
}

function renderBlockers(messages, limit) {
  const omitted = messages.length - limit;
  return element(
    "div",
    {},
    "Waiting for",
    element("ul", { class: "blockers" }, ...messages.slice(0, limit).map((message) => element("li", {}, message))),
    omitted > 0 && `and ${omitted} more.`,
  );
}

function renderLastDrain({ mode, since, durationMs, connections, outcomes }) {
  const summary = Object.entries(outcomes)
    .map(([outcome, count]) => `${count} ${outcome}`)
    .join(", ");
  return element(
    "section",
    {},
    element("h3", {}, "Last drain"),
    element("p", {}, timeElement(since), ` ${mode} · ${pluralize(connections, "connection")} in ${formatDuration(durationMs)}${summary && `: ${summary}`}`),
  );
}

function renderFailure(cluster) {
  const retry = cluster.retry ?? {};
  const next = retry.at
    ? `Next retry at ${new Date(retry.at).toLocaleTimeString()}.`
    : "No automatic retry is scheduled. Fix the cause, then retry.";
  return element(
    "div",
    { class: "failure" },
    element("p", {}, cluster.lastFailure?.message ?? ""),
    element("p", {}, `Attempt ${cluster.attempts ?? 1}. ${next}`),
  );
}

/** Renders the content of the details dialog. */
export function renderDetails(cluster, onAction) {
  const failure = cluster.lastFailure;
  return [
    element(
      "div",
      { class: "top" },
      badge(cluster.state),
      ` for ${formatAge(cluster.since)}: ${cluster.reason.message}`,
    ),
    renderActions(cluster, onAction),
    definitionList([
      ["generation", cluster.generation],
      ["connections", cluster.connections],
      ["in flight", cluster.requestsInFlight],
      ["bootstrap address", cluster.bootstrapAddresses?.join(", ")],
      ["target cluster", cluster.targetBootstrapServers?.join(", ")],
      ["retired ports still open", cluster.retiredPorts?.map(({ port }) => port).join(", ")],
    ]),
    cluster.drain && renderDrain(cluster),
    renderUnmappedNodes(cluster),
    renderBrokers(cluster),
    failure &&
      element(
        "section",
        {},
        element("h3", {}, "Last failure"),
        element("p", { class: "failure" }, failure.message),
        element("p", {}, timeElement(failure.at), ` · generation ${failure.generation}, attempt ${failure.attempt} · `, element("code", {}, failure.code)),
      ),
    cluster.lastDrain && renderLastDrain(cluster.lastDrain),
    renderDiagram(cluster.state),
    element("h3", {}, "History"),
    element("ol", { class: "timeline" }, ...[...cluster.history].reverse().map(renderTransition)),
  ].filter(Boolean);
}

function renderTransition(transition) {
  const { from, to, at, generation, reason } = transition;
  return element(
    "li",
    { "data-state": to },
    timeElement(at),
    element("strong", {}, from === to ? to : `${from} → ${to}`),
    ` · generation ${generation} · ${reason.message} `,
    element("code", {}, reason.code),
  );
}
