// SPDX-License-Identifier: Apache-2.0
// Decides when the page is refreshed: every five seconds, and every second while something is changing.
// Refreshes never overlap, and a hidden tab is loaded only once.

const POLL_INTERVAL_MS = 5000;
const CHANGE_POLL_INTERVAL_MS = 1000;

let load;
let timer;
let running = false;
let requested = false;

/** Starts calling an asynchronous function that refreshes the page and returns whether something is changing. */
export function startPolling(loader) {
  load = loader;
  document.addEventListener("visibilitychange", refreshNow);
  run();
}

/** Refreshes in response to the user. */
export function refreshNow() {
  requested = true;
  schedule(0);
}

function schedule(pauseMs) {
  clearTimeout(timer);
  if (!running && !document.hidden) {
    timer = setTimeout(run, pauseMs);
  }
}

async function run() {
  let changing = false;
  running = true;
  requested = false;
  try {
    changing = await load();
  } finally {
    running = false;
    schedule(requested ? 0 : changing ? CHANGE_POLL_INTERVAL_MS : POLL_INTERVAL_MS);
  }
}
