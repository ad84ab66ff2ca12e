// The node's state: the last report, the events, and an hour of each series.

import { get } from "./api.js";

const hour = 3600;

export const node = { report: null, events: [], times: [], series: {}, changes: new EventTarget() };

let newestMS = 0;

export async function poll() {
  const { report, events, series, points } = await get("/console/api/overview?since=" + newestMS);
  for (const [timeMS, ...values] of points) {
    if (timeMS <= newestMS) continue;
    if (newestMS && timeMS - newestMS > 30000) append(series, newestMS + 1, []); // a gap: the node was unavailable
    append(series, newestMS = timeMS, values);
  }
  const old = node.times.findIndex(time => time >= newestMS / 1000 - hour);
  for (const values of [node.times, ...Object.values(node.series)]) values.splice(0, old);
  Object.assign(node, { report, events });
  node.changes.dispatchEvent(new Event("report"));
}

function append(names, timeMS, values) {
  names.forEach((name, i) => (node.series[name] ??= node.times.map(() => null)).push(values[i] ?? null));
  node.times.push(timeMS / 1000);
}
