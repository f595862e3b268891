// SPDX-License-Identifier: Apache-2.0
// DOM and formatting helpers. Strings are always inserted as text, never as markup.

export { updateChildren } from "./patch.js";

export const byId = (id) => document.getElementById(id);

/** Creates an element. Children that are undefined or false are omitted. */
export function element(name, attributes = {}, ...children) {
  const node = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (key.startsWith("on")) {
      node[key] = value;
    } else if (value !== undefined && value !== false) {
      node.setAttribute(key, value === true ? "" : value);
    }
  }
  node.append(...children.filter((child) => child !== undefined && child !== false));
  return node;
}

const SVG_NAMESPACE = "http://www.w3.org/2000/svg";

export function svgElement(name, attributes = {}, ...children) {
  const node = document.createElementNS(SVG_NAMESPACE, name);
  for (const [key, value] of Object.entries(attributes)) {
    node.setAttribute(key, value);
  }
  node.append(...children);
  return node;
}

/** Formats the time elapsed since an ISO 8601 timestamp. */
export function formatAge(at, now = Date.now()) {
  const durationMs = now - Date.parse(at);
  return durationMs < 1000 ? "less than 1s" : formatDuration(Math.floor(durationMs / 1000) * 1000);
}

export function formatDuration(durationMs) {
  if (durationMs < 1000) {
    return `${Math.round(durationMs)}ms`;
  }
  if (durationMs < 10_000 && durationMs % 1000 !== 0) {
    return `${(durationMs / 1000).toFixed(1)}s`;
  }
  const seconds = Math.floor(durationMs / 1000);
  const parts = [
    [Math.floor(seconds / 86400), "d"],
    [Math.floor(seconds / 3600) % 24, "h"],
    [Math.floor(seconds / 60) % 60, "m"],
    [seconds % 60, "s"],
  ].filter(([count]) => count > 0);
  return parts
    .slice(0, 2)
    .map(([count, unit]) => `${count}${unit}`)
    .join(" ");
}

export const formatCount = (count) => count.toLocaleString("en-US");

/** Formats a count with its noun, such as "2 connections". */
export const pluralize = (count, noun) => `${formatCount(count)} ${noun}${count === 1 ? "" : "s"}`;

/** Formats integers as ranges, such as "1–3, 7". */
export function formatRanges(numbers) {
  const sorted = numbers.toSorted((a, b) => a - b);
  const starts = sorted.filter((number, index) => sorted[index - 1] !== number - 1);
  const ends = sorted.filter((number, index) => sorted[index + 1] !== number + 1);
  return starts.map((start, index) => (start === ends[index] ? start : `${start}–${ends[index]}`)).join(", ");
}

/** Turns a code of the API, such as "partially_applied", into words. */
export const formatCode = (code) => code.replaceAll("_", " ");

/** Formats a number with at most three significant digits. */
export const formatNumber = (value) => String(Number(value.toPrecision(value < 1 ? 2 : 3)));

/** Formats a number with the largest of the units that fits. Each unit is 1000 times the previous one. */
export function formatScaled(value, units) {
  const exponent = Math.min(units.length - 1, Math.floor(Math.log10(Math.max(1, Number(value.toPrecision(3)))) / 3));
  return formatNumber(value / 1000 ** exponent) + units[exponent];
}

export const formatBytes = (bytes) => formatScaled(bytes, [" B", " kB", " MB", " GB", " TB"]);

/** Makes control and formatting characters visible, so that text cannot hide or reorder what is around it. */
export const escapeControls = (text) =>
  text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (character) => `\\u${character.codePointAt(0).toString(16).padStart(4, "0")}`);

/** Renders a string that a Kafka client chose. It is cut to one line, with the full text as a tooltip. */
export function clientText(text, placeholder = "–") {
  const escaped = escapeControls(text ?? "");
  return escaped ? element("bdi", { class: "client-text", title: escaped }, escaped) : muted(placeholder);
}

export const muted = (...children) => element("span", { class: "muted" }, ...children);

/** Renders a small label. The tone is "good", "warning", "error" or undefined. */
export const tag = (label, tone, title) => element("span", { class: "tag", "data-tone": tone, title }, label);

/** Renders a message in a box of the given tone. */
export const notice = (tone, ...children) => element("div", { class: "notice", "data-tone": tone }, ...children);

/** Renders what a panel shows instead of its content. */
export const emptyState = (title, ...hint) =>
  element("div", { class: "empty" }, element("strong", {}, title), hint.length > 0 && element("p", {}, ...hint));

/** Converts the ISO 8601 timestamps in a message to local time. */
export const localizeTimestamps = (message) =>
  message.replace(/\d{4}-\d\d-\d\dT[\d:]+(\.\d+)?Z/g, formatTime);

export const formatTime = (at) => new Date(at).toLocaleTimeString([], { hourCycle: "h23" });

/** Renders a time of day, with the date unless it is today. */
export function timeElement(at) {
  const date = new Date(at);
  const day = date.toDateString() === new Date().toDateString() ? "" : `${date.toLocaleDateString([], { month: "short", day: "numeric" })} `;
  return element("time", { datetime: at, title: at }, day + formatTime(at));
}

/** Renders [term, value] pairs, omitting undefined values. */
export function definitionList(pairs) {
  return element(
    "dl",
    { class: "stats" },
    ...pairs
      .filter(([, value]) => value !== undefined)
      .map(([term, value]) =>
        element("div", {}, element("dt", {}, term), element("dd", {}, String(value))),
      ),
  );
}

const MIN_WRAP_LENGTH = 20;

/**
 * Renders a table that can be scrolled with the keyboard. Empty columns are omitted.
 *
 * @param name the accessible name
 */
export function table(name, titles, rows) {
  const hasContent = titles.map((_, index) => rows.some((cells) => (cells[index] ?? "") !== ""));
  const visibleCells = (cells) => cells.filter((_, index) => hasContent[index]);
  const cell = (content = "") =>
    element("td", { class: typeof content === "string" && content.length < MIN_WRAP_LENGTH && "nowrap" }, content);
  return element(
    "div",
    { class: "table-scroll", role: "region", tabindex: "0", "aria-label": name },
    element(
      "table",
      {},
      element("thead", {}, element("tr", {}, ...visibleCells(titles).map((title) => element("th", { scope: "col" }, title)))),
      element(
        "tbody",
        {},
        ...rows.map((cells) => element("tr", {}, ...visibleCells(cells).map(cell))),
      ),
    ),
  );
}

/** Renders a table whose rows become cards on a phone, so that no column is off the screen. */
export function stackedTable(name, titles, rows) {
  const node = table(name, titles, rows);
  node.classList.add("stacked");
  const headers = node.querySelectorAll("th");
  for (const cell of node.querySelectorAll("td")) {
    cell.dataset.title = headers[cell.cellIndex].textContent;
  }
  return node;
}

/**
 * Guards a repeated request against out-of-order responses.
 *
 * @returns a function that runs a loader and resolves to its result, or to undefined if a later call
 *     completed first
 */
export function latestOnly() {
  let lastStarted = 0;
  let lastCompleted = 0;
  return async (load) => {
    const sequence = ++lastStarted;
    const result = await load();
    if (sequence < lastCompleted) {
      return undefined;
    }
    lastCompleted = sequence;
    return result;
  };
}

let toastTimer;

/** Shows a message for a few seconds. */
export function showToast(message) {
  const region = byId("toast");
  if (region.textContent !== message) {
    region.replaceChildren(element("p", {}, message));
  }
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => region.replaceChildren(), 8000);
}

/** Announces a message to screen readers without interrupting them. */
export const announce = (message) => byId("announcer").replaceChildren(element("p", {}, message));
