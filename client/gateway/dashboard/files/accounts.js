// The prices, and the balances of the tenants that the user may see.

import { adminPage } from "./admin_page.js";
import { h } from "./dom.js";
import { bytes, count, plural } from "./format.js";
import { POLL_MS, tenantLink } from "./money.js";
import { badge, card, empty, notice, table, tile } from "./ui.js";

const COLUMNS = [
  { title: "Tenant", cell: (t) => h("div.row", tenantLink(t.name), t.available <= 0 && badge("no credit", "bad")) },
  { title: "Available", numeric: true, cell: (t) => count(t.available) },
  { title: "Balance", numeric: true, cell: (t) => count(t.balance) },
  { title: "In escrow", numeric: true, cell: (t) => count(t.escrow) },
  { title: "Earnings", numeric: true, cell: (t) => count(t.earnings) },
  { title: "Charged", numeric: true, cell: (t) => count(t.totals.charged) },
  { title: "With parity", numeric: true, cell: (t) => bytes(t.use.bytes_held) },
];

function tiles({ prices, height }) {
  return h("div.tiles",
    tile("Price of storage", count(prices.mib_hour), "for 1 MiB of shards and an hour"),
    tile("Price of a read", count(prices.read)),
    tile("Price of a write", count(prices.write)),
    tile("Ledger", plural(height, "block"), "signed and chained"));
}

function noTenants(session) {
  return session.role === "admin"
    ? empty("There are no tenants yet", h("code", "sherd tenant create"), " makes one.")
    : empty("You do not belong to a tenant");
}

export function render(page) {
  adminPage(page, "Accounts", POLL_MS, async () => {
    const state = await page.get("/v1/accounting");
    if (!state.enabled && state.height === 0) {
      return card(null, empty("Accounting is off",
        "An administrator turns it on with ", h("code", "sherd accounting on"), "."));
    }
    const { tenants } = await page.get("/v1/tenants");
    tenants.sort((a, b) => a.name.localeCompare(b.name));
    return [
      !state.enabled && notice("info", "Accounting is off. Nothing is charged, and the balances stay as they are."),
      h("p.muted", "These prices apply to new contracts. All amounts are units of credit."),
      tiles(state),
      card(null, tenants.length > 0 ? table(COLUMNS, tenants, (t) => t.name) : noTenants(page.session)),
    ];
  });
}
