// The table of a virtual cluster's client connections. The proxy searches, sorts and pages them.

import { clusterPath, get, post } from "./api.js";
import { confirm } from "./dialog.js";
import { refreshNow } from "./live.js";
import { byId, clientText, element, emptyState, formatBytes, formatCount, formatDuration, muted, notice, pluralize, showToast, tag, updateChildren } from "./page.js";
import { clampOffset, renderCells, renderHead, renderPager, renderToggle, RowHold } from "./table.js";

const PAGE_SIZE = 20;
const MAX_PAGE_SIZE = 1000;
const SEARCH_DELAY_MS = 200;

/** The proxy reads every connection to build a page, so a long list is refreshed less often: every 20 seconds with 10,000 connections. */
const PAUSE_PER_CONNECTION_MS = 2;
const LONG_LIST = 2500;

const column = (name, title, render, numeric = false) => ({ name, title, sort: name, numeric, render });

const COLUMNS = [
  column("clientId", "Client ID", (connection) => [clientText(connection.clientId, "no client ID"), renderRemovedVersions(connection)]),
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

/** The path of the connections of the virtual cluster that is shown. */
let path;
let query;
/** The last response, and the query that it answers. */
let page;
let pageQuery;
let nextRefreshAt = 0;
let onScreen = false;
let searchTimer;
const hold = new RowHold(byId("clients"), ({ id }) => id, () => page && showPage());

export function openClients(name) {
  path = `${clusterPath(name)}/connections`;
  query = { search: "", removedApiVersions: false, sort: "clientId", order: "asc", offset: 0, limit: PAGE_SIZE };
  page = undefined;
  byId("clients-search").value = "";
}

export async function refreshClients() {
  const requested = query;
  if (pageQuery === requested && (!onScreen || performance.now() < nextRefreshAt)) {
    return;
  }
  const response = await get(`${path}?${new URLSearchParams(Object.entries(requested).filter(([, value]) => value))}`);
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

function changeQuery(change) {
  query = { ...query, offset: 0, ...change };
  refreshNow();
}

function showPage() {
  const { total, usingRemovedApiVersions: outdated } = page;
  const { removedApiVersions: pressed } = query;
  const { held } = hold;
  const rows = hold.rows(page.connections);
  updateChildren(byId("clients-toggles"), [
    muted(pluralize(total, "connection") + (total > LONG_LIST ? `, refreshed every ${formatDuration(Math.round((total * PAUSE_PER_CONNECTION_MS) / 1000) * 1000)}` : "")),
    (outdated > 0 || pressed) &&
      renderToggle("removed", `${formatCount(outdated)} with removed API versions`, pressed, () => changeQuery({ removedApiVersions: !pressed }), {
        "data-tone": "warning",
        title: "Connections that use API versions that Kafka 4.0 removed (KIP-896)",
      }),
  ]);
  updateChildren(byId("clients"), [
    rows.length > 0
      ? element("table", { "aria-labelledby": "clients-title" }, renderHead(COLUMNS, query, changeQuery), element("tbody", {}, ...rows.map(renderRow)))
      : total > 0
        ? emptyState("No connection matches.", "Change the search or the filter.")
        : emptyState("No clients are connected.", "Clients appear here when they connect to a gateway."),
  ]);
  updateChildren(byId("clients-pager"), renderPager({ ...page, held }, (offset) => changeQuery({ offset })));
}

const renderRow = (connection) => element("tr", { "data-key": connection.id, "data-stale": connection.stale }, ...renderCells(COLUMNS, connection));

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

async function confirmAndClose(connectionsPath, connection) {
  const { id, clientId, principal, brokerLogin, address } = connection;
  const byPrincipal = principal && new URLSearchParams({ principal });
  const count = byPrincipal ? (await get(`${connectionsPath}?${byPrincipal}&limit=1`)).matched : 0;
  const radio = (value, checked) => element("input", { type: "radio", name: "scope", value, checked });
  const all = radio("principal", false);
  const fact = (term, value) => element("div", {}, element("dt", {}, term), element("dd", {}, value));
  const confirmed = await confirm(
    `Close the connection from ${address}?`,
    "Close gracefully",
    element("dl", { class: "facts" }, fact("Client ID", clientText(clientId)), fact("Principal", clientText(principal)), brokerLogin && fact("Broker login", clientText(brokerLogin))),
    count > 1 &&
      element(
        "div",
        { class: "choices", role: "radiogroup", "aria-label": "Connections to close" },
        element("label", {}, radio("connection", true), "Only this connection"),
        element("label", {}, all, `All ${pluralize(count, "connection")} of this principal`),
      ),
    notice(undefined, "Sluice waits for in-flight requests before it closes a connection. The client can connect again."),
  );
  if (!confirmed) {
    return;
  }
  if (all.checked || (await isOpen(connectionsPath, connection))) {
    const { connections } = await post(all.checked ? `${connectionsPath}/close?${byPrincipal}` : `${connectionsPath}/${id}/close`);
    showToast(`Closing ${pluralize(connections, "connection")}.`);
  } else {
    showToast(`The connection from ${address} is already closed.`);
  }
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
