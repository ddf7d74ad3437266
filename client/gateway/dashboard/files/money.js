// What the pages of accounts share: exact amounts, times and prices.

import { request } from "./api.js";
import { h } from "./dom.js";
import { link } from "./ui.js";

export const POLL_MS = 3000;

// An amount may be too large for a Number to hold exactly.
function exact(_, value, context) {
  return Number.isInteger(value) && !Number.isSafeInteger(value) && context ? BigInt(context.source) : value;
}

export async function read(page, path, query) {
  return JSON.parse(await (await request("GET", path, { query, signal: page.signal })).text(), exact);
}

export function amount(n) {
  return n.toLocaleString("en-US");
}

export function tenantPath(name) {
  return `/v1/tenants/${encodeURIComponent(name)}`;
}

export function tenantLink(name) {
  return h("a", { href: link("tenant", { name }) }, name);
}

export function time(ms) {
  return new Date(ms).toLocaleString("sv-SE"); // 2027-01-05 20:44:13, in the browser's zone
}

export function priceList({ mib_hour: mibHour, read: perRead, write: perWrite }) {
  return `${amount(mibHour)} a MiB-hour, ${amount(perRead)} a read, ${amount(perWrite)} a write`;
}
