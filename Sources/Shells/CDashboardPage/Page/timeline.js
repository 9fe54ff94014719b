// Shows each outage as its steps, with their distance from its start.

import { badge, byId, clock, count, duration, element, patch, state, tag } from "./dom.js";
import { earliest, latest } from "./outages.js";

function offset({ ms, isExact }, start) {
  // A timestamp in whole seconds stands for the middle of its second.
  const distance = Math.max(
    0,
    (isExact ? ms : ms + 500) - (start.isExact ? start.ms : start.ms + 500),
  );
  if (distance >= 120_000) return `+${duration(distance)}`;
  const seconds = distance / 1000;
  return isExact && start.isExact
    ? `+${seconds.toFixed(seconds < 10 ? 2 : 1)} s`
    : `≈ +${Math.round(seconds)} s`;
}

/** Each step as its name, the times at which it happened, and a note. */
function rows({ suspected, failed, returned, steps, isUnseen }) {
  const of = (kind) => steps.filter((step) => step.kind === kind);
  const row = (name, kind, noun) => [
    name,
    of(kind).map((step) => step.time),
    count(of(kind).length, noun),
  ];
  const replacements = of("replacement");
  const ready = replacements.filter((step) => step.wasReady);
  return [
    ["Suspected", [suspected]],
    ["Failed", [!isUnseen && failed]],
    row("Endpoints removed", "endpoints", "endpoint"),
    [
      "Replacements Ready",
      ready.map((step) => step.ready),
      `${ready.length} of ${count(replacements.length, "Pod")}`,
      replacements.length > 0,
    ],
    row("Fenced", "fenced", "Pod"),
    row("Evicted", "evicted", "Pod"),
    ["Returned", [returned]],
  ];
}

function step([name, times, note, hasBegun], start, mayFollow) {
  const [first, last] = [earliest(times), latest(times)];
  if (!first) {
    const text = hasBegun ? note : mayFollow ? "not yet" : "not seen";
    return element(
      "li.pending",
      { "data-step": name },
      tag("span", name),
      tag("span.offset", text),
    );
  }
  const rest = last.ms - first.ms >= 500 ? `, the last ${offset(last, start)}` : "";
  const dateTime = new Date(first.ms).toISOString();
  return element(
    "li.done",
    { "data-step": name },
    tag("span", name),
    element("time.offset", { datetime: dateTime, title: dateTime }, offset(first, start)),
    note && tag("small", note, rest),
  );
}

function outcome({ node, returned, isOngoing, isUnseen }, start, cluster, overview) {
  if (isUnseen) return state("good", "✓", "Back, absence not seen");
  if (returned) return state("good", "✓", `Back after ${duration(returned.ms - start.ms)}`);
  if (!overview.has(node)) return state("idle", "–", "Removed");
  if (!isOngoing) return state("idle", "–", "Over");
  return state("bad", "✕", `Down for ${duration(cluster.now - start.ms)}`);
}

function card(outage, cluster, overview) {
  const start = outage.suspected ?? outage.failed;
  const steps = rows(outage);
  const reached = steps.findLastIndex(([, times]) => times.some(Boolean));
  const day = new Date(start.ms).toLocaleDateString(undefined, { month: "short", day: "numeric" });
  return element(
    "article.panel.outage",
    { "data-outage": outage.node },
    tag(
      "header",
      tag("div", tag("h3", outage.node), tag("span.muted", `${day}, ${clock(start.ms)}`)),
      badge(outcome(outage, start, cluster, overview)),
    ),
    tag(
      "ol",
      steps.map((row, index) => step(row, start, outage.isOngoing && index > reached)),
    ),
  );
}

/** @param {import("./outages.js").Outage[]} outages */
export function renderTimeline(outages, cluster, overview) {
  const isBlind = cluster.nodes.isUnavailable && cluster.gossip.isUnavailable;
  const emptyText = isBlind
    ? "Your user may not see when nodes fail."
    : "No outages in the last week. When a node fails, each step of its failover appears here.";
  patch(
    byId("outages"),
    outages.length
      ? outages.map((outage) => card(outage, cluster, overview))
      : tag("p.panel.muted", emptyText),
  );
}
