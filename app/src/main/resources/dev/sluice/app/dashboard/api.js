// Talks to the management API. What goes wrong is an Error whose message can be shown to a person.

import { askForToken } from "./dialog.js";
import { say } from "./page.js";

const RECONNECT_MS = 3000;
const TOKEN = "sluice-token";

/** A call that was refused, with the status of the answer and all that it told. */
export class Refused extends Error {
  constructor(status, message, told = {}) {
    super(message);
    this.status = status;
    this.told = told;
  }
}

/** The open token prompt, shared by concurrent requests. */
let prompt;
/** After the user cancels the prompt, background requests do not open it again. */
let declined = false;

async function promptForToken(reason) {
  const token = await askForToken(reason);
  declined = token === undefined;
  if (declined) {
    say("A token is required. Reload the page to enter it.");
  }
  // fetch() would reject a header with other characters, on every later request too.
  if (token && /^[ -~]+$/.test(token)) {
    sessionStorage.setItem(TOKEN, token);
  }
  prompt = undefined;
}

/** Sends a request, prompting for the token until the server accepts it or the user cancels. */
async function send(method, path) {
  for (;;) {
    const token = sessionStorage.getItem(TOKEN);
    let response;
    try {
      response = await fetch(path, { method, headers: token ? { Authorization: `Bearer ${token}` } : {} });
    } catch {
      throw new Refused(0, "The proxy does not answer. Is it still running?");
    }
    if (response.status !== 401 || declined) {
      return response;
    }
    const { detail } = await response.json();
    if (token === sessionStorage.getItem(TOKEN)) {
      await (prompt ??= promptForToken(detail));
    }
  }
}

async function call(method, path) {
  const answer = await send(method, path);
  const text = await answer.text();
  const told = text && answer.headers.get("content-type")?.includes("json") ? JSON.parse(text) : {};
  if (!answer.ok) {
    throw new Refused(answer.status, told.detail ?? `${method} ${path} was answered ${answer.status}.`, told);
  }
  return told;
}

export const get = (path) => call("GET", path);

export function post(path) {
  declined = false;
  return call("POST", path);
}

/** Replaces EventSource, which cannot send an Authorization header. Reconnects when the stream ends. */
export function openEventStream(path) {
  const target = new EventTarget();
  const reconnect = () => {
    target.dispatchEvent(new Event("error"));
    setTimeout(connect, RECONNECT_MS);
  };
  const connect = () => readEvents(path, target).then(reconnect, reconnect);
  connect();
  return target;
}

async function readEvents(path, target) {
  const response = await send("GET", path);
  if (!response.ok) {
    return;
  }
  target.dispatchEvent(new Event("open"));
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let partial = "";
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const events = (partial + chunk.value).split("\n\n");
    partial = events.pop();
    for (const event of events) {
      const field = (prefix) =>
        event.split("\n").filter((line) => line.startsWith(prefix)).map((line) => line.slice(prefix.length)).join("\n");
      target.dispatchEvent(new MessageEvent(field("event: "), { data: field("data: ") }));
    }
  }
}

/** Like get, where "there is none" is an answer, too. */
export async function getIfAny(path) {
  try {
    return await get(path);
  } catch (refused) {
    if (refused.status === 404) {
      return undefined;
    }
    throw refused;
  }
}

export const clusterPath = (name) => `api/v1/virtual-clusters/${encodeURIComponent(name)}`;
