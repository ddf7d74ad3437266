// Reads and writes values through the HTTP API. A key is given by its spelling (see bytes.js).

import { queryString, request } from "./api.js";
import { percentEncode, spellLatin1, textOf } from "./bytes.js";

export const SHOWN_BYTES = 256 << 10;
const PART_BYTES = 8 << 20;
const UPLOAD_MS = 6 * 60000; // as long as the gateway allows
const META = "sherd-meta-";

export function namespacePath(ns) {
  return `/v1/namespaces/${encodeURIComponent(ns)}`;
}

// The key goes into the query, because a browser would drop "." and ".." from the path.
export function keyPath(ns, route, key, query) {
  return `${namespacePath(ns)}/${route}/?key=${percentEncode(key)}${queryString(query).replace("?", "&")}`;
}

// Resolves to the value, of which `bytes` and `text` hold only the beginning if it `isCut`, or to
// null if there is none. It reads past the gateway's near cache.
export async function readValue(ns, key, signal) {
  const read = (range) => request("GET", keyPath(ns, "keys", key),
    { signal, headers: { "Cache-Control": "no-cache", ...range } });
  let response;
  try {
    response = await read({ Range: `bytes=0-${SHOWN_BYTES - 1}` })
      .catch((error) => (error.code === "BAD_RANGE" ? read() : Promise.reject(error))); // It is empty.
  } catch (error) {
    if (error.code === "NOT_FOUND") return null;
    throw error;
  }
  const { headers } = response;
  const bytes = new Uint8Array(await response.arrayBuffer());
  const size = Number(headers.get("Content-Range")?.split("/")[1] ?? bytes.length);
  const isCut = size > bytes.length;
  return {
    bytes, size, isCut,
    text: textOf(bytes, isCut),
    etag: headers.get("ETag"),
    type: spellLatin1(headers.get("Content-Type")),
    ttl: headers.has("Sherd-TTL") ? Number(headers.get("Sherd-TTL")) : null,
    attributes: [...headers].filter(([name]) => name.startsWith(META))
      .map(([name, text]) => [name.slice(META.length), spellLatin1(text)]),
  };
}

// Resolves to a Blob with all bytes of that version. Its type is fixed, so that no browser runs it.
export async function readWhole(ns, key, value, signal) {
  const parts = [value.bytes];
  for (let at = value.bytes.length; at < value.size; at += PART_BYTES) {
    const headers = { "If-Match": value.etag, Range: `bytes=${at}-${at + PART_BYTES - 1}` };
    parts.push(await (await request("GET", keyPath(ns, "keys", key), { headers, signal })).blob());
  }
  return new Blob(parts, { type: "application/octet-stream" });
}

// Replaces the value `old`, and keeps its attributes and, without a `ttl`, its expiry. If `old` is
// null, it creates the key. It fails with CONDITION_FAILED if somebody else was first.
export function writeValue(ns, key, old, { body, ttl, type }) {
  const keep = old && (ttl ? "attributes" : "ttl,attributes");
  const headers = old ? { "If-Match": old.etag }
    : { "If-None-Match": "*", ...(type && { "Content-Type": type }) };
  return request("PUT", keyPath(ns, "keys", key, { ttl, keep }),
    { body: new Blob([body]), headers, timeoutMs: UPLOAD_MS });
}

// Without `old`, it deletes whatever is there.
export function deleteValue(ns, key, old) {
  return request("DELETE", keyPath(ns, "keys", key), { headers: old && { "If-Match": old.etag } });
}
