// SPDX-License-Identifier: Apache-2.0
// The traffic charts of a virtual cluster. They are created once and then given new data.

import { byId, element, formatTime, muted, timeElement, updateChildren } from "./page.js";
import { formatLatency, formatQuantity, formatRate, formatThroughput } from "./traffic.js";
import uPlot from "./uplot.js";

const HEIGHT = 150;
/** The time axis grows from the first to the second length as a new proxy collects data. */
const MIN_WINDOW_MS = 60_000;
const MAX_WINDOW_MS = 15 * 60_000;
const MAX_LISTED_MARKERS = 4;
const MARKER_LABEL_WIDTH = 44;
const COUNT_INCREMENTS = [1, 10, 100, 1000, 10_000].flatMap((power) => [power, 2 * power, 5 * power]);

const CHARTS = [
  {
    title: "Throughput",
    format: formatThroughput,
    series: [
      { field: "requestBytesPerSecond", color: "throughput", label: "in" },
      { field: "responseBytesPerSecond", color: "responses", label: "out" },
    ],
  },
  { title: "Requests", format: formatRate, series: [{ field: "requestsPerSecond", color: "requests" }] },
  { title: "p99 latency", format: formatLatency, series: [{ field: "latencyP99Ms", color: "latency" }] },
  { title: "Connections", format: formatQuantity, increments: COUNT_INCREMENTS, series: [{ field: "connections", color: "connections" }] },
];

let plots;
let markers = [];
let timeRange = [0, 1];

/** A canvas cannot use CSS variables, so they are read each time that it is drawn. */
const color = (name) => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`);
const font = (scale = 1) => `${11 * scale}px ${getComputedStyle(document.documentElement).fontFamily}`;

export function showCharts(traffic, allMarkers) {
  const { timestamps, intervalMs } = traffic;
  const last = timestamps.at(-1) ?? Date.now();
  // An event can be newer than the last sample.
  const end = Math.max(last, ...allMarkers.map(({ at }) => Math.min(Date.parse(at), last + 2 * intervalMs)));
  timeRange = [Math.max(end - MAX_WINDOW_MS, Math.min(timestamps[0] ?? end, end - MIN_WINDOW_MS)), end];
  markers = allMarkers.filter(({ at }) => Date.parse(at) >= timeRange[0]);
  plots ??= CHARTS.map(createPlot);
  CHARTS.forEach(({ series }, index) => plots[index].setData([timestamps, ...series.map(({ field }) => traffic[field])]));
  updateChildren(
    byId("markers"),
    markers.slice(-MAX_LISTED_MARKERS).map(({ at, label, state }) => element("li", { "data-state": state }, `${label} `, timeElement(at))),
  );
}

function createPlot(chart) {
  const { title, format, increments, series } = chart;
  const legend = element("p", { class: "tile-value" });
  const canvas = element("div", { class: "chart", role: "img", "aria-label": `Chart: ${title}` });
  byId("charts").append(element("div", { class: "tile panel" }, element("p", { class: "tile-title" }, title), legend, canvas));
  const axis = { stroke: () => color("text-muted"), font: font(), ticks: { show: false }, gap: 4 };
  const showLegend = (plot) => updateChildren(legend, renderLegend(chart, plot));
  const plot = new uPlot(
    {
      width: 300,
      height: HEIGHT,
      ms: 1,
      padding: [14, 24, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: false, y: false }, sync: { key: "traffic" } },
      scales: { x: { range: () => timeRange }, y: { range: (_, min, max) => [0, max > 0 ? max * 1.15 : 1] } },
      axes: [
        { ...axis, size: 28, gap: 8, space: 64, grid: { show: false }, values: (_, times, index, space, step) => times.map((at) => formatTick(at, step)) },
        { ...axis, size: 64, space: 28, incrs: increments, grid: { stroke: () => color("grid"), width: 1 }, values: (_, values) => values.map(format) },
      ],
      series: [{}, ...series.map(seriesOptions)],
      hooks: { draw: [drawMarkers, showLegend], setCursor: [showLegend] },
    },
    [[], ...series.map(() => [])],
    canvas,
  );
  new ResizeObserver(() => canvas.clientWidth > 0 && plot.setSize({ width: canvas.clientWidth, height: HEIGHT })).observe(canvas);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => plot.redraw());
  return plot;
}

const seriesOptions = ({ color: name }) => ({
  stroke: () => color(name),
  fill: () => `${color(name)}1c`,
  width: 1.5,
  points: { show: false, filter: isolatedPoints, size: 4, fill: () => color(name) },
});

/** Returns the indexes of the values that no line reaches, such as the latency of a rare request. */
function isolatedPoints({ data }, seriesIndex) {
  const hasValue = (index) => typeof data[seriesIndex][index] === "number";
  return [...data[0].keys()].filter((index) => hasValue(index) && !hasValue(index - 1) && !hasValue(index + 1));
}

const formatTick = (at, stepMs) => (stepMs < 60_000 ? formatTime(at) : new Date(at).toLocaleTimeString([], { hourCycle: "h23", timeStyle: "short" }));

/** Shows the values under the cursor, or else the latest ones. */
function renderLegend({ format, series }, { data, cursor }) {
  const pointedAt = data[0][cursor.idx];
  const index = pointedAt ? cursor.idx : data[0].length - 1;
  return [
    ...series.flatMap(({ color: name, label }, position) => [
      element("b", {}, format(data[position + 1][index])),
      label && element("span", { class: "series-key", "data-series": name }, label),
    ]),
    pointedAt && muted(formatTime(pointedAt)),
  ];
}

function drawMarkers(plot) {
  const { ctx, bbox } = plot;
  const scale = uPlot.pxRatio;
  let labeledUpTo = -Infinity;
  ctx.save();
  Object.assign(ctx, { font: font(scale), textAlign: "center", textBaseline: "bottom", lineWidth: scale });
  ctx.setLineDash([3 * scale, 3 * scale]);
  for (const { at, label, state } of markers) {
    const x = Math.round(plot.valToPos(Math.min(Date.parse(at), timeRange[1]), "x", true)) + 0.5;
    ctx.strokeStyle = ctx.fillStyle = color(state);
    ctx.beginPath();
    ctx.moveTo(x, bbox.top);
    ctx.lineTo(x, bbox.top + bbox.height);
    ctx.stroke();
    if (x > labeledUpTo) {
      ctx.fillText(label, x, bbox.top - scale);
      labeledUpTo = x + MARKER_LABEL_WIDTH * scale;
    }
  }
  ctx.restore();
}
