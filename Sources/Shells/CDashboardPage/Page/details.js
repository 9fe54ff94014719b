// The dialog of one Pod. Its Events and log have a feed of their own while it is open.

import { follow } from "./api.js";
import { Collection, NODE_STATES, Source } from "./cluster.js";
import { badge, byId, duration, element, fact, notice, patch, state, tag } from "./dom.js";
import {
  containerStatuses,
  controllerOf,
  explain,
  podState,
  replacedName,
  workloadOf,
} from "./pods.js";

const LOG_LINES_MAX = 200;
const DELETED = state("idle", "–", "Deleted");

/** The end of a container's log. */
class Log extends Source {
  apply(frame) {
    if (frame.type === "ERROR") return this.fail(frame);
    this.failure = null;
    const former = frame.type === "BEGIN" ? [] : this.value;
    this.value = [...former, ...frame.lines].slice(-LOG_LINES_MAX);
  }
}

const section = (title, ...children) => tag("section", tag("h3", title), children);

const podLink = ({ metadata }) =>
  element("button.link", { "data-pod": metadata.uid }, metadata.name);

function failureNotice({ failure, value }) {
  if (!failure) return null;
  if (failure.code === 403) return notice("Forbidden.", failure.message);
  return notice(value ? "Stale." : "Not available.", failure.message, "warning");
}

function facts(pod, now) {
  const { kind, name } = workloadOf(pod);
  const restarts = containerStatuses(pod).reduce((sum, status) => sum + status.restartCount, 0);
  return tag(
    "dl.facts",
    fact("Namespace", pod.metadata.namespace),
    fact("Node", pod.spec.nodeName ?? "none"),
    fact("IP address", pod.status?.podIP ?? "none"),
    fact("Workload", kind === "Pod" ? "none" : `${kind} ${name}`),
    fact("Age", duration(now - Date.parse(pod.metadata.creationTimestamp))),
    fact("Restarts", restarts),
  );
}

function succession(pod, origin, pods) {
  const { namespace, name } = pod.metadata;
  const siblings = pods.filter((other) => other.metadata.namespace === namespace);
  const originalName = replacedName(pod);
  const original = siblings.find((other) => other.metadata.name === originalName);
  const node = original?.spec.nodeName ?? origin?.node;
  const sentences = siblings
    .filter((other) => replacedName(other) === name)
    .map((other) => tag("p", "It is replaced by ", podLink(other), "."));
  if (originalName) {
    const cause = node ? `, whose node ${node} failed.` : ", whose node failed.";
    sentences.push(tag("p", "It replaces ", original ? podLink(original) : originalName, cause));
  } else if (origin) {
    const isNamesake = controllerOf(pod)?.kind === "StatefulSet";
    const subject = isNamesake ? `an earlier ${name}` : "a Pod of its workload";
    sentences.push(tag("p", `It replaces ${subject} that was fenced on ${node}.`));
  }
  return sentences.length > 0 && section("Failover", sentences);
}

function eventList(events, now) {
  const timeOf = (event) =>
    Date.parse(event.lastTimestamp ?? event.eventTime ?? event.metadata.creationTimestamp);
  const items = events.objects
    .sort(
      (a, b) => timeOf(b) - timeOf(a) || b.metadata.resourceVersion - a.metadata.resourceVersion,
    )
    .map((event) =>
      element(
        "li",
        { "data-key": event.metadata.uid },
        event.type === "Warning"
          ? badge(state("warning", "!", event.reason))
          : tag("b", event.reason),
        tag(
          "span.muted",
          event.count > 1 && `${event.count} times, `,
          `${duration(now - timeOf(event))} ago`,
        ),
        tag("p", event.message),
      ),
    );
  if (items.length) return tag("ul.events", items);
  return events.value && tag("p.muted", "None. Events are kept for one hour.");
}

function pairs(title, object = {}) {
  const entries = Object.entries(object).map(([name, value]) => fact(name, value));
  return entries.length > 0 && section(title, tag("dl.pairs", entries));
}

export class DetailsView {
  #cluster;
  #outages;
  #onChange;
  /** The Pod as it was seen last; it stays when the Pod is deleted. */
  #pod = null;
  #feed = null;

  constructor(cluster, outages, onChange) {
    [this.#cluster, this.#outages, this.#onChange] = [cluster, outages, onChange];
    const dialog = byId("details");
    byId("close").addEventListener("click", () => dialog.close());
    byId("container").addEventListener("change", onChange);
    dialog.addEventListener("click", ({ target, clientX }) => {
      if (target === dialog && clientX < dialog.getBoundingClientRect().left) dialog.close();
    });
    dialog.addEventListener("close", () => {
      // The event comes late, so the dialog may show another Pod by now.
      if (dialog.open) return;
      this.#feed?.connection.abort();
      [this.#pod, this.#feed] = [null, null];
    });
  }

  open(uid) {
    const pod = this.#cluster.pods.value?.get(uid);
    if (!pod) return;
    this.#pod = pod;
    const containers = [...pod.spec.containers, ...(pod.spec.initContainers ?? [])];
    byId("container").replaceChildren(...containers.map(({ name }) => tag("option", name)));
    this.render(this.#cluster.overview());
    byId("details").showModal();
    byId("close").focus();
  }

  /** A log from a node that died hangs, so the feed starts anew when the node is back. */
  #follow(isNodeDown) {
    const { namespace, name, uid } = this.#pod.metadata;
    const path = `pod/${namespace}/${name}/${uid}/${byId("container").value}`;
    const key = `${path} ${this.#pod.spec.nodeName} ${isNodeDown}`;
    if (this.#feed?.key === key) return this.#feed;
    this.#feed?.connection.abort();
    const [events, log, link] = [new Collection(), new Log(), new Source()];
    const feed = { key, events, log, link, connection: new AbortController() };
    const onFrames = (frames) => {
      for (const frame of frames) feed[frame.source].apply(frame);
      this.#onChange();
    };
    const onFailure = (failure) => {
      for (const source of [events, log]) source.fail(failure);
      this.#onChange();
    };
    follow(path, onFrames, onFailure, feed.connection.signal);
    this.#feed = feed;
    return feed;
  }

  render(overview) {
    if (!this.#pod) return;
    const { pods, now } = this.#cluster;
    const current = pods.value?.get(this.#pod.metadata.uid);
    const pod = current ?? this.#pod;
    this.#pod = pod;
    const isNodeDown = overview.get(pod.spec.nodeName)?.state === NODE_STATES.failed;
    const { events, log } = this.#follow(isNodeDown);
    const reasons = explain(pod, events.objects, isNodeDown).map((text) => tag("li", text));
    patch(
      byId("details-head"),
      element("h2", { id: "details-title" }, pod.metadata.name),
      badge(current ? podState(pod, isNodeDown) : DELETED),
    );
    patch(
      byId("details-body"),
      facts(pod, now),
      section(pod.spec.nodeName ? "Why it is here" : "Why it waits", tag("ul", reasons)),
      succession(pod, this.#outages.originOf(pod.metadata.uid), pods.objects),
      section("Events", failureNotice(events), eventList(events, now)),
    );
    patch(
      byId("details-metadata"),
      pairs("Labels", pod.metadata.labels),
      pairs("Annotations", pod.metadata.annotations),
    );
    // By its name, the API would give the log of a deleted Pod's successor.
    if (current) this.#renderLog(log);
  }

  #renderLog(log) {
    const view = byId("log");
    const isAtEnd = view.scrollHeight - view.scrollTop - view.clientHeight < 8;
    const isEmpty = !log.value?.length;
    patch(byId("log-status"), failureNotice(log) ?? (isEmpty && tag("p.muted", "No output yet.")));
    view.hidden = isEmpty;
    patch(view, log.value?.join("\n"));
    if (isAtEnd) view.scrollTop = view.scrollHeight;
  }
}
