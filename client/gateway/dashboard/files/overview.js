// The overview: health, load, space, and the progress of repairs and moves.

import { SPAN_MS, chart } from "./chart.js";
import { fill, h } from "./dom.js";
import { bytes, compact, count, duration, micros, percent, plural, sentence } from "./format.js";
import { badge, bar, facts, heading, link, notice, tile } from "./ui.js";

const INTERVAL_MS = 2000;
const PROBLEMS_SHOWN = 5;
const KIND_TONES = ["info", "second", "good"]; // one for each kind of operation that is drawn

const LEVELS = {
  healthy: ["Healthy", "good"],
  recovering: ["Recovering", "warn"],
  needs_action: ["Needs action", "warn"],
  unavailable: ["Unavailable", "bad"],
  data_lost: ["Data lost", "bad"],
};

const REBALANCE_STATES = {
  balanced: ["good", "No move is planned."],
  moving: ["info", "Data is moving to other nodes."],
  paused: ["warn", "Moves remain, but none begins until an administrator resumes them."],
  waiting: ["warn", "Every move that remains needs a node that is down."],
  settling: ["info", "Partitions are being rebuilt or scanned. More moves may follow."],
  stuck: ["bad", "A node holds slots that no other can take. Add or start a node."],
};

// The charts' samples outlast a visit to another page, but not the session.
const histories = new WeakMap();

function record(session, top, du) {
  const samples = histories.get(session) ?? [];
  if (!top || top.time_ms === samples.at(-1)?.time) return samples;

  const kept = samples.filter(({ time }) => time < top.time_ms && time >= top.time_ms - SPAN_MS);
  kept.push({ time: top.time_ms, operations: top.operations ?? [], rate: top.per_second,
    hitRatio: top.hit_ratio, space: du?.total });
  histories.set(session, kept);
  return kept;
}

// The gateway's texts put commands in single quotes.
function prose(text) {
  return sentence(text).split(/'(sherd [^']*)'/).map((part, i) => (i % 2 ? h("code", part) : part));
}

function list(title, texts) {
  const items = (some) => h("ul", some.map((text) => h("li", prose(text))));
  const rest = texts.slice(PROBLEMS_SHOWN);
  return texts.length > 0 && h("div.reasons", { "data-key": title },
    h("h3", title), items(texts.slice(0, PROBLEMS_SHOWN)),
    rest.length > 0 && h("details", h("summary", `${rest.length} more`), items(rest)));
}

function health({ verdict, verdict_text: text, problems, next_steps: steps, warnings }) {
  const [label, tone] = LEVELS[verdict.level] ?? [verdict.level, "warn"];
  return h("section.card.health", { class: tone, "aria-label": "Health" },
    h("div.row", { role: "status" }, h("h2", label), h("span.muted", sentence(verdict.summary))),
    h("div.grid",
      facts([["Data", text.data], ["Reads", text.reads], ["Writes", text.writes]]),
      list("Why", problems), list("What to do", steps), list("Warnings", warnings)));
}

// Only the nodes that answer count towards the held bytes, so an outage would look like a saving.
function saving(total) {
  const title = "Saved against 3 copies";
  if (!total?.exact) return tile(title, bytes(null), "known when all shards are counted");
  if (total.stored_bytes === 0) return tile(title, bytes(0), "nothing is stored yet");

  const copies = 3 * total.stored_bytes;
  const saved = copies - total.held_bytes;
  return saved >= 0
    ? tile(title, bytes(saved), `${percent(saved / copies)} less than ${bytes(copies)}`)
    : tile(title, "None", `the shards take ${bytes(-saved)} more`);
}

function tiles(status, du) {
  const answering = status.nodes.filter((node) => node.state !== "down").length;
  const about = du?.total.exact === false ? "~" : "";
  const zones = new Set(status.nodes.map((node) => node.zone).filter(Boolean)).size;
  return h("div.tiles",
    tile("Nodes that answer",
      h("a", { href: link("nodes") }, `${answering} of ${status.nodes.length}`),
      zones > 0 ? `in ${plural(zones, "zone")}` : "without zones"),
    tile("Keys", about + count(du?.total.keys), du && `in ${plural(du.namespaces.length, "namespace")}`),
    tile("Stored", about + bytes(du?.total.stored_bytes), du && `${bytes(du.total.held_bytes)} with parity`),
    saving(du?.total));
}

// The busiest kinds of operation, in an order that keeps their colours steady.
function busiestKinds(samples) {
  const sums = new Map();
  for (const { kind, per_second: rate } of samples.flatMap((sample) => sample.operations)) {
    if (rate > 0) sums.set(kind, (sums.get(kind) ?? 0) + rate);
  }
  const least = Math.max(...sums.values()) / 50; // Less would only lie on the axis.
  return [...sums.keys()].filter((kind) => sums.get(kind) >= least)
    .sort((a, b) => sums.get(b) - sums.get(a))
    .slice(0, KIND_TONES.length).sort();
}

function charts(samples) {
  const kinds = busiestKinds(samples);
  const of = (sample, kind) => sample.operations.find((operation) => operation.kind === kind);
  const rate = (value) => (sample) => (Number.isFinite(sample.rate) ? value(sample) ?? 0 : null);
  const errors = (sample) => sample.operations.reduce((sum, o) => sum + o.errors_per_second, 0);

  return h("div.charts",
    chart(samples, {
      title: "Operations a second", format: compact, blank: "Measuring…",
      series: [
        { name: "all", tone: "plain", value: (sample) => sample.rate },
        ...kinds.map((kind, i) =>
          ({ name: kind, tone: KIND_TONES[i], value: rate((sample) => of(sample, kind)?.per_second) })),
        { name: "errors", tone: "bad", value: rate(errors) },
      ],
    }),
    chart(samples, {
      title: "Latency, 99th percentile", format: micros, blank: "No operations in this period.",
      series: kinds.map((kind, i) =>
        ({ name: kind, tone: KIND_TONES[i], value: (sample) => of(sample, kind)?.p99_us })),
    }),
    chart(samples, {
      title: "Hit ratio", format: percent, top: 1, blank: "No reads in this period.",
      series: [{ name: "reads that found a value", tone: "info", value: (sample) => sample.hitRatio }],
    }),
    chart(samples, {
      title: "Space", format: bytes, base: 1024, blank: "Measuring…",
      series: [
        { name: "stored", tone: "info", value: (sample) => sample.space?.stored_bytes },
        { name: "with parity", tone: "second", value: (sample) => sample.space?.held_bytes },
      ],
    }));
}

function progress(title, state, ...children) {
  return h("section.card", { "aria-label": title }, h("div.row.apart", h("h2", title), state), children);
}

function repair({ recovery, cluster, damaged_shards: damaged }, { repairs }) {
  const degraded = `${count(cluster.degraded)} of ${count(cluster.partitions)}`;
  const isRebuilding = recovery.done < recovery.total;
  let state = badge("idle", "good");
  if (cluster.degraded > 0 || damaged > 0) state = badge("degraded", "warn");
  if (isRebuilding) state = badge("rebuilding", "info");
  if (cluster.lost > 0) state = badge("partitions lost", "bad");

  return progress("Repair", state,
    isRebuilding && bar(recovery.done / recovery.total, "Rebuilt"),
    facts([
      isRebuilding && ["Rebuilt", `${percent(recovery.done / recovery.total)}, ${bytes(recovery.bytes_done)}`],
      ["Degraded partitions", degraded],
      cluster.lost > 0 && ["Lost partitions", count(cluster.lost)],
      damaged > 0 && ["Damaged shards", count(damaged)],
      ["Rate", Number.isFinite(repairs.keys_per_second)
        ? `${compact(repairs.keys_per_second)} keys/s, ${bytes(repairs.rebuilt_bytes_per_second)}/s`
        : "Measuring…"],
    ]));
}

function rebalance({ state, paused, keeper_answers: isKnown, slots, ...moves }) {
  if (!isKnown) return progress("Rebalance", badge("unknown"), h("p.muted", "The keeper does not answer."));

  const [tone, meaning] = REBALANCE_STATES[state] ?? [];
  const total = slots.moved + slots.remaining;
  return progress("Rebalance", badge(state, tone), h("p.muted", meaning),
    paused && state !== "paused" && h("p.muted", "Rebalancing is paused."),
    slots.remaining > 0 && [
      bar(slots.moved / total, "Moved"),
      facts([
        ["Moved", `${count(slots.moved)} of ${count(total)} slots, ${bytes(moves.bytes_moved)}`],
        ["Left", bytes(moves.bytes_left)],
        moves.seconds_left > 0 && ["Time left", `about ${duration(moves.seconds_left)}`],
      ]),
    ]);
}

// The health is shown even if the other figures cannot be had, which is when it matters most.
async function draw(page) {
  const [status, ...others] = await Promise.allSettled(
    ["status", "top", "du", "rebalance"].map((name) => page.get(`/v1/${name}`)));
  if (status.reason) throw status.reason;

  const [top, du, moves] = others.map((result) => result.value);
  const error = others.find((result) => result.reason)?.reason;
  return [
    health(status.value),
    h("div", error && notice("warn", "Some figures are missing. ", sentence(error.message))),
    tiles(status.value, du),
    h("div.grid", top && status.value.cluster && repair(status.value, top), moves && rebalance(moves)),
    h("div", { class: !top && "stale" }, charts(record(page.session, top, du))),
  ];
}

export function render(page) {
  fill(page.root, heading("Overview"));
  page.live(page.root, INTERVAL_MS, () => draw(page));
}
