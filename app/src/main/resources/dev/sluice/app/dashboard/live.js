// Decides when the page is refreshed: every five seconds, and sooner after a server-sent event.
// Refreshes never overlap, and a hidden tab sends no requests.

import { openEventStream } from "./api.js";

const POLL_INTERVAL_MS = 5000;
const MIN_PAUSE_MS = 500;
/** After an event, the pause is this many times the duration of a refresh, so that a busy proxy is asked less often. */
const PAUSE_FACTOR = 10;
const EVENT_TYPES = ["snapshot", "transition", "update", "drain", "drained", "reload", "roll"];

let load;
let timer;
let running = false;
let finishedAt = 0;
let shortPauseMs = MIN_PAUSE_MS;
/** The pause between the last refresh and the next one. */
let pauseMs = 0;

/** Starts calling an asynchronous function that refreshes the page. */
export function startPolling(loader) {
  load = loader;
  document.addEventListener("visibilitychange", refreshNow);
  refreshNow();
}

/** Refreshes in response to the user. */
export const refreshNow = () => schedule(0);

/** Refreshes in response to a change in the server. */
export const refreshSoon = () => schedule(shortPauseMs);

function schedule(maxPauseMs) {
  pauseMs = Math.min(pauseMs, maxPauseMs);
  clearTimeout(timer);
  if (!running && !document.hidden) {
    timer = setTimeout(run, finishedAt + pauseMs - performance.now());
  }
}

async function run() {
  const startedAt = performance.now();
  running = true;
  pauseMs = POLL_INTERVAL_MS;
  try {
    await load();
  } finally {
    running = false;
    finishedAt = performance.now();
    shortPauseMs = Math.max(MIN_PAUSE_MS, (finishedAt - startedAt) * PAUSE_FACTOR);
    schedule(POLL_INTERVAL_MS);
  }
}

/**
 * Opens the event stream.
 *
 * @param onEvent called with the type and data of each event
 * @param onConnectionChange called with whether the stream is connected
 */
export function subscribe(onEvent, onConnectionChange) {
  const events = openEventStream("api/v1/events");
  events.addEventListener("open", () => onConnectionChange(true));
  events.addEventListener("error", () => onConnectionChange(false));
  for (const type of EVENT_TYPES) {
    events.addEventListener(type, ({ data }) => onEvent(type, JSON.parse(data)));
  }
}
