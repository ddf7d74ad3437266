// Where the shards of a value lie, and how many failures it survives.

import { h } from "./dom.js";
import { plural } from "./format.js";
import { badge, notice } from "./ui.js";
import { keyPath } from "./values.js";

const STATES = {
  held: ["held", "good"],
  prepared: ["being written", "info"],
  shed: ["shed", "warn"],
  missing: ["missing", "warn"],
  vacant: ["no node", "warn"],
  silent: ["unreachable", "bad"],
  broken: ["damaged", "bad"],
};

function shard(slot) {
  const [text, tone] = slot.learner && slot.state !== "held" ? ["rebuilding", "info"]
    : STATES[slot.state] ?? [slot.state];
  return h("li", { class: slot.kind },
    h("small", `${slot.kind === "data" ? "Data" : "Parity"} · slot ${slot.slot}`),
    h("strong", slot.node === undefined ? "–" : `Node ${slot.node}`),
    h("div.row", badge(text, tone), h("small", slot.level?.replace("+", " and "))));
}

function verdict({ survives, k, m, shards_held: held }) {
  const counts = `${held} of ${plural(k + m, "shard")} held, ${k} needed.`;
  if (survives === null) {
    return notice("info", "This value is stored in chunks, which are spread over all partitions. " +
      `These are the shards of the entry that names them: ${counts}`);
  }
  if (held < k) return notice("bad", h("strong", "Too few shards to read it. "), counts);
  if (survives === 0) return notice("warn", h("strong", "It does not survive another failure. "), counts);
  return notice(survives < m ? "warn" : "good",
    h("strong", `It survives the loss of ${plural(survives, "node")}. `), counts);
}

export async function shardsOf(page, ns, key) {
  let where;
  try {
    where = await page.get(keyPath(ns, "where", key));
  } catch (error) {
    if (error.code === "NOT_FOUND") return h("p.muted", "The key has no value any more.");
    if (error.code === "UNSUPPORTED") return h("p.muted", "A Raft namespace keeps its values in etcd, without shards.");
    throw error;
  }
  return [verdict(where), h("ol.shards", where.slots.map(shard)),
    h("small", `Partition ${where.partition}, code ${where.k}+${where.m}`)];
}
