// SPDX-License-Identifier: Apache-2.0
// Shows recent reloads and lets the user plan and apply a new one.

import { getOptional, post } from "./api.js";
import { confirm, showMessage } from "./dialog.js";
import { renderImpact, renderImpactWarning } from "./impact.js";
import { refreshNow } from "./live.js";
import { byId, element, emptyState, formatCode, formatDuration, formatTime, latestOnly, muted, notice, stackedTable, tag, timeElement, updateChildren } from "./page.js";
import { describeConnections } from "./status.js";

const RELOADS_PATH = "api/v1/reloads/";
const HISTORY_SIZE = 5;
const SUCCESS_OUTCOMES = new Set(["applied", "unchanged", "planned"]);

/** The earlier reloads change only with the last one. Its time is part of the key, because a new process starts again at 1. */
let cachedHistory = {};

const loadLatest = latestOnly();

/** The completed reloads, latest first, and whether the proxy is running another, whoever has started it. */
let reloads = { completed: [], running: false };
/** The request that this page waits for: "planning", "applying", or undefined. */
let step;
/** The last preview, if it was rejected. The proxy keeps no record of a dry run. */
let rejectedPlan;

export const isReloading = () => step === "applying" || reloads.running;

const isBusy = () => step !== undefined || reloads.running;

export async function refreshReloads() {
  reloads = (await loadLatest(loadReloads)) ?? reloads;
  if (rejectedPlan && Date.parse(reloads.completed[0]?.at) > Date.parse(rejectedPlan.at)) {
    rejectedPlan = undefined;
  }
  showReloads();
}

async function loadReloads() {
  const last = await getOptional(`${RELOADS_PATH}last`);
  const known = last ? [last, ...(await loadHistory(last))] : [];
  return { completed: known.filter((reload) => !isRunning(reload)), running: known.some(isRunning) || (await isRunningAfter(last?.number ?? 0)) };
}

/** Reloads can end out of order, so the last one to end may not have the highest number. */
async function isRunningAfter(number) {
  const next = await getOptional(RELOADS_PATH + (number + 1));
  return next !== undefined && (isRunning(next) || isRunningAfter(number + 1));
}

const isRunning = ({ outcome }) => outcome === "running";

/** Shows the latest reload in full and earlier ones collapsed, below what is happening now. */
function showReloads() {
  const [last, ...earlier] = reloads.completed;
  const children = [
    isReloading() &&
      element("div", { class: "reload-running notice", "data-state": "initializing" }, element("strong", {}, "A reload is running."), " It may have to wait for clients, for up to drainTimeout."),
    rejectedPlan && renderRejectedPlan(rejectedPlan),
    ...(last ? renderReload(last) : []),
    ...earlier.map(renderCollapsed),
  ].filter(Boolean);
  updateChildren(
    byId("reload-body"),
    children.length > 0 ? children : [emptyState("No reloads since the proxy started.", "Edit the configuration file, then choose Reload to preview its effect on clients.")],
  );
  // A disabled button would lose the focus.
  byId("reload-plan").setAttribute("aria-disabled", String(isBusy()));
  updateChildren(byId("reload-plan"), [isReloading() ? "Reloading…" : step === "planning" ? "Checking…" : "Reload…"]);
}

function setStep(next) {
  step = next;
  showReloads();
}

const renderRejectedPlan = (plan) =>
  element("div", { class: "rejected-plan" }, notice("error", "The preview at ", timeElement(plan.at), ` has rejected ${plan.source}. Nothing was applied.`), ...renderChanges(plan));

/** The proxy reads all its files to answer, so it is asked less often than for the status. */
const UNAPPLIED_INTERVAL_MS = 3000;
let nextUnappliedCheckAt = 0;

/** Shows a warning on every page while the proxy does not run what is on disk. The style sheet then turns the header amber. */
export async function showUnapplied() {
  if (performance.now() < nextUnappliedCheckAt) {
    return;
  }
  nextUnappliedCheckAt = performance.now() + UNAPPLIED_INTERVAL_MS;
  const { files = [], failures = [] } = (await getOptional("api/v1/unapplied-files")) ?? {};
  if (rejectedPlan && files.length > 0) {
    rejectedPlan.hasUnappliedFiles = true;
  } else if (rejectedPlan?.hasUnappliedFiles) {
    rejectedPlan = undefined; // The edit was undone.
  }
  updateChildren(byId("unapplied"), [describeUnapplied(files.join(", "), failures)]);
  byId("unapplied").hidden = files.length === 0;
}

function describeUnapplied(names, failures) {
  const remedy = "The list of reloads on the overview says why. Correct the file and reload, or undo the change and reload.";
  if (failures.some(({ outcome }) => outcome === "partially_applied")) {
    return `The proxy has applied only a part of ${names}. ${remedy}`;
  }
  if (failures.length > 0) {
    return `The proxy has rejected ${names}, and keeps running what it had before. ${remedy}`;
  }
  const problem = `The proxy does not run the current content of ${names}.`;
  if (rejectedPlan) {
    return `${problem} The preview at ${formatTime(rejectedPlan.at)} has rejected the configuration. ${remedy}`;
  }
  return `${problem} Reload, or undo the change.`;
}

async function loadHistory(last) {
  const key = `${last.number} ${last.at}`;
  if (cachedHistory.key !== key) {
    const numbers = Array.from({ length: Math.min(HISTORY_SIZE, last.number - 1) }, (_, index) => last.number - 1 - index);
    const earlier = await Promise.all(numbers.map((number) => getOptional(RELOADS_PATH + number)));
    cachedHistory = { key, reloads: earlier.filter(Boolean) };
  }
  return cachedHistory.reloads;
}

const renderCollapsed = (reload) =>
  element("details", { "data-key": reload.number }, element("summary", {}, ...renderHeadline(reload)), element("div", {}, ...renderChanges(reload)));

/**
 * Shows the reload plan and applies it if the user confirms. A reload reads the file again, so the
 * plan is shown again if the file changed while the dialog was open.
 *
 * @returns a result message, or undefined if the plan was rejected, the user canceled, or a reload is under way
 */
export async function planAndReload() {
  if (isBusy()) {
    return undefined;
  }
  try {
    return await confirmAndApply();
  } finally {
    setStep(undefined);
  }
}

async function confirmAndApply() {
  let confirmed;
  for (;;) {
    const plan = await loadPlan();
    if (!plan) {
      return undefined;
    }
    if (confirmed && confirmed.configHash === plan.configHash) {
      return apply();
    }
    setStep(undefined);
    const changed = (plan.virtualClusters ?? []).filter(({ change }) => change !== "unchanged");
    const outdated = confirmed && notice("warning", "The configuration file has changed. Review it again.");
    if (!(await confirm("Reload the configuration?", "Reload", outdated, ...renderPlan(plan, changed)))) {
      return undefined;
    }
    confirmed = plan;
  }
}

async function apply() {
  setStep("applying");
  refreshNow();
  try {
    const reload = await post("api/v1/reload");
    return isRunning(reload) ? "The reload is still running." : `Reload ${formatCode(reload.outcome)}.`;
  } finally {
    // The proxy answers a slow reload before its end, so the button must wait for the latest status.
    // The next refresh reports an error.
    await refreshReloads().catch(() => {});
  }
}

/** Returns the result of a dry run, or undefined after showing why the configuration was rejected. */
async function loadPlan() {
  setStep("planning");
  try {
    const plan = await post("api/v1/reload?dryRun=true");
    rejectedPlan = undefined;
    return plan;
  } catch (error) {
    if (!error.body?.outcome) {
      throw error;
    }
    rejectedPlan = error.body;
    setStep(undefined);
    await showMessage("Cannot apply this configuration", element("p", {}, error.message), ...renderReload(error.body));
    return undefined;
  }
}

const renderPlan = (plan, changed) => [
  element(
    "p",
    {},
    changed.length > 0
      ? `Reloading ${plan.source} would make these changes. Nothing has been applied yet.`
      : `Reloading ${plan.source} would change no virtual cluster. It applies the rest of the file, such as the management API's certificate.`,
  ),
  ...changed.map(({ name, impact }) => renderImpactWarning(impact, name)),
  ...renderChanges(plan),
  ...changed
    .filter(({ impact }) => impact?.clients?.length > 0)
    .sort((a, b) => closedConnections(b.impact) - closedConnections(a.impact))
    .map(({ name, impact }) => renderImpact(impact, `Clients of ${name}`)),
];

const closedConnections = ({ connections }) => connections.reconnect + connections.disconnect;

const renderReload = (reload) => [element("p", {}, ...renderHeadline(reload)), ...renderChanges(reload)];

const renderHeadline = ({ outcome, at, trigger, source, durationMs }) => [
  element("strong", { "data-outcome": outcome }, tag(formatCode(outcome), SUCCESS_OUTCOMES.has(outcome) ? "good" : "error")),
  " ",
  timeElement(at),
  muted(` · triggered by ${formatCode(trigger)} · from ${source} · ${formatDuration(durationMs)}`),
];

function renderChanges(reload) {
  const clusters = reload.virtualClusters ?? [];
  const changed = clusters.filter(({ change }) => change !== "unchanged");
  const unchangedCount = clusters.length - changed.length;
  return [
    ...(reload.warnings ?? []).map((warning) => element("p", { class: "warning" }, warning)),
    reload.issues?.length > 0 &&
      stackedTable(
        "configuration issues",
        ["line", "key", "problem"],
        reload.issues.map(({ line, column, path, severity, message }) => [
          `${line}:${column}`,
          path,
          element("span", { class: severity === "error" ? "failure" : "warning" }, message),
        ]),
      ),
    reload.sections?.length > 0 &&
      element("p", { class: "failure" }, `These changes require a process restart: ${reload.sections.join(", ")}.`),
    changed.length > 0 &&
      stackedTable(
        "changes by virtual cluster",
        ["virtual cluster", "change", "outcome", "details", "duration", "connections"],
        changed.map(clusterRow),
      ),
    unchangedCount > 0 && element("p", { class: "muted" }, unchangedCount === 1 ? "1 virtual cluster is unchanged." : `${unchangedCount} virtual clusters are unchanged.`),
  ].filter(Boolean);
}

function clusterRow({ name, change, message, outcome, durationMs, connections }) {
  return [
    name,
    formatCode(change),
    formatCode(outcome),
    element("span", { class: SUCCESS_OUTCOMES.has(outcome) ? "" : "failure" }, message),
    outcome === "planned" ? "" : formatDuration(durationMs),
    connections ? describeConnections(connections) : "",
  ];
}
