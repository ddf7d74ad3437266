// One key: its value, its properties and its shards.
// #/key?ns=NAME&key=SPELLING, or without `key` the form for a new one, which begins with &prefix=.

import { dialog } from "./dialog.js";
import { fill, h } from "./dom.js";
import { editor, preview } from "./editor.js";
import { bytes, count, duration } from "./format.js";
import { shardsOf } from "./shards.js";
import { card, empty, facts, failure, heading, link, load, toast } from "./ui.js";
import { deleteValue, readValue, readWhole } from "./values.js";

const DOWNLOAD_MS = 60000; // in which the browser must have begun to save a blob

function explained(error) {
  if (error.code !== "CONDITION_FAILED") return error;
  return new Error("The value has changed since it was shown. Reload it, and try again.");
}

function properties(value) {
  return card("Properties",
    facts([
      ["Size", value.size < 1024 ? bytes(value.size) : `${bytes(value.size)} (${count(value.size)} bytes)`],
      ["Content type", value.type],
      ["Expires", value.ttl === null ? "Never" : `In ${duration(value.ttl)}`],
      ["Version", h("span.mono", value.etag.replaceAll('"', ""))],
    ]),
    value.attributes.length > 0 && [h("h3", "Attributes"), facts(value.attributes)]);
}

class KeyView {
  constructor(page, ns, key) {
    Object.assign(this, { page, ns, key, box: h("div.stack", { tabindex: -1 }) });
  }

  show() {
    return load(this.box, async () => {
      let value;
      try {
        value = await readValue(this.ns, this.key, this.page.signal);
      } catch (error) {
        if (error.code !== "LOST") throw error;
        return [failure(error), h("div.row", this.deleteButton(null)), this.shardsCard()];
      }
      if (!value) return card(null, empty("This key has no value", "It may have been deleted, or have expired."));
      return [h("div.value-page", this.valueCard(value), properties(value)), this.shardsCard()];
    });
  }

  // The button that was pressed goes away, so the focus needs another place.
  reload() {
    this.box.focus();
    this.show();
  }

  // To ask where a value is counts as a read for its tenant, so the card never refreshes by itself.
  shardsCard() {
    const box = h("div.stack");
    const refresh = () => load(box, () => shardsOf(this.page, this.ns, this.key));
    refresh();
    return h("section.card",
      h("div.row.apart", h("h2", "Shards"), h("button", { onclick: refresh }, "Refresh")), box);
  }

  valueCard(value) {
    const problem = h("div.problem");
    const box = h("section.card",
      h("div.row.apart", h("h2", "Value"), h("div.row",
        h("button", { onclick: () => this.reload() }, "Reload"),
        h("button", { onclick: (event) => this.download(value, event.target, problem) }, "Download"),
        this.page.session.can_write && h("button.primary", { onclick: () => this.edit(value, box) }, "Edit"),
        this.deleteButton(value))),
      problem, preview(value));
    return box;
  }

  edit(value, box) {
    fill(box, h("h2", "Edit the value"), editor(this.page, this.ns, this.key, value, (isSaved) => {
      if (isSaved) toast("The value is saved.");
      this.reload();
    }));
    box.querySelector("textarea, input").focus();
  }

  async download(value, button, problem) {
    button.disabled = true;
    fill(problem);
    try {
      const href = URL.createObjectURL(await readWhole(this.ns, this.key, value, this.page.signal));
      h("a", { href, download: this.key.split("/").at(-1) || "value" }).click();
      setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_MS);
    } catch (error) {
      fill(problem, failure(explained(error)));
    }
    button.disabled = false;
  }

  deleteButton(value) {
    const { page, ns, key } = this;
    const onclick = async () => {
      const isDeleted = await dialog({
        title: "Delete this key?", action: "Delete", danger: true,
        body: h("p", h("code.key", key), " is deleted from ", h("code", ns), ". This cannot be undone."),
        submit: () => deleteValue(ns, key, value).catch((error) => Promise.reject(explained(error))),
      });
      if (!isDeleted) return;
      toast("The key is deleted.");
      if (!page.signal.aborted) location.replace(link("keys", { ns }));
    };
    return page.session.can_write && h("button", { onclick }, "Delete");
  }
}

function newKey(page, ns) {
  if (!page.session.can_write) return empty("You may read keys, but not create them");
  const prefix = page.params.get("prefix") ?? "";
  return card(null, editor(page, ns, prefix, null, (key) => {
    if (key) toast("The key is created.");
    location.replace(key ? link("key", { ns, key }) : link("keys", { ns, prefix }));
  }));
}

export function render(page) {
  const ns = page.params.get("ns") || page.session.default_namespace;
  const key = page.params.get("key");
  const view = key && new KeyView(page, ns, key);

  fill(page.root,
    h("div", h("a", { href: link("keys", { ns }) }, `‹ Keys of ${ns}`),
      heading(key ? h("span.key", key) : "New key")),
    view ? view.box : newKey(page, ns));
  if (view) view.show();
  else page.root.querySelector("input")?.focus();
}
