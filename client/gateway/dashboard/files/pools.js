// The pools: named sets of nodes, each with a placement policy.

import { adminPage } from "./admin_page.js";
import { call } from "./api.js";
import { dialog } from "./dialog.js";
import { h } from "./dom.js";
import { count, plural } from "./format.js";
import { byZone, ranges } from "./node_sets.js";
import { badge, facts, field, table, toast } from "./ui.js";

const POLL_MS = 3000;
const DEFAULT = "default";
const POLICIES = {
  rendezvous: "by weight, with a hash",
  "round-robin": "by weight, in turn",
  random: "by weight, at random",
  "least-used": "the least loaded nodes",
  "two-choices": "the less loaded of two",
};

function send(method, name, json) {
  return call(method, `/pools/${encodeURIComponent(name)}`, { json });
}

function idsOf(pool) {
  return pool.nodes.map(({ node }) => node);
}

function policyField(value) {
  return field("Policy", h("select", { name: "policy", value }, Object.entries(POLICIES)
    .map(([name, meaning]) => h("option", { value: name }, `${name}: ${meaning}`))),
  "Zones come first under every policy.");
}

function nodesField(nodes, chosen) {
  const box = ({ id }) => h("label", h("input", {
    type: "checkbox", name: "node", value: id, checked: chosen.includes(id), "aria-label": `Node ${id}`,
  }), id);
  return byZone(nodes).map(([zone, members]) =>
    h("fieldset.choices", h("legend", zone ? `Nodes in ${zone}` : "Nodes"), members.map(box)));
}

function chosenNodes(form) {
  const ids = form.getAll("node").map(Number);
  if (ids.length === 0) throw new Error("choose at least one node");
  return ranges(ids);
}

async function create(nodes) {
  const isDone = await dialog({
    title: "New pool",
    body: [
      field("Name", h("input", { name: "name", required: true, autocomplete: "off", autocapitalize: "off" }),
        "Up to 31 of a-z, 0-9, “.”, “_” and “-”."),
      nodesField(nodes, []),
      policyField("rendezvous"),
    ],
    action: "Create",
    submit: (form) => {
      const name = form.get("name").trim();
      // A browser takes "." and ".." in a path for folders.
      if (/^\.{0,2}$/.test(name)) throw new Error("the name must begin with a letter or a digit");
      return send("PUT", name, { nodes: chosenNodes(form), policy: form.get("policy") });
    },
  });
  if (isDone) toast("The pool has been created.");
}

async function change(pool, nodes) {
  const hasAllNodes = pool.name === DEFAULT;
  const isDone = await dialog({
    title: `Change the pool ${pool.name}`,
    body: [
      hasAllNodes ? h("p", "This pool always has all nodes.") : nodesField(nodes, idsOf(pool)),
      policyField(pool.policy),
      pool.namespaces.length > 0 &&
        h("p.muted", "Its data follows in the background, and stays readable and writable."),
    ],
    action: "Save",
    // Only what the user has changed is sent, so another's change of the rest stays.
    submit: (form) => {
      const changes = {};
      if (form.get("policy") !== pool.policy) changes.policy = form.get("policy");
      if (!hasAllNodes && chosenNodes(form) !== ranges(idsOf(pool))) changes.nodes = chosenNodes(form);
      return Object.keys(changes).length > 0 && send("PATCH", pool.name, changes);
    },
  });
  if (isDone) toast(`The pool ${pool.name} has been changed.`);
}

async function remove(pool) {
  if (pool.namespaces.length > 0) {
    await dialog({
      title: `The pool ${pool.name} is in use`,
      body: h("p", `First move its namespaces to another pool: ${pool.namespaces.join(", ")}.`),
    });
    return;
  }
  const isDone = await dialog({
    title: `Remove the pool ${pool.name}?`,
    body: h("p", "No namespace is in it. Its nodes stay in the cluster."),
    action: "Remove",
    danger: true,
    submit: () => send("DELETE", pool.name),
  });
  if (isDone) toast(`The pool ${pool.name} has been removed.`);
}

function poolCard(pool, actions) {
  return h("section.card", { "data-key": pool.name },
    h("div.row.apart", h("h2", pool.name), h("div.row", actions)),
    facts([
      ["Policy", [pool.policy, " ", h("span.muted", `(${POLICIES[pool.policy]})`)]],
      ["Nodes", ranges(idsOf(pool))],
      ["Namespaces", pool.namespaces.join(", ") || h("span.muted", "none")],
      pool.slots_outside > 0 && ["Moving in", badge(plural(pool.slots_outside, "slot"), "info")],
    ]),
    h("details", h("summary", "Shares and slots"), table([
      { title: "Node", cell: (row) => `Node ${row.node}` },
      { title: "Weight", numeric: true, cell: (row) => count(row.weight) },
      { title: "Share", numeric: true, cell: (row) => `${row.share_percent}%` },
      { title: "Slots", numeric: true, cell: (row) => count(row.slots) },
    ], pool.nodes, (row) => row.node)));
}

export function render(page) {
  adminPage(page, "Pools", POLL_MS, async (button) => {
    const [{ pools }, { nodes }] = await Promise.all([page.get("/pools"), page.get("/v1/status")]);
    return [
      h("div.row.apart",
        h("p.muted", "A pool is a set of nodes. Only they hold the shards of its namespaces."),
        button("button.primary", "New pool", null, () => create(nodes))),
      pools.map((pool) => poolCard(pool, [
        button("button.small", "Change", `Change ${pool.name}`, () => change(pool, nodes)),
        pool.name !== DEFAULT && button("button.small", "Remove", `Remove ${pool.name}`, () => remove(pool)),
      ])),
    ];
  });
}
