// SPDX-License-Identifier: Apache-2.0
// Chooses the page from the URL and from the kind of process that serves it: a proxy or a roller.

import { CLUSTERS_PATH, getOptional } from "./api.js";
import { openCluster, refreshCluster } from "./cluster.js";
import { refreshNow, startPolling } from "./live.js";
import { refreshOverview } from "./overview.js";
import { byId, emptyState, formatTime, updateChildren } from "./page.js";
import { showUnapplied } from "./reload.js";
import { showRoll } from "./roll.js";

const CURRENT_ROLL_PATH = "api/v1/rolls/current";

/** Undefined until the server has responded. */
let isProxy;
/** The virtual cluster in the URL, or undefined for the overview. */
let clusterName;
/** Moves the focus once the page that the user navigated to is shown. */
let focusAfterLoad;
/** A roller exits when its roll has ended, so losing the connection is then no error. */
let rollEnded = false;
let refreshedAt;

/** Returns whether something is changing. */
async function refresh() {
  const name = clusterName;
  try {
    if (isProxy === undefined) {
      isProxy = (await getOptional(CLUSTERS_PATH)) !== undefined;
    }
    if (!isProxy) {
      return await refreshRoll();
    }
    const [clusters] = await Promise.all([name ? refreshCluster() : refreshOverview(), showUnapplied()]);
    showConnection(true);
    if (name === clusterName) {
      showPage(name ? "cluster" : "overview");
      refreshedAt = Date.now();
      focusAfterLoad?.();
      focusAfterLoad = undefined;
    }
    return clusters.some(isChanging);
  } catch (error) {
    showConnection(error.status === 404);
    if (name === clusterName) {
      showError(error);
    }
    return false;
  }
}

const isChanging = ({ state, drain }) => state === "initializing" || state === "draining" || drain !== undefined;

/** The last status stays visible after the process exits. */
async function refreshRoll() {
  let roll;
  try {
    roll = await getOptional(CURRENT_ROLL_PATH);
  } catch {
    showConnection(false);
    return !rollEnded;
  }
  rollEnded = roll?.result !== undefined;
  showRoll(byId("roll"), byId("roll-body"), roll);
  byId("placeholder").hidden = true;
  showConnection(true);
  return true;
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

function showConnection(connected) {
  byId("live").dataset.live = rollEnded ? "finished" : connected ? "yes" : "no";
  updateChildren(byId("live"), [rollEnded ? "roll ended" : connected ? "live" : "reconnecting"]);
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
