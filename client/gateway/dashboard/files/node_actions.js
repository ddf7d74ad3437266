// What an administrator can do to a node. Whatever takes a node away shows a forecast first.

import { call } from "./api.js";
import { dialog } from "./dialog.js";
import { h } from "./dom.js";
import { bytes, count, percent, sentence } from "./format.js";
import { nodesText } from "./node_sets.js";
import { badge, field, notice, table, toast } from "./ui.js";

const FATES = {
  works: ["works", "good"],
  read_only: ["read-only", "warn"],
  unreadable: ["unreadable", "bad"],
  lost: ["lost", "bad"],
};

function post(node, action) {
  return call("POST", `/v1/nodes/${node.id}/${action}`);
}

function fate(name, failing, partitions) {
  return h("span", badge(...FATES[name]), failing > 0 && h("small", ` ${percent(failing / partitions)} of keys`));
}

function outage(forecast) {
  return [
    notice(forecast.safe ? "good" : "bad", sentence(forecast.summary.replace(/^./, (c) => c.toUpperCase()))),
    forecast.already_down.length > 0 && h("p", `Already down: ${nodesText(forecast.already_down)}.`),
    table([
      { title: "Namespace", cell: (ns) => ns.name },
      { title: "At once", cell: (ns) => fate(ns.at_once, ns.failing_at_once, ns.partitions) },
      { title: "Later", cell: (ns) => fate(ns.later, ns.failing_later, ns.partitions) },
      { title: "Rebuilt", numeric: true, cell: (ns) => bytes(ns.rebuilt_bytes) },
    ], forecast.namespaces),
    h("small", "The forecast assumes a crash, which keeps the disk and loses the memory. ",
      !forecast.keeper_remains ? "No server could be the keeper, so nothing would be rebuilt meanwhile."
        : !forecast.marks_out ? "The keeper would hear too few nodes to begin a rebuild."
          : "“Later” is after other nodes have been rebuilt in its place."),
  ];
}

export async function forecastZone(page, zone) {
  const forecast = await page.get("/v1/whatif/stop", { zone });
  await dialog({ title: `If ${zone} fails`, body: outage(forecast) });
}

// What the user agrees to. Sizes are left out, because they change with every write.
function gist(forecast) {
  return JSON.stringify([forecast.safe, forecast.already_down, forecast.keeper_remains,
    forecast.namespaces.map((ns) => [ns.name, ns.at_once, ns.later])]);
}

// The dialog may have been open for long, so the node is stopped only if its forecast still holds.
export async function stop(page, node) {
  const ask = () => page.get("/v1/whatif/stop", { nodes: node.id });
  let latest = await ask();
  let how = "stop";
  for (let hasChanged = false; ; hasChanged = true) {
    const shown = latest;
    const isConfirmed = await dialog({
      title: `Stop node ${node.id}?`,
      body: [
        hasChanged && notice("warn", "The node was not stopped, because the forecast has changed."),
        outage(shown),
        field("How", h("select", { name: "how", value: how },
          h("option", { value: "stop" }, "Shut it down cleanly"),
          h("option", { value: "kill" }, "Kill it, as in a crash")))],
      action: "Stop",
      danger: true,
      typed: !shown.safe && `node ${node.id}`,
      submit: async (form) => {
        how = form.get("how");
        latest = await ask();
        if (gist(latest) === gist(shown)) await post(node, how);
      },
    });
    if (!isConfirmed) return;
    if (gist(latest) === gist(shown)) break;
  }
  toast(`Node ${node.id} has stopped.`);
}

export async function start(page, node) {
  await post(node, "start");
  toast(`Node ${node.id} has started.`);
}

export async function drain(page, node) {
  const forecast = await page.get("/v1/whatif/drain", { node: node.id });
  const summary = sentence(forecast.summary);
  if (!forecast.possible) {
    await dialog({ title: `Node ${node.id} cannot be drained`, body: notice("bad", summary) });
    return;
  }
  const isDone = await dialog({
    title: `Drain node ${node.id}?`,
    body: [
      notice("info", summary),
      forecast.namespaces.length > 0 && table([
        { title: "Namespace", cell: (ns) => ns.name },
        { title: "Slots to move", numeric: true, cell: (ns) => count(ns.slots) },
        { title: "Data to move", numeric: true, cell: (ns) => bytes(ns.bytes) },
      ], forecast.namespaces),
      h("small", "The node gets no data until you activate it again."),
    ],
    action: "Drain",
    danger: true,
    submit: () => post(node, "drain"),
  });
  if (isDone) toast(`Node ${node.id} is draining.`);
}

export async function activate(page, node) {
  const isDone = await dialog({
    title: `Activate node ${node.id}?`,
    body: h("p", "This ends its drain. Its share of the data moves back to it."),
    action: "Activate",
    submit: () => post(node, "activate"),
  });
  if (isDone) toast(`Node ${node.id} is active.`);
}
