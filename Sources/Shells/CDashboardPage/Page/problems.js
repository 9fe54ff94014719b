// Shows what is firing, and why each unhealthy workload is so. The server finds both, by the rules
// of `podmesh why` and of notifications.

import { badge, byId, count, duration, element, patch, state, tag } from "./dom.js";

/** A time of the server's, in milliseconds. */
export const timeOf = ({ seconds, nanoseconds }) => seconds * 1000 + Math.floor(nanoseconds / 1e6);

/** @returns {{shown: import("./dom.js").State, object: string, body: object[]}[]} */
export function problemsOf(cluster) {
  const { alerts = [], workloads = [], deliveryFailures = {} } = cluster.health.value ?? {};
  const fix = (text) => tag("p.muted", `Fix: ${text}`);
  // Without a leader to note its beginning, an alert is new each time.
  const age = ({ since }) => {
    const milliseconds = cluster.now - timeOf(since);
    return milliseconds > 10_000 && `, for ${duration(milliseconds)}`;
  };
  const ailing = workloads.map(({ namespace, object, isDown, finding }) => ({
    shown: isDown ? state("bad", "✕", finding.cause) : state("warning", "!", finding.cause),
    object: `${namespace}/${object}`,
    body: [
      finding.chain.map((link) => tag("p", `${link.object}: ${link.message}`)),
      finding.logs.length > 0 && tag("pre", finding.logs.join("\n")),
      fix(finding.fix),
    ],
  }));
  const firing = alerts
    .filter((alert) => !ailing.some(({ object }) => object === alert.object))
    .map((alert) => ({
      shown: state("warning", "!", alert.kind),
      object: alert.object,
      body: [tag("p", alert.message, age(alert), "."), fix(alert.fix)],
    }));
  const undelivered = Object.entries(deliveryFailures).map(([name, reason]) => ({
    shown: state("warning", "!", "Not notified"),
    object: `receiver/${name}`,
    body: [tag("p", reason), fix(`run "podmesh notify test ${name}"`)],
  }));
  return [...firing, ...undelivered, ...ailing];
}

export function renderProblems(cluster, problems) {
  const more = cluster.health.value?.moreWorkloads;
  const card = ({ shown, object, body }) =>
    element(
      "article.panel.problem",
      { "data-key": `${shown.label} ${object}` },
      tag("header", tag("h3", object), badge(shown)),
      body,
    );
  byId("problems").hidden = !problems.length;
  patch(
    byId("problem-cards"),
    problems.map(card),
    more > 0 && tag("p.muted", `${count(more, "more workload")} may not be healthy.`),
  );
}
