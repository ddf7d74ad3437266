// One tenant: its balances, use, contracts and statement. An administrator pays in and settles.

import { adminPage } from "./admin_page.js";
import { call } from "./api.js";
import { dialog } from "./dialog.js";
import { h } from "./dom.js";
import { bytes, count } from "./format.js";
import { POLL_MS, priceList, tenantPath, time } from "./money.js";
import { ranges } from "./node_sets.js";
import { badge, card, empty, facts, field, link, notice, table, tile, toast } from "./ui.js";

const PAGE_ENTRIES = 25;
const KINDS = {
  pay_in: "Payment", reads: "Reads", writes: "Writes", storage: "Storage",
  hold: "Held in escrow", refund: "Refund", earn: "Earned", settle: "Settlement",
};

async function addCredit(name) {
  // With a reference, a second press after a lost reply cannot pay twice.
  const ownReference = `dashboard-${crypto.getRandomValues(new BigUint64Array(1))[0].toString(16)}`;
  const isDone = await dialog({
    title: `Add credit to ${name}`,
    body: [
      field("Amount", h("input", { name: "amount", required: true, inputmode: "numeric", autocomplete: "off" }),
        "A whole number. A payment cannot be taken back."),
      field("Reference", h("input", { name: "reference", autocomplete: "off" }),
        "Optional, such as the number of an invoice. Payments with the same reference count once."),
    ],
    action: "Add",
    submit: (form) => call("POST", `${tenantPath(name)}/credit`, {
      json: { amount: form.get("amount").trim(), reference: form.get("reference").trim() || ownReference },
    }),
  });
  if (isDone) toast("The payment is in the ledger.");
}

async function settle(name) {
  const isDone = await dialog({
    title: `Settle the earnings of ${name}?`,
    body: h("p", "What its nodes have earned moves to its balance."),
    action: "Settle",
    submit: () => call("POST", `${tenantPath(name)}/settle`),
  });
  if (isDone) toast("The earnings are settled.");
}

function balances(tenant) {
  return h("div.tiles",
    tile("Available", count(tenant.available), "for new writes"),
    tile("Balance", count(tenant.balance), tenant.balance < 0 ? "overdrawn" : "paid in or settled, less use"),
    tile("In escrow", count(tenant.escrow), "for values that expire"),
    tile("Earnings", count(tenant.earnings), "not yet settled"));
}

function details({ users, namespaces, nodes, use, totals }) {
  const none = () => h("span.muted", "none");
  return h("div.grid",
    card("Members", facts([
      ["Users", users.join(", ") || none()], ["Namespaces", namespaces.join(", ") || none()],
      ["Contributed nodes", nodes.length > 0 ? ranges(nodes) : none()], ["Held with parity", bytes(use.bytes_held)]])),
    card("Use so far", facts([
      ["Reads", count(use.reads)], ["Writes", count(use.writes)], ["Deletes", count(use.deletes)],
      ["Storage", `${bytes(use.byte_hours)}-hours`]])),
    card("Totals", facts([
      ["Paid in", count(totals.paid_in)], ["Charged", count(totals.charged)],
      ["Refunded", count(totals.refunded)], ["Earned", count(totals.earned)]])));
}

function contracts(tenant) {
  return card("Contracts", table([
    { title: "Contract", cell: (c) => `No. ${c.id}` },
    { title: "Start", cell: (c) => time(c.start_ms) },
    { title: "Prices", cell: (c) => priceList(c.prices) },
    { title: "State", cell: (c) => (c.renewed_by ? `Replaced by no. ${c.renewed_by}` : badge("current", "good")) },
  ], tenant.contracts.toReversed(), (c) => c.id));
}

function statement({ tenant: name, entries, next }, before) {
  return h("section.card.statement", h("h2", "Statement"),
    entries.length === 0 ? empty(next ? "These blocks have no entries for this tenant" : "There are no entries") : table([
      { title: "Entry", cell: (e) => KINDS[e.kind] ?? e.kind },
      { title: "Time", cell: (e) => time(e.time_ms) },
      { title: "From", cell: (e) => e.from },
      { title: "To", cell: (e) => e.to },
      { title: "Block", numeric: true, cell: (e) => count(e.height) },
      { title: "Amount", numeric: true, cell: (e) => count(e.amount) },
    ], entries),
    h("div.row.end", before && h("a.button", { href: link("tenant", { name }) }, "Newest"),
      !!next && h("a.button", { href: link("tenant", { name, before: next }) }, "Older")));
}

export function render(page) {
  const name = page.params.get("name") ?? "";
  const before = page.params.get("before");

  adminPage(page, `Tenant ${name}`, POLL_MS, async (button) => {
    const [tenant, entries] = await Promise.all([page.get(tenantPath(name)),
      page.get(`${tenantPath(name)}/statement`, { before, limit: PAGE_ENTRIES })]);
    if (before) return statement(entries, before);
    return [
      h("div.row.apart", h("p.muted", "All amounts are units of credit."), h("div.row",
        button("button", "Settle", `Settle ${name}`, () => settle(name)),
        button("button.primary", "Add credit", null, () => addCredit(name)))),
      tenant.available <= 0 && notice("warn", "This tenant has no credit. While accounting is on, its " +
        "writes are refused. Reads and deletes go on, and its data stays."),
      balances(tenant), details(tenant), contracts(tenant), statement(entries, before),
    ];
  });
}
