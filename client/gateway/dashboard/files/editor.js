// The form that creates or changes a value. A write names the version that the user has seen. If
// there is another by then, the form keeps the user's work, shows the other value, and asks again.

import { bytesOfText, hexDump, lineEndOf } from "./bytes.js";
import { fill, h } from "./dom.js";
import { bytes, duration } from "./format.js";
import { failure, field, notice } from "./ui.js";
import { SHOWN_BYTES, readValue, writeValue } from "./values.js";

const DUMP_BYTES = 512;
const UNIT_SECONDS = { "": 1, s: 1, m: 60, min: 60, h: 3600, d: 86400 };
const TTL_MAX = 2 ** 32 - 1;

export function preview(value) {
  if (value.size === 0) return h("p.muted", "The value is empty.");
  const isText = value.text !== null;
  const shown = isText ? value.bytes.length : DUMP_BYTES;
  return [
    h("pre.value", { class: !isText && "dump", tabindex: 0 },
      value.text ?? hexDump(value.bytes.subarray(0, DUMP_BYTES))),
    shown < value.size && h("small", `This is the first ${bytes(shown)} of ${bytes(value.size)}.`)];
}

function whyNotText(value) {
  if (value.text === null) return "This value is binary";
  if (value.isCut) return `This value is larger than ${bytes(SHOWN_BYTES)}`;
  return lineEndOf(value.text) === null ? "This value has mixed or unusual line ends" : null;
}

function secondsOf(text) {
  if (text.trim() === "") return null;
  const [, number, unit] = text.trim().toLowerCase().match(/^(\d+(?:\.\d+)?) *(s|min|m|h|d|)$/) ?? [];
  const seconds = Math.round(number * UNIT_SECONDS[unit]);
  if (seconds >= 1 && seconds <= TTL_MAX) return seconds;
  throw new Error("The expiry must be a time such as 90s, 15m, 12h or 7d, from one second to 136 years.");
}

function conflict(current, isNew) {
  if (!current) {
    return notice("warn", "The value was deleted or has expired meanwhile. Nothing was saved. " +
      "A new one does not get its content type, attributes or expiry.");
  }
  return notice("warn", h("div.stack",
    `${isNew ? "This key exists already" : "The value was changed meanwhile"}. Nothing was saved. It now holds:`,
    preview(current)));
}

function expiryHint(old) {
  if (!old) return "Such as 90s, 12h or 7d. If it is empty, the namespace's default applies.";
  return `Such as 90s, 12h or 7d. If it is empty, the value ${
    old.ttl === null ? "never expires" : `still expires in ${duration(old.ttl)}`}.`;
}

// Changes the value `old` of `key`. If `old` is null, `key` is where the name of a new key begins.
// `done` is called with the key once it is saved, and without one if the user cancels.
export function editor(page, ns, key, old, done) {
  const obstacle = old && whyNotText(old);
  const lineEnd = old && !obstacle ? lineEndOf(old.text) : "\n";
  const plain = { autocomplete: "off", autocapitalize: "off", spellcheck: "false" };
  const name = h("input.mono", { name: "key", required: true, value: key, ...plain });
  const text = h("textarea", { name: "value", rows: 12, value: obstacle ? "" : old?.text, ...plain });
  const file = h("input", { name: "file", type: "file", required: !!obstacle });
  const type = h("input", { name: "type", pattern: "[ -~]*", ...plain });
  const ttl = h("input", { name: "ttl", ...plain });
  const save = h("button.primary", "Save");
  const problem = h("div.stack", { tabindex: -1 });
  const form = h("form.stack",
    !old && field("Key", name, ["Write ", h("code", "\\xNN"), " for a byte that you cannot type."]),
    obstacle ? notice("info", `${obstacle}, so a text field would damage it. Replace it with a file.`)
      : field("Value", text, lineEnd === "\r\n" && "Its lines end with CRLF, and are saved that way."),
    h("div.fields", field(obstacle ? "File" : "Or the bytes of a file", file),
      !old && field("Content type", type, "Such as text/plain. It may be empty."),
      field("Expires in", ttl, expiryHint(old))),
    problem,
    h("div.row", save, h("button", { type: "button", onclick: () => form.ariaBusy || finish() }, "Cancel"),
      old && h("small", "The content type and the attributes are kept.")));
  const untouched = text.value;
  let seen = old;

  function finish(savedKey) {
    page.hasUnsavedWork = () => false;
    if (!page.signal.aborted) done(savedKey);
  }

  async function write(target) {
    try {
      await writeValue(ns, target, seen, { body: file.files[0] ?? bytesOfText(text.value, lineEnd),
        ttl: secondsOf(ttl.value), type: type.value.trim() || file.files[0]?.type });
      finish(target);
    } catch (error) {
      if (error.status === 401) {
        throw new Error(`Nothing was saved: ${error.message}. Copy your text, sign out, and sign in again.`);
      }
      if (error.code !== "CONDITION_FAILED") throw error;
      const current = await readValue(ns, target, page.signal);
      fill(problem, conflict(current, !old));
      problem.focus(); // A second Enter must not overwrite what the user has yet to read.
      if (!old) return; // A new key never replaces one.
      seen = current;
      fill(save, current ? "Overwrite it" : "Create it again");
    }
  }

  file.onchange = () => { text.disabled = file.files.length > 0; };
  form.onsubmit = async (event) => {
    event.preventDefault();
    if (form.ariaBusy) return;
    form.ariaBusy = "true";
    text.readOnly = true;
    fill(problem);
    await write(old ? key : name.value).catch((error) => fill(problem, failure(error)));
    form.ariaBusy = null;
    text.readOnly = false;
  };
  page.hasUnsavedWork = () => text.value !== untouched || file.files.length > 0;
  return form;
}
