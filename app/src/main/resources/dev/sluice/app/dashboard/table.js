// SPDX-License-Identifier: Apache-2.0
// The parts that the tables of virtual clusters and clients share: sorting, paging and filter buttons.

import { byId, element, formatCount, muted } from "./page.js";

/**
 * Renders column headers. A column has a title, and optionally a sort key and a class.
 *
 * @param current the sort key and order in use
 * @param onSort called with the new sort key and order
 */
export function renderHead(columns, current, onSort) {
  const renderTitle = ({ title, sort, numeric }) => {
    const descending = sort === current.sort ? current.order === "asc" : numeric;
    return element("button", { type: "button", "data-sort": sort, onclick: () => onSort({ sort, order: descending ? "desc" : "asc" }) }, title);
  };
  const renderHeader = (column) =>
    element(
      "th",
      {
        scope: "col",
        class: columnClass(column),
        "aria-sort": column.sort !== undefined && column.sort === current.sort && (current.order === "asc" ? "ascending" : "descending"),
      },
      column.sort ? renderTitle(column) : element("span", { class: column.name === "actions" && "visually-hidden" }, column.title),
    );
  return element("thead", {}, element("tr", {}, ...columns.map(renderHeader)));
}

const columnClass = ({ name, numeric }) => `column-${name}${numeric ? " numeric" : ""}`;

/** Renders the cells of a row. Narrow screens show each cell's title above it. */
export const renderCells = (columns, row) =>
  columns.map((column) => element("td", { class: columnClass(column), "data-title": column.title }, ...[column.render(row)].flat()));

/** Returns the offset of the page that contains a row, or of the last page if there is no such row. */
export const clampOffset = (offset, limit, count) => Math.max(0, Math.min(offset, (Math.ceil(count / limit) - 1) * limit));

/** Renders the range of rows shown, and buttons that call onPage with a new offset. */
export function renderPager({ offset, limit, matched, held }, onPage) {
  // A disabled button would lose the focus.
  const button = (label, target, enabled) =>
    element("button", { type: "button", "data-action": label.toLowerCase(), "aria-disabled": String(!enabled), onclick: () => enabled && onPage(target) }, label);
  return [
    matched > 0 && element("span", {}, `${formatCount(offset + 1)}–${formatCount(Math.min(offset + limit, matched))} of ${formatCount(matched)}`),
    held && muted("Rows stay in place while you point at them"),
    matched > limit &&
      element("div", { class: "actions" }, button("Previous", offset - limit, offset > 0), button("Next", offset + limit, offset + limit < matched)),
  ];
}

/** Renders a button that turns a filter on and off. */
export const renderToggle = (key, label, pressed, onclick, attributes) =>
  element("button", { type: "button", "data-key": key, "aria-pressed": String(pressed), onclick, ...attributes }, label);

/** Keeps a table's rows in place while the pointer is over it, so that a click hits the row that the user aimed at. */
export class RowHold {
  #pointing = false;
  #rows = [];
  #keyOf;

  /** @param onRelease called when the pointer leaves the table or a dialog closes */
  constructor(container, keyOf, onRelease) {
    this.#keyOf = keyOf;
    const release = () => {
      this.#pointing = false;
      onRelease();
    };
    // A closing dialog leaves the pointer over the table, which fires pointerenter although the user aims at nothing.
    container.addEventListener("pointermove", () => (this.#pointing = true));
    container.addEventListener("pointerleave", release);
    byId("prompt").addEventListener("close", () => this.#pointing && release());
  }

  get held() {
    return this.#pointing && this.#rows.length > 0;
  }

  /** Lets the rows move once, because the user asked for other rows or none is left. */
  reset() {
    this.#rows = [];
  }

  /**
   * Returns the rows to show: the page or, while held, the previous rows with their latest values.
   * A held row without latest values is marked as stale.
   */
  rows(page, latest = page) {
    const byKey = new Map(latest.map((row) => [this.#keyOf(row), row]));
    this.#rows = this.held ? this.#rows.map((row) => byKey.get(this.#keyOf(row)) ?? { ...row, stale: true }) : page;
    return this.#rows;
  }
}
