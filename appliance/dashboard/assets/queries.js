// Client activity: SQL by fingerprint, Redis's slow log, and hot and big keys.

import { integer, pipeline, post, redis, withLogin } from "./api.js";
import { ask, button, dialog, empty, errorNotice, facts, fill, h, meter, refresh, table } from "./dom.js";
import { bytes, clock, count, exact, nanoseconds, percent, plural, printable, seconds } from "./format.js";
import { databaseSelect, keyLink } from "./keys.js";
import { highlight, resultTable } from "./tables.js";
import { typeBadge } from "./value.js";

const statementsShown = 100;

export const statements = withLogin("mysql", (root, page) => {
  const [list, note] = [h("div"), h("span.muted.optional")];
  const filter = h("input.grow", { type: "search", placeholder: "Filter by text or database", "aria-label": "Filter statements", oninput: () => show() });
  let all = [], order = "time_ns";
  const load = async (reset = false) => {
    const reply = await post("mysql", "statements", { reset });
    all = reply.statements.map(s => ({ ...s, mean: s.time_ns / s.count, rows: s.rows_read / s.count }));
    note.textContent = `${plural(all.length, "fingerprint")} since ${new Date(reply.since_ms).toLocaleString("en-GB", { dateStyle: "medium", timeStyle: "short" })}`;
    show();
  };
  const show = () => {
    const wanted = filter.value.toLowerCase();
    const rows = all.filter(s => (s.schema + " " + s.text).toLowerCase().includes(wanted)).sort((a, b) => b[order] - a[order]);
    const total = all.reduce((sum, s) => sum + s.time_ns, 0);
    const number = (name, field, cell, kind = "") => ({
      name, cell, kind: "number." + kind, sort: order === field ? "descending" : null, onsort: () => { order = field; show(); },
    });
    refresh(list, rows.length === 0 ? empty("No statements", all.length ? "None matches the filter." : "They appear here as clients run them.") : table([
      { name: "Statement", kind: "long", cell: s => h("button.plain", { type: "button", "data-key": s.id, onclick: () => showStatement(s) }, h("span.clamp", highlight(s.text))) },
      { name: "Database", kind: "optional", cell: s => s.schema },
      number("Total time", "time_ns", s => [nanoseconds(s.time_ns), meter(s.time_ns / total)]),
      number("Count", "count", s => count(s.count)),
      number("Mean", "mean", s => nanoseconds(s.mean), "optional"),
      number("Longest", "longest_ns", s => nanoseconds(s.longest_ns), "optional"),
      number("Rows read", "rows", s => count(s.rows), "optional"),
      number("Errors", "errors", s => s.errors ? h("span.toned.critical", count(s.errors)) : "0", "optional"),
    ], rows.slice(0, statementsShown)), rows.length > statementsShown && h("p.empty", `${exact(rows.length - statementsShown)} more; use the filter.`));
  };
  const reset = () => ask("Reset the statistics", h("p", "This clears the statistics of all statements, for every user of the console."), "Reset", () => load(true));
  fill(root, h("div.toolbar", filter, note, button("Reset", reset), page.account), h("div.card.flush", list),
    h("p.muted", "Statements that differ only in their literals count as one. The number of rows read is the mean per execution. Choose a statement to see its plan."));
  page.every(list, load);
});

async function showStatement(s) {
  const plan = h("div.boxed", h("p.muted", s.explainable ? "Loading…" : "Only a SELECT, UPDATE or DELETE has a plan."));
  dialog("", "Statement", h("pre", highlight(s.text)),
    facts([["Database", s.schema || "–"], ["Count", exact(s.count)], ["Total time", nanoseconds(s.time_ns)], ["Mean", nanoseconds(s.mean)],
      ["Longest", nanoseconds(s.longest_ns)], ["Rows read, mean", count(s.rows)], ["Errors", exact(s.errors)]]),
    h("h3", "Plan", s.explainable && h("span.muted", " for the literals of its first execution")), plan);
  if (s.explainable) fill(plan, await post("mysql", "explain", { id: s.id }).then(resultTable, errorNotice));
}

export const slowLog = withLogin("redis", async (root, page) => {
  const list = h("div");
  const threshold = await redis(0, "CONFIG", "GET", "slowlog-log-slower-than").then(([, value]) => Number(value), () => null);
  const about = threshold === null ? "Redis's slow commands" : threshold < 0 ? "The slow log is off" : `Redis commands that took more than ${seconds(threshold / 1e6)}`;
  const clear = () => ask("Clear the slow log", h("p", "This runs SLOWLOG RESET."), "Clear", () => redis(0, "SLOWLOG", "RESET"));
  fill(root, h("div.toolbar", h("h2.grow", about), button("Clear", clear), page.account), h("div.card.flush", list));
  page.every(list, async () => {
    const entries = await redis(0, "SLOWLOG", "GET", "128");
    refresh(list, entries.length === 0 ? empty("No slow commands", "The parameter slowlog-log-slower-than sets the threshold.") : table([
      { name: "Time", cell: e => clock(integer(e[1]) * 1000) },
      { name: "Duration", kind: "number", cell: e => seconds(integer(e[2]) / 1e6) },
      { name: "Command", kind: "long", cell: e => h("span.clamp", e[3].map(printable).join(" ")) },
      { name: "Client", kind: "optional", cell: e => [e[4], e[5]].map(printable).join(" ") },
    ], entries));
  });
});

const hotSamplesMin = 3; // a key with fewer samples may have been sampled by chance

export async function hotKeys(root, page) {
  const [hot, big] = [h("div"), h("div.stack")];
  fill(root, h("div.split", h("div.stack", h("div.toolbar", h("h2", "Hot keys"), h("span.muted", "sampled on this node")), h("div.card.flush", hot)), big));
  page.onReport(({ hot_keys: sampled }) => {
    const rows = sampled?.keys.filter(k => k.share * sampled.samples >= hotSamplesMin).slice(0, 20) ?? [];
    refresh(hot, sampled?.hidden ? empty("Key names are hidden", "Log in to Redis as an administrator to see them.") : rows.length === 0 ? empty("No hot keys", sampled ? "No key stands out among the recent requests." : "This node does not sample keys.") : table([
      { name: "Key", kind: "long", cell: k => k.key },
      { name: "Requests", kind: "number", cell: k => [percent(k.share), meter(k.share / rows[0].share)] },
    ], rows));
  });
  await bigKeys(big, page);
}

const scanBatch = 1000, scanMax = 20000, bigKeysShown = 20;

const bigKeys = withLogin("redis", async (root, page) => {
  const [list, progress] = [h("div"), h("span.muted.grow")];
  const more = button("Scan more", () => scan(state));
  let state;
  function restart(db) {
    fill(list);
    fill(progress);
    scan(state = { db, cursor: "0", seen: 0, largest: [] });
  }
  async function scan(s) {
    more.hidden = true;
    try {
      const end = s.seen + scanMax;
      do {
        const [cursor, names] = await redis(s.db, "SCAN", s.cursor, "COUNT", String(scanBatch));
        const sizes = await pipeline(s.db, names.map(name => ["MEMORY", "USAGE", name]));
        if (sizes.length && sizes.every(size => size instanceof Error)) throw sizes[0];
        s.largest = [...s.largest, ...names.map((name, i) => ({ name, size: integer(sizes[i]) }))].filter(k => k.size).sort((a, b) => b.size - a.size).slice(0, bigKeysShown);
        (await pipeline(s.db, s.largest.map(k => ["TYPE", k.name]))).forEach((type, i) => s.largest[i].type = type.status);
        if (s !== state || page.signal.aborted) return;
        [s.cursor, s.seen] = [cursor, s.seen + names.length];
        progress.textContent = `among ${cursor === "0" ? "all" : "the first"} ${plural(s.seen, "key")}`;
        fill(list, s.largest.length === 0 ? empty("No keys") : table([
          { name: "Type", cell: k => typeBadge(k.type) }, { name: "Key", kind: "long", cell: k => keyLink(s.db, k.name) },
          { name: "Memory", kind: "number", cell: k => [bytes(k.size), meter(k.size / s.largest[0].size)] },
        ], s.largest));
      } while (s.cursor !== "0" && s.seen < end);
      more.hidden = s.cursor === "0";
    } catch (error) {
      if (s === state) fill(list, errorNotice(error));
    }
  }
  fill(root, h("div.toolbar", h("h2", "Big keys"), progress, more, await databaseSelect(0, restart), page.account), h("div.card.flush", list));
  restart(0);
});
