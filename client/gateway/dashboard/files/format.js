// Numbers as text. A value that is not known becomes a dash.

const UNKNOWN = "–";

function known(format) {
  return (value) => (Number.isFinite(value) ? format(value) : UNKNOWN);
}

function short(value) {
  return String(Math.abs(value) >= 100 ? Math.round(value) : Number(value.toPrecision(3)));
}

function scaled(value, base, units) {
  let i = 0;
  for (; Math.abs(value) >= base && i < units.length - 1; i++) value /= base;
  return short(value) + units[i];
}

export const count = known((n) => Math.round(n).toLocaleString("en-US"));
export const compact = known((n) => scaled(Math.round(n * 10) / 10, 1000, ["", "k", "M", "G"]));
export const bytes = known((n) =>
  scaled(Math.round(n), 1024, [" B", " KiB", " MiB", " GiB", " TiB", " PiB"]));
export const percent = known((ratio) => `${Math.round(ratio * 1000) / 10}%`);
export const micros = known((us) => scaled(us, 1000, [" µs", " ms", " s"]));

export const duration = known((seconds) => {
  const s = Math.round(seconds);
  if (s < 60) return `${s} s`;
  if (s < 3600) return `${Math.floor(s / 60)} min ${s % 60} s`;
  if (s < 86400) return `${Math.floor(s / 3600)} h ${Math.floor(s / 60) % 60} min`;
  return `${Math.floor(s / 86400)} d ${Math.floor(s / 3600) % 24} h`;
});

export function plural(n, one, many = `${one}s`) {
  return `${count(n)} ${n === 1 ? one : many}`;
}

// Makes a sentence of one of the gateway's messages.
export function sentence(text) {
  const capital = /^[a-z]+[ ,]/.test(text) ? text[0].toUpperCase() + text.slice(1) : text;
  return /[.?!]$/.test(capital) ? capital : `${capital}.`;
}
