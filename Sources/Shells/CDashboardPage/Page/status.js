// The top of the page: quorum, totals, and what is stale or hidden.

import { NODE_STATES } from "./cluster.js";
import { badge, byId, clock, count, fact, notice, patch, state, symbolOf, tag } from "./dom.js";
import { POD_STATES, podState } from "./pods.js";

/** A move to another node takes less, and is no reason for a warning. */
const GRACE_MS = 1000;
const NAMED_NODES_MAX = 5;

const SUBJECTS = {
  nodes: "Nodes",
  pods: "Pods",
  gossip: "gossip and Raft state",
  usage: "CPU and memory usage",
  health: "alerts and causes",
  slices: "EndpointSlices",
  fencings: "Events",
  evictions: "Events",
};

const list = (items) => new Intl.ListFormat("en").format(new Set(items));

const isLasting = (failure) => failure && Date.now() - failure.since >= GRACE_MS;

/** Why nothing on the page is current; null when it is. */
function outageOfData({ link, pods }) {
  if (link.failure?.code === 401) {
    const advice = "Open the newest URL that podmesh dashboard has printed. Each works once.";
    return { title: "No session", text: advice };
  }
  if (isLasting(link.failure)) {
    const reason = link.failure.code ? link.failure.message : "podmesh dashboard does not respond";
    return { title: "Disconnected", text: `${reason}.`, since: link.failure.since };
  }
  const since = pods.failure?.since;
  if (link.value?.health === "unreachable") {
    return { title: "Cluster unreachable", text: "No node responds. Still trying.", since };
  }
  if (pods.failure?.code === 401) {
    const advice = "Restart podmesh dashboard with a valid kubeconfig.";
    return { title: "Credentials rejected", text: advice, since };
  }
  return null;
}

/** @returns {[import("./dom.js").State, string]} */
function quorum({ link, members, observer, gossip }) {
  if (!link.value || (!gossip.value && !gossip.failure)) return [state("idle", "…", "Loading"), ""];
  if (!gossip.value) {
    return link.value.health === "ready"
      ? [state("good", "✓", "Quorum"), "The cluster has a leader. Its voters are not visible."]
      : [state("bad", "✕", "No quorum"), "No reachable node knows a leader."];
  }
  const isUp = (member) => member.status === "alive" || member.status === "suspect";
  const voters = members.filter((member) => member.role === "voter" || member.role === "leader");
  const up = voters.filter(isUp).length;
  const needed = Math.floor(voters.length / 2) + 1;
  const tally = `${up} of ${count(voters.length, "voter")} up`;
  if (up < needed) {
    const text = `${observer} sees ${tally}; ${needed} are needed. Nothing can be changed.`;
    return [state("bad", "✕", "No quorum"), text];
  }
  if (!voters.some((member) => member.role === "leader" && isUp(member))) {
    return [state("warning", "!", "No leader"), `${tally}. Writes wait for an election.`];
  }
  if (up > needed) {
    const title = `Quorum · can take ${count(up - needed, "more voter failure")}`;
    return [state("good", "✓", title), `${tally}.`];
  }
  const isSpare = (member) => member.role === "learner" && !member.neverVote && isUp(member);
  const hasSpare = up < voters.length && members.some(isSpare);
  const outlook = hasSpare ? " A learner will replace a voter that stays down." : "";
  return [
    state("warning", "!", "Quorum · cannot take another voter failure"),
    `${tally}.${outlook}`,
  ];
}

function troubledNodes(nodes) {
  const troubled = nodes.filter(({ state }) => state.tone === "bad" || state.tone === "warning");
  const named = troubled.slice(0, NAMED_NODES_MAX);
  const rest = troubled.length - named.length;
  return [
    ...named.map(({ name, state }) => ` ${name}: ${state.label.toLowerCase()}.`),
    rest > 0 ? ` And ${count(rest, "more node")}.` : "",
  ].join("");
}

/** Null while replicated storage is off. */
function storageReport(cluster) {
  try {
    return JSON.parse(cluster.storage.objects[0].data.report);
  } catch {
    return null;
  }
}

function storageFact({ health, freeBytes, capacityBytes }) {
  const size = (bytes) => (bytes / 2 ** 30).toFixed(1);
  return fact(`Storage ${health}`, tag("b", size(freeBytes)), ` / ${size(capacityBytes)} GiB free`);
}

function totals(cluster, overview, nodes) {
  const states = [...overview.values()]
    .flatMap(({ pods, state }) => pods.map((pod) => podState(pod, state === NODE_STATES.failed)))
    .filter((shown) => shown !== POD_STATES.completed);
  const ratio = (name, all, isReady) =>
    fact(name, tag("b", all.filter(isReady).length), ` / ${all.length}`);
  return [
    cluster.nodes.value && ratio("Nodes ready", nodes, (one) => one.state === NODE_STATES.ready),
    cluster.pods.value && ratio("Pods ready", states, (shown) => shown === POD_STATES.ready),
  ];
}

function accessNotices(cluster) {
  const forbidden = Object.keys(SUBJECTS).filter((name) => cluster[name].failure?.code === 403);
  const { namespace, failure } = cluster.pods;
  const hidden = list(forbidden.map((name) => SUBJECTS[name]));
  return [
    namespace && notice(`Namespace ${namespace} only.`, "Pods of other namespaces are not shown."),
    hidden && notice("Forbidden.", `Your user may not read ${hidden}.`),
    failure?.code === 403 &&
      notice("No Pods.", `${failure.message}. Name one that you may view with --namespace.`),
  ];
}

function staleNotices(cluster) {
  const stale = Object.keys(SUBJECTS).filter(
    (name) => isLasting(cluster[name].failure) && !cluster[name].isUnavailable,
  );
  const failure = cluster[stale[0]]?.failure;
  return [
    cluster.link.value?.health === "leaderless" &&
      notice("Stale data.", "Without a leader, Nodes and Pods show their last state.", "warning"),
    failure &&
      notice(
        `Stale data since ${clock(failure.since)}.`,
        `Cannot read ${list(stale.map((name) => SUBJECTS[name]))}: ${failure.message}`,
        "warning",
      ),
  ].filter(Boolean);
}

export function renderStatus(cluster, overview, problems) {
  const nodes = [...overview.values()].filter(({ name }) => name);
  const outage = outageOfData(cluster);
  const [headline, text] = outage
    ? [state("bad", "✕", outage.title), outage.text]
    : quorum(cluster);
  const since = outage?.since ? ` since ${clock(outage.since)}` : "";
  const stale = outage
    ? [notice(`Stale data${since}.`, "This is the last state that was seen.", "warning")]
    : staleNotices(cluster);
  const link = cluster.link.value;
  const trouble = outage ? "" : troubledNodes(nodes);
  if (headline.tone === "good" && (trouble || problems.length || stale.length)) {
    Object.assign(headline, { tone: "warning", symbol: "!" });
  }
  if (!outage && problems.length) headline.label += ` · ${count(problems.length, "problem")}`;
  if (problems.some(({ shown }) => shown.tone === "bad")) {
    Object.assign(headline, { tone: "bad", symbol: "✕" });
  }

  document.title = `${headline.symbol} ${headline.label} – podmesh`;
  document.body.classList.toggle("stale", outage !== null);
  byId("columns").hidden = !link;
  byId("banner").parentElement.className = `summary ${headline.tone}`;
  patch(
    byId("banner"),
    symbolOf(headline),
    tag("div", tag("strong", headline.label), tag("p", text, trouble)),
  );
  const storage = storageReport(cluster);
  const ofStorage = storage?.problems?.map((text) => notice("Storage:", text, "warning"));
  patch(byId("totals"), totals(cluster, overview, nodes), storage && storageFact(storage));
  patch(byId("notices"), link && [stale, ofStorage, accessNotices(cluster)]);
  patch(
    byId("link"),
    link && [
      tag("span", `${link.context} · via ${cluster.observer ?? link.server}`),
      badge(stale.length ? state("warning", "!", "Stale") : state("good", "●", "Live")),
    ],
  );
}
