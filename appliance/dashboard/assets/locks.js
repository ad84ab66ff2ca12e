// Current lock waits, the process list, and past deadlocks.

import { post, sql, withLogin } from "./api.js";
import { ask, empty, fill, h, refresh, table } from "./dom.js";
import { dateTime, plural, seconds, span } from "./format.js";
import { highlight } from "./tables.js";

const waitersShown = 5; // for each blocker

const who = p => [h("b", "#" + p.id), " ", p.user];
const statement = text => h("pre", highlight(text));

const killButton = ({ id }, kind) => h("button.danger." + kind, {
  type: "button", "data-key": `kill ${kind} ${id}`,
  onclick: () => ask(`Kill connection ${id}`, h("p", "This disconnects the client and rolls back its open transaction."), "Kill", () => sql("KILL " + id)),
}, "Kill");

export const locks = withLogin("mysql", (root, page) => {
  const [waiting, running] = [h("div.stack"), h("div")];
  fill(root, h("div.toolbar", h("h2", "Who blocks whom"), page.account), waiting, h("h2.section-title", "Connections"), h("div.card.flush", running));
  page.every(waiting, async () => {
    const reply = await post("mysql", "locks");
    const processes = reply.processes.rows.map(([id, user, host, db, command, time, state, info]) => ({ id: Number(id), user, host, db, command, time, state, info }));
    const find = id => processes.find(p => p.id === id) ?? { id, user: "not listed", time: 0 };
    const waits = id => reply.waits.some(w => w.waiter === id);
    const blockers = [...Map.groupBy(reply.waits, w => w.blocker)].sort(([a], [b]) => waits(a) - waits(b)); // the heads of the queues first
    refresh(waiting, blockers.length === 0 ? h("div.card.flush", empty("No connection is waiting for a lock", "Waits for row, table and metadata locks appear here."))
      : blockers.map(([id, blocked]) => blockerCard(find(id), waits(id), blocked.map(w => ({ ...find(w.waiter), kind: w.kind })))));
    refresh(running, processes.length === 0 ? empty("No other connections") : table([
      { name: "Connection", kind: "wraps", cell: who }, { name: "Host", kind: "optional", cell: p => p.host }, { name: "Database", kind: "optional", cell: p => p.db },
      { name: "State", kind: "wraps.optional", cell: p => p.state || p.command },
      { name: "Statement", kind: "long", cell: p => p.info ? h("span.clamp", highlight(p.info)) : h("span.null", `idle for ${span(p.time)}`) },
      { name: "Running", kind: "number.optional", cell: p => p.info && span(p.time) }, { name: "Action", cell: p => killButton(p, "plain") },
    ], processes));
  });
});

function blockerCard(blocker, isWaiting, waiters) {
  return h("section.card.pair",
    h("div.stack.blocker", h("div.toolbar", h("span.grow.wrap", who(blocker), ` blocks ${plural(waiters.length, "connection")}`, isWaiting && ", and is waiting too"), killButton(blocker, "")),
      blocker.info ? statement(blocker.info) : h("p.null", `Idle for ${span(blocker.time)}. It keeps the locks of its earlier statements until it commits or unlocks.`)),
    h("div.stack", waiters.slice(0, waitersShown).map(w => [
      h("div.toolbar", h("span.wrap", who(w), " ", h("span.toned.warning", `has waited ${span(w.time)} for a ${w.kind} lock`))), w.info && statement(w.info)]),
    waiters.length > waitersShown && h("p.muted", `and ${waiters.length - waitersShown} more`)));
}

export const deadlocks = withLogin("mysql", (root, page) => {
  const list = h("div.stack");
  fill(root, h("div.toolbar", h("h2", "Past deadlocks"), h("span.muted.optional", "InnoDB's last 100 on this node, since it started"), page.account), list);
  let shown;
  page.every(list, async () => {
    const { deadlocks: all } = await post("mysql", "deadlocks");
    if (shown?.isConnected && shown.version === JSON.stringify(all)) return;
    shown = h("div.stack", all.length === 0 ? h("div.card.flush", empty("No deadlocks", "Each appears here with the statements of both transactions."))
      : all.map(d => h("section.card.stack", h("h3", dateTime(d.time_ms)), h("div.pair", d.transactions.map(party)))));
    shown.version = JSON.stringify(all);
    refresh(list, shown);
  });
});

const party = t => h("div.stack",
  h("div.toolbar", h("span.grow.wrap", who({ id: t.connection, user: `${t.user}@${t.host}` })), t.victim && h("span.pill.critical", "rolled back")),
  statement(t.statement),
  h("p.muted.wrap", t.table && [`Wanted an ${t.mode} lock on `, h("code", t.table), t.index && [", index ", h("code", t.index)], t.key && [", key ", h("code", t.key)], ". "],
    `Its transaction was ${seconds(t.seconds)} old, and had changed ${plural(t.changes, "row")}.`));
