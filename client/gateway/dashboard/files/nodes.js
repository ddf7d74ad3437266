// The nodes by zone, with their load, and the repairs and moves that are under way among them.

import { call } from "./api.js";
import { dialog } from "./dialog.js";
import { h, update } from "./dom.js";
import { bytes, compact, count, percent, plural, sentence } from "./format.js";
import { activate, drain, forecastZone, start, stop } from "./node_actions.js";
import { byZone } from "./node_sets.js";
import { badge, bar, card, empty, failure, heading, link, notice } from "./ui.js";

const POLL_MS = 1500;
const NEARLY_FULL = 0.8;

// The tone and the meaning of each state.
const STATES = {
  up: ["good"],
  down: ["bad", "It does not answer."],
  starting: ["info", "It checks its store, or has no map yet."],
  unconfirmed: ["warn", "It waits for confirmation that its store is no old copy."],
  pending: ["warn", "It lacks shards, and its rebuild waits for other nodes or the keeper."],
  learning: ["info", "It receives shards from other nodes."],
  rebuilding: ["info", "It is being rebuilt."],
  sealing: ["info", "It waits for a new epoch."],
  unclean: ["info", "It waits for a scan."],
  repairing: ["info", "It repairs keys."],
  full: ["bad", "It refuses writes, because it has no free space."],
  "read-only": ["bad", "It refuses writes, because its disk fails."],
  empty: ["bad", "It has lost all its partitions."],
  lost: ["bad", "It has lost partitions."],
  waiting: ["bad", "It waits for a loss to be accepted."],
  draining: ["warn", "Its data moves to other nodes."],
  drained: [null, "It holds no data, and gets none."],
};

function stateOf(node) {
  return node.state === "draining" && node.slots === 0 ? "drained" : node.state;
}

function gauge(label, ratio, text, tone) {
  return h("div.gauge", h("div.row.apart", h("span.muted", label), h("span", text)),
    bar(ratio, label, tone));
}

function space(label, used, capacity) {
  const ratio = capacity > 0 ? used / capacity : 0;
  return gauge(label, ratio, capacity > 0 ? `${bytes(used)} of ${bytes(capacity)}` : bytes(used),
    ratio >= NEARLY_FULL && "warn");
}

function gauges(load) {
  if (load?.bytes === undefined) return null;
  const cpu = load.cpu_percent === null ? NaN : load.cpu_percent / 100;
  return [
    gauge("CPU", cpu, percent(cpu)),
    space("Space", load.bytes, load.bytes_max),
    load.memory_tier_bytes > 0 && space("Memory", load.memory_tier_bytes, load.memory_tier_bytes_max),
    (load.repair_percent ?? 100) < 100 &&
      gauge("Repaired", load.repair_percent / 100, percent(load.repair_percent / 100), "good"),
    h("small", `${compact(load.requests_per_second)} requests/s · ${compact(load.keys)} shards`),
  ];
}

function health({ healthy, verdict, recovery }) {
  const isRecovering = verdict.level === "recovering";
  if (healthy) return null;
  return notice({ recovering: "info", needs_action: "warn" }[verdict.level] ?? "bad", h("div.stack.tight",
    h("p", h("strong", isRecovering ? "Recovering: " : "Not healthy: "), `${verdict.summary}. `,
      h("a", { href: link("overview") }, "See the reasons")),
    recovery.done < recovery.total && gauge("Rebuild", recovery.done / recovery.total,
      `${percent(recovery.done / recovery.total)} · ${bytes(recovery.bytes_done)} copied`)));
}

class NodesPage {
  #zones = h("div.zones", { "data-key": "zones" });
  #filter = h("input", {
    type: "search", "aria-label": "Filter the nodes", placeholder: "Filter",
    oninput: () => this.#drawZones(),
  });
  #underWay = new Set(); // the subjects of actions that have not ended
  #page;
  #refresh;
  #status;
  #loads;

  constructor(page) {
    const { role, can_change: canChange, why_not: whyNot } = page.session;
    const box = h("div");
    this.#page = page;
    page.root.append(heading("Nodes", this.#filter), box);
    if (role === "admin" && !canChange) page.root.append(h("p.muted", sentence(whyNot)));
    this.#refresh = page.live(box, POLL_MS, () => this.#poll());
  }

  async #poll() {
    // The states are worth showing even when the cluster is too broken to give the other figures.
    const optional = (path) => this.#page.get(path).catch(() => null);
    const [status, top, rebalance] = await Promise.all(
      [this.#page.get("/v1/status"), optional("/v1/top"), optional("/v1/rebalance")]);
    this.#status = status;
    this.#loads = new Map(top?.nodes.map((load) => [load.id, load]));
    this.#drawZones();
    return [h("div", health(status)), h("div", this.#moves(rebalance)), this.#census(), this.#zones];
  }

  // How many nodes are in each state. A click shows only those, so that one stands out among 64.
  #census() {
    const { nodes } = this.#status;
    const choice = (text, filter, tone) => h("button.badge", {
      class: tone,
      onclick: () => {
        this.#filter.value = filter;
        this.#drawZones();
      },
    }, text);
    return h("div.row.census", { role: "group", "aria-label": "Show nodes by state" },
      choice(plural(nodes.length, "node"), ""),
      [...Map.groupBy(nodes, stateOf)].sort(([a], [b]) => a.localeCompare(b))
        .map(([state, members]) => choice(`${members.length} ${state}`, state, STATES[state]?.[0])));
  }

  // A button for `action`, of which one at a time runs for each subject. It is never disabled,
  // because it would lose the focus.
  #button(subject, label, name, action) {
    const onclick = async () => {
      if (this.#underWay.has(subject)) return;
      this.#underWay.add(subject);
      this.#drawZones();
      try {
        await action();
      } catch (error) {
        if (!this.#page.signal.aborted) dialog({ title: name, body: failure(error) });
      }
      await this.#refresh();
      this.#underWay.delete(subject);
      this.#drawZones();
    };
    return h("button.small",
      { "aria-label": name, "aria-disabled": this.#underWay.has(subject) && "true", onclick }, label);
  }

  #moves(rebalance) {
    if (!rebalance || (!rebalance.paused && ["balanced", "settling"].includes(rebalance.state))) {
      return null;
    }
    const { paused, slots, state } = rebalance;
    const verb = paused ? "Resume" : "Pause";
    const toggle = () => call("POST", `/v1/rebalance/${verb.toLowerCase()}`);
    const text = state === "stuck"
      ? `No other node can take ${plural(slots.stranded, "slot")}. Add or start a node.`
      : `${plural(slots.remaining, "slot")} with about ${bytes(rebalance.bytes_left)} left to move.`;
    const title = paused ? "Rebalancing is paused. " : {
      waiting: "Rebalancing waits for a node that is down. ", stuck: "Rebalancing is stuck. ",
    }[state] ?? "Rebalancing. ";
    return notice(state === "moving" ? "info" : "warn", h("div.row.apart",
      h("p", h("strong", title), text),
      this.#page.session.can_change && h("button.small", {
        onclick: () => toggle().then(this.#refresh,
          (error) => dialog({ title: `${verb} rebalancing`, body: failure(error) })),
      }, verb)));
  }

  #actions(node) {
    const { session } = this.#page;
    const button = (label, action) =>
      this.#button(node.id, label, `${label} node ${node.id}`, () => action(this.#page, node));
    return session.can_change && h("div.row.actions",
      node.draining ? button("Activate", activate) : button("Drain", drain),
      session.can_control_nodes &&
        (node.state === "down" ? button("Start", start) : button("Stop", stop)));
  }

  #tile(node) {
    const state = stateOf(node);
    const [tone, meaning] = STATES[state] ?? [];
    const about = [node.endpoint.replace(/^tcp:\/\//, ""), plural(node.slots, "slot"),
      node.weight !== 1 && `weight ${node.weight}`];
    return h("li.node", { "data-key": node.id, "data-state": state, class: tone === "bad" && "failed" },
      h("div.row.apart", h("h3", `Node ${node.id}`),
        h("span.row", this.#status.keeper?.node === node.id && badge("keeper"), badge(state, tone))),
      h("small", about.filter(Boolean).join(" · ")),
      h("div.stack.tight", meaning && h("p", meaning), gauges(this.#loads.get(node.id))),
      this.#actions(node));
  }

  #zone(zone, nodes, shown) {
    const answering = nodes.filter((node) => node.state !== "down").length;
    const mayForecast = zone !== "" && this.#page.session.role === "admin";
    const hasZones = this.#status.nodes.some((node) => node.zone !== "");
    return h("section.stack.tight", { "data-key": zone },
      h("div.row.apart",
        h("div.row", h("h2", zone || (hasZones ? "No zone" : "All nodes")),
          h("span.muted", `${count(answering)} of ${count(nodes.length)} answer`)),
        mayForecast && this.#button(`zone ${zone}`, "What if…", `What if ${zone} fails?`,
          () => forecastZone(this.#page, zone))),
      h("ul.nodes", shown.map((node) => this.#tile(node))));
  }

  // An id or a state must match as a whole. Other text may be part of anything.
  #matches(node) {
    const wanted = this.#filter.value.trim().toLowerCase();
    if (/^\d{1,3}$/.test(wanted)) return node.id === Number(wanted);
    if (Object.hasOwn(STATES, wanted)) return stateOf(node) === wanted;
    return [`node ${node.id}`, node.endpoint, node.zone, stateOf(node)]
      .some((text) => text.toLowerCase().includes(wanted));
  }

  #drawZones() {
    if (!this.#status) return;
    const sections = byZone(this.#status.nodes).flatMap(([zone, nodes]) => {
      const shown = nodes.filter((node) => this.#matches(node));
      return shown.length > 0 ? [this.#zone(zone, nodes, shown)] : [];
    });
    update(this.#zones, sections.length > 0 ? sections : card(null, this.#status.nodes.length > 0
      ? empty("No node matches", "Try an id, an address, a zone, or a state such as “down”.")
      : empty("No node is known", "The gateway has not reached any node of the cluster.")));
  }
}

export function render(page) {
  new NodesPage(page);
}
