// What a Pod's fields mean to a reader: its state, its workload, and why it is where it is.

import { condition } from "./cluster.js";
import { state } from "./dom.js";

export const POD_STATES = {
  ready: state("good", "✓", "Ready"),
  starting: state("busy", "…", "Starting"),
  notReady: state("warning", "!", "Not ready"),
  failing: state("bad", "✕", "Failing"),
  lost: state("lost", "?", "Node down"),
  terminating: state("idle", "↓", "Terminating"),
  completed: state("idle", "■", "Completed"),
};

/** Reasons for which a container waits when nothing is wrong. */
const STARTING_REASONS = ["ContainerCreating", "PodInitializing"];

export const replacedName = (pod) => pod.metadata.annotations?.["podmesh.io/replaces"];

export const controllerOf = (pod) => pod.metadata.ownerReferences?.find((ref) => ref.controller);

export const containerStatuses = ({ status }) => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
];

function isFailing({ state: { waiting, terminated } = {} }) {
  return waiting ? !STARTING_REASONS.includes(waiting.reason) : terminated?.exitCode > 0;
}

export function podState(pod, isNodeDown) {
  const phase = pod.status?.phase;
  if (phase === "Succeeded") return POD_STATES.completed;
  if (phase === "Failed") return POD_STATES.failing;
  if (isNodeDown) return POD_STATES.lost;
  if (pod.metadata.deletionTimestamp) return POD_STATES.terminating;
  if (condition(pod, "Ready")?.status === "True") return POD_STATES.ready;
  if (containerStatuses(pod).some(isFailing)) return POD_STATES.failing;
  const isStuck = condition(pod, "PodScheduled")?.status === "False";
  return phase === "Running" || isStuck ? POD_STATES.notReady : POD_STATES.starting;
}

/** A Deployment is known by the hash that it appends to the names of its ReplicaSets. */
export function workloadOf(pod) {
  const owner = controllerOf(pod);
  if (!owner || owner.kind === "Node") return { kind: "Pod", name: "Standalone Pods" };
  const suffix = `-${pod.metadata.labels?.["pod-template-hash"]}`;
  return owner.kind === "ReplicaSet" && owner.name.endsWith(suffix)
    ? { kind: "Deployment", name: owner.name.slice(0, -suffix.length) }
    : owner;
}

const pairs = (object) =>
  Object.entries(object ?? {})
    .map((pair) => pair.join("="))
    .join(", ");

/** The fields that limit where the Pod can run, as sentences. */
function constraints({ spec }) {
  const { nodeAffinity, podAffinity, podAntiAffinity } = spec.affinity ?? {};
  const claims = (spec.volumes ?? []).flatMap((one) => one.persistentVolumeClaim?.claimName ?? []);
  const spreads = (spec.topologySpreadConstraints ?? []).map((rule) => rule.topologyKey);
  return [
    pairs(spec.nodeSelector) && `It needs a node with the labels ${pairs(spec.nodeSelector)}.`,
    nodeAffinity && "Its node affinity narrows the choice of nodes.",
    podAffinity && "Its Pod affinity draws it to other Pods.",
    podAntiAffinity && "Its Pod anti-affinity keeps it from other Pods.",
    spreads.length > 0 && `It is spread by ${spreads.join(" and ")}.`,
    ...claims.map((name) => `Its node must reach the volume of the PVC ${name}.`),
    ...spec.containers.map(({ name, resources }) => {
      const requests = pairs(resources?.requests);
      return requests && `Container ${name} requests ${requests}.`;
    }),
  ];
}

function placement(pod, events) {
  const node = pod.spec.nodeName;
  const kind = controllerOf(pod)?.kind;
  if (kind === "Node") return [`It is a static Pod, from a manifest file on ${node}.`];
  if (kind === "DaemonSet") return [`Its DaemonSet runs one Pod on each node, so one on ${node}.`];
  return [
    events.some((event) => event.reason === "Scheduled")
      ? `The scheduler chose ${node}, which had the best score of the nodes that fit.`
      : `It is bound to ${node}, by its own spec or by a scheduling Event that is not available.`,
    ...constraints(pod),
  ];
}

function schedulingWait(pod) {
  const gates = (pod.spec.schedulingGates ?? []).map((gate) => gate.name);
  const nominated = pod.status?.nominatedNodeName;
  return [
    gates.length > 0
      ? `Its scheduling gates hold it back: ${gates.join(", ")}.`
      : (condition(pod, "PodScheduled")?.message ??
        `The scheduler ${pod.spec.schedulerName} has not looked at it yet.`),
    nominated && `Pods on ${nominated} are being preempted for it.`,
    ...constraints(pod),
  ];
}

function containerWait({ name, ready, state: { waiting, terminated } = {} }) {
  const cause = ({ reason, message }) => [reason, message].filter(Boolean).join(": ");
  if (waiting) return `Container ${name} waits: ${cause(waiting)}.`;
  if (terminated?.exitCode > 0) {
    return `Container ${name} exited with code ${terminated.exitCode}: ${cause(terminated)}.`;
  }
  return !terminated && !ready && `Container ${name} runs, but is not ready.`;
}

/** @returns {string[]} why the Pod is where it is, and what it waits for */
export function explain(pod, events, isNodeDown) {
  if (!pod.spec.nodeName) return schedulingWait(pod).filter(Boolean);
  const disruption = condition(pod, "DisruptionTarget");
  return [
    isNodeDown && `Its node ${pod.spec.nodeName} is down, so its status may be out of date.`,
    pod.status?.message,
    disruption?.status === "True" && disruption.message,
    ...containerStatuses(pod).map(containerWait),
    ...placement(pod, events),
    condition(pod, "podmesh.io/Movable")?.message,
  ].filter(Boolean);
}
