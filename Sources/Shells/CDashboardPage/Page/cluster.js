// What the page knows of the cluster, kept from the frames of a feed.

import { compareNames, state } from "./dom.js";

/** A watch that is resumed first replays what it has missed. */
const CATCH_UP_MS = 100;

/** The newest value of one source, or why there is none. */
export class Source {
  value = null;
  /** @type {(import("./api.js").Failure & {since: number}) | null} */
  failure = null;

  fail({ code, message }) {
    this.failure = { code, message, since: this.failure?.since ?? Date.now() };
    if (this.isUnavailable) this.value = null;
  }

  /** Forbidden, or unknown to the server: trying again will not help. */
  get isUnavailable() {
    return this.failure?.code === 403 || this.failure?.code === 404;
  }

  /** @param {import("./api.js").Frame} frame */
  apply(frame) {
    if (frame.type === "ERROR") return this.fail(frame);
    this.failure = null;
    this.value = frame.object;
  }
}

/** The objects of a watch, by UID. */
export class Collection extends Source {
  /** The one namespace that is watched, if not all. */
  namespace = null;
  /** Told each change; `isLive` is false for one that may have happened before it arrived. */
  onChange = (_object, _previous, _isLive) => {};
  #syncedAt = 0;
  /** A listing in progress. The former objects are shown until it is complete. */
  #listing = null;

  get objects() {
    return [...(this.value?.values() ?? [])];
  }

  apply(frame) {
    const { type, object } = frame;
    if (type === "ERROR") {
      this.fail(frame);
    } else if (type === "BEGIN") {
      this.#listing = new Map();
      this.namespace = frame.namespace;
    } else if (type === "SYNCED") {
      this.failure = null;
      this.#syncedAt = frame.at;
      if (this.#listing) this.#finishListing();
    } else {
      const objects = this.#listing ?? this.value;
      const previous = objects.get(object.metadata.uid);
      if (type === "DELETED") objects.delete(object.metadata.uid);
      else objects.set(object.metadata.uid, object);
      if (this.#listing || type === "DELETED") return;
      this.onChange(object, previous, frame.at - this.#syncedAt > CATCH_UP_MS);
    }
  }

  #finishListing() {
    const former = this.value;
    [this.value, this.#listing] = [this.#listing, null];
    for (const [uid, object] of this.value) {
      const previous = former?.get(uid);
      if (previous?.metadata.resourceVersion === object.metadata.resourceVersion) {
        this.value.set(uid, previous);
      } else {
        this.onChange(object, previous, false);
      }
    }
  }
}

export const condition = (object, type) =>
  object?.status?.conditions?.find((candidate) => candidate.type === type);

export const NODE_STATES = {
  ready: state("good", "✓", "Ready"),
  suspected: state("warning", "?", "Suspected"),
  notReady: state("warning", "!", "Not ready"),
  stopped: state("warning", "–", "Daemon stopped"),
  failed: state("bad", "✕", "Failed"),
  unknown: state("idle", "?", "State unknown"),
};

export function isUnreachable(node) {
  const ready = condition(node, "Ready");
  return ready?.status === "Unknown" || ready?.reason === "NodeStatusUnknown";
}

function nodeState(node, member) {
  const ready = condition(node, "Ready")?.status;
  if (member?.status === "failed") return NODE_STATES.failed;
  if (isUnreachable(node) && member?.status !== "alive") return NODE_STATES.failed;
  if (member?.status === "suspect") return NODE_STATES.suspected;
  if (member?.status === "left") return NODE_STATES.stopped;
  if (!node) return NODE_STATES.unknown;
  return ready === "True" ? NODE_STATES.ready : NODE_STATES.notReady;
}

export class Cluster {
  /** The connection to `podmesh dashboard`, which tells of its own to the cluster. */
  link = new Source();
  gossip = new Source();
  usage = new Source();
  health = new Source();
  nodes = new Collection();
  pods = new Collection();
  slices = new Collection();
  fencings = new Collection();
  evictions = new Collection();
  storage = new Collection();
  backups = new Collection();
  /** When the newest frame arrived, by the cluster's clock. */
  frameTime = 0;
  /** Recent leads of the server's clock over that of `podmesh dashboard`, less transit times. */
  #clockLeads = [];
  #browserLag = 0;

  /** @param {import("./api.js").Frame} frame */
  apply(frame) {
    if (frame.source === "gossip" && frame.object) {
      this.#clockLeads = [...this.#clockLeads.slice(-4), Date.parse(frame.object.time) - frame.at];
    }
    this.frameTime = frame.at + (this.#clockLeads.length ? Math.max(...this.#clockLeads) : 0);
    if (frame.source === "link") this.#browserLag = this.frameTime - Date.now();
    this[frame.source].apply(frame);
  }

  /** The time by the cluster's clock, which the browser's need not match. */
  get now() {
    return Date.now() + this.#browserLag;
  }

  get members() {
    return this.gossip.value?.members ?? [];
  }

  /** The node whose view of gossip is shown. */
  get observer() {
    return this.members.find((member) => member.isSelf)?.name;
  }

  /**
   * Every node that the API, Raft or a Pod names, in order. The name "" has the unscheduled Pods.
   * @returns {Map<string, {name: string, node?: object, member?: object, usage?: object,
   *   state: import("./dom.js").State, pods: object[]}>}
   */
  overview() {
    const entries = new Map();
    const entry = (name) => entries.get(name) ?? entries.set(name, { name, pods: [] }).get(name);
    for (const node of this.nodes.objects) entry(node.metadata.name).node = node;
    for (const pod of this.pods.objects) entry(pod.spec.nodeName ?? "").pods.push(pod);
    for (const member of this.members) {
      // Gossip remembers a removed node for a while.
      if (member.role || entries.has(member.name)) entry(member.name).member = member;
    }
    for (const { metadata, usage } of this.usage.value?.items ?? []) {
      if (entries.has(metadata.name)) entry(metadata.name).usage = usage;
    }
    for (const each of entries.values()) each.state = nodeState(each.node, each.member);
    return new Map([...entries].sort(([left], [right]) => compareNames(left, right)));
  }
}
