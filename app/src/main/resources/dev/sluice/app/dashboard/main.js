// Chooses the page from the URL and from the kind of process that serves it: a proxy or a roller.

import { CLUSTERS_PATH, getOptional } from "./api.js";
import { openCluster, refreshCluster } from "./cluster.js";
import { refreshNow, refreshSoon, startPolling, subscribe } from "./live.js";
import { invalidateReloads, refreshOverview } from "./overview.js";
import { byId, emptyState, formatTime, updateChildren } from "./page.js";
import { showRoll } from "./roll.js";

/** Undefined until the server has responded. */
let isProxy;
/** The virtual cluster in the URL, or undefined for the overview. */
let clusterName;
/** Moves the focus once the page that the user navigated to is shown. */
let focusAfterLoad;
/** The final status of a roll, which is kept because the process exits. */
let finishedRoll;
let refreshedAt;

async function refresh() {
  const name = clusterName;
  try {
    if (isProxy === undefined) {
      isProxy = (await getOptional(CLUSTERS_PATH)) !== undefined;
      subscribe(onEvent, onConnectionChange);
    }
    if (!isProxy) {
      await showRoll(byId("roll"), byId("roll-body"), finishedRoll);
      byId("placeholder").hidden = true;
      return;
    }
    await (name ? refreshCluster() : refreshOverview());
    if (name === clusterName) {
      showPage(name ? "cluster" : "overview");
      refreshedAt = Date.now();
      focusAfterLoad?.();
      focusAfterLoad = undefined;
    }
  } catch (error) {
    if (name === clusterName) {
      showError(error);
    }
  }
}

function showPage(id) {
  for (const page of ["placeholder", "overview", "cluster", "error"]) {
    byId(page).hidden = page !== id;
  }
}

function showPlaceholder(...text) {
  updateChildren(byId("placeholder"), [emptyState(...text)]);
  showPage("placeholder");
  refreshedAt = undefined;
}

/** Keeps stale data visible, because it may be the last that an operator can get. */
function showError(error) {
  if (error.status === 404 && clusterName) {
    showPlaceholder(`Virtual cluster ${clusterName} does not exist.`, "A reload may have removed it.");
  } else if (refreshedAt) {
    updateChildren(byId("error"), [`Refresh failed: ${error.message} Showing the status as of ${formatTime(refreshedAt)}.`]);
    byId("error").hidden = false;
  } else {
    showPlaceholder("Cannot load the status.", error.message);
  }
}

function onEvent(type, data) {
  if (type === "reload" || type === "snapshot") {
    invalidateReloads();
  }
  if (type === "roll") {
    finishedRoll = data.result ? data : undefined;
  }
  if (finishedRoll) {
    refreshNow();
  } else if (!clusterName || (data.virtualCluster ?? clusterName) === clusterName) {
    refreshSoon();
  }
}

function onConnectionChange(connected) {
  if (connected) {
    finishedRoll = undefined;
  }
  byId("live").dataset.live = finishedRoll ? "finished" : connected ? "yes" : "no";
  updateChildren(byId("live"), [finishedRoll ? "roll ended" : connected ? "live" : "reconnecting"]);
}

function readLocation() {
  clusterName = location.hash.match(/^#\/clusters\/([\w-]+)$/)?.[1];
  byId("breadcrumb").hidden = !clusterName;
  byId("breadcrumb-name").textContent = clusterName ?? "";
  openCluster(clusterName);
}

addEventListener("hashchange", () => {
  const previous = clusterName;
  readLocation();
  showPlaceholder("Loading…");
  focusAfterLoad = () =>
    clusterName
      ? byId("cluster-header").focus({ preventScroll: true })
      : (document.querySelector(`[data-cluster="${previous}"] a`) ?? byId("main")).focus();
  refreshNow();
});

// Following the link would replace the page's address.
byId("skip").addEventListener("click", (event) => {
  event.preventDefault();
  byId("main").focus();
});

readLocation();
startPolling(refresh);
