// Builds and updates elements, and formats values. A string always becomes a text node.

/** @typedef {Node | string | number | false | null | undefined | Child[]} Child */

export const byId = (id) => document.getElementById(id);

/** @param {Child[]} children */
function toNodes(children) {
  return children
    .flat(Infinity)
    .filter((child) => child || child === 0)
    .map((child) => (child instanceof Node ? child : document.createTextNode(child)));
}

/**
 * @param {string} selector a tag with classes, such as `p.muted`
 * @param {Record<string, string | number | null | undefined>} attributes
 * @param {Child[]} children
 */
export function element(selector, attributes, ...children) {
  const [tag, ...classes] = selector.split(".");
  const result = document.createElement(tag);
  if (classes.length) result.className = classes.join(" ");
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== null && value !== undefined) result.setAttribute(name, value);
  }
  result.append(...toNodes(children));
  return result;
}

/** An element without attributes. */
export const tag = (selector, ...children) => element(selector, {}, ...children);

/**
 * Gives an element these children, reusing the nodes that it has, so that focus and selections
 * survive and screen readers hear only what changed. Children match by `data-key`, or by position.
 */
export function patch(parent, ...children) {
  const keyOf = (node) => node.dataset?.key;
  const old = [...parent.childNodes];
  const keyed = new Map(old.filter(keyOf).map((node) => [keyOf(node), node]));
  const plain = old.filter((node) => !keyOf(node)).values();
  arrange(
    parent,
    toNodes(children).map((node) => {
      const match = keyOf(node) ? keyed.get(keyOf(node)) : plain.next().value;
      return match?.nodeName === node.nodeName ? morph(match, node) : node;
    }),
  );
}

/** Makes these the children of an element, and moves as few as it can. */
export function arrange(parent, nodes) {
  const kept = new Set(nodes);
  for (const node of [...parent.childNodes]) if (!kept.has(node)) node.remove();
  let next = parent.firstChild;
  for (const node of nodes) {
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
  }
}

/** Makes a node like its model. */
export function morph(node, model) {
  if (node.isEqualNode(model)) return node;
  if (node instanceof Text) {
    node.data = model.data;
    return node;
  }
  for (const name of node.getAttributeNames()) {
    if (!model.hasAttribute(name)) node.removeAttribute(name);
  }
  for (const { name, value } of model.attributes) node.setAttribute(name, value);
  patch(node, [...model.childNodes]);
  return node;
}

/** @typedef {{tone: string, symbol: string, label: string}} State */

/** @returns {State} */
export const state = (tone, symbol, label) => ({ tone, symbol, label });

export const symbolOf = ({ symbol }) => element("span.symbol", { "aria-hidden": "true" }, symbol);

/** A state as colour, symbol and word. */
export const badge = (shown) => tag(`span.badge.${shown.tone}`, symbolOf(shown), shown.label);

export const notice = (title, text, tone = "idle") =>
  tag(`p.notice.${tone}`, tag("strong", title), " ", text);

export const fact = (name, ...value) => tag("div", tag("dt", name), tag("dd", ...value));

export const compareNames = new Intl.Collator("en", { numeric: true }).compare;

export const count = (number, noun) =>
  `${number.toLocaleString("en")} ${noun}${number === 1 ? "" : "s"}`;

const clockFormat = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });

export const clock = (milliseconds) => clockFormat.format(milliseconds);

export function duration(milliseconds) {
  const seconds = Math.max(0, Math.floor(milliseconds / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 172800) return `${Math.floor(seconds / 3600)} h`;
  return count(Math.floor(seconds / 86400), "day");
}

const DECIMAL = { n: 1e-9, u: 1e-6, m: 1e-3, k: 1e3, M: 1e6, G: 1e9, T: 1e12 };
const BINARY = { Ki: 2 ** 10, Mi: 2 ** 20, Gi: 2 ** 30, Ti: 2 ** 40 };

/** The value of a Kubernetes quantity such as `250m`; NaN without one. */
export function quantity(text = "") {
  const suffix = text.match(/[a-zA-Z]*$/)[0];
  return Number.parseFloat(text) * (DECIMAL[suffix] ?? BINARY[suffix] ?? 1);
}
