// Asks every node's DNS server for a name, through the API, and compares the responses.

import { request } from "./api.js";
import { badge, byId, clock, count, element, patch, state, tag } from "./dom.js";

const CODES = {
  NOERROR: [state("good", "✓", "NOERROR"), "The name has no record of this type."],
  NXDOMAIN: [state("warning", "!", "NXDOMAIN"), "No such name, or no ready endpoint."],
  FORWARDED: [state("idle", "→", "Forwarded"), "Not a cluster name; an upstream server responds."],
  STARTING: [state("busy", "…", "Starting"), "The node holds queries until its zone is complete."],
};

/** The record type follows from the form of the name. Null for what cannot be a name. */
function questionOf(text) {
  const name = text.trim().replace(/\.$/, "");
  if (name.length > 253 || !/^[\w-]{1,63}(\.[\w-]{1,63})*$/.test(name)) return null;
  if (/^\d+(\.\d+){3}$/.test(name)) {
    return { type: "PTR", name: `${name.split(".").reverse().join(".")}.in-addr.arpa` };
  }
  return { type: name.startsWith("_") ? "SRV" : "A", name };
}

function describe({ error, code, records, isForwarded }) {
  if (error?.code === 403)
    return [state("idle", "–", "Forbidden"), "Your user may not get nodes/stats."];
  if (error?.code === 404)
    return [state("idle", "–", "Unsupported"), "Upgrade this node to ask it."];
  if (error) return [state("bad", "✕", "No response"), error.message];
  const [shown, text] = CODES[code] ?? [state("bad", "✕", code), ""];
  if (!records.length) return [shown, text];
  const caveat = isForwarded && tag("div.muted", "An upstream server is asked, too.");
  return [shown, [records.map((record) => tag("code", record)), caveat]];
}

function verdict(results, time) {
  const responses = results.filter((result) => !result.error);
  const kinds = new Set(responses.map(({ code, records }) => `${code} ${records}`)).size;
  const silent = results.length - responses.length;
  return [
    `At ${clock(time)}: `,
    kinds === 1 && `the same response from ${count(responses.length, "node")}. `,
    kinds > 1 && `the nodes disagree, with ${kinds} different responses. `,
    silent > 0 && `${kinds ? "No" : "no"} result from ${count(silent, "node")}.`,
  ];
}

function table(nodes, results) {
  const rows = nodes.map((node) => {
    const [shown, text] = results.has(node) ? describe(results.get(node)) : [];
    const name = element("th", { scope: "row" }, node);
    return tag("tr", name, tag("td", shown ? badge(shown) : "…"), tag("td", text));
  });
  return tag("table", tag("tbody", rows));
}

async function ask(node, { type, name }, signal) {
  try {
    const result = await (await request(`dns/${node}/${type}/${name}`, signal)).json();
    result.records?.sort();
    return result;
  } catch (error) {
    return { error };
  }
}

export function setUpNames(cluster) {
  let lookup = new AbortController();
  byId("lookup").addEventListener("submit", async (event) => {
    event.preventDefault();
    lookup.abort();
    lookup = new AbortController();
    const { signal } = lookup;
    const question = questionOf(byId("name").value);
    const nodes = [...cluster.overview().keys()].filter(Boolean);
    const results = new Map();
    patch(byId("responses"));
    if (!question) {
      return patch(byId("verdict"), "Not a DNS name. Use letters, digits, hyphens and dots.");
    }
    patch(byId("verdict"), nodes.length ? "Asking…" : "No node is known that could be asked.");
    if (!nodes.length) return;
    const askOne = async (node) => {
      results.set(node, await ask(node, question, signal));
      if (!signal.aborted) patch(byId("responses"), table(nodes, results));
    };
    await Promise.all(nodes.map(askOne));
    if (!signal.aborted) patch(byId("verdict"), verdict([...results.values()], cluster.now));
  });
}
