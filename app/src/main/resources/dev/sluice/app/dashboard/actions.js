// SPDX-License-Identifier: Apache-2.0
// The buttons that restart, drain and start a virtual cluster.

import { clusterPath, post } from "./api.js";
import { confirm } from "./dialog.js";
import { renderImpact, renderImpactWarning } from "./impact.js";
import { refreshNow } from "./live.js";
import { element, notice, showToast } from "./page.js";

const ACTIONS = [
  {
    action: "restart",
    label: "Restart",
    states: ["serving"],
    hasDryRun: true,
    description: "Restarts the virtual cluster with its current configuration. Clients stay connected where possible.",
  },
  {
    action: "drain",
    label: "Drain",
    states: ["serving"],
    hasDryRun: true,
    description: "Gracefully closes all connections and stops the virtual cluster. Connections still open after drainTimeout are force-closed.",
  },
  { action: "start", label: "Start", states: ["stopped", "failed"], description: "Starts the virtual cluster with its last configuration." },
];

export function renderActions({ name, state }) {
  const renderButton = (each) =>
    element(
      "button",
      { type: "button", "data-action": each.action, "aria-label": `${each.label} ${name}`, title: each.description, onclick: () => confirmAndRun(each, name) },
      each.label,
    );
  return element("div", { class: "actions" }, ...ACTIONS.filter((each) => each.states.includes(state)).map(renderButton));
}

async function confirmAndRun({ action, label, hasDryRun, description }, name) {
  const path = `${clusterPath(name)}/${action}`;
  // A failed preview must not prevent an operator from acting.
  const preview = hasDryRun
    ? await post(`${path}?dryRun=true`).then(
        (impact) => [renderImpactWarning(impact), renderImpact(impact, "Effect on connections")],
        (error) => error.status !== 401 && [notice("warning", `Cannot preview the effect on clients: ${error.message}`)],
      )
    : [];
  // There is no preview if the operator has canceled the prompt for the token.
  if (!preview || !(await confirm(`${label} ${name}?`, label, element("p", {}, description), ...preview))) {
    return;
  }
  try {
    await post(path);
    showToast(`${name}: ${action} requested.`);
  } catch (error) {
    showToast(error.message);
  }
  refreshNow();
}
