// Shows when the cluster and each PVC were last backed up, and which PVCs are being restored.

import { badge, byId, compareNames, duration, element, patch, state, tag } from "./dom.js";

/** The records of the ConfigMap `podmesh-backup` that are about data. */
function records(cluster) {
  return Object.entries(cluster.backups.objects[0]?.data ?? {}).flatMap(([key, text]) => {
    if (!/^(cluster$|pvc\.|restore\.)/.test(key)) return [];
    try {
      return [{ title: "", ...JSON.parse(text), key }];
    } catch {
      return [];
    }
  });
}

function stateOf({ key, runner, error, lastSuccess, defect, formerSize, displaced }, damage) {
  if (key.startsWith("restore.")) return state(error ? "bad" : "warning", "↓", "Restoring");
  if (runner) return state("idle", "↑", "Running");
  if (error) return state("bad", "✕", "Failed");
  if (damage) return state("bad", "✕", "Repository damaged");
  if (defect) return state("bad", "✕", "Not sound");
  if (formerSize) return state("warning", "!", "Shrunk");
  if (displaced) return state("warning", "!", "Older volume");
  return lastSuccess ? state("good", "✓", "Backed up") : state("idle", "–", "No backup yet");
}

export function renderBackups(cluster) {
  const row = (record) =>
    element(
      "tr",
      { "data-key": record.key },
      element("th", { scope: "row" }, String(record.title)),
      tag("td", badge(stateOf(record, cluster.backups.objects[0].data.damage))),
      tag(
        "td",
        record.lastSuccess &&
          `${duration(cluster.now - Date.parse(record.lastSuccess))} ago, ${record.lastSuccess}`,
        record.error && tag("div.muted", String(record.error)),
        record.defect && tag("div.muted", String(record.defect)),
      ),
    );
  const all = records(cluster).sort((left, right) => compareNames(left.title, right.title));
  byId("backups").hidden = !all.length;
  patch(byId("backup-rows"), all.map(row));
}
