// SPDX-License-Identifier: Apache-2.0
// The table of a virtual cluster's client connections. The proxy searches, sorts, counts and pages them.

import { clusterPath, get, post } from "./api.js";
import { confirm } from "./dialog.js";
import { refreshNow } from "./live.js";
import { byId, clientText, element, emptyState, formatAge, formatBytes, formatCount, formatDuration, muted, notice, pluralize, showToast, tag, updateChildren } from "./page.js";
import { clampOffset, renderCells, renderHead, renderPager, renderToggle, RowHold } from "./table.js";

const PAGE_SIZE = 20;
const MAX_PAGE_SIZE = 1000;
const SEARCH_DELAY_MS = 200;

/** The proxy reads every connection to build a page, so a long list is refreshed less often: every 20 seconds with 10,000 connections. */
const PAUSE_PER_CONNECTION_MS = 2;
const LONG_LIST = 2500;

const column = (name, title, render, numeric = false) => ({ name, title, sort: name, numeric, render });

const COLUMNS = [
  column("clientId", "Client ID", (connection) => [clientText(connection.clientId, "no client ID"), renderLastError(connection), renderRemovedVersions(connection)]),
  column("principal", "Principal", ({ principal, brokerLogin }) => [clientText(principal), brokerLogin && muted(clientText(`as ${brokerLogin}`))]),
  column("address", "Address", ({ address, gateway }) => element("code", { title: `${address} through gateway ${gateway}` }, address)),
  column("software", "Software", ({ softwareName, softwareVersion }) => clientText([softwareName, softwareVersion].filter(Boolean).join(" "))),
  column("nodeId", "Broker", ({ nodeId }) => (nodeId === undefined ? muted("bootstrap") : String(nodeId))),
  column("age", "Age", ({ ageMs }) => formatDuration(Math.max(1000, ageMs - (ageMs % 1000))), true),
  column("requestsInFlight", "In flight", ({ requestsInFlight }) => formatCount(requestsInFlight), true),
  column("requestBytes", "Bytes in", ({ requestBytes }) => formatBytes(requestBytes), true),
  column("responseBytes", "Bytes out", ({ responseBytes }) => formatBytes(responseBytes), true),
  { name: "actions", title: "Actions", render: renderCloseButton },
];

/** What connections can be counted by. Each key is also a filter of the API. */
const COUNT_TITLES = { address: "Address", clientId: "Client ID", principal: "Principal" };

const countColumns = (by) => [
  { name: "value", title: COUNT_TITLES[by], render: ({ value }) => clientText(value, "none") },
  { name: "count", title: "Connections", numeric: true, render: ({ connections }) => formatCount(connections) },
  { name: "actions", title: "Actions", render: ({ value }) => value !== "" && renderCloseAllButton("Close all", { ...filters(pageQuery), [by]: value }) },
];

/** The path of the connections of the virtual cluster that is shown. */
let path;
let query;
/** The last response, and the query that it answers. */
let page;
let pageQuery;
let nextRefreshAt = 0;
let onScreen = false;
let searchTimer;
const hold = new RowHold(byId("clients"), ({ id, value }) => id ?? value, () => page && showPage());

export function openClients(name) {
  path = `${clusterPath(name)}/connections`;
  query = { search: "", removedApiVersions: false, by: undefined, sort: "clientId", order: "asc", offset: 0, limit: PAGE_SIZE };
  page = undefined;
  byId("clients-search").value = "";
}

export async function refreshClients() {
  const requested = query;
  if (pageQuery === requested && (!onScreen || performance.now() < nextRefreshAt)) {
    return;
  }
  const { by, limit } = requested;
  const response = await get(by ? `${path}/counts?${toParams({ ...filters(requested), by, limit })}` : `${path}?${toParams(requested)}`);
  if (requested !== query) {
    return;
  }
  const offset = clampOffset(query.offset, PAGE_SIZE, response.matched);
  if (offset !== query.offset && !hold.held) {
    changeQuery({ offset });
    return;
  }
  if (pageQuery !== requested || response.total === 0) {
    hold.reset();
  }
  page = response;
  pageQuery = requested;
  nextRefreshAt = response.total > LONG_LIST ? performance.now() + response.total * PAUSE_PER_CONNECTION_MS : 0;
  showPage();
}

const toParams = (values) => new URLSearchParams(Object.entries(values).filter(([, value]) => value));

/** Returns the parts of a query that select connections. */
const filters = ({ search, removedApiVersions }) => ({ search, removedApiVersions });

function changeQuery(change) {
  query = { ...query, offset: 0, ...change };
  refreshNow();
}

function showPage() {
  const { total, matched, by } = page;
  const { held } = hold;
  const rows = hold.rows(by ? page.counts : page.connections);
  const columns = by ? countColumns(by) : COLUMNS;
  const renderRow = (row) => element("tr", { "data-key": row.id ?? row.value, "data-stale": row.stale }, ...renderCells(columns, row));
  updateChildren(byId("clients-toggles"), renderToggles());
  updateChildren(byId("clients"), [
    rows.length > 0
      ? element("table", { "aria-labelledby": "clients-title" }, renderHead(columns, query, changeQuery), element("tbody", {}, ...rows.map(renderRow)))
      : total > 0
        ? emptyState("No connection matches.", "Change the search or the filter.")
        : emptyState("No clients are connected.", "Clients appear here when they connect to a gateway."),
  ]);
  const selected = filters(pageQuery);
  updateChildren(byId("clients-pager"), [
    ...(by ? [page.values > rows.length && muted(`The largest ${rows.length} of ${formatCount(page.values)} counts`)] : renderPager({ ...page, held }, (offset) => changeQuery({ offset }))),
    matched > 0 && toParams(selected).size > 0 && renderCloseAllButton(`Close all ${formatCount(matched)} that match`, selected),
  ]);
}

function renderToggles() {
  const { total, usingRemovedApiVersions: outdated = 0 } = page;
  const { removedApiVersions: pressed, by } = query;
  return [
    muted(pluralize(total, "connection") + (total > LONG_LIST ? `, refreshed every ${formatDuration(Math.round((total * PAUSE_PER_CONNECTION_MS) / 1000) * 1000)}` : "")),
    (outdated > 0 || pressed) &&
      renderToggle("removed", `${page.by ? "Only those" : formatCount(outdated)} with removed API versions`, pressed, () => changeQuery({ removedApiVersions: !pressed }), {
        "data-tone": "warning",
        title: "Connections that use API versions that Kafka 4.0 removed (KIP-896)",
      }),
    muted("Count by"),
    ...Object.entries(COUNT_TITLES).map(([key, title]) =>
      renderToggle(key, title, by === key, () => changeQuery({ by: by === key ? undefined : key }), { class: "count-by" }),
    ),
  ];
}

/** A connection keeps its last error, so the age tells a past error from a current one. */
function renderLastError({ lastError }) {
  return lastError !== undefined && tag(`${lastError.api}: ${lastError.error}, ${formatAge(lastError.at)} ago`, "warning", `The last error from Kafka, at ${lastError.at}`);
}

function renderRemovedVersions({ removedApiVersions = [] }) {
  const used = removedApiVersions.map(({ api, version }) => `${api} v${version}`).join(", ");
  const required = removedApiVersions.map(({ api, minVersion }) => `${api} v${minVersion}`).join(", ");
  return used !== "" && tag(`Removed in Kafka 4.0: ${used}`, "warning", `Kafka 4.0 requires at least ${required}. Upgrade this client before the brokers.`);
}

function renderCloseButton(connection) {
  const onclick = () => confirmAndClose(path, connection).catch((error) => showToast(error.message));
  return connection.closing
    ? muted("closing")
    : element("button", { type: "button", "data-action": "close", "aria-label": `Close the connection from ${connection.address}`, onclick }, "Close");
}

function renderCloseAllButton(label, selection) {
  const onclick = () => confirmAndCloseAll(path, toParams(selection)).catch((error) => showToast(error.message));
  return element("button", { type: "button", "data-action": "close-all", onclick }, label);
}

const fact = (term, value) => element("div", {}, element("dt", {}, term), element("dd", {}, value));

const confirmClose = (title, ...facts) =>
  confirm(
    title,
    "Close gracefully",
    element("dl", { class: "facts" }, ...facts),
    notice(undefined, "Sluice waits for in-flight requests before it closes a connection. The client can connect again."),
  );

async function confirmAndClose(connectionsPath, connection) {
  const { id, clientId, principal, brokerLogin, address } = connection;
  const facts = [fact("Client ID", clientText(clientId)), fact("Principal", clientText(principal)), brokerLogin && fact("Broker login", clientText(brokerLogin))];
  if (!(await confirmClose(`Close the connection from ${address}?`, ...facts))) {
    return;
  }
  if (await isOpen(connectionsPath, connection)) {
    await close(`${connectionsPath}/${id}/close`);
  } else {
    showClosed(`The connection from ${address} is already closed.`);
  }
}

async function confirmAndCloseAll(connectionsPath, selection) {
  const { matched, total } = await get(`${connectionsPath}?${selection}&limit=1`);
  const titles = { ...COUNT_TITLES, search: "Search", removedApiVersions: "Removed API versions" };
  const facts = [...selection].map(([key, value]) => fact(titles[key], clientText(value)));
  if (await confirmClose(`Close ${formatCount(matched)} of ${pluralize(total, "connection")}?`, ...facts)) {
    await close(`${connectionsPath}/close?${selection}`);
  }
}

async function close(closePath) {
  const { connections } = await post(closePath);
  showClosed(`Closing ${pluralize(connections, "connection")}.`);
}

function showClosed(message) {
  showToast(message);
  nextRefreshAt = 0;
  refreshNow();
}

/** The ID alone does not identify a connection, because a restarted proxy assigns the same IDs again. */
async function isOpen(connectionsPath, { id, address }) {
  const { connections } = await get(`${connectionsPath}?${new URLSearchParams({ search: address, limit: MAX_PAGE_SIZE })}`);
  return connections.some((each) => each.id === id && each.address === address);
}

byId("clients-search").addEventListener("input", ({ target }) => {
  clearTimeout(searchTimer);
  searchTimer = setTimeout(() => changeQuery({ search: target.value.trim() }), SEARCH_DELAY_MS);
});

// Listing connections is the most expensive request, so it is sent only while the table can be seen.
new IntersectionObserver((entries) => {
  onScreen = entries.at(-1).isIntersecting;
  if (onScreen) {
    refreshNow();
  }
}).observe(byId("clients-panel"));
