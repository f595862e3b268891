// SPDX-License-Identifier: Apache-2.0
// The overview page: totals, one page of virtual clusters, reloads and recent transitions.

import { renderActions } from "./actions.js";
import { CLUSTERS_PATH, get } from "./api.js";
import { renderActivity } from "./history.js";
import { refreshNow } from "./live.js";
import { announce, byId, element, emptyState, escapeControls, formatAge, formatCount, muted, pluralize, showToast, tag, updateChildren } from "./page.js";
import { planAndReload, refreshReloads } from "./reload.js";
import { clusterLink, countDisconnects, describeReachable, describeRemovedApiRequests, describeState, describeWithTrouble, findProblems, hasError, renderDrain, renderProblem, renderTrouble, servingTone, stateBadge, upstreamTone } from "./status.js";
import { clampOffset, renderCells, renderHead, renderPager, renderToggle, RowHold } from "./table.js";
import { combine, formatLatency, formatRate, formatThroughput, sparkline } from "./traffic.js";

const STATES = ["failed", "draining", "initializing", "serving", "stopped"];
const UPSTREAM_STATUSES = ["refused", "unreachable", "degraded", "unknown", "healthy"];
const PAGE_SIZE = 25;
const MAX_REASONS = 3;
const MAX_TROUBLES = 5;
const MAX_BLOCKERS = 2;
const MAX_ANNOUNCED_CHANGES = 3;

/** The filters besides those by state. */
const WARNING_FILTERS = {
  problems: { label: "with problems", matches: hasProblems },
  removed: {
    label: "with removed API versions",
    title: "Since the proxy started, clients have used API versions that Kafka 4.0 removed (KIP-896)",
    matches: ({ removedApiRequests }) => removedApiRequests > 0,
  },
};

const trendColumn = (name, title, format) => ({
  name,
  title,
  sort: name,
  numeric: true,
  value: (cluster) => cluster[name].at(-1) ?? -1,
  render: (cluster) => element("div", { class: "trend", "data-series": name }, element("span", {}, format(cluster[name].at(-1))), sparkline(cluster[name])),
});

const COLUMNS = [
  {
    name: "name",
    title: "Name",
    sort: "name",
    value: () => 0,
    render: renderName,
  },
  { name: "state", title: "State", sort: "state", value: urgency, render: (cluster) => [stateBadge(cluster, cluster.problems), element("small", {}, `for ${formatAge(cluster.since)}`)] },
  { name: "upstream", title: "Upstream", sort: "upstream", value: ({ upstream }) => UPSTREAM_STATUSES.indexOf(upstream?.status), render: renderUpstream },
  {
    name: "connections",
    title: "Connections",
    sort: "connections",
    numeric: true,
    value: ({ connections }) => connections,
    render: ({ connections, requestsInFlight }) => [formatCount(connections), element("small", {}, `${formatCount(requestsInFlight)} in flight`)],
  },
  trendColumn("throughput", "Throughput", formatThroughput),
  trendColumn("requests", "Requests", formatRate),
  trendColumn("latency", "p99 latency", formatLatency),
  { name: "actions", title: "Actions", render: renderActions },
];

/** Each virtual cluster's status, with its problems and traffic. */
let clusters = [];
let view = { filter: undefined, sort: "state", order: "asc", offset: 0 };
const hold = new RowHold(byId("clusters"), ({ name }) => name, showClusters);

/** Returns the virtual clusters that it shows. */
export async function refreshOverview() {
  const [status, traffic] = await Promise.all([get(CLUSTERS_PATH), get("api/v1/traffic")]);
  const series = new Map(traffic.virtualClusters.map((each) => [each.name, each]));
  announceChanges(status.virtualClusters);
  clusters = status.virtualClusters.map((cluster) => withTraffic(cluster, series.get(cluster.name)));
  const troubles = listTroubles(status);
  showTroubles(troubles);
  showProxy(status, troubles[0]);
  updateChildren(byId("totals"), renderTotals());
  showClusters();
  updateChildren(byId("activity"), [renderActivity(clusters)]);
  await refreshReloads();
  return clusters;
}

const withTraffic = (cluster, series = {}) => ({
  ...cluster,
  problems: findProblems(cluster),
  throughput: combine([series.requestBytesPerSecond ?? [], series.responseBytesPerSecond ?? []]),
  requests: series.requestsPerSecond ?? [],
  latency: series.latencyP99Ms ?? [],
  connectionCounts: series.connections ?? [],
});

function hasProblems({ problems, trouble }) {
  return problems.length > 0 || trouble !== undefined;
}

/** Orders by state, and within a state puts errors before warnings before healthy clusters. */
function urgency(cluster) {
  const severity = cluster.trouble?.severity === "error" || hasError(cluster.problems) ? 0 : hasProblems(cluster) ? 1 : 2;
  return STATES.indexOf(cluster.state) * 3 + severity;
}

/** Returns the trouble of each virtual cluster, errors first. */
function listTroubles({ virtualClusters }) {
  const troubles = virtualClusters.filter(({ trouble }) => trouble).map(({ name, trouble }) => ({ name, ...trouble }));
  return troubles.sort((a, b) => (b.severity === "error") - (a.severity === "error"));
}

function showTroubles(troubles) {
  const omitted = troubles.length - MAX_TROUBLES;
  updateChildren(byId("troubles"), [
    ...troubles.slice(0, MAX_TROUBLES).map((trouble) => renderTrouble(trouble, trouble.name)),
    omitted > 0 && muted(`and ${formatCount(omitted)} more`),
  ]);
}

function showProxy({ state, ready, reasons }, worstTrouble) {
  const serving = clusters.filter((cluster) => cluster.state === "serving").length;
  const label = state === "partial" ? `${serving} of ${clusters.length} serving` : state;
  byId("proxy").dataset.state = state;
  byId("proxy").dataset.tone = (state === "serving" ? servingTone(worstTrouble, clusters.flatMap(({ problems }) => problems)) : worstTrouble?.severity) ?? "";
  updateChildren(byId("proxy"), [describeWithTrouble(label, worstTrouble)]);
  // The table shows the details that follow the colon.
  const summary = reasons.length > MAX_REASONS ? `${reasons.length} reasons` : reasons.map((reason) => reason.split(":")[0]).join(", ");
  updateChildren(byId("readiness"), [ready ? "Ready" : `Not ready: ${summary}`]);
  // Readiness follows only the lifecycle, so "Ready" would reassure in an outage.
  byId("readiness").hidden = ready && worstTrouble !== undefined;
  document.title = `${worstTrouble?.summary ?? label} · Sluice`;
}

/** Announces state changes to screen readers. */
function announceChanges(latest) {
  const previous = new Map(clusters.map(({ name, state }) => [name, state]));
  const changed = latest.filter(({ name, state }) => previous.has(name) && previous.get(name) !== state);
  if (changed.length > MAX_ANNOUNCED_CHANGES) {
    announce(`${changed.length} virtual clusters have changed their state.`);
  } else if (changed.length > 0) {
    announce(changed.map(describeState).join(" "));
  }
}

function renderTotals() {
  const total = (name, reducer) => combine(clusters.map((cluster) => cluster[name]), reducer);
  const sum = (name) => clusters.reduce((count, cluster) => count + cluster[name], 0);
  const tile = (series, title, value, detail, values) =>
    element(
      "div",
      { class: "tile panel", "data-series": series },
      element("p", { class: "tile-title" }, title),
      element("p", { class: "tile-value" }, element("b", {}, value), " ", muted(detail)),
      sparkline(values),
    );
  const [throughput, requests, latency] = [total("throughput"), total("requests"), total("latency", Math.max)];
  const slowest = clusters.find((cluster) => latency.at(-1) > 0 && cluster.latency.at(-1) === latency.at(-1));
  return [
    tile("throughput", "Throughput", formatThroughput(throughput.at(-1)), "in and out", throughput),
    tile("requests", "Requests", formatRate(requests.at(-1)), `${formatCount(sum("requestsInFlight"))} in flight`, requests),
    tile("latency", "Highest p99 latency", formatLatency(latency.at(-1)), slowest?.name ?? "", latency),
    tile("connections", "Connections", formatCount(sum("connections")), `across ${pluralize(clusters.length, "virtual cluster")}`, total("connectionCounts")),
  ];
}

const matchesFilter = (cluster, filter) => !filter || (WARNING_FILTERS[filter]?.matches(cluster) ?? cluster.state === filter);

function changeView(change) {
  view = { ...view, offset: 0, ...change };
  hold.reset();
  return showClusters();
}

/** Returns the number of virtual clusters that match the search and the filter. */
function showClusters() {
  const search = byId("filter").value.trim().toLowerCase();
  const { value } = COLUMNS.find(({ sort }) => sort === view.sort);
  const matching = clusters
    .filter((cluster) => cluster.name.toLowerCase().includes(search) && matchesFilter(cluster, view.filter))
    .sort((a, b) => (value(a) - value(b) || a.name.localeCompare(b.name)) * (view.order === "asc" ? 1 : -1));
  view.offset = clampOffset(view.offset, PAGE_SIZE, matching.length);
  const { held } = hold;
  const rows = hold.rows(matching.slice(view.offset, view.offset + PAGE_SIZE), clusters);
  updateChildren(byId("counts"), [...STATES, ...Object.keys(WARNING_FILTERS)].map(renderFilter));
  updateChildren(byId("clusters"), [
    rows.length > 0
      ? element("table", { "aria-labelledby": "clusters-title" }, renderHead(COLUMNS, view, changeView), ...rows.map(renderCluster))
      : clusters.length > 0
        ? emptyState("No virtual cluster matches.", "Change the search or the filter.")
        : emptyState("No virtual cluster is configured.", "Add one to the configuration file, then reload."),
  ]);
  updateChildren(byId("clusters-pager"), renderPager({ ...view, limit: PAGE_SIZE, matched: matching.length, held }, (offset) => changeView({ offset })));
  return matching.length;
}

function renderFilter(filter) {
  const count = clusters.filter((cluster) => matchesFilter(cluster, filter)).length;
  const pressed = view.filter === filter;
  const warning = WARNING_FILTERS[filter];
  const label = `${count} ${warning?.label ?? filter}`;
  const attributes = warning ? { "data-tone": "warning", title: warning.title } : { "data-state": filter };
  return (count > 0 || pressed) && renderToggle(filter, label, pressed, () => changeView({ filter: pressed ? undefined : filter }), attributes);
}

function renderCluster(cluster) {
  const notices = [cluster.drain && renderDrain(cluster, MAX_BLOCKERS), ...cluster.problems.map(renderProblem)].filter(Boolean);
  return element(
    "tbody",
    { "data-key": cluster.name, "data-cluster": cluster.name, "data-stale": cluster.stale },
    element("tr", {}, ...renderCells(COLUMNS, cluster)),
    notices.length > 0 && element("tr", { class: "notices" }, element("td", { colspan: COLUMNS.length }, ...notices)),
  );
}

function renderName(cluster) {
  const addresses = cluster.bootstrapAddresses.join(", ");
  const disconnects = countDisconnects(cluster);
  return [
    clusterLink(cluster.name),
    element("small", { title: addresses }, addresses),
    cluster.trouble && tag(cluster.trouble.summary, cluster.trouble.severity, escapeControls(cluster.trouble.message)),
    disconnects > 0 && tag(pluralize(disconnects, "failed connection"), undefined, `In the last 5 minutes: ${cluster.recentDisconnects.map(({ summary }) => summary).join(", ")}`),
    cluster.removedApiRequests > 0 && tag("removed API versions", "warning", describeRemovedApiRequests(cluster)),
  ];
}

function renderUpstream({ upstream }) {
  return upstream?.brokers.length > 0
    ? [element("span", { class: "dot", "data-tone": upstreamTone(upstream) }, upstream.status), element("small", {}, describeReachable(upstream))]
    : muted("not monitored");
}

byId("filter").addEventListener("input", () => announce(`${changeView({})} found.`));

byId("reload-plan").addEventListener("click", async () => {
  const message = await planAndReload().catch((error) => error.message);
  if (message) {
    showToast(message);
  }
  refreshNow();
});
