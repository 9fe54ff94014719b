// Shows what `podmesh failover NODE` prints.

import { request } from "./api.js";
import { badge, byId, clock, count, element, patch, state, tag } from "./dom.js";

const ERRORS = {
  403: "Your user may not get /podmesh/v1/failover.",
  404: "The node is gone, or the server must be upgraded.",
};

function outcomeOf({ outcome, to, cause }) {
  if (outcome === "moves") return state("good", "→", `Moves to ${to}`);
  if (outcome === "stops") return state("bad", "✕", "Stops");
  return state("warning", "!", `Waits: ${cause}`);
}

function row(entry) {
  const { namespace, workload, pods, reason, fix } = entry;
  const scope = tag("div.muted", `${namespace}, ${count(pods.length, "Pod")}`);
  const timing = entry.class === "fence" ? "after it is fenced" : "at once";
  return tag(
    "tr",
    element("th", { scope: "row" }, workload, scope),
    tag("td", badge(outcomeOf(entry))),
    tag("td", reason ? [reason, tag("div.muted", `Fix: ${fix}`)] : timing),
  );
}

function show({ error, nodes }, time) {
  if (error) return patch(byId("forecast-summary"), ERRORS[error.code] ?? error.message);
  const [{ name, keepsQuorum, workloads }] = nodes;
  patch(
    byId("forecast-summary"),
    `At ${clock(time)}: without ${name}, `,
    `the cluster ${keepsQuorum ? "keeps" : "loses"} its quorum.`,
    !workloads.length && " No workload is affected.",
  );
  patch(byId("forecast"), tag("table", tag("tbody", workloads.map(row))));
}

export function listNodes(overview) {
  const option = (name) => element("option", { "data-key": name }, name);
  patch(byId("lost-node"), [...overview.keys()].filter(Boolean).map(option));
}

export function setUpForecast(cluster) {
  let pending = new AbortController();
  byId("what-if").addEventListener("submit", async (event) => {
    event.preventDefault();
    pending.abort();
    pending = new AbortController();
    const { signal } = pending;
    patch(byId("forecast"));
    patch(byId("forecast-summary"), "Asking…");
    const result = await request(`failover/${byId("lost-node").value}`, signal)
      .then((response) => response.json())
      .catch((error) => ({ error }));
    if (!signal.aborted) show(result, cluster.now);
  });
}
