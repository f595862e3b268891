// Renders a roll: its batches, its nodes and the reasons why nodes are blocked.

import { getOptional } from "./api.js";
import { announce, badge, definitionList, element, formatDuration, latestOnly, localizeTimestamps, table, timeElement, updateChildren } from "./page.js";

const NO_ACTION = "no action required";
const CURRENT_ROLL_PATH = "api/v1/rolls/current";

/** Maps each node state to the virtual cluster state whose badge color it uses. */
const NODE_STATE_COLORS = {
  ready: "serving",
  starting: "initializing",
  catching_up: "initializing",
  recovering: "initializing",
  not_running: "failed",
  not_ready: "failed",
  unknown: "draining",
};

const loadLatest = latestOnly();
let lastAnnounced;

/** Shows the current roll. The last status stays visible after the process exits. */
export async function showRoll(section, body, finalStatus) {
  const children = await loadLatest(async () => {
    let roll = finalStatus;
    try {
      roll ??= await getOptional(CURRENT_ROLL_PATH);
    } catch {
      return undefined;
    }
    return roll ? renderRoll(roll) : [element("p", {}, "Waiting for the first check of the cluster.")];
  });
  if (children) {
    section.hidden = false;
    updateChildren(body, children);
  }
}

/** Announces each batch and the result to screen readers. */
function announceProgress({ report, state, message, result }) {
  const current = result?.outcome ?? `${state} ${report.batches.length}`;
  if (lastAnnounced !== undefined && lastAnnounced !== current) {
    announce(localizeTimestamps(result?.message ?? message));
  }
  lastAnnounced = current;
  document.title = `${result?.outcome ?? state} · roll · Sluice`;
}

function renderRoll(roll) {
  announceProgress(roll);
  const { report, nodes, blocked, result, remainingPlan } = roll;
  const restarting = result ? [] : restartingNodes(report.batches.at(-1));
  const upcoming = result ? [] : upcomingSteps(remainingPlan?.steps ?? [], restarting);
  const seconds = upcoming.reduce((sum, step) => sum + step.estimateSeconds, 0);
  return [
    element(
      "p",
      { class: "top" },
      element("strong", { class: "badge", "data-roll": result?.outcome ?? roll.state }, result?.outcome ?? roll.state),
      element("span", { class: result && result.outcome !== "finished" ? "failure" : "" }, localizeTimestamps(result?.message ?? roll.message)),
    ),
    renderLogTails(result?.logTail),
    definitionList([
      ["started", new Date(report.startedAt).toLocaleTimeString()],
      ["elapsed", formatDuration(report.durationSeconds * 1000)],
      ["batches done", report.batches.length - (restarting.length > 0 ? 1 : 0)],
      ["batches remaining", result ? undefined : upcoming.length],
      ["estimated time for remaining batches", seconds > 0 ? formatDuration(seconds * 1000) : undefined],
      ["partitions seen below min ISR", report.underMinIsr.length],
    ]),
    renderProgress(nodes.filter(({ selected }) => selected)),
    element("h3", {}, "Batches"),
    element(
      "ol",
      { class: "batches" },
      ...report.batches.map((item, index) => renderStartedBatch(item, index + 1, index + 1 === report.batches.length && restarting.length > 0)),
      ...upcoming.map((step, index) => renderPlannedBatch(step, report.batches.length + index + 1)),
    ),
    ...renderBlockers(blocked, restarting, upcoming),
    ...renderBatchLimits(upcoming, report.batches.length),
    element("h3", {}, "Nodes"),
    table(
      "nodes",
      ["node", "roles", "state", "required action", "reason"],
      nodes.map((item) => [
        String(item.nodeId),
        item.roles.join(", "),
        badge(NODE_STATE_COLORS[item.state], item.state),
        item.requiredAction === NO_ACTION ? "none" : localizeTimestamps(item.requiredAction),
        item.state === "ready" ? "" : localizeTimestamps(item.reason),
      ]),
    ),
    renderWaitTimes(report.waitedSeconds),
  ].filter(Boolean);
}

/** Returns the nodes of a batch that are still restarting. Reconfigured nodes stay up. */
const restartingNodes = (batch) =>
  (batch?.nodes ?? [])
    .filter(({ action, durationSeconds, failure }) => durationSeconds === undefined && !failure && !action.startsWith("reconfigure"))
    .map(({ nodeId }) => String(nodeId));

/** Omits steps that have started since the plan was computed. */
const upcomingSteps = (steps, restarting) => steps.filter(({ targets }) => !Object.keys(targets).some((id) => restarting.includes(id)));

function renderProgress(nodes) {
  const readyCount = nodes.filter(({ requiredAction, state }) => requiredAction === NO_ACTION && state === "ready").length;
  const label = `${readyCount} of ${nodes.length} ${nodes.length === 1 ? "node is" : "nodes are"} ready and up to date`;
  return element(
    "label",
    { class: "progress" },
    element("progress", { max: nodes.length, value: readyCount, "aria-label": label }),
    label,
  );
}

const renderNodeChip = (nodeId, status, detail) =>
  element("li", { class: "chip", "data-status": status }, element("b", {}, `node ${nodeId}`), ` ${detail}`);

function renderBatch(status, title, timing, chips) {
  return element(
    "li",
    { class: "batch", "data-status": status },
    element("div", { class: "head" }, title),
    element("ul", {}, ...chips),
    element("div", { class: "timing" }, ...timing),
  );
}

function renderStartedBatch({ at, stage, nodes }, number, active) {
  const chips = nodes.map(({ nodeId, action, durationSeconds, failure }) => {
    if (failure) {
      return renderNodeChip(nodeId, "failed", `failed: ${failure}`);
    }
    const restartTime = durationSeconds === undefined ? "" : `ready after ${formatDuration(durationSeconds * 1000)}`;
    return renderNodeChip(nodeId, restartTime || !active ? "done" : "active", restartTime || (active ? "in progress" : action));
  });
  return renderBatch(active ? "active" : "done", `${number} · ${stage}`, [active ? "since " : "at ", timeElement(at)], chips);
}

const renderPlannedBatch = ({ stage, targets, estimateSeconds }, number) =>
  renderBatch(
    "planned",
    `${number} · ${stage}`,
    [`about ${formatDuration(estimateSeconds * 1000)}`],
    Object.keys(targets).map((nodeId) => renderNodeChip(nodeId, "planned", "pending")),
  );

/** Explains why no other node can be restarted now. */
function renderBlockers(blocked, restarting, upcoming) {
  const waitMessage =
    restarting.length > 0 && upcoming.length > 0
      ? `${upcoming.length === 1 ? "One batch waits" : `${upcoming.length} batches wait`} until ${restarting.length === 1 ? "node" : "nodes"} ${restarting.join(", ")} ${restarting.length === 1 ? "is" : "are"} ready again.`
      : undefined;
  return waitMessage || blocked.length > 0
    ? [
        element("h3", {}, "Why the roll is waiting"),
        waitMessage && element("p", {}, waitMessage),
        blocked.length > 0 &&
          table("blocked nodes", ["node", "rule", "reason"], blocked.map((item) => [String(item.nodeId), item.rule, item.reason])),
      ]
    : [];
}

function renderBatchLimits(upcoming, startedCount) {
  const rows = upcoming.flatMap(({ conflicts }, index) => conflicts.map((message) => [String(startedCount + index + 1), message]));
  return rows.length > 0
    ? [element("h3", {}, "Batch size limits"), table("partitions that limit batch size", ["batch", "reason"], rows)]
    : [];
}

/** Renders the last log lines of the nodes that halted the roll. */
function renderLogTails(logTails) {
  const entries = Object.entries(logTails ?? {});
  return (
    entries.length > 0 &&
    element(
      "div",
      {},
      ...entries.flatMap(([nodeId, lines]) => [
        element("h3", {}, `Last log lines of node ${nodeId}`),
        element("pre", { class: "log-tail", tabindex: "0" }, lines.join("\n")),
      ]),
    )
  );
}

function renderWaitTimes(seconds) {
  const entries = Object.entries(seconds);
  return (
    entries.length > 0 &&
    element("p", {}, `Waited: ${entries.map(([reason, time]) => `${reason} (${formatDuration(time * 1000)})`).join("; ")}.`)
  );
}
