// The settings that can be changed while the cluster runs, and where each value comes from.

import { adminPage } from "./admin_page.js";
import { call } from "./api.js";
import { dialog } from "./dialog.js";
import { h } from "./dom.js";
import { nodesText } from "./node_sets.js";
import { badge, card, field, notice, toast } from "./ui.js";

const POLL_MS = 5000;

const MEANINGS = {
  max_memory: "The memory of a server's whole process. Under a lower limit, caches evict until they fit. 0 means three quarters of what is available.",
  max_disk: "The disk space of a node's store. Above it, caches evict and stores refuse writes. 0 means what the file system has free.",
  recovery_rate: "The most bytes a second for rebuilds and moves. 0 means no limit.",
  scrub_rate: "The most bytes a second for the search for damaged shards. 0 turns it off.",
  log_level: "How much a server logs.",
  default_ttl: "Values that are written without an expiry are deleted after this time, unless their namespace has its own. 0 means never.",
  replication_factor: "The copies of a new namespace that names no code. 0 means the code of “default”.",
  enable_transactions: "Whether transactions, and other writes of several keys at once, are allowed.",
  transaction_timeout: "The time limit of a transaction whose client names none.",
};

const SOURCES = {
  node: "set for the node",
  cluster: "set for the cluster",
  option: "server option",
  file: "server's file",
  default: "default",
};

function send(method, name, node, json) {
  return call(method, `/v1/settings/${name}`, { query: { node }, json });
}

async function change(setting, rows, nodes) {
  const overridden = rows.filter((row) => row.source === "node").flatMap((row) => row.nodes);
  const usual = rows.find((row) => row.source !== "node") ?? rows[0];
  const isDone = await dialog({
    title: `Change ${setting.name}`,
    body: [
      h("p", MEANINGS[setting.name]),
      field("Value", h("input", {
        name: "value", value: usual?.text, required: true, autocomplete: "off", autocapitalize: "off",
      }), `It must be ${setting.must_be}.`),
      setting.per_node && field("For", h("select", { name: "node" },
        h("option", { value: "" }, "The whole cluster"),
        nodes.map((id) => h("option", { value: id }, `Node ${id}`))),
      overridden.length > 0 && `What is set for ${nodesText(overridden)} wins over the cluster's value.`),
    ],
    action: "Save",
    submit: (form) => send("PUT", setting.name, form.get("node"), { value: form.get("value") }),
  });
  if (isDone) toast(`${setting.name} has been changed.`);
}

function scopeOf(row) {
  return row.source === "node" ? nodesText(row.nodes) : "the cluster";
}

async function reset(row) {
  const isOfNodes = row.source === "node";
  const isDone = await dialog({
    title: `Reset ${row.name} for ${scopeOf(row)}?`,
    body: h("p", "This removes the value ", h("code", row.text), ". What applies then is ",
      isOfNodes && "the cluster's value, or else ", "the server's own setting or the default."),
    action: "Reset",
    danger: true,
    submit: async () => {
      for (const node of isOfNodes ? row.nodes : [null]) await send("DELETE", row.name, node);
    },
  });
  if (isDone) toast(`${row.name} has been reset.`);
}

function settingItem(setting, rows, nodes, button) {
  const value = (row) => {
    const isSet = row.source === "node" || row.source === "cluster";
    return h("div.row", h("strong", row.text), badge(SOURCES[row.source], isSet && "info"),
      (rows.length > 1 || row.source === "node") && h("small", nodesText(row.nodes)),
      isSet && button("button.small.quiet", "Reset", `Reset ${row.name} for ${scopeOf(row)}`,
        () => reset(row)));
  };
  return h("div.setting", { "data-key": setting.name },
    h("div", h("h3.mono", setting.name), h("small", MEANINGS[setting.name])),
    h("div.stack.tight", rows.map(value)),
    button("button.small", "Change", `Change ${setting.name}`, () => change(setting, rows, nodes)));
}

export function render(page) {
  adminPage(page, "Settings", POLL_MS, async (button) => {
    const { settings, known, unreachable } = await page.get("/v1/settings");
    const nodes = [...new Set([...settings.flatMap((row) => row.nodes), ...unreachable])]
      .sort((a, b) => a - b);
    const group = (title, isPerNode) => card(title, known
      .filter((setting) => setting.per_node === isPerNode)
      .map((setting) =>
        settingItem(setting, settings.filter((row) => row.name === setting.name), nodes, button)));
    return [
      h("div", unreachable.length > 0 && notice("warn",
        `No answer from ${nodesText(unreachable)}. A change reaches a node when it is back.`)),
      group("For the cluster or single nodes", true),
      group("For the whole cluster", false),
    ];
  });
}
