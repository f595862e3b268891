// SPDX-License-Identifier: Apache-2.0
// Client for the management API. Error messages are suitable for display.

import { showTokenDialog } from "./dialog.js";
import { showToast } from "./page.js";

/** Refreshes do not overlap, so a request that never completed would stop them. */
const GET_TIMEOUT_MS = 30_000;
/** A frozen process accepts connections, so only its silence shows that the page is out of date. */
const RESPONSE_WAIT_MS = 3000;
const TOKEN_KEY = "sluice-token";
/** fetch() rejects a header with other characters, and the server reads at most 8 KiB of headers. */
const SENDABLE_TOKEN = /^[ -~]{1,8192}$/;
const HEADERS_TOO_LARGE = 431;
const TOKEN_REQUIRED = "A token is required. To enter it, try again or reload the page.";

/** A failed request, with the response's status and body. */
export class ApiError extends Error {
  constructor(status, message, body = {}) {
    super(message);
    this.status = status;
    this.body = body;
  }
}

/** The open token prompt, shared by concurrent requests. */
let prompt;
/** After the user cancels the prompt, background requests do not open it again. */
let declined = false;
let stallListener;

/** Sets the function that gets an ApiError while a call of get() is held up by a silent server or by the token prompt. */
export function onStall(listener) {
  stallListener = listener;
}

/** @param tokenFile where the server has written its token, unless the operator has configured one */
async function promptForToken(rejected, tokenFile) {
  const token = await showTokenDialog(rejected, tokenFile);
  declined = token === undefined;
  if (declined) {
    showToast(TOKEN_REQUIRED);
  } else if (SENDABLE_TOKEN.test(token)) {
    sessionStorage.setItem(TOKEN_KEY, token);
  }
  prompt = undefined;
}

/** Sends a request once, and returns the response with its text. */
async function exchange(method, path, token, signal, onStalled) {
  const silence = setTimeout(() => onStalled?.(new ApiError(0, "Sluice does not respond.")), RESPONSE_WAIT_MS);
  try {
    const response = await fetch(path, { method, headers: token ? { Authorization: `Bearer ${token}` } : {}, signal });
    return { response, text: await response.text() };
  } catch {
    throw new ApiError(0, "Cannot connect to Sluice. Check that it is still running.");
  } finally {
    clearTimeout(silence);
  }
}

/** Sends a request, prompting for the token until the server accepts it or the user cancels. */
async function send(method, path, createSignal, onStalled) {
  // A token that was stored before this request has only expired. The user has made no mistake.
  let entered = false;
  for (;;) {
    const token = sessionStorage.getItem(TOKEN_KEY);
    const { response, text } = await exchange(method, path, token, createSignal?.(), onStalled);
    if (response.status === HEADERS_TOO_LARGE && token) {
      sessionStorage.removeItem(TOKEN_KEY); // The token would make every later request fail too.
      continue;
    }
    const body = text && response.headers.get("content-type")?.includes("json") ? JSON.parse(text) : {};
    if (response.status !== 401) {
      return { response, body };
    }
    if (declined) {
      throw new ApiError(401, TOKEN_REQUIRED);
    }
    if (token === sessionStorage.getItem(TOKEN_KEY)) {
      onStalled?.(new ApiError(401, "A token is required."));
      await (prompt ??= promptForToken(entered, body.tokenFile));
    }
    entered = true;
  }
}

async function request(method, path, createSignal, onStalled) {
  const { response, body } = await send(method, path, createSignal, onStalled);
  if (!response.ok) {
    throw new ApiError(response.status, body.detail ?? `${method} ${path} returned HTTP ${response.status}.`, body);
  }
  return body;
}

export const get = (path) => request("GET", path, () => AbortSignal.timeout(GET_TIMEOUT_MS), stallListener);

export function post(path) {
  declined = false;
  return request("POST", path);
}

/** Like get, but returns undefined for a 404 response. */
export const getOptional = (path) => get(path).catch(ignoreNotFound);

/** Like getOptional, for a response that the server holds back. */
export const awaitResponse = (path, signal) => request("GET", path, () => signal).catch(ignoreNotFound);

function ignoreNotFound(error) {
  if (error.status !== 404) {
    throw error;
  }
}

export const CLUSTERS_PATH = "api/v1/virtual-clusters";

export const clusterPath = (name) => `${CLUSTERS_PATH}/${encodeURIComponent(name)}`;
