// The parts that pages are made of. style.css gives them their look.

import { queryString } from "./api.js";
import { fill, h, svg } from "./dom.js";
import { percent, sentence } from "./format.js";

const TOAST_MS = 6000;

// The address of a page: link("keys", {ns: "default"}).
export function link(page, params) {
  return `#/${page}${queryString(params)}`;
}

export function heading(title, ...actions) {
  return h("div.heading", h("h1", title), h("div.row", actions));
}

export function card(title, ...children) {
  return h("section.card", title && h("h2", title), children);
}

export function tile(title, value, note) {
  return h("section.card.tile", { "aria-label": title },
    h("h2", title), h("strong", value), h("small", note));
}

// A tone is "good", "warn", "bad", "info" or nothing.
export function badge(text, tone) {
  return h("span.badge", { class: tone }, text);
}

export function notice(tone, ...children) {
  return h("div.notice", { class: tone, role: tone === "bad" && "alert" }, children);
}

export function bar(ratio, label, tone) {
  const share = Math.min(Math.max(ratio || 0, 0), 1);
  return svg("svg.bar", { class: tone, role: "img", "aria-label": `${label}: ${percent(share)}` },
    svg("rect", { width: `${share * 100}%`, height: "100%" }));
}

// facts([["Size", "3 KiB"], ...]). A pair that is null or false is left out.
export function facts(pairs) {
  return h("dl.facts",
    pairs.filter(Boolean).map(([name, value]) => [h("dt", name), h("dd", value)]));
}

// A column is {title, cell(row), numeric}. `key(row)` names a row for update(). At a phone's width
// each row becomes a block, in which the titles label the cells.
export function table(columns, rows, key) {
  const align = (column) => column.numeric && "numeric";
  return h("div.table", h("table",
    h("thead", h("tr", columns.map((c) => h("th", { scope: "col", class: align(c) }, c.title)))),
    h("tbody", rows.map((row) => h("tr", { "data-key": key?.(row) },
      columns.map((c) => h("td", { class: align(c), "data-title": c.title }, c.cell(row))))))));
}

export function field(label, input, hint) {
  return h("label.field", h("span", label), input, hint && h("small", hint));
}

export function loading(text = "Loading…") {
  return h("div.state.loading", { role: "status" }, text);
}

export function empty(title, ...children) {
  return h("div.state.empty", h("strong", title), h("div", children));
}

// It offers `retry` only if another attempt may succeed.
export function failure(error, retry) {
  return h("div.notice.bad.failure", { role: "alert" }, h("span", sentence(error.message)),
    retry && !error.isPermanent && h("button", { type: "button", onclick: retry }, "Try again"));
}

const latestLoad = new WeakMap();

// Fills `box` with what `produce` resolves to, with the loading state until then, and with the
// failure if it throws. The latest call for a box wins.
export async function load(box, produce) {
  const ticket = {};
  let content;
  latestLoad.set(box, ticket);
  fill(box, loading());
  try {
    content = await produce();
  } catch (error) {
    if (error.name === "AbortError") return;
    content = failure(error, () => load(box, produce));
  }
  if (latestLoad.get(box) === ticket) fill(box, content);
}

export function toast(text) {
  const element = h("div.toast", text);
  document.getElementById("toasts").append(element);
  setTimeout(() => element.remove(), TOAST_MS);
}
