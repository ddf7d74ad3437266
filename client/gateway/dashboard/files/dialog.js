// Modal dialogs. The browser keeps the focus inside, closes them on Escape, and restores the focus.

import { fill, h } from "./dom.js";
import { failure, field } from "./ui.js";

// Shows `body` as a form. Its button, labelled `action`, awaits `submit(formData)`. If that throws,
// the dialog shows the error and stays open. Resolves to whether the action was done.
// A `danger` dialog begins with the focus on Cancel. With `typed`, the user must type that text.
export function dialog({ title, body, action, submit, danger = false, typed }) {
  const problem = h("div");
  const button = h("button", { class: danger ? "danger" : "primary", disabled: !!typed }, action);
  const cancel = h("button", { type: "button", autofocus: danger && !typed }, action ? "Cancel" : "Close");
  const proof = typed && h("input", { name: "confirmation", autocomplete: "off", autocapitalize: "off" });
  const form = h("form.stack", h("h2", { id: "dialog-title" }, title), body,
    proof && field(["Type ", h("code", typed), " to confirm"], proof),
    problem, h("div.row.end", cancel, action && button));
  const element = h("dialog", { "aria-labelledby": "dialog-title" }, form);
  let running = null;
  let isDone = false;

  async function run() {
    fill(problem);
    try {
      await submit?.(new FormData(form));
      isDone = true;
      element.close();
    } catch (error) {
      fill(problem, failure(error));
    }
  }

  if (proof) proof.oninput = () => { button.disabled = proof.value.trim() !== typed; };
  cancel.onclick = () => element.close();
  element.oncancel = (event) => { if (running) event.preventDefault(); };
  form.onsubmit = async (event) => {
    event.preventDefault();
    if (running || button.disabled || !action) return;
    form.ariaBusy = "true";
    cancel.disabled = true; // What was sent cannot be taken back.
    await (running = run());
    running = form.ariaBusy = null;
    cancel.disabled = false;
  };
  document.body.append(element);
  element.showModal();
  return new Promise((resolve) => {
    element.onclose = async () => {
      element.remove();
      await running;
      resolve(isDone);
    };
  });
}

export function closeDialogs() {
  for (const element of document.querySelectorAll("dialog")) element.close();
}
