// Keys and values are bytes. This module turns them into text and back, without loss.

const encoder = new TextEncoder();
const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

// What a key must not show as it is: characters that cannot be seen or that turn the text around,
// spaces at its ends, and a backslash that would be read as an escape.
const UNCLEAR = /[\p{Cc}\p{Bidi_Control}\u00ad\u200b\u2028\u2029\u2060\ufeff]|^ | $|\\(?=x[\da-fA-F]{2})/gu;
const ESCAPE = /\\x([\da-fA-F]{2})/;
const CONTROL = /[^\P{Cc}\t\n\r]/u;
const ROW_BYTES = 16;

const hex = (byte) => byte.toString(16).padStart(2, "0");
const escapes = (bytes) => Array.from(bytes, (byte) => `\\x${hex(byte)}`).join("");

function decode(bytes) {
  try {
    return strict.decode(bytes);
  } catch {
    return null;
  }
}

// A key is known in the dashboard by its spelling: its text, with \xNN for each unclear byte.
export function spell(bytes) {
  const clear = (text) => text.replace(UNCLEAR, (found) => escapes(encoder.encode(found)));
  let spelling = "";
  let run = decode(bytes);
  if (run !== null) return clear(run);
  run = "";
  for (let at = 0; at < bytes.length;) {
    const size = [1, 2, 3, 4].find((n) => decode(bytes.subarray(at, at + n)) !== null);
    if (size) {
      run += decode(bytes.subarray(at, at + size));
    } else {
      spelling += clear(run) + escapes([bytes[at]]);
      run = "";
    }
    at += size ?? 1;
  }
  return spelling + clear(run);
}

export const spellText = (text) => spell(encoder.encode(text));

// atob() and the headers of a reply give one character for each byte.
export const spellLatin1 = (text) => spell(Uint8Array.from(text, (c) => c.charCodeAt(0)));

// The key of an item of a listing or a search.
export function keyOf(item) {
  return item.key_base64 ? spellLatin1(atob(item.key_base64)) : spellText(item.key);
}

// The bytes of a spelling, as they go into a URL.
export function percentEncode(spelling) {
  return spelling.toWellFormed().split(ESCAPE)
    .map((part, i) => (i % 2 === 1 ? `%${part}` : encodeURIComponent(part))).join("");
}

// The text of a value, or null if it is binary. A value that `isCut` may end inside a character.
export function textOf(bytes, isCut) {
  const text = (isCut ? [0, 1, 2, 3] : [0])
    .map((less) => decode(bytes.subarray(0, bytes.length - less))).find((t) => t !== null);
  return text === undefined || CONTROL.test(text) ? null : text;
}

// A browser's text field makes every line end LF. This gives the line end that restores the text,
// or null if there is none.
export function lineEndOf(text) {
  if (!text.includes("\r")) return "\n";
  return /[\r\n]/.test(text.replaceAll("\r\n", "")) ? null : "\r\n";
}

export const bytesOfText = (text, lineEnd) => encoder.encode(text.replaceAll("\n", lineEnd));

export function hexDump(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += ROW_BYTES) {
    const row = [...bytes.subarray(at, at + ROW_BYTES)];
    const letters = String.fromCharCode(...row).replace(/[^ -~]/g, ".");
    const offset = at.toString(16).padStart(4, "0");
    lines.push(`${offset}  ${row.map(hex).join(" ").padEnd(3 * ROW_BYTES)} ${letters}`);
  }
  return lines.join("\n");
}
