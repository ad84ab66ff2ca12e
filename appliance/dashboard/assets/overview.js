// The first page: current problems, the load of each protocol, and an hour of graphs.

import { chart, rangeButtons } from "./chart.js";
import { facts, fill, h, meter, refresh } from "./dom.js";
import { bytes, count, exact, nanoseconds, percent, plural, seconds, span } from "./format.js";

const titles = { memcache: "memcache", redis: "Redis", mysql: "MySQL" };
const tones = { memcache: "c3", redis: "c2", mysql: "c1" };

export function overview(root, page) {
  const { protocols = [], persist, mysql } = page.report;
  const hasKeys = page.report.server.memcached !== "";
  const [problems, tiles, resources] = [h("div.stack"), h("div.grid"), h("div.grid")];
  page.onReport(report => {
    refresh(problems, report.problems?.map(problemNotice), report.open_doors && doorsNotice(report.open_doors),
      !report.problems && !report.open_doors && h("p.notice.good", h("strong", "Everything is healthy."), summary(report)));
    refresh(tiles, report.protocols?.map(p => protocolTile(p, report)));
    refresh(resources, hasKeys && memoryTile(report), hasKeys && durabilityTile(report), report.mysql && innodbTile(report.mysql));
  });
  const graph = (...args) => chart(page, ...args);
  const each = name => protocols.map(p => [`${p.name}.${name}`, titles[p.name], tones[p.name]]);
  const section = (title, ...charts) => [h("h2.section-title", title), h("div.grid.sparse", charts)];
  const protocolSection = ({ name }) => section(titles[name],
    graph("Requests per second", count, [[name + ".requests", "all", tones[name]], [name + ".errors", "errors", "bad"]]),
    graph(name === "memcache" ? "Latency of the event loops" : "Execution time", seconds, [[name + ".p99", "p99", "c4"], [name + ".p50", "p50", "c6"]]),
    name === "mysql" ? mysqlCharts(graph, mysql) : graph("Hit ratio", percent, [[name + ".hits", "hits", tones[name]]]));
  fill(root, problems, tiles,
    h("div.toolbar", h("h2", "Node"), rangeButtons()),
    h("div.grid.sparse",
      protocols.length > 0 && graph("Requests per second", count, each("requests")),
      protocols.length > 0 && graph("Connections", exact, each("connections")),
      graph("Processor", count, [["cpu", "cores busy", "c4"]])),
    resources,
    h("div.grid.sparse",
      graph("Memory", bytes, [["memory.resident", "process", "c4"], ["memory.keys", "keys", "c6"]]),
      hasKeys && graph("Keys removed per second", count, [["expired", "expired", "c6"], ["evicted", "evicted", "c5"]]),
      protocols.length > 0 && graph("Bytes sent per second", bytes, each("out"))),
    protocols.toReversed().map(protocolSection),
    persist && section("Keys on disk", graph("Log written per second", bytes, [["log.bytes", "log", "c6"]]), graph("Keys", exact, [["keys", "keys", "c6"]])));
}

const mysqlCharts = (graph, mysql) => [
  graph("Statements per second", count, [["mysql.selects", "select", "c1"], ["mysql.inserts", "insert", "c3"], ["mysql.updates", "update", "c2"], ["mysql.deletes", "delete", "c5"]]),
  graph("Reads per second", count, [["mysql.rows", "rows", "c1"], ["mysql.pages", "pages from disk", "c2"]]),
  graph("Row locks per second", count, [["mysql.waits", "waits", "c2"], ["mysql.deadlocks", "deadlocks", "bad"]]),
  graph("Buffer pool", bytes, [["mysql.pool", "used", "c1"], ["mysql.dirty", "dirty", "c2"]]),
  mysql.slave && graph("Replication lag", seconds, [["mysql.lag", "behind the master", "c5"]]),
];

// The pages on which a finding can be examined or corrected.
const pagesOfFindings = [[/^mysql_lock/, "queries/locks", "Locks"], [/^mysql_errors/, "queries/statements", "Statements"], [/^archive_/, "backups", "Backups"],
  [/^cluster_/, "cluster", "Cluster"], [/^mysql_(root|accounts|strangers)/, "accounts/mysql", "Accounts"]];

function pageLinks(findings) {
  return pagesOfFindings.filter(([id, path]) => findings.some(p => id.test(p.id)) && location.hash !== "#/" + path)
    .map(([, path, name]) => [" ", h("a", { href: "#/" + path, "data-key": findings[0].id }, `Open ${name}`)]);
}

export const problemNotice = p => h("p.notice." + (p.critical ? "critical" : "warning"), h("strong", p.text + "."), p.advice, pageLinks([p]));

const doorsNotice = doors => h("div.notice.warning", [...Map.groupBy(doors, door => door.advice)]
  .map(([advice, alike]) => h("p", h("strong", alike.map(door => door.text + ".").join(" ")), advice, pageLinks(alike))));

function summary({ protocols = [], cluster, mysql, redis }) {
  const served = new Intl.ListFormat("en-GB").format(protocols.map(p => titles[p.name]));
  return [
    `This node serves ${served || "no clients"}.`,
    cluster && `Its cluster has ${plural(cluster.nodes.length, "node")}, all up.`,
    mysql?.slave && `MySQL replicates from ${mysql.slave.master}.`,
    redis?.master && `Redis replicates from ${redis.master}.`,
  ].filter(Boolean).join(" ");
}

const tile = (title, note, ...children) => h("section.card.tile", h("div.toolbar", h("h2", title), h("span.muted.end.wrap", note)), children);

function protocolTile(p, report) {
  return tile(titles[p.name], h("code", p.addresses?.[0]),
    h("p.big", count(p.requests), h("small", "requests/s")),
    facts([
      ["p99", nanoseconds(p.latency?.p99_ns)],
      ["Errors/s", p.errors ? h("span.toned.critical", count(p.errors)) : "0"],
      p.name === "mysql" ? ["Transactions", exact(report.mysql.transactions)] : ["Hit ratio", percent(p.hit_ratio)],
      ["Connections", exact(p.connections)],
    ]));
}

function memoryTile({ memory, items, process }) {
  return tile("Memory for keys", `${bytes(memory.used)} of ${bytes(memory.limit)}`, meter(memory.used / memory.limit),
    facts([["Keys", count(items.current)], ["Data", bytes(memory.items)], ["Index", bytes(memory.index)], ["Process", bytes(process?.resident_bytes || null)]]));
}

function durabilityTile({ persist, persist_rates: rates, time_ms: now }) {
  if (!persist) return tile("Durability", "off", h("p.muted", "Keys are not written to disk. ", h("code", "--data DIR"), " keeps them across restarts and crashes."));
  const { snapshot, disk_free: free, disk_total: total } = persist;
  const taken = snapshot.running ? percent(snapshot.done_items / snapshot.of_items) : snapshot.time_ms ? span(Math.max(0, now - snapshot.time_ms) / 1000) + " ago" : "none";
  return tile("Disk", total ? `${bytes(total - free)} of ${bytes(total)}` : "", meter(1 - free / total, persist.disk_low ? "critical" : ""),
    facts([["Sync", persist.fsync ?? "snapshots"], ["Sync p99", nanoseconds(rates?.sync?.p99_ns)], ["Log", bytes(persist.segment_bytes)], ["Snapshot", taken]]));
}

function innodbTile(m) {
  return tile("Buffer pool", `${bytes(m.buffer_pool_data_bytes)} of ${bytes(m.buffer_pool_bytes)}`, meter(m.buffer_pool_data_bytes / m.buffer_pool_bytes),
    facts([["Dirty", bytes(m.buffer_pool_dirty_bytes)], ["Uncommitted", bytes(m.uncommitted_bytes)], ["Running", exact(m.running_statements)],
      ["Lock waits", m.lock_waits ? h("a", { href: "#/queries/locks", "data-key": "locks" }, exact(m.lock_waits)) : "0"]]));
}
