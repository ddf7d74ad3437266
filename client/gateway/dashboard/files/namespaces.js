// The namespaces that the user may read, with their space and what it saves against three copies.

import { fill, h } from "./dom.js";
import { bytes, count, duration, percent, sentence } from "./format.js";
import { changeNamespace, createNamespace, dropNamespace } from "./rules.js";
import { badge, bar, card, empty, heading, link, notice, table, toast } from "./ui.js";

const REFRESH_MS = 3000;
const COPIES = 3;

// A code such as 1+3 takes more space than three copies, so the saving may be negative. It is not
// known while shards are missing, because they would count as saved.
function saving(space) {
  if (!space?.exact || !space.stored_bytes) return "–";
  const copies = COPIES * space.stored_bytes;
  const saved = copies - space.held_bytes;
  return `${bytes(saved)} (${percent(Math.round(100 * saved / copies) / 100)})`;
}

function comparison(total) {
  const copies = COPIES * total.stored_bytes;
  const line = (label, size, tone) => [h("span", label),
    bar(size / Math.max(copies, total.held_bytes), label, tone), h("span.numeric", bytes(size))];
  return total.exact && total.stored_bytes > 0 && card(`Saved against three copies: ${saving(total)}`,
    h("div.comparison", line("The values", total.stored_bytes, "info"),
      line("With their parity", total.held_bytes, "good"), line("As three copies", copies, "second")));
}

function nameCell(ns) {
  const traits = [ns.search && "search", ns.compress !== "none" && ns.compress, ns.origin && "origin",
    ns.default_ttl_s > 0 && `expiry ${duration(ns.default_ttl_s)}`,
    ns.pool && ns.pool !== "default" && `pool ${ns.pool}`];
  return h("div.row", h("a", { href: link("keys", { ns: ns.name }) }, ns.name),
    traits.filter(Boolean).map((text) => badge(text)), ns.space?.at_quota && badge("at its quota", "warn"));
}

function quotaCell({ quota_bytes: quota, space }) {
  if (quota === 0) return "–";
  return h("div.quota", bytes(quota),
    space && bar(space.stored_bytes / quota, "Quota used", space.at_quota && "warn"));
}

export function render(page) {
  const { session } = page;
  const box = h("div");
  const act = (ask, message) => async () => {
    if (!await ask()) return;
    toast(message);
    refresh();
  };
  const actions = (ns) => h("div.row.end.actions",
    h("button", { "aria-label": `Change ${ns.name}`,
      onclick: act(() => changeNamespace(ns), "The rules are saved.") }, "Change"),
    h("button", { "aria-label": `Drop ${ns.name}`, disabled: ns.name === "default",
      onclick: act(() => dropNamespace(ns, ns.space), "The namespace is dropped.") }, "Drop"));
  const columns = [
    { title: "Namespace", cell: nameCell },
    { title: "Kind", cell: (ns) => (ns.engine === "raft" ? "Raft" : `${ns.kind}, ${ns.tier}`) },
    { title: "Code", cell: (ns) => (ns.engine === "raft" ? "–" : `${ns.k}+${ns.m}`) },
    { title: "Keys", numeric: true, cell: (ns) => count(ns.space?.keys) },
    { title: "Stored", numeric: true, cell: (ns) => bytes(ns.space?.stored_bytes) },
    { title: "With parity", numeric: true, cell: (ns) => bytes(ns.space?.held_bytes) },
    { title: "Saved", numeric: true, cell: (ns) => saving(ns.space) },
    { title: "Quota", numeric: true, cell: quotaCell },
    session.can_change && { title: "", cell: actions },
  ].filter(Boolean);

  fill(page.root,
    heading("Namespaces", session.can_change &&
      h("button.primary", { onclick: act(createNamespace, "The namespace is created.") }, "New namespace")),
    session.role === "admin" && !session.can_change && notice("info", sentence(session.why_not)), box);
  const refresh = page.live(box, REFRESH_MS, async () => {
    const [{ namespaces }, du] = await Promise.all([page.get("/v1/namespaces"), page.get("/v1/du")]);
    const rows = namespaces.map((ns) => ({ ...ns, space: du.namespaces.find(({ name }) => name === ns.name) }));
    if (rows.length === 0) return empty("There is no namespace that you may read");
    return [
      !du.total.exact && notice("warn", "Some shards are not counted, because a node is down or being " +
        "rebuilt. Until they are, keys and sizes are estimates, and the saving is not known."),
      comparison(du.total), card(null, table(columns, rows, (ns) => ns.name))];
  });
}
