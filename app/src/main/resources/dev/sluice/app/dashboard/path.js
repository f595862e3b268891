// SPDX-License-Identifier: Apache-2.0
// Draws the path of a request: through a gateway and the filters to a broker.

import { element, formatAge, formatRanges, muted, tag } from "./page.js";
import { certificateExpiry, describeReachable, upstreamTone } from "./status.js";

const CLIENT_AUTH_LABELS = { required: "TLS, client certificate required", requested: "TLS, client certificate optional" };

export function renderPath({ state, gateways, filters, upstream, targetBootstrapServers, targetTls, retiredPorts = [] }) {
  const monitored = upstream?.brokers.length > 0;
  const brokers = monitored ? upstream.brokers : targetBootstrapServers.map((address) => ({ address }));
  return [
    renderStage(
      "Gateways",
      [],
      [...gateways.map((gateway) => renderGateway(gateway, state)), ...(retiredPorts.length > 0 ? [renderRetiredPorts(retiredPorts)] : [])],
    ),
    renderStage(
      "Filters",
      [filters.length > 1 && muted("in request order")],
      filters.length > 0 ? filters.map(renderFilter) : [element("li", { class: "hop absent" }, "No filters")],
    ),
    renderStage(
      "Brokers",
      [tag(targetTls ? "TLS" : "plaintext"), monitored ? tag(describeReachable(upstream), upstreamTone(upstream)) : muted("not monitored")],
      // The list scrolls on a large cluster, so unreachable brokers come first.
      brokers.toSorted((a, b) => (b.reachable === false) - (a.reachable === false)).map(renderBroker),
    ),
  ];
}

const renderStage = (title, summary, hops) =>
  element(
    "div",
    { class: "path-stage", "data-key": title.toLowerCase() },
    element("div", { class: "path-title" }, element("h3", {}, title), ...summary),
    element("div", { class: "path-hops" }, element("ol", { "aria-label": title, tabindex: hops.length > 3 && "0" }, ...hops)),
  );

const line = (...children) => element("p", {}, ...children);

function renderGateway({ name, bootstrapAddress, proxyProtocol, tls }, state) {
  const certificate = tls?.certificate;
  const expiry = certificate && certificateExpiry(certificate);
  const clientAuth = tls?.clientAuth.toLowerCase();
  return element(
    "li",
    { class: "hop", "data-key": name, "data-tone": expiry?.tone },
    line(element("strong", { class: "dot", "data-state": state }, name), element("code", {}, bootstrapAddress)),
    line(
      tag(tls ? (CLIENT_AUTH_LABELS[clientAuth] ?? "TLS") : "plaintext", undefined, tls?.protocols?.join(", ")),
      proxyProtocol !== "disabled" && tag(`PROXY protocol ${proxyProtocol}`),
      certificate && tag(`certificate ${expiry.text}`, expiry.tone, `${certificate.subject}, issued by ${certificate.issuer}, valid until ${certificate.notAfter}`),
    ),
  );
}

const renderRetiredPorts = (ports) =>
  element("li", { class: "hop absent" }, `Previous ports stay open for clients with stale metadata: ${formatRanges(ports.map(({ port }) => port))}`);

const renderFilter = ({ name, type }) => element("li", { class: "hop" }, line(element("strong", {}, name), tag(type)));

function renderBroker({ nodeId, address, connectTo, reachable, lastResponseAt, lastError, lastErrorAt, remedy }) {
  const lastResponse = lastResponseAt ? `Last response ${formatAge(lastResponseAt)} ago.` : "No response yet.";
  const tone = reachable === undefined ? undefined : reachable ? "good" : "error";
  return element(
    "li",
    { class: "hop", "data-key": `${nodeId} ${address}`, "data-tone": reachable === false && "error", title: lastError && `Last error at ${lastErrorAt}: ${lastError}` },
    line(
      element("strong", { class: "dot", "data-tone": tone }, nodeId === undefined ? "Bootstrap" : `Broker ${nodeId}`),
      element("code", {}, address),
      element("span", { class: "hop-status" }, reachable === undefined ? "unknown" : reachable ? "reachable" : "unreachable"),
    ),
    connectTo && element("small", {}, "via ", element("code", {}, connectTo)),
    reachable === false && element("small", {}, `${lastResponse} Last error: ${lastError}${remedy ? `. ${remedy}` : ""}`),
  );
}
