// SPDX-License-Identifier: Apache-2.0
// Client for the management API. Error messages are suitable for display.

import { showTokenDialog } from "./dialog.js";
import { showToast } from "./page.js";

/** Refreshes do not overlap, so a request that never completed would stop them. */
const GET_TIMEOUT_MS = 30_000;
const TOKEN_KEY = "sluice-token";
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
let submitted = false;

/** @param tokenFile where the server has written its token, unless the operator has configured one */
async function promptForToken(tokenFile) {
  const rejected = submitted || sessionStorage.getItem(TOKEN_KEY) !== null;
  const token = await showTokenDialog(rejected, tokenFile);
  declined = token === undefined;
  submitted = !declined;
  if (declined) {
    showToast(TOKEN_REQUIRED);
  }
  // fetch() would reject a header with other characters, on every later request too.
  if (token && /^[ -~]+$/.test(token)) {
    sessionStorage.setItem(TOKEN_KEY, token);
  }
  prompt = undefined;
}

/** Sends a request, prompting for the token until the server accepts it or the user cancels. */
async function send(method, path, createSignal) {
  for (;;) {
    const token = sessionStorage.getItem(TOKEN_KEY);
    let response;
    try {
      const headers = token ? { Authorization: `Bearer ${token}` } : {};
      response = await fetch(path, { method, headers, signal: createSignal?.() });
    } catch {
      throw new ApiError(0, "Cannot connect to Sluice. Check that it is still running.");
    }
    if (response.status !== 401) {
      return response;
    }
    if (declined) {
      throw new ApiError(401, TOKEN_REQUIRED);
    }
    const { tokenFile } = await response.json().catch(() => ({}));
    if (token === sessionStorage.getItem(TOKEN_KEY)) {
      await (prompt ??= promptForToken(tokenFile));
    }
  }
}

async function request(method, path, createSignal) {
  const response = await send(method, path, createSignal);
  const text = await response.text();
  const body = text && response.headers.get("content-type")?.includes("json") ? JSON.parse(text) : {};
  if (!response.ok) {
    throw new ApiError(response.status, body.detail ?? `${method} ${path} returned HTTP ${response.status}.`, body);
  }
  return body;
}

export const get = (path) => request("GET", path, () => AbortSignal.timeout(GET_TIMEOUT_MS));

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
