// The dialogs that create, change and drop a namespace. The gateway checks what is typed, exactly as
// `sherd ns` does. Only what the user has changed is sent, so another's change of a rule stays.

import { call } from "./api.js";
import { dialog } from "./dialog.js";
import { h } from "./dom.js";
import { bytes, plural } from "./format.js";
import { field, notice } from "./ui.js";
import { namespacePath } from "./values.js";

const SWITCH = ["off", "on"];
const SIZE_UNITS = { TiB: 2 ** 40, GiB: 2 ** 30, MiB: 2 ** 20, KiB: 2 ** 10, "": 1 };
const TIME_UNITS = { d: 86400, h: 3600, m: 60, s: 1 };

// A number in the largest unit that loses nothing, or "" for 0.
function exactly(number, units) {
  const [unit, size] = Object.entries(units).find(([, each]) => number % each === 0);
  return number === 0 ? "" : `${number / size}${unit}`;
}

const isCache = (ns) => ns.kind === "cache";

// `now` gives a rule as it is typed, and a rule without it is fixed at creation. `cleared` is sent
// for a field that was emptied. `when` says which namespaces have the rule.
const RULES = [
  { name: "kind", label: "Kind", options: ["store", "cache"], hint: "A cache evicts values when it is full." },
  { name: "code", label: "Code", hint: "Data and parity shards, such as 4+2." },
  { name: "search", label: "Full-text search", options: SWITCH, now: (ns) => SWITCH[+ns.search] },
  { name: "compress", label: "Compression", options: ["none", "lz4"], now: (ns) => ns.compress },
  { name: "quota", label: "Quota", hint: "Such as 10GiB.", cleared: "0",
    now: (ns) => exactly(ns.quota_bytes, SIZE_UNITS) },
  { name: "default_ttl", label: "Default expiry", hint: "Such as 90s, 12h or 7d.", cleared: "0", inRaft: true,
    now: (ns) => exactly(ns.default_ttl_s, TIME_UNITS) },
  ...[
    { name: "engine", label: "Engine", options: ["ec", "raft"], inRaft: true, hint: "raft keeps small values in etcd." },
    { name: "tier", label: "Tier", options: ["", "disk", "memory"], hint: "By default, a cache is in memory." },
    { name: "evict", label: "Eviction", options: ["s3fifo", "lru", "sieve", "lfu", "fifo"], when: isCache },
    { name: "pool", label: "Pool", cleared: "default", now: (ns) => ns.pool },
    { name: "max_value", label: "Largest value", hint: "Such as 64KiB.", cleared: "0", inRaft: true,
      now: (ns) => exactly(ns.max_value, SIZE_UNITS) },
    { name: "min_shards", label: "Fewest shards of a write", cleared: "0", now: (ns) => String(ns.min_shards) },
    { name: "ordered", label: "Sorted keys", options: ["", ...SWITCH], now: (ns) => SWITCH[+ns.ordered] },
    { name: "hot", label: "Memory for hot shards", hint: "Such as 25%.", cleared: "0", when: (ns) => ns.tier !== "memory",
      now: (ns) => (ns.hot_percent ? `${ns.hot_percent}%` : "") },
    { name: "shed_parity", label: "Shed parity when full", options: SWITCH, when: isCache,
      now: (ns) => SWITCH[+ns.shed_parity] },
    { name: "origin", label: "Origin", hint: "The URL that has missing keys.", cleared: "none",
      now: (ns) => ns.origin ?? "" },
    { name: "write", label: "Writes to the origin", options: ["none", "through", "behind"], now: (ns) => ns.write },
  ].map((rule) => ({ ...rule, isRare: true })),
];

function applies(rule, ns) {
  return (ns.engine !== "raft" || !!rule.inRaft) && (rule.when?.(ns) ?? true);
}

function control({ name, options }, value, isNew) {
  if (!options) return h("input", { name, value, autocomplete: "off", autocapitalize: "off" });
  return h("select", { name, value }, options.filter((option) => option || isNew)
    .map((option) => h("option", { value: option }, option || "default")));
}

// The fields for the namespace `old`, or for a new one, and a function that gives their changes.
function rulesForm(old) {
  const entries = RULES.filter((rule) => !old || (rule.now && applies(rule, old))).map((rule) => {
    const before = old ? rule.now(old) : rule.options?.[0] ?? "";
    const input = control(rule, before, !old);
    return { rule, before, input, box: field(rule.label, input, rule.hint) };
  });
  const group = (isRare) =>
    h("div.fields", entries.filter(({ rule }) => !!rule.isRare === isRare).map(({ box }) => box));
  const hideOthers = () => {
    const ns = old ?? Object.fromEntries(entries.map(({ rule, input }) => [rule.name, input.value]));
    for (const { rule, box } of entries) box.hidden = !applies(rule, ns);
  };
  hideOthers();
  return {
    body: h("div.stack", { onchange: hideOthers },
      group(false), h("details", h("summary", "More rules"), group(true))),
    changes: () => Object.fromEntries(entries
      .filter(({ box, input, before }) => !box.hidden && input.value.trim() !== before)
      .map(({ rule, input }) => [rule.name, input.value.trim() || rule.cleared])),
  };
}

// Each of these resolves to whether it was done.

export function createNamespace() {
  const { body, changes } = rulesForm(null);
  return dialog({
    title: "New namespace", action: "Create",
    body: [field("Name", h("input", { name: "name", required: true, autocomplete: "off", autocapitalize: "off" })),
      body, h("small", "An empty field takes its default. The name, kind, code, engine, tier and eviction cannot be changed later.")],
    submit: (form) => {
      const name = form.get("name").trim();
      if (/^\.{0,2}$/.test(name)) throw new Error("A name needs a letter or a digit.");
      return call("PUT", namespacePath(name), { json: changes() });
    },
  });
}

export function changeNamespace(ns) {
  const { body, changes } = rulesForm(ns);
  return dialog({
    title: `Change ${ns.name}`, action: "Save",
    body: [body, isCache(ns) && h("small", "A cache evicts values until it is within its quota.")],
    submit: () => Object.keys(changes()).length > 0 && call("PATCH", namespacePath(ns.name), { json: changes() }),
  });
}

// `buckets` is null if they could not be listed.
function bucketsNotice(buckets) {
  if (buckets === null) return notice("warn", "It may hold S3 buckets, which cannot be listed now.");
  return buckets.length > 0 && notice("bad",
    `This destroys ${plural(buckets.length, "S3 bucket")} with all objects: ${buckets.join(", ")}.`);
}

export async function dropNamespace(ns, space) {
  const buckets = await call("GET", `${namespacePath(ns.name)}/buckets`).then((reply) => reply.buckets, () => null);
  return dialog({
    title: `Drop ${ns.name}?`, action: "Drop", danger: true, typed: ns.name,
    body: [notice("bad", "This deletes all its keys, at once and for good.",
      space && ` It holds ${plural(space.keys, "key")} with ${bytes(space.stored_bytes)}.`),
    bucketsNotice(buckets)],
    submit: () => call("DELETE", namespacePath(ns.name)),
  });
}
