// Works out the outages of nodes, and what the cluster did about each. Every time in here was
// written by a node, or is the arrival of a watch event; none is computed from a timeout.

import { condition, isUnreachable } from "./cluster.js";
import { containerStatuses, controllerOf, replacedName } from "./pods.js";
import { timeOf } from "./problems.js";

const OUTAGES_MAX = 100;
const HISTORIES_MAX = 8;
const CHANGES_MAX = 512;
const HOMES_MAX = 40_000;
/** How far apart two accounts of one moment can be. The API's timestamps have whole seconds. */
const SLACK_MS = 2000;
/** How much earlier than the cluster a node that is cut off may declare the others failed. */
const ISOLATION_LEAD_MS = 10_000;
/** How soon after its fencing a Pod's controller creates the successor. */
const SUCCESSION_MS = 30_000;
/** How long a step waits for the outage that explains it. */
const ORPHAN_MS = 60_000;
/** How long after a node's return its new boot is recorded. */
const BOOT_MS = 30_000;

/**
 * @typedef {{ms: number, isExact: boolean}} Time one that is not exact has whole seconds
 * @typedef {object} Step something that happened to a Pod or endpoint
 * @property {"endpoints" | "replacement" | "fenced" | "evicted"} kind
 * @property {Time} time
 * @property {string} [node] the node that failed, once that is known
 * @property {string} [pod] namespace/name of the Pod that was replaced, fenced or evicted
 * @property {string} [uid] its UID, if an Event tells it
 * @property {boolean} [wasReady] whether a replacement has been Ready
 * @property {Time} [ready] since when, if that is known
 * @typedef {object} Outage
 * @property {string} node
 * @property {Time} [suspected]
 * @property {Time} failed
 * @property {Time} [returned]
 * @property {boolean} isOngoing
 * @property {boolean} [isUnseen] only a new boot tells of it, so its beginning is not known
 * @property {Step[]} steps
 */

const coarse = (text) => ({ ms: Date.parse(text), isExact: false });
const keyOf = (namespace, name) => `${namespace}/${name}`;
export const earliest = (times) => times.filter(Boolean).sort((a, b) => a.ms - b.ms)[0];
export const latest = (times) => times.filter(Boolean).sort((a, b) => b.ms - a.ms)[0];

/** The intervals from failure to return in a list of status changes. */
function intervalsOf(changes, openUntil) {
  const intervals = [];
  const current = new Map();
  for (const { node, status, time } of changes) {
    const interval = current.get(node) ?? { node, until: openUntil };
    current.set(node, interval);
    if (status === "suspect") {
      interval.suspected = time;
    } else if (status === "failed" && !interval.failed) {
      intervals.push(Object.assign(interval, { failed: time }));
    } else if (status === "alive") {
      Object.assign(interval, { returned: time, until: time.ms });
      current.delete(node);
    }
  }
  return intervals;
}

/** Joins overlapping accounts of a node's outage. Those of gossip are the more precise. */
function merge(intervals) {
  const groups = [];
  for (const interval of intervals.toSorted((a, b) => a.failed.ms - b.failed.ms)) {
    const overlaps = (other) => {
      const isSameWitness = other.witness === interval.witness;
      return interval.failed.ms <= other.until + (isSameWitness ? 0 : SLACK_MS);
    };
    const group = groups.findLast((parts) => parts[0].node === interval.node);
    if (group?.some(overlaps)) group.push(interval);
    else groups.push([interval]);
  }
  return groups.map((parts) => {
    const ofGossip = parts.filter((part) => part.witness);
    const pick = (choose, field) =>
      choose(ofGossip.map((part) => part[field])) ?? choose(parts.map((part) => part[field]));
    const isOpen = (part) => part.until === Infinity;
    const isOngoing = ofGossip.some(isOpen) || (parts.some(isOpen) && !pick(latest, "returned"));
    return {
      node: parts[0].node,
      suspected: pick(earliest, "suspected"),
      failed: pick(earliest, "failed"),
      returned: isOngoing ? undefined : pick(latest, "returned"),
      until: Math.max(...parts.map((part) => part.until)),
      isOngoing,
      steps: [],
    };
  });
}

/** Records what the timeline needs, and keeps it over a reload. */
export class OutageLog {
  #cluster;
  /** Status changes as each run of a daemon saw them, the one in use last. */
  #histories;
  /** The same from the Ready conditions of Nodes. */
  #conditions;
  /** @type {Map<string, Step>} */
  #steps;
  /** The nodes of Pods by UID and by namespace/name, also of deleted Pods. */
  #homes = new Map();
  #fencings = [];

  constructor(cluster) {
    const stored = JSON.parse(sessionStorage.getItem("outages")) ?? {};
    this.#cluster = cluster;
    this.#histories = stored.histories ?? [];
    this.#conditions = stored.conditions ?? [];
    this.#steps = new Map(stored.steps);
    cluster.nodes.onChange = (node, _, isLive) => this.#onNode(node, isLive);
    cluster.pods.onChange = (pod, _, isLive) => this.#onPod(pod, isLive);
    cluster.slices.onChange = (...change) => this.#onSlice(...change);
    cluster.fencings.onChange = (event, _, isLive) => this.#onFencing(event, isLive);
    cluster.evictions.onChange = (event, _, isLive) => this.#noteEvent("evicted", event, isLive);
  }

  save() {
    const [histories, conditions, steps] = [this.#histories, this.#conditions, [...this.#steps]];
    sessionStorage.setItem("outages", JSON.stringify({ histories, conditions, steps }));
  }

  onGossip({ epoch, time, changes }) {
    const known = this.#histories.find((history) => history.epoch === epoch);
    const history = known ?? { epoch, witness: this.#cluster.observer, changes: [] };
    const news = changes
      .filter(({ sequence }) => sequence > (history.changes.at(-1)?.sequence ?? 0))
      .map((change) => ({ ...change, time: { ms: Date.parse(change.time), isExact: true } }));
    history.changes = [...history.changes, ...news].slice(-CHANGES_MAX);
    history.heard = Date.parse(time);
    const others = this.#histories.filter((other) => other !== history);
    this.#histories = [...others, history].slice(-HISTORIES_MAX);
  }

  /** The arrival of the current frame if it confirms a timestamp of the API, else the timestamp. */
  #time(text, isLive) {
    const delay = this.#cluster.frameTime - Date.parse(text);
    const isPrompt = isLive && delay >= 0 && delay < SLACK_MS;
    return isPrompt ? { ms: this.#cluster.frameTime, isExact: true } : coarse(text);
  }

  #note(id, step) {
    if (!this.#steps.has(id)) this.#steps.set(id, { ...step, noted: Date.now() });
    return this.#steps.get(id);
  }

  #onNode(object, isLive) {
    const node = object.metadata.name;
    const ready = condition(object, "Ready");
    const status = isUnreachable(object) ? "failed" : "alive";
    const last = this.#conditions.findLast((change) => change.node === node)?.status ?? "alive";
    if (status === last || !ready?.lastTransitionTime) return;
    const change = { node, status, time: this.#time(ready.lastTransitionTime, isLive) };
    this.#conditions = [...this.#conditions, change].slice(-CHANGES_MAX);
  }

  #onPod(pod, isLive) {
    const { uid, namespace, name, creationTimestamp } = pod.metadata;
    for (const key of pod.spec.nodeName ? [uid, keyOf(namespace, name)] : []) {
      this.#homes.set(key, pod.spec.nodeName);
      if (this.#homes.size > HOMES_MAX) this.#homes.delete(this.#homes.keys().next().value);
    }
    const original = replacedName(pod);
    const origin = original ? { pod: keyOf(namespace, original) } : this.#fencedPredecessor(pod);
    if (!origin) return;
    const time = coarse(creationTimestamp);
    const step = this.#note(uid, { kind: "replacement", pod: origin.pod, node: origin.node, time });
    const ready = condition(pod, "Ready");
    // After a restart, the condition no longer tells when the Pod first became Ready.
    const isFirst = isLive || containerStatuses(pod).every((status) => !status.restartCount);
    if (ready?.status !== "True") return;
    step.wasReady = true;
    if (isFirst) step.ready ??= this.#time(ready.lastTransitionTime, isLive);
  }

  /** A fenced Pod is deleted first, so its successor has no annotation that names it. */
  #fencedPredecessor(pod) {
    const { uid, namespace, name, generateName, creationTimestamp } = pod.metadata;
    return this.#fencings.find((step) => {
      const delay = Date.parse(creationTimestamp) - step.time.ms;
      if (step.uid === uid || delay < -SLACK_MS || delay > SUCCESSION_MS) return false;
      return controllerOf(pod)?.kind === "ReplicaSet"
        ? step.pod.startsWith(keyOf(namespace, generateName))
        : step.pod === keyOf(namespace, name);
    });
  }

  /** A slice tells only when it changed last, so a removal counts only if that was just now. */
  #onSlice(slice, previous, isLive) {
    const ready = (some) => (some?.endpoints ?? []).filter((one) => one.conditions?.ready);
    const updates = (slice.metadata.managedFields ?? []).map((entry) => entry.time);
    const time = this.#time(updates.sort().at(-1), isLive);
    if (!(this.#cluster.frameTime - time.ms < 2 * SLACK_MS)) return;
    const left = new Set(ready(slice).map(({ addresses }) => addresses[0]));
    for (const { addresses, nodeName } of ready(previous)) {
      if (!nodeName || left.has(addresses[0])) continue;
      const id = `${slice.metadata.uid} ${slice.metadata.resourceVersion} ${addresses[0]}`;
      this.#note(id, { kind: "endpoints", node: nodeName, time });
    }
  }

  /** The node's own Event is written when it is back, so only the leader's tells the time. */
  #onFencing(event, isLive) {
    const node = event.message?.match(/^Node (\S+) did not renew its lease/)?.[1];
    const step = node && this.#noteEvent("fenced", event, isLive, node);
    if (!step) return;
    this.#fencings = [...this.#fencings, step].slice(-CHANGES_MAX);
    for (const pod of this.#cluster.pods.objects) {
      if (pod.metadata.namespace === event.involvedObject.namespace) this.#onPod(pod, false);
    }
  }

  #noteEvent(kind, { involvedObject: { namespace, name, uid }, firstTimestamp }, isLive, node) {
    if (!firstTimestamp) return null;
    const time = this.#time(firstTimestamp, isLive);
    return this.#note(`${kind} ${uid}`, { kind, node, time, uid, pod: keyOf(namespace, name) });
  }

  /** @returns {Step | undefined} what the Pod with this UID replaces */
  originOf(uid) {
    return this.#steps.get(uid);
  }

  #recorded() {
    return (this.#cluster.health.value?.outages ?? []).map(({ node, from, until }) => {
      const failed = { ms: timeOf(from), isExact: true };
      const returned = until && { ms: timeOf(until), isExact: true };
      const isUnseen = failed.ms === returned?.ms;
      return { node, failed, returned, until: returned?.ms ?? Infinity, isUnseen, steps: [] };
    });
  }

  /** What the API tells: the conditions that were seen, and the leader's record of the week. */
  #apiIntervals() {
    const seen = intervalsOf(this.#conditions, Infinity);
    // The record is read less often, so it may still be open when the page has seen the return.
    const recorded = this.#recorded().filter(
      ({ node, failed, isUnseen }) =>
        !isUnseen &&
        !seen.some(
          (one) =>
            one.node === node && one.failed.ms < failed.ms + SLACK_MS && one.until > failed.ms,
        ),
    );
    return [...seen, ...recorded];
  }

  /** What nodes saw, except while they were cut off themselves and took all others for failed. */
  #gossipIntervals(apiIntervals) {
    return this.#histories.flatMap(({ witness, epoch, changes, heard }) => {
      const isCurrent = epoch === this.#cluster.gossip.value?.epoch;
      const absences = apiIntervals.filter(({ node }) => node === witness);
      const wasAbsent = ({ ms }) =>
        absences.some(({ failed, until }) => ms > failed.ms - ISOLATION_LEAD_MS && ms < until);
      return intervalsOf(changes, isCurrent ? Infinity : heard)
        .filter(({ failed }) => !wasAbsent(failed))
        .map((interval) => ({ ...interval, witness }));
    });
  }

  /** @returns {Outage[]} the newest first */
  outages() {
    const ofAPI = this.#apiIntervals();
    const seen = merge([...ofAPI, ...this.#gossipIntervals(ofAPI)]);
    const boots = this.#recorded().filter(
      ({ node, until, isUnseen }) =>
        isUnseen && !seen.some((one) => one.node === node && Math.abs(one.until - until) < BOOT_MS),
    );
    const outages = [...seen, ...boots]
      .sort((a, b) => b.failed.ms - a.failed.ms)
      .filter((outage, index) => outage.isOngoing || index < OUTAGES_MAX);
    const steps = [...this.#steps.values()];
    const replaced = new Set(steps.filter((s) => s.kind === "replacement").map((s) => s.pod));
    for (const [id, step] of this.#steps) {
      step.node ??= this.#homes.get(step.uid ?? step.pod);
      const { ms } = step.time;
      const open = outages.filter((one) => ms > one.failed.ms - SLACK_MS && ms <= one.until);
      // Of a Pod that went before the page looked, only the time can tell the node.
      const isImplied = !step.node && open.length === 1 && replaced.has(step.pod);
      const outage = isImplied ? open[0] : open.find(({ node }) => node === step.node);
      const isRepeat = step.kind === "evicted" && this.#steps.has(`fenced ${step.uid}`);
      if (outage && !isRepeat) outage.steps.push(step);
      else if (!outage && Date.now() - step.noted > ORPHAN_MS) this.#steps.delete(id);
    }
    return outages;
  }
}
