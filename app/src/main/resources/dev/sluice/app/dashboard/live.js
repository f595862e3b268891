// Keeps the page up to date. Server-sent events report transitions. Counters are polled, more
// often while a virtual cluster is initializing or draining.

import { getOptional, openEventStream } from "./api.js";

const IDLE_POLL_MS = 3000;
const BUSY_POLL_MS = 500;
const TRANSIENT_STATES = new Set(["initializing", "draining"]);

/**
 * Starts receiving updates and returns a function that polls immediately.
 *
 * @param onUpdate called with the proxy status, or with undefined in a roller process. A roll's
 *     final status is passed as the second argument because the process may exit before the next poll.
 * @param onReload called when a reload may have completed
 * @param onConnectionChange called with whether the stream is connected and whether the roll has ended
 */
export function subscribe({ onUpdate, onReload, onConnectionChange }) {
  let timer;
  let polling = false;
  let pollAgain = false;
  let rollerOnly = false;

  const poll = async () => {
    clearTimeout(timer);
    if (polling) {
      pollAgain = true; // The response in flight may predate the latest event.
      return;
    }
    polling = true;
    pollAgain = false;
    const status = rollerOnly ? undefined : await getOptional("api/v1/virtual-clusters").catch(() => null);
    polling = false;
    rollerOnly = status === undefined;
    const busy = status?.virtualClusters.some((cluster) => TRANSIENT_STATES.has(cluster.state) || cluster.drain);
    if (!document.hidden) {
      timer = setTimeout(poll, pollAgain ? 0 : busy ? BUSY_POLL_MS : IDLE_POLL_MS);
    }
    if (status === null) {
      onConnectionChange(false, finished);
      return;
    }
    onUpdate(status);
    maybeOpenStream();
  };

  let finished = false;
  let events;
  const maybeOpenStream = () => {
    if (events) {
      return;
    }
    events = openEventStream("api/v1/events");
    events.addEventListener("open", () => {
      finished = false;
      onConnectionChange(true);
    });
    events.addEventListener("error", () => onConnectionChange(false, finished));
    events.addEventListener("snapshot", (event) => {
      const data = JSON.parse(event.data);
      onUpdate(data.virtualClusters ? data : undefined);
      onReload();
    });
    events.addEventListener("reload", onReload);
    events.addEventListener("roll", (event) => {
      const data = JSON.parse(event.data);
      finished = Boolean(data.result);
      if (finished) {
        onUpdate(undefined, data);
      } else {
        poll();
      }
    });
    for (const kind of ["transition", "update", "drain", "drained", "reload"]) {
      events.addEventListener(kind, poll);
    }
  };
  document.addEventListener("visibilitychange", poll);
  poll();
  return poll;
}
