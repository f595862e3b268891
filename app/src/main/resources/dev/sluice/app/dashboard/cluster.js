// SPDX-License-Identifier: Apache-2.0
// The page of one virtual cluster.

import { renderActions } from "./actions.js";
import { clusterPath, get } from "./api.js";
import { showCharts } from "./charts.js";
import { openClients, refreshClients } from "./clients.js";
import { renderDiagram } from "./diagram.js";
import { findMarkers, renderHistory } from "./history.js";
import { announce, byId, element, emptyState, formatAge, muted, notice, updateChildren } from "./page.js";
import { renderPath } from "./path.js";
import { describeRemovedApiRequests, describeState, describeWithTrouble, findProblems, renderDisconnects, renderDrain, renderProblem, renderTrouble, stateBadge } from "./status.js";

/** The name of the virtual cluster that is shown, and what was last seen of it. */
let shown;

/** Selects the virtual cluster to show, or none if the name is undefined. */
export function openCluster(name) {
  shown = name && { name };
  if (name) {
    openClients(name);
  }
}

/** Returns the virtual clusters that it shows. */
export async function refreshCluster() {
  const page = shown;
  const path = clusterPath(page.name);
  const [cluster, traffic] = await Promise.all([get(path), get(`${path}/traffic`), refreshClients()]);
  const configVersion = `${cluster.since} ${cluster.generation} ${cluster.configHash}`;
  const config = page.configVersion !== configVersion && (await loadConfig(path));
  if (page !== shown) {
    return [];
  }
  document.title = `${cluster.name} · ${cluster.trouble?.summary ?? cluster.state} · Sluice`;
  updateChildren(byId("cluster-header"), renderHeader(cluster));
  updateChildren(byId("path"), renderPath(cluster));
  showCharts(traffic, findMarkers(cluster));
  updateChildren(byId("history"), renderHistory(cluster));
  updateChildren(byId("states"), [renderDiagram(cluster.state)]);
  if (config) {
    updateChildren(byId("config"), [config.error ? emptyState("Cannot load the configuration.", config.error.message) : renderYaml(config.yaml)]);
    page.configVersion = config.error ? undefined : configVersion;
  }
  if (page.state && page.state !== cluster.state) {
    announce(describeState(cluster));
  }
  page.state = cluster.state;
  return [cluster];
}

const loadConfig = (path) => get(`${path}/config`).catch((error) => ({ error }));

function renderHeader(cluster) {
  const { name, state, since, reason, trouble, recentDisconnects = [] } = cluster;
  const problems = findProblems(cluster);
  return [
    trouble && renderTrouble(trouble),
    element(
      "div",
      { class: "page-title" },
      element("h2", {}, name),
      stateBadge(cluster, problems, describeWithTrouble(state, trouble)),
      element("p", { class: "muted" }, `for ${formatAge(since)}${state === "failed" ? "" : ` · ${reason.message}`}`),
      renderActions(cluster),
    ),
    cluster.drain && renderDrain(cluster),
    ...problems.map(renderProblem),
    ...recentDisconnects.map(renderDisconnects),
    cluster.removedApiRequests > 0 && notice(undefined, `${describeRemovedApiRequests(cluster)} The table below flags the clients that are connected. Check the log for earlier ones.`),
  ];
}

/** Dims the keys, so that the values stand out. */
function renderYaml(yaml) {
  const parts = yaml.split(/^([ -]*[\w.]+:)(?= |$)/m);
  return element("pre", {}, ...parts.map((part, index) => (index % 2 === 1 ? muted(part) : part)));
}
