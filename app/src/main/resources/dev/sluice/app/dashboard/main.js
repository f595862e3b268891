import { clusterPath, get, post } from "./api.js";
import { describeAction, renderCard, renderDetails } from "./cluster.js";
import { confirm, openModal, showMessage } from "./dialog.js";
import { subscribe } from "./live.js";
import { announce, element, showToast, updateChildren } from "./page.js";
import { planAndReload, showReloads } from "./reload.js";
import { showRoll } from "./roll.js";

const STATES = ["failed", "draining", "initializing", "serving", "stopped"];
const MAX_REASONS = 3;
const MAX_ANNOUNCED_CHANGES = 3;
const byId = (id) => document.getElementById(id);

let proxyStatus;
let stateFilter;
let selectedCluster;
/** The element and render key of each visible card, by cluster name. */
const renderedCards = new Map();
/** The state of each virtual cluster at the previous update. */
let previousStates = new Map();

const refresh = subscribe({
  onUpdate,
  onReload: () => proxyStatus && showReloads(byId("reloads"), byId("reload-body")),
  onConnectionChange: (connected, finished) => {
    if (!connected && !finished && byId("live").dataset.live === "yes") {
      showToast(`Connection lost. Showing the status as of ${new Date().toLocaleTimeString()}.`);
    }
    byId("live").dataset.live = finished ? "finished" : connected ? "yes" : "no";
    byId("live").textContent = finished ? "roll ended" : connected ? "live" : "reconnecting";
  },
});

function onUpdate(status, roll) {
  byId("clusters").hidden = !status;
  byId("proxy").hidden = !status;
  if (!status) {
    showRoll(byId("roll"), byId("roll-body"), roll);
    return;
  }
  proxyStatus = status;
  const proxy = byId("proxy");
  proxy.dataset.state = proxyStatus.state;
  proxy.textContent = proxyStatus.state;
  document.title = `${proxyStatus.state} · Sluice`;
  byId("readiness").textContent = proxyStatus.ready ? "ready" : `not ready: ${summarizeReasons(proxyStatus.reasons)}`;
  showCounts();
  showCards();
  announceChanges();
  if (selectedCluster) {
    showDetails(selectedCluster);
  }
}

/** Announces state changes to screen readers. */
function announceChanges() {
  const changed = proxyStatus.virtualClusters.filter(({ name, state }) => previousStates.has(name) && previousStates.get(name) !== state);
  previousStates = new Map(proxyStatus.virtualClusters.map(({ name, state }) => [name, state]));
  if (changed.length > MAX_ANNOUNCED_CHANGES) {
    announce(`${changed.length} virtual clusters have changed: ${byId("counts").innerText.replaceAll("\n", ", ")}.`);
  } else if (changed.length > 0) {
    announce(changed.map(({ name, state }) => `${name} is ${state}.`).join(" "));
  }
}

/** Omits the details, which the cards show. */
const summarizeReasons = (reasons) =>
  reasons.length > MAX_REASONS
    ? `${reasons.length} reasons`
    : reasons.map((reason) => reason.split(":")[0]).join(", ");

function showCounts() {
  const counts = new Map(STATES.map((state) => [state, 0]));
  proxyStatus.virtualClusters.forEach(({ state }) => counts.set(state, counts.get(state) + 1));
  const renderKey = JSON.stringify([...counts, stateFilter]);
  if (byId("counts").dataset.renderKey === renderKey) {
    return; // Rendering again would lose keyboard focus.
  }
  byId("counts").dataset.renderKey = renderKey;
  byId("counts").replaceChildren(
    ...[...counts]
      .filter(([state, count]) => count > 0 || state === stateFilter)
      .map(([state, count]) =>
        element(
          "button",
          {
            type: "button",
            "data-state": state,
            class: "badge",
            "aria-pressed": String(stateFilter === state),
            onclick: () => {
              stateFilter = stateFilter === state ? undefined : state;
              showCounts();
              showCards();
            },
          },
          `${count} ${state}`,
        ),
      ),
  );
}

/** Shows unhealthy clusters first. A card is rendered again only if its content changed. */
function showCards() {
  const query = byId("filter").value.trim().toLowerCase();
  const matching = proxyStatus.virtualClusters
    .filter(({ name, state }) => name.toLowerCase().includes(query) && (!stateFilter || stateFilter === state))
    .sort(
      (a, b) =>
        STATES.indexOf(a.state) - STATES.indexOf(b.state) || a.name.localeCompare(b.name),
    );
  const names = new Set(matching.map(({ name }) => name));
  for (const [name, { node }] of renderedCards) {
    if (!names.has(name)) {
      node.remove();
      renderedCards.delete(name);
    }
  }
  const nodes = matching.map(updateCard);
  let cursor = byId("cards").firstElementChild;
  for (const node of nodes) {
    if (node === cursor) {
      cursor = cursor.nextElementSibling;
    } else {
      byId("cards").insertBefore(node, cursor);
    }
  }
  byId("empty-message").hidden = matching.length > 0;
  byId("empty-message").textContent =
    proxyStatus.virtualClusters.length > 0 ? "No virtual cluster matches." : "No virtual cluster is configured.";
}

function updateCard(cluster) {
  const previous = renderedCards.get(cluster.name);
  // A card shows the time spent in its state, so the key changes every ten seconds.
  const renderKey = JSON.stringify([cluster, Math.floor(Date.now() / 10_000)]);
  if (previous?.renderKey === renderKey) {
    return previous.node;
  }
  const node = renderCard(cluster, confirmAndRun, showDetails);
  if (previous) {
    const focusedAction = previous.node.contains(document.activeElement) && document.activeElement.dataset.action;
    const hadFocus = previous.node.contains(document.activeElement);
    previous.node.replaceWith(node);
    if (hadFocus) {
      (node.querySelector(`[data-action="${focusedAction}"]`) ?? node.querySelector("h3 button")).focus();
    }
  }
  renderedCards.set(cluster.name, { node, renderKey });
  return node;
}

/** Opens or refreshes the details dialog. */
async function showDetails(name) {
  selectedCluster = name;
  const dialog = byId("details");
  let cluster;
  try {
    cluster = await get(clusterPath(name));
  } catch (error) {
    onDetailsError(name, error);
    return;
  }
  if (selectedCluster !== name) {
    return; // The selection changed while the request was in flight.
  }
  byId("details-title").textContent = name;
  updateChildren(byId("details-body"), renderDetails(cluster, confirmAndRun));
  if (!dialog.open) {
    openModal(dialog, name);
  }
}

/** Keeps the stale details visible unless the virtual cluster was removed. */
function onDetailsError(name, error) {
  if (selectedCluster !== name) {
    return;
  }
  const dialog = byId("details");
  const removed = error.status === 404;
  if (removed && dialog.open) {
    dialog.close();
  }
  if (!dialog.open) {
    selectedCluster = undefined;
  }
  showToast(removed ? `Virtual cluster ${name} no longer exists.` : dialog.open ? `Refresh failed: ${error.message}` : error.message);
}

byId("details").addEventListener("close", () => {
  selectedCluster = undefined;
});

/** Sends the action to the proxy after the user confirms it. */
async function confirmAndRun(action, cluster) {
  const confirmed = await confirm(`${action} ${cluster.name}?`, action, element("p", {}, describeAction(action)));
  if (!confirmed) {
    return;
  }
  try {
    await post(`${clusterPath(cluster.name)}/${action}`);
    showToast(`${cluster.name}: ${action} requested.`);
  } catch (error) {
    showToast(error.message);
  }
  refresh();
}

byId("reload-plan").addEventListener("click", async () => {
  try {
    const message = await planAndReload(confirm, showMessage);
    if (message) {
      showToast(message);
    }
  } catch (error) {
    showToast(error.message);
  }
  refresh();
});

byId("filter").addEventListener("input", () => {
  showCards();
  announce(`${renderedCards.size} shown.`);
});
