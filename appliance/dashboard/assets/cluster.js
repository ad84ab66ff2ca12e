// The cluster's nodes, placement, lag and hints; replication; and the node's events.

import { get } from "./api.js";
import { chart, rangeButtons } from "./chart.js";
import { dot, empty, facts, fill, h, meter, refresh, table } from "./dom.js";
import { bytes, clock, count, exact, plural, seconds, span } from "./format.js";
import { node } from "./node.js";
import { problemNotice } from "./overview.js";

const slotCount = 16384;
const nodeColor = id => id >= 1 && id <= 6 ? `var(--c${id})` : `hsl(${id * 137 % 360} 55% 55%)`;

export function cluster(root, page) {
  const [problems, replication, events] = [h("div.stack"), h("div.grid"), h("div.card")];
  page.onReport(report => {
    refresh(problems, report.problems?.filter(p => /^cluster_|^mysql_(slave|lag)|^redis_link/.test(p.id)).map(problemNotice));
    refresh(replication, replicationTiles(report));
    problems.hidden = !problems.firstChild;
    replication.hidden = !replication.firstChild;
    refresh(events, h("ol.events", { tabIndex: 0, "data-key": "events" }, node.events.toReversed()
      .map(e => h("li." + e.level, h("span.dot"), h("time", { title: new Date(e.time_ms).toString() }, clock(e.time_ms)), e.text))));
  });
  fill(root, problems, page.report.cluster ? members(page) : h("div.card.empty", h("strong", "This node is not in a cluster"),
    "Start nodes with ", h("code", "--cluster-listen"), ", then run ", h("code", "panda cluster init"), " and ", h("code", "join"), ". To try one: ", h("code", "panda demo --nodes 3")),
  replication, h("h2.section-title", "Events"), events);
}

function members(page) {
  const [summary, nodes, placement, links] = [h("div.card"), h("div.stack"), h("div.card.stack"), h("div.card.flush")];
  const shards = h("div.stack", { hidden: true });
  let epoch = null;
  page.every(summary, async () => {
    const [status, hints, lags] = await Promise.all(["/cluster", "/cluster/hints", "/cluster/lag"].map(get));
    if (status.epoch !== epoch) {
      fill(placement, placementBars(status, await get("/cluster/slots")));
      epoch = status.epoch;
    }
    const up = status.nodes.filter(n => n.alive);
    refresh(summary, h("div.tile", facts([
      ["Nodes up", `${up.length} of ${status.nodes.length}`], ["Leader", status.leader ? "node " + status.leader : "none"], ["Copies of each key", exact(status.copies)],
      ["Requests/s", count(up.reduce((sum, n) => sum + n.requests_per_second, 0))], ["Replicas being moved", exact(status.missing_replicas - status.waiting_replicas)],
      ["Waiting for a node", exact(status.waiting_replicas)], ["Epoch", exact(status.epoch)], ["TLS between nodes", status.tls ? "on" : "off"],
    ])));
    refresh(nodes, [...Map.groupBy(status.nodes, n => n.data_center)].map(([center, inCenter]) => [
      h("h2.section-title", center ? "Data center " + center : "Nodes"),
      h("div.racks", [...Map.groupBy(inCenter, n => n.rack)].map(([rack, inRack]) => {
        const cards = inRack.map(n => nodeCard(n, status));
        return rack ? h("div.rack", h("h3.muted.wrap", "Rack " + rack), cards) : cards;
      })),
    ]));
    refresh(links, linkTable(hints, lags));
    shards.hidden = !status.mysql;
    refresh(shards, status.mysql ? shardTable(status.mysql) : []);
  });
  return [summary, nodes, shards, h("h2.section-title", "Placement of slots"), placement,
    h("div.toolbar.section-title", h("h2", "Replication between nodes"), rangeButtons()),
    h("div.grid",
      chart(page, "Lag of this node's replicas", seconds, [["cluster.lag", "slowest", "c4"]]),
      chart(page, "Missing replicas", exact, [["cluster.missing", "slots", "c2"]]),
      chart(page, "Hints kept on this node", bytes, [["cluster.hints", "for absent nodes", "c6"]])),
    links];
}

function nodeCard(n, status) {
  const [tone, state] = !n.alive ? ["critical", n.release ? "down for " + span(n.since_seconds) : "not seen yet"]
    : n.phase === "serving" ? ["good", "up"] : ["warning", n.phase === "draining" && !n.replicas ? "drained" : n.phase];
  const roles = [n.id === status.self && "this node", n.id === status.leader ? "leader" : n.voter && "voter", n.release].filter(Boolean);
  return h("section.card.tile.node." + tone,
    h("div.toolbar", dot(nodeColor(n.id)), h("h3", "Node " + n.id), h("span.muted", roles.join(" · ")), h("span.pill.end", state)),
    h("code.muted.wrap", n.address, n.host && ` on ${n.host}`),
    facts([["Requests/s", n.alive ? count(n.requests_per_second) : "–"], ["Keys", count(n.items)], ["Owns slots", exact(n.owned_slots)], ["Copies", exact(n.replicas - n.owned_slots)]]),
    meter(n.bytes / n.capacity_bytes), h("span.muted", `${bytes(n.bytes)} of ${bytes(n.capacity_bytes)}`));
}

// placementBars draws a bar for the slots' owners, and one for each further copy. Slots are scattered over the nodes,
// so the bars sort the slots by their replicas. Below each owner, the bars show the nodes that take over if that owner fails.
function placementBars(status, ranges) {
  const groups = [...Map.groupBy(ranges, r => r.nodes.map(id => String(id).padStart(5)).join())].sort(([a], [b]) => a < b ? -1 : 1)
    .map(([, same]) => ({ nodes: same[0].nodes, slots: same.reduce((sum, r) => sum + r.to - r.from + 1, 0) }));
  const bars = Array.from({ length: groups.reduce((most, g) => Math.max(most, g.nodes.length), 1) }, (_, copy) => {
    const parts = [];
    for (const { nodes, slots } of groups) {
      if (parts.length && parts.at(-1).id === nodes[copy] && parts.at(-1).owner === nodes[0]) parts.at(-1).slots += slots;
      else parts.push({ id: nodes[copy], owner: nodes[0], slots });
    }
    return [h("span", copy ? "Copy " + (copy + 1) : "Owner"), h("div.bar", parts.map(({ id, slots }) =>
      h("span", { title: `${id ? "Node " + id : "No node"}: ${plural(slots, "slot")}`, style: { flex: slots, background: id ? nodeColor(id) : "none" } },
        id && slots > slotCount / 25 ? String(id) : null)))];
  });
  return [h("div.placement", bars),
    h("div.legend", status.nodes.map(n => h("span", dot(nodeColor(n.id)), "Node " + n.id, h("b", "owns " + exact(n.owned_slots)))),
      h("span", `of ${plural(slotCount, "slot")}, sorted by owner`))];
}

// shardTable has a row for each of MySQL's shards.
function shardTable({ shards, patterns }) {
  const followers = s => s.replicas.find(r => r.node === s.leader)?.followers ?? [];
  const most = (s, active, field) => Math.max(0, ...followers(s).filter(f => f.active === active).map(f => f[field]));
  return [h("h2.section-title", "MySQL shards"), patterns.length > 0 && h("span.muted.wrap", "Spread databases: " + patterns.join(", ")), h("div.card.flush", table([
    { name: "Shard", cell: s => s.shard ? String(s.shard) : "0 (home)" }, { name: "Leader", cell: s => s.leader ? "Node " + s.leader : "none" },
    { name: "Voters", cell: s => s.voters.join(", ") },
    { name: "State", cell: s => h("span.toned." + (s.state === "ok" ? "good" : s.leader ? "warning" : "critical"), s.state) },
    { name: "Lag", kind: "number", cell: s => seconds(most(s, true, "lag_seconds")) }, { name: "Hints", kind: "number", cell: s => bytes(most(s, false, "hint_bytes")) },
  ], shards))];
}

// linkTable has a row for each node that sends changes to another node, or stores hints for it.
function linkTable(hints, lags) {
  const rows = [
    ...hints.flatMap(({ node: from, reply }) => (reply ?? []).map(hint => ({
      from, to: hint.for, seconds: hint.since_seconds, bytes: hint.bytes, state: h("span.pill.warning", hint.sends ? "replaying hints" : "keeping hints"),
    }))),
    ...lags.flatMap(({ node: from, reply }) => (reply ?? []).map(lag => ({
      from, to: lag.replica, ...lag, state: lag.seconds > 1 ? h("span.pill.warning", "behind") : h("span.pill.good", "in sync"),
    }))),
  ];
  return rows.length === 0 ? empty("No changes are being replicated") : table([
    { name: "From", cell: r => "Node " + r.from }, { name: "To", cell: r => "Node " + r.to }, { name: "State", cell: r => r.state },
    { name: "Lag", kind: "number", cell: r => r.seconds ? seconds(r.seconds) : "< 0.2 s" }, { name: "Backlog", kind: "number", cell: r => bytes(r.bytes) },
  ], rows.sort((a, b) => b.seconds - a.seconds || a.from - b.from || a.to - b.to).slice(0, 100));
}

function replicationTiles({ mysql, redis }) {
  const tile = (title, pairs) => h("section.card.tile", h("h2", title), facts(pairs));
  const state = (good, text) => h("span.toned." + (good ? "good" : "critical"), text);
  const thread = running => state(running === "Yes", { Yes: "running", No: "stopped" }[running] ?? running.toLowerCase());
  const { slave, binary_log: log } = mysql ?? {};
  return [
    slave && tile("MySQL slave", [["Master", slave.master], ["Receiver", thread(slave.io_running)], ["Applier", thread(slave.sql_running)], ["Lag", seconds(slave.lag_seconds)]]),
    log && tile("MySQL binary log", [["File", log.file], ["Position", exact(log.position)], ["Files", exact(log.files)], ["Size", bytes(log.bytes)]]),
    redis?.master && tile("Redis replica", [["Master", redis.master], ["Link", state(redis.master_link_up, redis.master_link_up ? "up" : "down")]]),
    redis?.replicas > 0 && tile("Redis master", [["Replicas", exact(redis.replicas)]]),
  ];
}
