// SPDX-License-Identifier: Apache-2.0
// Formats traffic series and draws them as sparklines, which are plain SVG because a page has many.

import { formatBytes, formatNumber, formatScaled, svgElement } from "./page.js";

const NO_DATA = "–";
const WIDTH = 100;
const HEIGHT = 24;

const orNoData = (format) => (value) => (value === null || value === undefined ? NO_DATA : format(value));

export const formatThroughput = orNoData((bytes) => `${formatBytes(bytes)}/s`);
export const formatQuantity = orNoData((count) => formatScaled(count, ["", "k", "M"]));
export const formatRate = orNoData((rate) => `${formatQuantity(rate)}/s`);
export const formatLatency = orNoData((ms) => (ms < 1000 ? `${formatNumber(ms)} ms` : `${formatNumber(ms / 1000)} s`));

/** Combines aligned series point by point. A point is null if no series has data for it. */
export function combine(series, reducer = (a, b) => a + b) {
  const length = Math.max(0, ...series.map((values) => values.length));
  return Array.from({ length }, (_, index) => {
    const points = series.map((values) => values[index] ?? null).filter((value) => value !== null);
    return points.length > 0 ? points.reduce((a, b) => reducer(a, b)) : null;
  });
}

/** Draws values on a scale that starts at zero, with gaps where there is no data. */
export function sparkline(values) {
  const max = Math.max(0, ...values) || 1;
  const x = (index) => (((index + 0.5) / values.length) * WIDTH).toFixed(1);
  const runs = [];
  values.forEach((value, index) => {
    if (value === null) {
      return;
    }
    // Each run extends half an interval to both sides, so that a single value is visible.
    const y = (HEIGHT - 1 - (value / max) * (HEIGHT - 4)).toFixed(1);
    if ((values[index - 1] ?? null) === null) {
      runs.push([[x(index - 0.5), y]]);
    }
    runs.at(-1).push([x(index), y]);
    if ((values[index + 1] ?? null) === null) {
      runs.at(-1).push([x(index + 0.5), y]);
    }
  });
  return svgElement(
    "svg",
    { class: "sparkline", viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", "aria-hidden": "true" },
    svgElement("path", { class: "area", d: runs.map((run) => `M${run[0][0]},${HEIGHT} L${run.join(" ")} V${HEIGHT}Z`).join("") }),
    svgElement("path", { class: "line", d: runs.map((run) => `M${run.join(" ")}`).join("") }),
  );
}
