// SPDX-License-Identifier: Apache-2.0
// Renders a roll: its progress, what the next batch waits for, the nodes by rack and a timeline.

import {
  announce, byId, element, emptyState, formatDuration, formatTime, localizeTimestamps, muted, notice, pluralize, table, tag, timeElement, updateChildren,
} from "./page.js";

const NO_ACTION = "no action required";

/** Longer lists are collapsed. */
const MAX_LISTED = 5;

/** In a larger cluster, a node's tile has no room for its details. */
const MAX_DETAILED_NODES = 18;

const STATES = {
  idle: { tone: "good", label: "idle" },
  rolling: { tone: "active", label: "rolling" },
  waiting: { tone: "warning", label: "waiting" },
  out_of_window: { tone: "warning", label: "out of window" },
  paused: { tone: "warning", label: "paused" },
  halted: { tone: "error", label: "halted" },
  rolled_back: { tone: "error", label: "rolled back" },
  stopped: { tone: "warning", label: "stopped" },
  finished: { tone: "good", label: "finished" },
};

const RULE_LABELS = {
  "min-isr": "min ISR",
  "eligible-leader": "eligible leader",
  visibility: "hidden partitions",
  recovering: "log recovery",
  unknown: "unknown state",
  starting: "not ready",
};

const WAIT_TITLES = {
  restart: "Waiting for the current batch to be ready",
  maintenance_step: "Waiting for a maintenance step",
  safety_check: "Blocked by a safety check",
  cluster_health: "Waiting for the cluster to be as healthy as before",
  maintenance_window: "Waiting for a maintenance window",
  pause: "Waiting for the operator to resume the roll",
  concurrent_roll: "Waiting for another roll",
  kubernetes: "Waiting for Kubernetes",
};

const STAGE_LABELS = {
  not_running: "stopped nodes",
  not_ready: "unready node",
  reconfigure: "dynamic configs",
  combined: "combined node",
  active_controller: "active controller",
};

/** The statuses of nodes and batches. The symbols keep them apart without color. */
const STATUSES = {
  done: { tone: "good", symbol: "✓" },
  active: { tone: "active", symbol: "↻", legend: "in progress" },
  blocked: { tone: "warning", symbol: "‖" },
  failed: { tone: "error", symbol: "✕", legend: "not ready" },
  planned: { symbol: "○", legend: "pending" },
  excluded: { symbol: "–" },
};

/** The node states that say more about a restart than "restarting". */
const RESTART_STATES = ["stopping", "stopped", "starting", "recovering", "catching_up"];

let lastAnnounced;

/** Shows a roll, which is undefined until the cluster has been checked. */
export function showRoll(section, body, roll) {
  section.hidden = false;
  updateChildren(body, roll ? renderRoll(roll) : [element("div", { class: "panel" }, emptyState("Waiting for the first check of the cluster."))]);
  const subject = [roll?.clusterId && `Kafka cluster ${roll.clusterId}`, roll?.reason].filter(Boolean).join(" · ");
  updateChildren(byId("roll-subject"), [subject]);
  if (!roll) {
    document.title = "roll · Sluice";
  }
}

const seconds = (count) => (count < 1 ? "0s" : formatDuration(Math.round(count) * 1000));
const sentence = (text) => localizeTimestamps(text[0].toUpperCase() + text.slice(1));
const formatNodes = (ids) => `${ids.length === 1 ? "node" : "nodes"} ${ids.join(", ")}`;

function renderRoll(status) {
  const blockers = listBlockers(status);
  const batches = listBatches(status, blockers);
  const changedEarlier = listChangedEarlier(status);
  const roll = {
    ...status,
    state: status.result?.outcome ?? status.state,
    message: status.result?.message ?? status.message,
    batches,
    blockers,
    changedEarlier,
    nodes: status.nodes.map((node) => ({ ...node, ...describeNode(node, { ...status, changedEarlier }, batches, blockers) })),
  };
  announceProgress(roll);
  return [
    renderHeadline(roll),
    roll.rollerGone && renderLastSeen(roll),
    renderProblem(roll),
    renderCaveats("Failed, but waived or exempt", roll.toleratedFailures),
    renderCaveats("Not verified", roll.unverified),
    roll.state !== "idle" && roll.state !== "rolled_back" && renderTiles(roll),
    renderNextBatch(roll),
    element("div", { class: "roll-columns" }, renderRacks(roll), renderTimeline(roll)),
    renderCanary(roll),
    renderDetails(roll),
  ].filter(Boolean);
}

/** Announces each batch and the result to screen readers. */
function announceProgress(roll) {
  const { report, state, message } = roll;
  const current = `${state} ${report.batches.length}`;
  if (lastAnnounced !== undefined && lastAnnounced !== current) {
    announce(localizeTimestamps(message));
  }
  lastAnnounced = current;
  document.title = `${STATES[state].label}${isFinishedWithCaveats(roll) ? ", not fully verified" : ""} · roll · Sluice`;
}

const isFinishedWithCaveats = ({ state, unverified, toleratedFailures }) => state === "finished" && unverified.length + toleratedFailures.length > 0;

/** Returns the nodes that an earlier run has changed. After a resume, the progress covers the whole roll, but the report only this run. */
function listChangedEarlier({ progress, report }) {
  const inThisRun = new Set(report.batches.flatMap(({ nodes }) => nodes.map(({ nodeId }) => nodeId)));
  return progress.done.filter((nodeId) => !inThisRun.has(nodeId));
}

/** Returns the started batches, the planned ones and the blocked nodes, with times in seconds since the roll started. */
function listBatches({ report, currentBatch, remainingPlan, nodes: clusterNodes, result }, blockers) {
  const failedIds = result?.failedNodeIds ?? clusterNodes.filter(({ state }) => state === "faulty").map(({ nodeId }) => nodeId);
  const offset = (at) => (Date.parse(at) - Date.parse(report.startedAt)) / 1000;
  const started = report.batches.map(({ at, stage, nodes }, index) => {
    const failure = nodes.find((node) => node.failure)?.failure;
    const ready = nodes.every((node) => node.durationSeconds !== undefined);
    const applied = stage === "reconfigure" && !failure && !nodes.some(({ nodeId }) => failedIds.includes(nodeId));
    const status = index + 1 === currentBatch ? "active" : ready || applied ? "done" : "failed";
    const next = report.batches[index + 1];
    const length =
      status === "done"
        ? Math.max(...nodes.map((node) => node.durationSeconds ?? 0))
        : Math.max(0, (next ? offset(next.at) : report.durationSeconds) - offset(at));
    return { status, stage, at, failure, nodeIds: nodes.map((node) => node.nodeId), start: offset(at), length };
  });
  // The bars of planned batches show only their order.
  const placeholder = Math.max(1, ...started.map(({ length }) => length));
  const planned = (remainingPlan?.steps ?? []).map(({ stage, targets, conflicts }, index) => ({
    status: "planned", stage, conflicts, nodeIds: Object.keys(targets).map(Number), start: report.durationSeconds + index * placeholder, length: placeholder,
  }));
  const nodeIds = [...new Set(blockers.map(({ nodeId }) => nodeId))];
  const previous = planned.at(-1) ?? started.at(-1);
  const start = previous ? previous.start + previous.length : 0;
  const blocked = nodeIds.length > 0 ? [{ status: "blocked", nodeIds, start, length: Math.max(0, report.durationSeconds - start) }] : [];
  return [...started, ...planned, ...blocked].map((batch, index) => ({ ...batch, number: index + 1 }));
}

/** Returns why nodes are blocked. A running batch holds up the others in every roll, so no node counts as blocked meanwhile. */
function listBlockers({ state, waitingFor, blocked, remainingPlan, currentBatch }) {
  if (currentBatch !== undefined || waitingFor?.kind === "restart") {
    return [];
  }
  const all = state === "halted" || waitingFor?.kind === "safety_check" ? blocked : (remainingPlan?.blocked ?? []);
  return all.filter(({ rule }) => rule !== "skipped");
}

function describeNode({ nodeId, selected, state, requiredAction, failedCheck, soakSecondsLeft }, { report, result, waitingFor, blocked, remainingPlan, changedEarlier }, batches, blockers) {
  const stateLabel = state === "stopping" ? "shutting down" : state.replace("_", " ");
  const batch = batches.findLast(({ status, nodeIds }) => status !== "blocked" && nodeIds.includes(nodeId));
  const action = report.batches[batch?.number - 1]?.nodes.find((node) => node.nodeId === nodeId);
  // The status does not say whether an earlier run has restarted a node or only reconfigured it.
  const earlierLabel = changedEarlier.includes(nodeId) ? "changed earlier" : undefined;
  if (result?.outcome === "rolled_back" && state === "ready") {
    // A rollback gives up the change, so "no action required" does not mean that a node is up to date.
    return result.failedNodeIds.includes(nodeId)
      ? { status: "failed", label: "rolled back" }
      : { status: "excluded", label: action && batch.stage !== "reconfigure" ? "restarted" : (earlierLabel ?? "not restarted") };
  }
  if (state === "faulty" || result?.failedNodeIds.includes(nodeId)) {
    return { status: "failed", label: state === "ready" ? "failed" : stateLabel };
  }
  if ((batch?.status === "active" && action.durationSeconds === undefined) || waitingFor?.nodeIds.includes(nodeId)) {
    const verb = waitingFor?.kind === "maintenance_step" ? "maintenance" : batch?.stage === "reconfigure" ? "reconfiguring" : "restarting";
    const check = failedCheck ? "failing a check" : soakSecondsLeft && "soaking";
    return { status: "active", label: check || (RESTART_STATES.includes(state) && verb !== "maintenance" ? stateLabel : verb) };
  }
  if (state !== "ready") {
    return { status: "failed", label: stateLabel };
  }
  if (!selected || [...blocked, ...(remainingPlan?.blocked ?? [])].some((item) => item.nodeId === nodeId && item.rule === "skipped")) {
    return { status: "excluded", label: "excluded" };
  }
  if (blockers.some((item) => item.nodeId === nodeId)) {
    return { status: "blocked", label: "blocked" };
  }
  if (requiredAction === NO_ACTION) {
    if (action?.durationSeconds === undefined) {
      return { status: "done", label: earlierLabel ?? "up to date" };
    }
    return { status: "done", label: batch.stage === "reconfigure" ? "reconfigured" : "restarted" };
  }
  return { status: "planned", label: batch?.status === "planned" ? `batch ${batch.number}` : "pending" };
}

function renderHeadline(roll) {
  const { state, nodes, waitingFor, unconfirmed } = roll;
  if (unconfirmed) {
    return element(
      "p",
      { class: "roll-headline" },
      element("strong", { class: "badge", "data-roll": "unknown" }, "unknown"),
      "The roller does not answer, so check its output. If it has exited, run the same command again to resume.",
    );
  }
  const active = nodes.filter(({ status }) => status === "active").map(({ nodeId }) => nodeId);
  const hasCaveats = isFinishedWithCaveats(roll);
  const text = {
    idle: "No node needs a restart or a config update.",
    finished: hasCaveats ? "The roll is complete, but not fully verified." : "The roll is complete.",
    halted: "No further batch starts until the cause is fixed.",
    rolled_back: "A node failed verification, and the roll undid the change on it.",
    stopped: "Run the same command again to resume.",
    rolling: active.length > 0 ? `Working on ${formatNodes(active)}.` : "Starting the next batch.",
  }[state];
  return element(
    "p",
    { class: "roll-headline" },
    element("strong", { class: "badge", "data-roll": state, "data-tone": hasCaveats ? "warning" : STATES[state].tone }, STATES[state].label),
    text ?? `${WAIT_TITLES[waitingFor.kind]}.`,
  );
}

/** A short run can begin and end between two requests, or while the browser has suspended the tab. */
const renderLastSeen = ({ at }) =>
  element("p", { class: "roll-last-seen muted" }, "The roller no longer answers. This result is from ", timeElement(at), ", and a later run may be missing.");

/** Explains a halt or a stop, or what a complete roll left out. */
function renderProblem({ state, message, result }) {
  const detail = message.replace(/^(halted|rolled back|stopped|done)[:;]? ?/, "");
  const tone = { halted: "error", rolled_back: "error", stopped: "warning", finished: "warning", idle: "warning" }[state];
  return (
    tone &&
    detail &&
    element(
      "div",
      { class: "roll-problem" },
      notice(tone, sentence(detail)),
      ...Object.entries(result?.logTail ?? {})
        .filter(([, lines]) => lines.length > 0)
        .map(([nodeId, lines]) =>
          panel(`Last log lines of node ${nodeId}`, "roll-log", undefined, element("pre", { tabindex: "0" }, lines.join("\n"))),
        ),
    )
  );
}

/** Lists checks that the roll has accepted a node without. The titles are those of the command's output. */
function renderCaveats(title, clauses) {
  const lines = clauses.map((clause) => element("p", {}, element("strong", {}, `${title}: `), localizeTimestamps(clause)));
  return (
    lines.length > 0 &&
    element(
      "div",
      { class: "roll-caveats notice", "data-key": title, "data-tone": "warning" },
      ...lines.slice(0, MAX_LISTED),
      lines.length > MAX_LISTED && collapsed("more", `${lines.length - MAX_LISTED} more`, ...lines.slice(MAX_LISTED)),
    )
  );
}

const panel = (title, name, aside, ...children) =>
  element("section", { class: `${name} panel`, "aria-label": title }, element("div", { class: "bar" }, element("h3", {}, title), aside), ...children);

const tile = (name, title, value, detail) =>
  element("div", { class: "roll-tile panel", "data-key": name }, muted(title), element("b", {}, value), element("small", {}, detail));

function renderTiles(roll) {
  const { nodes, batches, report, changedEarlier } = roll;
  const scope = changedEarlier.length > 0 ? " in this run" : "";
  const included = nodes.filter(({ selected, status }) => selected && status !== "excluded");
  const doneCount = included.filter(({ status }) => status === "done").length;
  const doneBatches = batches.filter(({ status }) => status === "done").length;
  const count = (wanted) => included.filter(({ status }) => status === wanted).length;
  const progress = element("progress", { max: included.length || 1, value: doneCount, "aria-label": "Nodes done" });
  return element(
    "div",
    { class: "tiles" },
    tile("nodes", "Nodes done", `${doneCount} of ${included.length}`, progress),
    // The number of batches to follow depends on the state of the cluster, so only their nodes are counted.
    tile(
      "batches",
      `Batches done${scope}`,
      String(doneBatches),
      [
        batches.some(({ status }) => status === "active") && "1 in progress",
        count("planned") > 0 && `${pluralize(count("planned"), "node")} pending`,
        count("blocked") > 0 && `${pluralize(count("blocked"), "node")} blocked`,
        count("failed") > 0 && `${pluralize(count("failed"), "node")} not ready`,
      ]
        .filter(Boolean)
        .join(", ") || "None left",
    ),
    tile("elapsed", `Elapsed${scope}`, seconds(report.durationSeconds), `Started at ${formatTime(report.startedAt)}`),
    tile("time-left", "Estimated time left", ...describeTimeLeft(roll)),
  );
}

function describeTimeLeft({ state, at, waitingFor, estimatedSecondsLeft, blockers, unconfirmed }) {
  if (unconfirmed) {
    return ["–", "The roller does not answer"];
  }
  if (state === "finished" || state === "halted" || state === "stopped") {
    return ["–", `${sentence(state)} at ${formatTime(at)}`];
  }
  if (waitingFor?.kind === "cluster_health") {
    return ["–", "No batch is left"];
  }
  if (estimatedSecondsLeft === undefined) {
    return ["No estimate yet", "Needs a completed batch of the same role"];
  }
  if (state !== "rolling" || blockers.length > 0) {
    return [`about ${seconds(estimatedSecondsLeft)}`, blockers.length > 0 ? "Plus the time that nodes stay blocked" : "After the wait ends"];
  }
  return estimatedSecondsLeft === 0
    ? ["Overdue", "The last batch is slower than the others"]
    : [`about ${seconds(estimatedSecondsLeft)}`, `Ends around ${formatTime(Date.parse(at) + estimatedSecondsLeft * 1000)}`];
}

/** Explains why the next batch has not started. */
function renderNextBatch({ waitingFor, batches, blockers, nodes }) {
  const next = batches.find(({ status }) => status === "planned");
  const active = nodes.filter(({ status }) => status === "active");
  const kind = waitingFor?.kind ?? (active.length > 0 ? "restart" : "safety_check");
  const rows = [
    ...(kind === "restart" ? active.map(renderActiveNode) : []),
    ...(kind === "restart" || kind === "safety_check" ? [] : [reasonRow("wait", kind.replace("_", " "), "warning", sentence(waitingFor.message))]),
    ...(blockers.length > 0 ? nodes.filter(({ state }) => state !== "ready").map(renderUnreadyNode) : []),
    ...blockers.map(renderBlocker),
  ];
  const title = next || nodes.some(({ status }) => status === "planned" || status === "blocked") ? `Next batch${next ? `: ${formatNodes(next.nodeIds)}` : ""}` : kind === "cluster_health" ? "Final check" : "Last batch";
  const list = (items) => element("ul", { class: "roll-reasons" }, ...items);
  return (
    rows.length > 0 &&
    panel(
      title,
      "roll-next",
      muted(WAIT_TITLES[kind]),
      list(rows.slice(0, MAX_LISTED)),
      rows.length > MAX_LISTED && collapsed("reasons", pluralize(rows.length - MAX_LISTED, "more reason"), list(rows.slice(MAX_LISTED))),
    )
  );
}

const reasonRow = (key, label, tone, content) => element("li", { "data-key": key }, tag(label, tone), element("div", {}, content));

function renderActiveNode({ nodeId, state, reason, label, failedCheck }) {
  const progress = label === "reconfiguring" ? "is applying a config update" : state === "ready" ? "has not stopped yet" : `is ${reason}`;
  return reasonRow(nodeId, state === "recovering" ? RULE_LABELS.recovering : label, failedCheck ? "warning" : "active", sentence(`node ${nodeId} ${progress}`));
}

/** A node that is not ready is the usual reason why the others cannot be spared. */
function renderUnreadyNode({ nodeId, state, reason, label, selected }) {
  const remedy = state === "stopped" || state === "not_running" ? `Start it${selected ? "" : ", or include it in the roll"}.` : "If it does not become ready by itself, check its log.";
  return reasonRow(`unready ${nodeId}`, label, "error", `${sentence(`node ${nodeId} is ${reason}`)}. ${remedy}`);
}

/** If several partitions block the node, shows their number and lists them on request. */
function renderBlocker({ nodeId, rule, reason, partitions, partitionCount }) {
  const row = (content) => reasonRow(`${nodeId} ${rule}`, RULE_LABELS[rule] ?? rule, "warning", content);
  if (!(partitions?.length > 1)) {
    return row(sentence(reason));
  }
  const role = rule === "min-isr" ? "is needed to maintain min ISR for" : "is an eligible leader replica and may hold the only complete log of";
  const summary = `node ${nodeId} ${role} ${pluralize(partitionCount, "partition")}`;
  return row(collapsed("partitions", sentence(summary), ...partitions.map((text) => element("small", {}, text))));
}

const collapsed = (key, summary, ...children) => element("details", { "data-key": key }, element("summary", {}, summary), ...children);

const statusAttributes = (status) => ({ "data-status": status, "data-tone": STATUSES[status].tone });
const symbol = (status) => element("i", { "aria-hidden": "true" }, STATUSES[status].symbol);

function renderRacks({ nodes }) {
  // Kafka reports no rack for a dedicated controller.
  const brokers = nodes.filter(({ roles }) => roles.includes("broker"));
  const racks = [...new Set(brokers.map(({ rack }) => rack).filter(Boolean))].sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  const groups = [
    ["Controllers", nodes.filter((node) => !brokers.includes(node))],
    ...racks.map((name) => [`Rack ${name}`, brokers.filter(({ rack }) => rack === name)]),
    ["No rack", brokers.filter(({ rack }) => !rack)],
  ].filter(([, members]) => members.length > 0);
  const compact = nodes.length > MAX_DETAILED_NODES;
  const legend = Object.entries(STATUSES)
    .filter(([status]) => compact && nodes.some((node) => node.status === status))
    .map(([status, { legend }]) => element("li", statusAttributes(status), symbol(status), legend ?? status));
  return panel(
    "Nodes",
    "roll-nodes",
    element("ul", { class: "roll-legend", "aria-hidden": "true" }, ...legend),
    element("div", { class: "roll-racks", "data-compact": compact }, ...groups.map(([title, members]) => renderRack(title, members, compact))),
  );
}

const renderRack = (title, nodes, compact) =>
  element(
    "div",
    { class: "roll-rack", "data-key": title },
    element("h4", {}, element("span", {}, title), muted(`${nodes.filter(({ status }) => status === "done").length} of ${nodes.length} done`)),
    element("ul", { "aria-label": title }, ...nodes.map((node) => renderNode(node, compact))),
  );

const renderNode = ({ nodeId, host, roles, version, reason, status, label }, compact) =>
  element(
    "li",
    { class: "roll-node", "data-key": nodeId, title: localizeTimestamps(`Node ${nodeId}${host ? ` on ${host}` : ""} is ${reason}`), ...statusAttributes(status) },
    symbol(status),
    element("b", {}, compact ? String(nodeId) : `Node ${nodeId}`),
    element("span", { class: compact && "visually-hidden" }, label),
    !compact && element("small", {}, [version && `Kafka ${version}`, host ?? roles.join(", ")].filter(Boolean).join(" · ")),
  );

function renderTimeline({ state, batches, report, changedEarlier }) {
  const scope = changedEarlier.length > 0 ? " of this run" : "";
  const title = state === "idle" && batches.length > 0 ? "Timeline of the last roll" : `Timeline${scope}`;
  if (batches.length === 0) {
    return panel(title, "roll-timeline", undefined, emptyState("No batches", "Batches appear here when nodes are restarted."));
  }
  const live = state !== "idle" && state !== "finished" && state !== "rolled_back";
  // The bars span the batches that are listed without expanding, so that they stay readable in a long roll.
  const first = Math.max(0, report.batches.length - MAX_LISTED);
  const last = report.batches.length + MAX_LISTED;
  const list = (items, now) => {
    const from = items[0].number === 1 ? 0 : items[0].start;
    const to = Math.max(from + 1, now ?? 0, ...items.map(({ start, length }) => start + length));
    const percent = (time) => `${(100 * time) / (to - from)}%`;
    const rows = items.map((batch) => {
      const row = renderBatch(batch);
      row.style.setProperty("--start", percent(batch.start - from));
      row.style.setProperty("--length", percent(batch.length));
      return row;
    });
    const node = element("ol", { class: "roll-batches", "data-now": now !== undefined }, ...rows);
    node.style.setProperty("--now", percent((now ?? from) - from));
    return node;
  };
  return panel(
    title,
    "roll-timeline",
    live && element("ul", { class: "roll-legend", "aria-hidden": "true" }, element("li", { class: "roll-now" }, state === "halted" || state === "stopped" ? state : "now")),
    first > 0 && collapsed("earlier", `${first} earlier ${first === 1 ? "batch" : "batches"}`, list(batches.slice(0, first))),
    list(batches.slice(first, last), live ? report.durationSeconds : undefined),
    last < batches.length && collapsed("later", `${batches.length - last} later ${batches.length - last === 1 ? "batch" : "batches"}`, list(batches.slice(last))),
  );
}

function renderBatch({ number, status, stage, at, nodeIds, length, failure }) {
  const timing = {
    done: stage === "reconfigure" ? "applied" : seconds(length),
    active: `${seconds(length)} so far`,
    failed: failure ? "failed" : "not ready",
    blocked: "blocked",
    planned: "planned",
  }[status];
  const nodes = sentence(formatNodes(nodeIds));
  return element(
    "li",
    { class: "roll-batch", "data-key": number, ...statusAttributes(status) },
    symbol(status),
    element(
      "div",
      { class: "roll-batch-name" },
      element("b", { title: nodes }, nodes),
      element("small", {}, [status === "blocked" ? "Not planned yet" : `Batch ${number}`, STAGE_LABELS[stage] ?? stage, at && formatTime(at)].filter(Boolean).join(" · ")),
    ),
    element("div", { class: "roll-track" }, element("div", {})),
    element("span", { class: "roll-timing" }, timing),
    failure && element("p", { class: "failure" }, failure),
  );
}

/** Compares what the canary experienced during each batch with the time before the first. */
function renderCanary({ report, batches }) {
  const row = (period, { roundTrips, errors, longestPauseSeconds }) => [
    period, errors > 0 ? tag(String(errors), "error") : "0", formatDuration(longestPauseSeconds * 1000), String(roundTrips),
  ];
  const rows = report.canaryBaseline && [
    row("Baseline", report.canaryBaseline),
    ...report.batches.flatMap(({ canary }, index) => (canary ? [row(`Batch ${index + 1} (${formatNodes(batches[index].nodeIds)})`, canary)] : [])),
  ];
  return rows && panel("Canary", "roll-canary", muted("Produces, consumes and commits through each broker"), table("Canary results", ["period", "errors", "longest pause", "round trips"], rows));
}

function renderDetails({ nodes, batches, report }) {
  const section = (title, titles, rows) => rows.length > 0 && collapsed(title, `${title} (${rows.length})`, table(title, titles, rows));
  return element(
    "div",
    { class: "roll-details panel" },
    section("Partitions seen below min.insync.replicas", ["partition"], report.underMinIsr.map((name) => [name])),
    section("Not caused by this roll", ["trouble"], report.unrelatedTrouble.map((message) => [message])),
    section("Offline log directories", ["node", "directory"], nodes.flatMap(({ nodeId, offlineLogDirs }) => offlineLogDirs.map((path) => [String(nodeId), path]))),
    section(
      "Node details",
      ["node", "host", "rack", "roles", "version", "state", "action"],
      nodes.map(({ nodeId, host, rack, roles, version, reason, requiredAction }) => [
        String(nodeId), host, rack, roles.join(", "), version, localizeTimestamps(reason), requiredAction === NO_ACTION ? "none" : localizeTimestamps(requiredAction),
      ]),
    ),
    section("Batch size limits", ["batch", "reason"], batches.flatMap(({ number, conflicts = [] }) => conflicts.map((text) => [String(number), text]))),
    section("Waits", ["reason", "time"], Object.entries(report.waitedSeconds).map(([reason, time]) => [localizeTimestamps(reason), seconds(time)])),
  );
}
