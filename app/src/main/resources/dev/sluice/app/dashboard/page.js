// DOM and formatting helpers. Strings are always inserted as text, never as markup.

/** Creates an element. Children that are undefined or false are omitted. */
export function element(name, attributes = {}, ...children) {
  const node = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (key.startsWith("on")) {
      node.addEventListener(key.slice(2), value);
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

export const badge = (state, label = state) =>
  element("span", { class: "badge", "data-state": state }, label);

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

/** Formats a count with its noun, such as "2 connections". */
export const pluralize = (count, noun) => `${count} ${noun}${count === 1 ? "" : "s"}`;

/** Converts the ISO 8601 timestamps in a message to local time. */
export const localizeTimestamps = (message) =>
  message.replace(/\d{4}-\d\d-\d\dT[\d:]+(\.\d+)?Z/g, (at) => new Date(at).toLocaleTimeString());

export const timeElement = (at) =>
  element("time", { datetime: at, title: at }, new Date(at).toLocaleTimeString());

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

const STATEFUL_SELECTOR = "[tabindex], button, summary, details";

/** Identifies an element across renders. */
const elementKey = (node) => node.dataset.action ?? node.getAttribute("aria-label") ?? node.querySelector("summary")?.textContent ?? node.textContent;

/** Replaces a container's children, preserving focus, scroll positions and expanded sections. */
export function updateChildren(container, children) {
  const before = [...container.querySelectorAll(STATEFUL_SELECTOR)].map((node, index) => ({
    name: elementKey(node),
    tagName: node.tagName,
    index,
    focused: node === document.activeElement,
    scrollLeft: node.scrollLeft,
    open: node.open,
  }));
  container.replaceChildren(...children);
  const after = [...container.querySelectorAll(STATEFUL_SELECTOR)];
  for (const { name, tagName, index, focused, scrollLeft, open } of before) {
    const same = after.find((node) => node.tagName === tagName && elementKey(node) === name);
    const node = same ?? (after[index]?.tagName === tagName && tagName !== "DETAILS" ? after[index] : undefined);
    if (node) {
      node.scrollLeft = scrollLeft;
      if (tagName === "DETAILS") {
        node.open = open;
      }
    }
    if (focused) {
      (node ?? container.closest("dialog")?.querySelector("button"))?.focus({ preventScroll: true });
    }
  }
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

/** Screen readers ignore content behind a modal dialog, so the dialog has its own live regions. */
const liveRegion = (id) => document.querySelector(`dialog[open] .${id}`) ?? document.getElementById(id);

let toastTimer;

/** Shows a message for a few seconds. */
export function showToast(message) {
  const region = liveRegion("toast");
  if (region.textContent !== message) {
    region.replaceChildren(element("p", {}, message));
  }
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => document.querySelectorAll("#toast, .toast").forEach((node) => node.replaceChildren()), 8000);
}

/** Announces a message to screen readers without interrupting them. */
export const announce = (message) => liveRegion("announcer").replaceChildren(element("p", {}, message));
