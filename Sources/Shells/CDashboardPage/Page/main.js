// Connects the feed to the views.

import { follow, openSession } from "./api.js";
import { renderBackups } from "./backups.js";
import { Cluster } from "./cluster.js";
import { DetailsView } from "./details.js";
import { byId } from "./dom.js";
import { listNodes, setUpForecast } from "./forecast.js";
import { setUpNames } from "./names.js";
import { NodesView } from "./nodes.js";
import { OutageLog } from "./outages.js";
import { problemsOf, renderProblems } from "./problems.js";
import { renderStatus } from "./status.js";
import { renderTimeline } from "./timeline.js";

/** Changes that come faster share a redraw. */
const RENDER_PAUSE_MS = 50;

await openSession();

const cluster = new Cluster();
const outageLog = new OutageLog(cluster);
const nodesView = new NodesView();
const detailsView = new DetailsView(cluster, outageLog, scheduleRender);
let isRenderDue = false;
let lastRender = 0;

function render() {
  isRenderDue = false;
  const overview = cluster.overview();
  const problems = problemsOf(cluster);
  renderStatus(cluster, overview, problems);
  renderProblems(cluster, problems);
  renderTimeline(outageLog.outages(), cluster, overview);
  listNodes(overview);
  renderBackups(cluster);
  detailsView.render(overview);
  if (nodesView.render(cluster, overview, outageLog)) lastRender = performance.now();
  else scheduleRender();
}

// A timer, not an animation frame: the title of a hidden tab must follow the cluster, too.
function scheduleRender() {
  if (isRenderDue) return;
  isRenderDue = true;
  setTimeout(render, lastRender + RENDER_PAUSE_MS - performance.now());
}

function onFrames(frames) {
  for (const frame of frames) {
    cluster.apply(frame);
    if (frame.source === "gossip" && frame.object) outageLog.onGossip(frame.object);
  }
  scheduleRender();
}

function onFailure(failure) {
  cluster.link.fail(failure);
  scheduleRender();
}

setUpNames(cluster);
setUpForecast(cluster);
byId("filter").addEventListener("input", scheduleRender);
document.addEventListener("click", ({ target }) => {
  const uid = target.closest("[data-pod]")?.dataset.pod;
  if (uid) detailsView.open(uid);
});
addEventListener("pagehide", () => outageLog.save());
// A new URL that is pasted into this tab differs only in its fragment, which loads nothing.
addEventListener("hashchange", () => {
  if (location.hash.startsWith("#secret=")) location.reload();
});
follow("cluster", onFrames, onFailure);
