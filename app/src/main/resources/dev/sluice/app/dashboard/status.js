// SPDX-License-Identifier: Apache-2.0
// Describes the health of a virtual cluster and what needs an operator's attention.

import { element, escapeControls, formatCount, formatDuration, formatRanges, formatTime, notice, pluralize, timeElement } from "./page.js";

/** The same period as in `sluice status`. */
const EXPIRY_WARNING_MS = 14 * 86_400_000;

const UPSTREAM_TONES = { healthy: "good", degraded: "warning", unreachable: "error", refused: "error" };

const DRAIN_PURPOSE_LABELS = {
  manual: "Draining on request",
  reload: "Draining for a reload",
  removal: "Draining for removal",
  shutdown: "Draining for shutdown",
};

/** Describes what a drain, reload or restart did to the connections, and then to their requests. */
export function describeConnections({ kept = 0, closed = 0, forceClosed = 0, lostRequests = 0 }) {
  const counts = `${formatCount(kept)} kept, ${formatCount(closed)} closed, ${formatCount(forceClosed)} force-closed`;
  const connections = `${pluralize(kept + closed + forceClosed, "connection")}: ${counts}.`;
  return lostRequests > 0 ? `${connections} ${pluralize(lostRequests, "request")} may have been lost.` : connections;
}

export const describeState = ({ name, state }) => (state === "failed" ? `${name} has failed.` : `${name} is ${state}.`);

export const describeRemovedApiRequests = ({ removedApiRequests }) =>
  `Since the proxy started, clients have sent ${pluralize(removedApiRequests, "request")} in API versions that Kafka 4.0 removed (KIP-896).`;

export const clusterLink = (name) => element("a", { href: `#/clusters/${name}` }, name);

export const upstreamTone = (upstream) => UPSTREAM_TONES[upstream?.status];

export const describeReachable = ({ brokers }) => `${brokers.filter(({ reachable }) => reachable).length} of ${brokers.length} reachable`;

/** Returns when a certificate expires, and a tone if that is soon or has happened. */
export function certificateExpiry({ notAfter }) {
  const remainingMs = Date.parse(notAfter) - Date.now();
  const days = Math.floor(Math.abs(remainingMs) / 86_400_000);
  const period = days > 0 ? pluralize(days, "day") : formatDuration(Math.abs(remainingMs));
  return remainingMs < 0
    ? { tone: "error", text: `expired ${period} ago` }
    : { tone: remainingMs < EXPIRY_WARNING_MS ? "warning" : undefined, text: `expires in ${period}` };
}

/** Returns the problems of a virtual cluster, each with a tone and a message. */
export function findProblems(cluster) {
  const { state, upstream, gateways, unmappedNodeIds = [] } = cluster;
  const problems = [];
  const add = (tone, message) => problems.push({ tone, message });
  if (state === "failed") {
    const next = cluster.retry?.at ? `Next retry at ${formatTime(cluster.retry.at)}.` : "No automatic retry is scheduled. Fix the cause, then start it.";
    add("error", `${cluster.lastFailure?.message ?? cluster.reason.message} Attempt ${cluster.attempts}. ${next}`);
  }
  if (state === "stopped" && cluster.reason.code === "prepare_failed") {
    add("error", `${cluster.reason.message} It stays drained. Fix the cause, then start it.`);
  }
  if (upstream?.status === "refused") {
    add("error", cluster.reason.message);
  }
  if (cluster.limitProblem) {
    add("error", cluster.limitProblem);
  }
  const unreachable = upstream?.brokers.filter(({ reachable }) => reachable === false) ?? [];
  if (unreachable.length > 0) {
    const [{ nodeId, address, connectTo, lastError, remedy }] = unreachable;
    const name = nodeId === undefined ? "Bootstrap server" : `Broker ${nodeId} at`;
    const others = unreachable.length > 1 ? ` (and ${unreachable.length - 1} more)` : "";
    add(upstreamTone(upstream), `${name} ${address}${connectTo ? ` via ${connectTo}` : ""} is unreachable${others}: ${lastError}${remedy ? `. ${remedy}` : ""}`);
  }
  if (upstream?.discoveryError) {
    add("warning", `Cannot discover the brokers: ${upstream.discoveryError}`);
  }
  for (const problem of cluster.loginProblems ?? []) {
    add("warning", escapeControls(`${cluster.name} ${problem}`));
  }
  if (unmappedNodeIds.length > 0) {
    add("warning", `These brokers have no port, so clients cannot use the partitions they lead: ${formatRanges(unmappedNodeIds)}. Increase nodePortCount or, if the gateway already has nodeIdRanges, add the IDs at their end.`);
  }
  for (const { name, tls } of gateways) {
    const expiry = tls?.certificate && certificateExpiry(tls.certificate);
    if (expiry?.tone) {
      add(expiry.tone, `The server certificate of gateway ${name} ${expiry.text}. Renew it.`);
    }
  }
  return problems;
}

export const hasError = (problems) => problems.some(({ tone }) => tone === "error");

/** Returns the tone that replaces the green of "serving" while clients fail or cannot get in, or undefined. */
export const servingTone = (trouble, problems) => trouble?.severity ?? (hasError(problems) ? "warning" : undefined);

export const stateBadge = ({ state, trouble }, problems, label = state) =>
  element("span", { class: "badge", "data-state": state, "data-tone": state === "serving" && servingTone(trouble, problems) }, label);

/** Returns a badge's text. A virtual cluster stays "serving" in an outage, so that word must not stand alone. */
export const describeWithTrouble = (label, trouble) => (trouble ? `${label} · ${trouble.summary}` : label);

/** Renders the sentence that says what the clients of a virtual cluster suffer. It can contain a client ID. */
export const renderTrouble = ({ severity, message }, name) =>
  element("p", { class: "trouble notice", "data-key": name, "data-tone": severity }, name && clusterLink(name), name && ": ", escapeControls(message));

export const renderProblem = ({ tone, message }) => notice(tone, message);

/** Returns the number of connections that were recently refused or ended abnormally. */
export const countDisconnects = ({ recentDisconnects = [] }) => recentDisconnects.reduce((sum, { count }) => sum + count, 0);

/** Renders the recent disconnects of one cause. They are information, because a port scanner causes some too. */
export function renderDisconnects({ cause, summary, remedy, count, lastAt, addresses, addressesIncomplete }) {
  const renderAddress = ({ address, count: own, clientId, detail, earlierDetail }) =>
    element("li", {}, escapeControls(`${formatCount(own)} from ${address}${clientId && `, the latest with client ID ${clientId}`}${detail && `: ${detail}`}${earlierDetail && ` (earlier: ${earlierDetail})`}`));
  return element(
    "div",
    { class: "disconnects notice", "data-key": cause },
    element("p", {}, element("strong", { title: cause }, summary), `: ${pluralize(count, "connection")} in the last 5 minutes, most recently at `, timeElement(lastAt), `. ${remedy}`),
    element("ul", {}, ...addresses.map(renderAddress)),
    addressesIncomplete && element("p", {}, "Too many addresses were affected to count them all, so this list is incomplete."),
  );
}

/** Renders the progress of draining the virtual cluster or its previous generation. */
export function renderDrain(cluster, maxBlockers = Infinity) {
  const { purpose, deadline, kept = 0, closed = 0, forceClosed = 0, remainingConnections = cluster.connections, blockedBy = [] } =
    cluster.drain;
  const seconds = Math.max(0, Math.round((Date.parse(deadline) - Date.now()) / 1000));
  const label = purpose ? DRAIN_PURPOSE_LABELS[purpose] : "Moving clients to the new configuration";
  const total = kept + closed + forceClosed + remainingConnections;
  const blockers = blockedBy.slice(0, maxBlockers).map(({ message }) => element("li", {}, `Blocked by ${escapeControls(message)}`));
  return element(
    "div",
    { class: "drain notice", "data-tone": "warning" },
    element("p", {}, `${label}: ${formatCount(remainingConnections)} of ${pluralize(total, "connection")} remaining, timeout in ${seconds}s.`),
    total > 0 && element("progress", { max: total, value: Math.max(0, total - remainingConnections), "aria-label": "drained connections" }),
    blockers.length > 0 && element("ul", {}, ...blockers, blockedBy.length > maxBlockers && element("li", {}, `and ${blockedBy.length - maxBlockers} more`)),
  );
}
