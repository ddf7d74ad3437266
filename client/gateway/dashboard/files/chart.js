// A line chart of the last minutes. The plot stretches to its box, so the labels are HTML.

import { h, svg } from "./dom.js";

export const SPAN_MS = 5 * 60000;
const GAP_MS = 10000; // No line joins samples that are further apart.

// The least of 1, 2, 4, 10, 20... times a power of `base` that is at least `value`.
function roundUp(value, base) {
  if (value <= 1) return 1;
  const unit = base ** Math.floor(Math.log(value) / Math.log(base));
  return unit * ([1, 2, 4, 10, 20, 40, 100, 200, 400].find((n) => n * unit >= value) ?? base);
}

function pathOf(samples, value, x, y) {
  let previous = -Infinity;
  let path = "";
  for (const sample of samples) {
    const isKnown = Number.isFinite(value(sample));
    if (isKnown) {
      const point = `${x(sample.time).toFixed(2)} ${y(value(sample)).toFixed(2)}`;
      path += sample.time - previous > GAP_MS ? `M${point}h0.01` : `L${point}`;
    }
    previous = isKnown ? sample.time : -Infinity;
  }
  return path;
}

// `samples` are in order, and each has a `time` in ms. A series is {name, value(sample), tone}.
// The legend gives the latest values. `blank` is shown while there is nothing to draw.
export function chart(samples, { title, series, format, blank, top, base = 1000 }) {
  const values = series.flatMap(({ value }) => samples.map(value)).filter(Number.isFinite);
  const end = samples.at(-1)?.time ?? 0;
  const minutes = Math.max(1, Math.ceil((end - (samples[0]?.time ?? 0)) / 60000));
  const ceiling = top ?? roundUp(Math.max(0, ...values), base);
  const x = (time) => 100 - (end - time) / (minutes * 600);
  const y = (value) => 100 - 100 * value / ceiling;
  const marks = ceiling === 1 && !top ? [1, 0] : [ceiling, ceiling / 2, 0];

  return h("section.card.chart", { "aria-label": title },
    h("div.row.apart", h("h2", title),
      h("div.legend", series.map((line) => h("span", { class: line.tone },
        line.name, " ", h("strong", format(samples.length > 0 ? line.value(samples.at(-1)) : null)))))),
    values.length === 0 ? h("div.blank", blank) : h("div.plot", { "aria-hidden": "true" },
      h("div.y", marks.map((mark) => h("span", format(mark)))),
      svg("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none" },
        svg("path.rule", { d: "M0 0H100M0 50H100M0 100H100" }),
        series.map((line) =>
          svg("path.line", { class: line.tone, d: pathOf(samples, line.value, x, y) }))),
      h("div.x", h("span", `${minutes} min ago`), h("span", "now"))));
}
