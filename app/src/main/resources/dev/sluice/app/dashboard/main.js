// SPDX-License-Identifier: Apache-2.0
// Chooses the page from the URL and from the kind of process that serves it: a proxy or a roller.

import { awaitResponse, CLUSTERS_PATH, getOptional, onStall } from "./api.js";
import { openCluster, refreshCluster } from "./cluster.js";
import { refreshNow, startPolling } from "./live.js";
import { refreshOverview } from "./overview.js";
import { byId, emptyState, formatTime, updateChildren } from "./page.js";
import { isReloading, showUnapplied } from "./reload.js";
import { showRoll } from "./roll.js";

const CURRENT_ROLL_PATH = "api/v1/rolls/current";
/** How often a hidden tab looks for the next run of the roller. */
const NEXT_RUN_INTERVAL_MS = 2000;

/** Undefined until the server has responded. */
let isProxy;
/** The virtual cluster in the URL, or undefined for the overview. */
let clusterName;
/** Moves the focus once the page that the user navigated to is shown. */
let focusAfterLoad;
/** A roller exits when its roll has ended, so losing the connection is then no error. */
let rollEnded = false;
let lastRoll;
let refreshedAt;
/** Stops a hidden tab from following the roller. */
let following;

/** Returns whether something is changing. */
async function refresh() {
  try {
    return await refreshPage();
  } finally {
    onVisibilityChange();
  }
}

async function refreshPage() {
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
    return clusters.some(isChanging) || (!name && isReloading());
  } catch (error) {
    if (name === clusterName) {
      showError(error);
    }
    return false;
  }
}

const isChanging = ({ state, drain }) => state === "initializing" || state === "draining" || drain !== undefined;

async function refreshRoll() {
  try {
    confirmRoll(await getOptional(CURRENT_ROLL_PATH));
  } catch (error) {
    showUnconfirmed(error);
  }
  return !rollEnded;
}

function confirmRoll(roll) {
  lastRoll = roll;
  rollEnded = roll?.result !== undefined;
  refreshedAt = Date.now();
  showRoll(byId("roll"), byId("roll-body"), roll);
  byId("placeholder").hidden = true;
  byId("error").hidden = true;
  showConnection(true);
}

/** A hidden tab does not poll, so its title must not name a state that may have changed. */
function onVisibilityChange() {
  if (!document.hidden) {
    following?.abort();
    following = undefined;
  } else if (isProxy) {
    document.title = "Sluice";
  } else if (isProxy === false && !following) {
    following = new AbortController();
    followRolls(following.signal);
  }
}

/**
 * Shows the result of every run that ends while the tab is hidden. The roller's port closes soon
 * after a run, and browsers delay the timers of a hidden tab by up to a minute, so a request that
 * the roller holds back waits for the result. Between runs, there is nothing to wait on but a timer.
 */
async function followRolls(signal) {
  let running = !rollEnded;
  while (!signal.aborted) {
    if (running) {
      document.title = "roll · Sluice";
    } else {
      await new Promise((resolve) => setTimeout(resolve, NEXT_RUN_INTERVAL_MS));
    }
    try {
      confirmRoll(await awaitResponse(`${CURRENT_ROLL_PATH}?wait=${running}`, signal));
      running = !rollEnded;
    } catch (error) {
      running = false;
      if (!signal.aborted) {
        showUnconfirmed(error);
      }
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

function showError(error) {
  if (error.status === 404 && clusterName) {
    showConnection(true);
    showPlaceholder(`Virtual cluster ${clusterName} does not exist.`, "A reload may have removed it.");
    document.title = `${clusterName} · Sluice`;
  } else {
    showUnconfirmed(error);
  }
}

/** Keeps the last status visible but gray, because it may be the last that an operator can get. */
function showUnconfirmed({ status, message }) {
  const needsToken = status === 401;
  if (rollEnded) {
    showRoll(byId("roll"), byId("roll-body"), { ...lastRoll, rollerGone: !needsToken });
    return;
  }
  showConnection(false, needsToken ? "token required" : "reconnecting");
  if (refreshedAt) {
    updateChildren(byId("error"), [`${message} Showing the status as of ${formatTime(refreshedAt)}.`]);
    byId("error").hidden = false;
  } else {
    showPlaceholder("Cannot load the status.", message);
  }
  if (lastRoll && !needsToken) {
    showRoll(byId("roll"), byId("roll-body"), { ...lastRoll, unconfirmed: true });
  }
  document.title = `${needsToken ? "token required" : "no connection"} · Sluice`;
}

function showConnection(connected, label = "live") {
  document.body.toggleAttribute("data-unconfirmed", !connected);
  byId("live").dataset.live = rollEnded ? "finished" : connected ? "yes" : "no";
  updateChildren(byId("live"), [rollEnded ? "roll ended" : label]);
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

document.addEventListener("visibilitychange", onVisibilityChange);

onStall(showUnconfirmed);
readLocation();
startPolling(refresh);
