// Graphs of the node's series, drawn by uPlot.

import { dot, h } from "./dom.js";
import * as format from "./format.js";
import { node } from "./node.js";

const height = 140;
const ranges = [[300, "5 min"], [900, "15 min"], [3600, "1 hour"]];
const binarySteps = Array.from({ length: 50 }, (_, i) => 2 ** i);
const wholeSteps = Array.from({ length: 13 }, (_, i) => [1, 2, 5].map(n => n * 10 ** i)).flat();
let range = 3600;

const color = name => getComputedStyle(document.documentElement).getPropertyValue("--" + name).trim();

// rangeButtons returns the buttons that select the time range of all graphs.
export function rangeButtons() {
  const buttons = ranges.map(([seconds, label]) => h("button", {
    type: "button", "aria-pressed": seconds === range,
    onclick: () => {
      range = seconds;
      buttons.forEach((b, i) => b.setAttribute("aria-pressed", ranges[i][0] === range));
      node.changes.dispatchEvent(new Event("report"));
    },
  }, label));
  return h("div.segments.end", { role: "group", "aria-label": "Time range" }, buttons);
}

// chart draws lines, each given as [series, label, color]. The legend shows the values under the pointer, or else the
// newest values.
export function chart(page, title, unit, lines) {
  const shown = lines.map(() => h("b"));
  const time = h("time");
  const area = h("div.plot", { "aria-hidden": true });
  const showValues = index => {
    time.textContent = index === null ? "" : format.clock(node.times[index] * 1000);
    lines.forEach(([name], i) => shown[i].textContent = unit(node.series[name]?.at(index ?? -1)));
  };
  const data = () => [[...node.times], ...lines.map(([name]) => [...node.series[name] ?? []])];
  let plot;
  const draw = () => {
    const width = area.clientWidth;
    if (!plot && width) plot = new uPlot(options(width, unit, lines, showValues), data(), area);
    else if (width && width !== plot.width) plot.setSize({ width, height });
  };
  const sizes = new ResizeObserver(draw);
  sizes.observe(area);
  page.onReport(() => {
    plot?.setData(data());
    showValues(plot?.cursor.idx ?? null);
  });
  page.onTheme(() => plot?.redraw(false, true));
  page.signal.addEventListener("abort", () => {
    sizes.disconnect();
    plot?.destroy();
  });
  return h("figure.card.chart", h("figcaption", h("h3", title, time),
    h("div.legend", lines.map(([, label, tone], i) => h("span", dot(`var(--${tone})`), label, shown[i])))), area);
}

function options(width, unit, lines, showValues) {
  const axis = { stroke: () => color("muted"), font: "11px " + getComputedStyle(document.body).fontFamily, ticks: { show: false }, gap: 4 };
  const steps = unit === format.bytes ? binarySteps : unit === format.exact ? wholeSteps : undefined;
  const top = max => unit === format.percent ? Math.max(1, max) : max > 0 ? Math.max(max * 1.15, steps ? 2 : 0) : unit === format.bytes ? 1024 : steps ? 2 : 1;
  return {
    width, height, padding: [10, 24, 0, 0], legend: { show: false },
    cursor: { y: false, drag: { x: false }, sync: { key: "all" }, points: { size: 6 } },
    hooks: { setCursor: [plot => showValues(plot.cursor.idx ?? null)] },
    scales: {
      x: { range: () => { // stretch the short history of a recently started node to the full width
        const now = node.report.time_ms / 1000;
        return [Math.max(now - range, Math.min(node.times[0] ?? now, now - 30)), now];
      } },
      y: { range: (_, __, max) => [0, top(max)] },
    },
    axes: [
      { ...axis, size: 24, space: 62, incrs: [10, 15, 30, 60, 120, 300, 600, 900, 1800], grid: { show: false }, values: (_, times, __, ___, step) => times.map(t => format.clock(t * 1000).slice(0, step < 60 ? 8 : 5)) },
      { ...axis, size: 54, space: 26, incrs: steps, grid: { stroke: () => color("line"), width: 1 },
        values: (_, values) => values.map(unit === format.exact ? format.count : unit) },
    ],
    series: [{}, ...lines.map(([, label, tone], i) => ({
      label, width: 1.5, stroke: () => color(tone), fill: i === 0 ? () => translucent(color(tone)) : undefined,
      points: { show: false, size: 4, filter: isolatedPoints, fill: () => color(tone) },
    }))],
  };
}

const translucent = hex => hex + "1c";

// isolatedPoints finds the values that no line would show, because both neighbours are missing.
function isolatedPoints(plot, series) {
  const values = plot.data[series];
  return [...values.keys()].filter(i => values[i] !== null && (values[i - 1] ?? null) === null && (values[i + 1] ?? null) === null);
}
