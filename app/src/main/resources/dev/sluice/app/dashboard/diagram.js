// SPDX-License-Identifier: Apache-2.0
// Draws the lifecycle state diagram and highlights the current state.

import { svgElement } from "./page.js";

const STATE_POSITIONS = {
  initializing: [20, 20],
  serving: [220, 20],
  draining: [220, 110],
  failed: [20, 110],
  stopped: [120, 200],
};
const WIDTH = 120;
const HEIGHT = 40;
const TRANSITION_PATHS = {
  "initializing serving": "M140 34 H216",
  "serving draining": "M280 60 V106",
  "draining initializing": "M220 118 L144 58",
  "initializing failed": "M66 60 V106",
  "failed initializing": "M94 110 V64",
  "failed stopped": "M80 150 L146 196",
  "draining stopped": "M280 150 L214 196",
  "initializing stopped": "M20 40 H8 V220 H116",
  "serving serving": "M340 30 C372 30 372 50 344 50",
};

export function renderDiagram(state) {
  const arrow = svgElement(
    "marker",
    { id: "arrow", viewBox: "0 0 8 8", refX: 6, refY: 4, markerWidth: 7, markerHeight: 7, orient: "auto-start-reverse" },
    svgElement("path", { d: "M0 0 L8 4 L0 8 z" }),
  );
  const boxes = Object.entries(STATE_POSITIONS).map(([name, [x, y]]) => {
    const label = svgElement("text", { x: x + WIDTH / 2, y: y + HEIGHT / 2 });
    label.textContent = name;
    return svgElement(
      "g",
      { "data-state": name, class: name === state ? "current" : "" },
      svgElement("rect", { x, y, width: WIDTH, height: HEIGHT, rx: 8 }),
      label,
    );
  });
  return svgElement(
    "svg",
    { class: "diagram", viewBox: "0 0 380 250", role: "img", "aria-label": `Lifecycle diagram. Current state: ${state}.` },
    svgElement("defs", {}, arrow),
    ...Object.entries(TRANSITION_PATHS).map(([transition, d]) => svgElement("path", { d, "data-transition": transition })),
    ...boxes,
  );
}
