// One card for each node, with its Pods as tiles. Only cards whose data changed are redrawn.

import { condition, NODE_STATES } from "./cluster.js";
import {
  arrange,
  badge,
  byId,
  compareNames,
  count,
  element,
  fact,
  morph,
  patch,
  quantity,
  symbolOf,
  tag,
} from "./dom.js";
import { POD_STATES, podState, replacedName, workloadOf } from "./pods.js";

/** With more Pods, tiles have no room for names. */
const NAMED_TILES_MAX = 200;
/** How long one frame may spend on cards, so that a large cluster does not block the keyboard. */
const BUDGET_MS = 20;
const NONE = "–";
const STEPS = { ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1 };
const REPLACEMENT = { symbol: "↻" };

function meter(name, used, capacity, format) {
  if (!(used >= 0 && capacity > 0)) return fact(name, NONE);
  const bar = element("progress", { value: used, max: capacity, "aria-hidden": "true" });
  return fact(name, format(used, capacity), bar);
}

const cpuText = (used, all) => `${Math.round((100 * used) / all)}% of ${count(all, "CPU")}`;

const memoryText = (used, all) =>
  `${(used / 2 ** 30).toFixed(1)} of ${(all / 2 ** 30).toFixed(1)} GiB`;

function roundTrip(member, isDown) {
  if (member?.isSelf) return "this node";
  const time = member?.roundTripMilliseconds;
  return isDown || typeof time !== "number" ? NONE : `${time.toFixed(time < 10 ? 1 : 0)} ms`;
}

function problems(node) {
  const ready = condition(node, "Ready");
  const pressures = (node?.status?.conditions ?? []).filter(
    ({ type, status }) => type !== "Ready" && status === "True",
  );
  return [
    ready?.status === "False" && ready.message,
    ...pressures.map(({ type }) => type),
    node?.spec?.unschedulable && "Cordoned",
  ].filter(Boolean);
}

function head({ name, node, member, usage, state }) {
  if (!name) return tag("header", tag("h3", "Waiting for a node"));
  const isDown = state === NODE_STATES.failed;
  const address = node?.status?.addresses?.find(({ type }) => type === "InternalIP")?.address;
  const amounts = (resource) => [
    isDown ? Number.NaN : quantity(usage?.[resource]),
    quantity(node?.status?.capacity?.[resource]),
  ];
  return [
    tag("header", tag("div", tag("h3", name), tag("span.muted", address)), badge(state)),
    (node || member) &&
      tag(
        "dl.facts",
        fact("Gossip", member?.status ?? NONE),
        fact("Role", member?.role === "leader" ? tag("b", "★ leader") : member?.role || NONE),
        fact("Round trip", roundTrip(member, isDown)),
        meter("CPU", ...amounts("cpu"), cpuText),
        meter("Memory", ...amounts("memory"), memoryText),
      ),
    problems(node).map((text) => tag("p.notice.warning", text)),
  ];
}

function tile(pod, isDown, isReplacement) {
  const { name, namespace, uid, generateName = "" } = pod.metadata;
  const shown = podState(pod, isDown);
  const origin = isReplacement ? `, replaces ${replacedName(pod) ?? "a fenced Pod"}` : "";
  const label = `${namespace}/${name}: ${shown.label}${origin}`;
  return element(
    `button.tile.${shown.tone}`,
    { "data-pod": uid, "aria-label": label, title: label, tabindex: -1 },
    symbolOf(shown),
    tag("span.name", name.startsWith(generateName) ? name.slice(generateName.length) : name),
    isReplacement && element("span.replacement", { "aria-hidden": "true" }, REPLACEMENT.symbol),
  );
}

function workload({ kind, name, namespace }) {
  return element(
    "div.workload",
    { role: "group", "aria-label": `${name} in ${namespace}` },
    element("p", { title: `${kind} in ${namespace}` }, name, " ", tag("span.muted", namespace)),
    tag("div.tiles"),
  );
}

/** Pods by workload, both in order. Standalone Pods come last in their namespace. */
function groups(pods) {
  const result = new Map();
  for (const pod of pods.toSorted((a, b) => compareNames(a.metadata.name, b.metadata.name))) {
    const { kind, name } = workloadOf(pod);
    const { namespace } = pod.metadata;
    const key = `${namespace}/${kind === "Pod" ? 1 : 0}/${name}/${kind}`;
    if (!result.has(key)) result.set(key, { key, kind, name, namespace, pods: [] });
    result.get(key).pods.push(pod);
  }
  return [...result.values()].sort((left, right) => compareNames(left.key, right.key));
}

function matches(pod, isDown, filter) {
  const { namespace, name } = pod.metadata;
  return (
    `${namespace}/${name}`.includes(filter) || podState(pod, isDown).label.toLowerCase() === filter
  );
}

const differ = (left, right) =>
  left.length !== right.length || left.some((item, index) => item !== right[index]);

/** A card is one tab stop; the arrow keys move between its tiles. */
class Card {
  #head = tag("div");
  #body = tag("div.pods");
  #headInputs = [];
  #bodyInputs = [];
  /** The elements of workloads by key and of Pods by UID, with what they were made from. */
  #parts = new Map();
  #tabStop = null;
  root = tag("article", this.#head, this.#body);

  constructor(name) {
    this.root.dataset.node = name;
    this.#body.addEventListener("focusin", ({ target }) => this.#setTabStop(target));
    this.#body.addEventListener("keydown", (event) => {
      const tiles = [...this.#body.querySelectorAll(".tile")];
      const ends = { Home: 0, End: tiles.length - 1 };
      const next = tiles[ends[event.key] ?? tiles.indexOf(event.target) + STEPS[event.key]];
      if (!next || event.altKey) return;
      event.preventDefault();
      next.focus();
    });
  }

  #setTabStop(target) {
    this.#tabStop?.setAttribute("tabindex", -1);
    this.#tabStop = target;
    target?.setAttribute("tabindex", 0);
  }

  render(entry, { filter, emptyText, isReplacement }) {
    const { node, usage, member, state } = entry;
    const isDown = state === NODE_STATES.failed;
    const headInputs = [node, usage, state, member?.status, member?.role, roundTrip(member)];
    if (differ(headInputs, this.#headInputs)) {
      this.root.className = `card ${entry.name ? state.tone : "warning"}`;
      patch(this.#head, head(entry));
    }
    const isNamed = entry.name.includes(filter);
    const pods = isNamed ? entry.pods : entry.pods.filter((pod) => matches(pod, isDown, filter));
    this.root.toggleAttribute("data-unmatched", !isNamed && !pods.length);
    const bodyInputs = [isDown, emptyText, ...pods, ...pods.filter(isReplacement)];
    if (differ(bodyInputs, this.#bodyInputs)) {
      const hadFocus = this.#body.contains(document.activeElement);
      const workloads = this.#workloads(pods, isDown, isReplacement);
      arrange(this.#body, pods.length ? workloads : [tag("p.muted", emptyText)]);
      const isKept = this.#tabStop?.isConnected;
      this.#setTabStop(isKept ? this.#tabStop : this.#body.querySelector(".tile"));
      if (hadFocus) this.#tabStop?.focus({ preventScroll: true });
    }
    [this.#headInputs, this.#bodyInputs] = [headInputs, bodyInputs];
  }

  #workloads(pods, isDown, isReplacement) {
    const former = this.#parts;
    this.#parts = new Map();
    const part = (key, inputs, make) => {
      const old = former.get(key);
      const root = old?.root ?? make(...inputs);
      if (old && differ(inputs, old.inputs)) morph(root, make(...inputs));
      this.#parts.set(key, { root, inputs });
      return root;
    };
    return groups(pods).map((group) => {
      const root = part(group.key, [], () => workload(group));
      const tileOf = (pod) => part(pod.metadata.uid, [pod, isDown, isReplacement(pod)], tile);
      arrange(root.lastChild, group.pods.map(tileOf));
      return root;
    });
  }
}

export class NodesView {
  #cards = new Map();
  /** Where the last frame ran out of time. */
  #nextIndex = 0;

  constructor() {
    const entry = (shown, label) =>
      tag("li", tag(`span.tile.${shown.tone}`, symbolOf(shown)), label);
    patch(
      byId("legend"),
      Object.values(POD_STATES).map((shown) => entry(shown, shown.label)),
      entry({ ...REPLACEMENT, tone: "plain" }, "Replacement"),
    );
  }

  /** @returns {boolean} false when cards are left for the next frame */
  render(cluster, overview, outageLog) {
    const filter = byId("filter").value.trim().toLowerCase();
    const unknownText = cluster.pods.failure ? "Its Pods are not known" : "Loading Pods…";
    const emptyText = cluster.pods.value ? `No ${filter && "matching "}Pods` : unknownText;
    const isReplacement = (pod) =>
      Boolean(replacedName(pod) ?? outageLog.originOf(pod.metadata.uid));
    const names = [...overview.keys()];
    // The unscheduled Pods come last, so that their card does not move the others.
    if (names[0] === "") names.push(names.shift());
    this.#cards = new Map(names.map((name) => [name, this.#cards.get(name) ?? new Card(name)]));
    byId("cards").classList.toggle("dense", cluster.pods.value?.size > NAMED_TILES_MAX);
    arrange(
      byId("cards"),
      [...this.#cards.values()].map((card) => card.root),
    );
    const deadline = performance.now() + BUDGET_MS;
    const start = this.#nextIndex;
    for (const offset of names.keys()) {
      this.#nextIndex = (start + offset) % names.length;
      if (performance.now() > deadline) return false;
      const name = names[this.#nextIndex];
      this.#cards.get(name).render(overview.get(name), { filter, emptyText, isReplacement });
    }
    this.#nextIndex = 0;
    return true;
  }
}
