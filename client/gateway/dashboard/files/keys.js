// The keys of a namespace, by prefix or by a search, one page at a time.
// #/keys?ns=NAME&prefix=SPELLING or &q=QUERY, with &cursor= after the first page.

import { queryString } from "./api.js";
import { keyOf, percentEncode, spellText } from "./bytes.js";
import { fill, h } from "./dom.js";
import { bytes, plural } from "./format.js";
import { badge, card, empty, field, heading, link, load, notice, table } from "./ui.js";
import { namespacePath } from "./values.js";

const PAGE_KEYS = 50;
const PAGE_HITS = 20;

// A cursor leads only forward, so this remembers the address from which each page was reached.
const previousOf = new Map();

// The control that led to this address. It gets the focus back once the page is drawn again.
let usedControl = null;

function keyLink(ns, item) {
  const key = keyOf(item);
  return h("a.key", { href: link("key", { ns, key }) }, key);
}

function pager(view, cursor, summary) {
  const here = link("keys", view);
  const next = cursor && link("keys", { ...view, cursor });
  const previous = previousOf.get(here);
  const button = (href, text) => href && h("a.button", { href }, text);
  if (next) previousOf.set(next, here);
  return h("div.row.apart", h("span.muted", summary), h("div.row",
    button(view.cursor && link("keys", { ...view, cursor: null }), "First"),
    button(previous, "Previous"), button(next, "Next")));
}

function noKeys({ prefix, cursor }, session) {
  if (cursor) return empty("There are no more keys");
  if (prefix) return empty("No key has this prefix", "A prefix is matched exactly, with its case.");
  return empty("There are no keys here yet",
    session.can_write && ["Add one with New key, or with ", h("code", "sherd set"), "."]);
}

async function listing(page, view, rules) {
  const query = queryString({ limit: PAGE_KEYS, cursor: view.cursor });
  const { keys, cursor, incomplete } = await page.get(
    `${namespacePath(view.ns)}/keys${query}&prefix=${percentEncode(view.prefix ?? "")}`);
  return card(null,
    incomplete && notice("bad", "A partition is lost, so this page may lack some keys."),
    keys.length === 0 ? noKeys(view, page.session) : h("div.keys", table([
      { title: "Key", cell: (item) => keyLink(view.ns, item) },
      { title: "Size", numeric: true, cell: (item) => (item.lost ? badge("lost", "bad") : bytes(item.size)) },
    ], keys)),
    (keys.length > 0 || view.cursor) && pager(view, cursor,
      `${plural(keys.length, "key")} on this page${rules.ordered ? "" : ", not sorted"}`));
}

function hit(ns, item) {
  return h("li",
    h("div.row.apart", keyLink(ns, item), h("small", bytes(item.size))),
    h("p.snippet", item.snippet.map(({ text, match }) => (match ? h("mark", text) : text))));
}

async function results(page, view) {
  let reply = { hits: [], cursor: view.cursor };
  do { // A page is empty if all its hits were out of date.
    reply = await page.get(`${namespacePath(view.ns)}/search`,
      { q: view.q, limit: PAGE_HITS, cursor: reply.cursor });
  } while (reply.hits.length === 0 && reply.cursor);
  const { hits, cursor, building, missing_shares: missing } = reply;
  return card(null,
    building && notice("info", "The index is still being built, so some matches may be missing."),
    missing.length > 0 && notice("warn",
      `${plural(missing.length, "share")} of the index did not answer, so some matches may be missing.`),
    hits.length > 0 ? h("ol.hits", hits.map((item) => hit(view.ns, item)))
      : empty(view.cursor ? "There are no more matches" : "Nothing matches",
        "A search finds whole words. ", h("code", "app*"), " finds those that begin with app."),
    (hits.length > 0 || view.cursor) && pager(view, cursor,
      `${plural(hits.length, "match", "matches")} on this page, the best first`));
}

function finder({ label, action, go, ...attributes }) {
  const input = h("input", { autocomplete: "off", autocapitalize: "off", spellcheck: "false", ...attributes });
  const onsubmit = (event) => {
    event.preventDefault();
    go(input.value);
  };
  return h("form.finder", { onsubmit },
    field(label, input), h("button", { disabled: attributes.disabled }, action));
}

function toolbar(view, namespaces, rules, reload) {
  const go = (params) => {
    const address = link("keys", { ns: view.ns, ...params });
    if (address === location.hash) {
      reload();
      return;
    }
    usedControl = document.activeElement.name;
    location.hash = address;
  };
  const chooser = h("select", { name: "ns", value: view.ns, onchange: () => go({ ns: chooser.value }) },
    namespaces.map(({ name }) => h("option", { value: name }, name)));
  return h("div.toolbar", field("Namespace", chooser),
    finder({ label: "Keys that begin with", action: "Browse", name: "prefix", value: view.prefix,
      go: (prefix) => go({ prefix }) }),
    finder({ label: "Values that contain", action: "Search", name: "q", value: view.q,
      disabled: !rules?.search, go: (q) => go({ q: q.trim() }),
      placeholder: rules?.search ? "red AND apple*" : "Search is off in this namespace" }));
}

export async function render(page) {
  const { params, session } = page;
  const own = spellText(session.prefix ?? "");
  const top = h("div", heading("Keys"));
  const body = h("div.stack");
  const focused = usedControl;

  usedControl = null;
  fill(page.root, top, body);
  await load(body, async () => {
    const { namespaces } = await page.get("/v1/namespaces");
    if (namespaces.length === 0) return empty("There is no namespace that you may read");
    const usual = namespaces.find(({ name }) => name === session.default_namespace) ?? namespaces[0];
    const view = { ns: params.get("ns") || usual.name, prefix: params.get("prefix"), q: params.get("q"),
      cursor: params.get("cursor") };
    const rules = namespaces.find(({ name }) => name === view.ns);
    const found = h("div.found");
    const reload = () => load(found, async () => {
      if (!rules) return empty("There is no such namespace, or you may not read it");
      return view.q ? results(page, view) : listing(page, view, rules);
    });

    fill(top, heading("Keys", rules && session.can_write &&
      h("a.button", { href: link("key", { ns: view.ns, prefix: view.prefix || own }) }, "New key")));
    reload();
    return [toolbar(view, namespaces, rules, reload),
      own && h("p.muted", "You have access to the keys that begin with ", h("code", own), "."), found];
  });
  if (focused) body.querySelector(`[name="${focused}"]`)?.focus();
}
