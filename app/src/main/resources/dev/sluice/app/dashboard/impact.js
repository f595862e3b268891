// SPDX-License-Identifier: Apache-2.0
// Renders what an operation would do to the connected clients.

import { clientText, element, escapeControls, formatCount, muted, notice, pluralize, table, tag } from "./page.js";

const EFFECTS = {
  keep: { tone: "good", label: "would stay open" },
  reconnect: { tone: "warning", label: "would reconnect" },
  disconnect: { tone: "error", label: "would be disconnected" },
};

/** Renders the warning of an impact, if it has one. Dialogs show it first, so that it is seen without scrolling. */
export const renderImpactWarning = ({ warning } = {}, name) =>
  warning !== undefined && notice("warning", element("strong", {}, name ? `Warning for ${name}: ` : "Warning: "), warning);

export function renderImpact({ connections, clients = [], omittedClients = 0 }, title) {
  const renderCount = ([effect, { tone, label }]) =>
    element("li", { "data-effect": effect, "data-tone": connections[effect] > 0 && tone }, element("b", {}, formatCount(connections[effect])), ` ${label}`);
  const row = ({ clientId, principal, software, connections: count, effect, reason }) => [
    element("div", {}, clientText(clientId, "no client ID"), software !== undefined && muted(clientText(software))),
    principal && clientText(principal),
    formatCount(count),
    element("div", {}, tag(effect, EFFECTS[effect].tone), " ", muted(escapeControls(reason))),
  ];
  return element(
    "section",
    { class: "impact" },
    element("h3", {}, title),
    ...(clients.length === 0
      ? [element("p", { class: "muted" }, "No clients are connected.")]
      : [
          element("ul", { class: "impact-counts", "aria-label": "connections" }, ...Object.entries(EFFECTS).map(renderCount)),
          table(title, ["Client ID", "Principal", "Connections", "Effect"], clients.map(row)),
          omittedClients > 0 && element("p", { class: "muted" }, `Not listed: ${pluralize(omittedClients, "more client")}.`),
        ]),
  );
}
