// The frame of a live page whose buttons change the cluster.

import { h } from "./dom.js";
import { sentence } from "./format.js";
import { heading, notice } from "./ui.js";

// Shows what `produce(button)` resolves to. button(tag, label, name, action) makes a button that
// awaits the action and then refreshes the page. It makes nothing if the gateway allows no changes.
export function adminPage(page, title, intervalMs, produce) {
  const { can_change: canChange, why_not: whyNot, role } = page.session;
  const box = h("div");
  const button = (tag, label, name, action) =>
    canChange && h(tag, { "aria-label": name, onclick: () => action().then(refresh) }, label);
  const refresh = page.live(box, intervalMs, () => produce(button));

  page.root.append(heading(title),
    h("div", role === "admin" && !canChange && notice("info", sentence(whyNot))), box);
}
