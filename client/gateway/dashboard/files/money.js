// What the pages of accounts share: addresses, times and prices.

import { h } from "./dom.js";
import { count } from "./format.js";
import { link } from "./ui.js";

export const POLL_MS = 3000;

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
  return `${count(mibHour)} a MiB-hour, ${count(perRead)} a read, ${count(perWrite)} a write`;
}
