// The key browser and the Redis command line.

import { integer, pipeline, redis, withLogin, words } from "./api.js";
import { ask, button, empty, errorNotice, facts, fill, form, h, item, itemList, select, table } from "./dom.js";
import { binary, bytes, decode, exact, plural, printable, span } from "./format.js";

const pageSize = 100;       // keys per page of the list, and elements per page of a value
const scansMax = 50;        // calls of SCAN for one page, when a pattern matches few keys
const stringMax = 256 << 10; // bytes of a string that are shown
const cellMax = 2000;       // characters of an element that are shown

const pairs = list => list.flatMap((value, i) => i % 2 ? [] : [[value, list[i + 1]]]);
const scanned = (command, rows) => async (run, cursor = "0") => {
  const [next, list] = await run(command, cursor, "COUNT", String(pageSize));
  return [rows(list), next === "0" ? null : next];
};
const ranged = (command, extra, rows) => async (run, from = 0) => {
  const list = rows(await run(command, String(from), String(from + pageSize), ...extra));
  return [list.slice(0, pageSize).map((row, i) => [String(from + i), ...row]), list.length > pageSize ? from + pageSize : null];
};

// For each type: the command for its length, its columns, and a function that returns a page and the next position.
const types = {
  string: { length: "STRLEN" },
  hash: { length: "HLEN", columns: ["Field", "Value"], read: scanned("HSCAN", pairs) },
  list: { length: "LLEN", columns: ["Index", "Element"], read: ranged("LRANGE", [], list => list.map(e => [e])) },
  set: { length: "SCARD", columns: ["Member"], read: scanned("SSCAN", list => list.map(e => [e])) },
  zset: { length: "ZCARD", columns: ["Rank", "Score", "Member"], read: ranged("ZRANGE", ["WITHSCORES"], list => pairs(list).map(p => p.reverse())) },
  stream: {
    length: "XLEN", columns: ["ID, newest first", "Fields"],
    read: async (run, from = "+") => {
      const entries = await run("XREVRANGE", from, "-", "COUNT", String(pageSize + 1));
      return [entries.slice(0, pageSize).map(([id, fields]) => [id, pairs(fields).map(p => p.join(": ")).join("\n")]), entries[pageSize]?.[0] ?? null];
    },
  },
};

export const typeBadge = type => h("span.badge." + (Object.hasOwn(types, type) ? type : "unknown"), type ?? "?");
export const keyLink = (db, name) => h("a", { href: "#/data/keys?" + new URLSearchParams({ db, key: btoa(name) }) }, printable(name));

export async function databaseSelect(db, onchange) {
  const databases = await redis(0, "CONFIG", "GET", "databases").then(([, n]) => Number(n), () => 16);
  return select("Database", Array.from({ length: databases }, (_, i) => [i, "db " + i]), db, value => onchange(Number(value)));
}

export const keys = withLogin("redis", async (root, page) => {
  const [list, footer, detail] = [itemList("Keys"), h("div.toolbar"), h("div.card.stack")];
  const pattern = h("input.grow", { type: "search", placeholder: "Part of a key, or a pattern such as user:*", "aria-label": "Find keys", spellcheck: false, autocapitalize: "none" });
  let db = Number(page.parameters.get("db")), type = "", search;

  function restart() {
    const text = pattern.value;
    search = { db, cursor: "0", seen: new Set(), options: ["MATCH", binary(/[*?[\\]/.test(text) ? text : `*${text}${text && "*"}`), ...type ? ["TYPE", type] : []] };
    list.replaceChildren();
    return loadMore(search);
  }

  async function loadMore(s) {
    fill(footer, h("span.muted", "Scanning…"));
    try {
      const names = [];
      for (let scans = 0; scans === 0 || s.cursor !== "0" && names.length < pageSize && scans < scansMax; scans++) {
        const [cursor, found] = await redis(s.db, "SCAN", s.cursor, ...s.options, "COUNT", String(scans < 3 ? pageSize : 5 * pageSize));
        s.cursor = cursor;
        names.push(...found.filter(name => !s.seen.has(name) && s.seen.add(name)));
      }
      names.sort(new Intl.Collator("en", { numeric: true }).compare);
      const [total, ...about] = await pipeline(s.db, [["DBSIZE"], ...names.flatMap(name => [["TYPE", name], ["TTL", name]])]);
      if (s !== search) return;
      names.forEach((name, i) => {
        if (about[2 * i].status === "none") return; // the key has expired meanwhile
        const ttl = integer(about[2 * i + 1]);
        const entry = item(!list.firstChild, () => showKey(detail, s.db, name, () => entry.remove()),
          typeBadge(about[2 * i].status), h("span.mono", printable(name) || "(empty name)"), ttl >= 0 && ttl !== null && h("span.muted", span(ttl)));
        list.append(entry);
      });
      fill(footer, h("span.muted.grow", integer(total) === null ? plural(s.seen.size, "key") : `${exact(s.seen.size)} of ${plural(integer(total), "key")}`),
        s.cursor !== "0" && button("Scan more", () => loadMore(s)));
    } catch (error) {
      fill(footer, errorNotice(error));
    }
  }

  fill(root, form("toolbar", restart, await databaseSelect(db, value => { db = value; restart(); }),
    select("Type", [["", "All types"], ...Object.keys(types).map(t => [t, t])], "", value => { type = value; restart(); }),
    pattern, h("button.primary", "Find"), page.account), h("div.split", h("div.card.flush", list, footer), detail));
  fill(detail, empty("No key is selected", "Choose one from the list. The arrow keys move through it."));
  if (page.parameters.has("key")) showKey(detail, db, atob(page.parameters.get("key")), restart);
  await restart();
});

async function showKey(root, db, name, deleted) {
  const turn = root.turn = Symbol(); // show the key that was chosen last, even if replies arrive out of order
  const run = (command, ...args) => redis(db, command, name, ...args);
  const reload = () => showKey(root, db, name, deleted);
  const title = h("h2.mono.wrap.grow", printable(name));
  let content;
  try {
    const type = (await run("TYPE")).status;
    if (type === "none") throw new Error("This key does not exist any more.");
    const [ttl, size, length] = (await pipeline(db, [["TTL", name], ["MEMORY", "USAGE", name], [types[type].length, name]])).map(integer);
    const remove = () => ask("Delete the key", h("pre", printable(name)), "Delete", async () => {
      await run("UNLINK");
      fill(root, empty("The key was deleted"));
      deleted();
    });
    const expire = () => {
      const input = h("input", { type: "number", min: 1, step: 1, value: ttl > 0 ? ttl : "" });
      ask("Time to live", h("label.field", "Seconds (leave empty for no expiry)", input), "Save", () => (input.value ? run("EXPIRE", input.value) : run("PERSIST")).then(reload));
    };
    content = [h("div.toolbar", typeBadge(type), title, h("div.toolbar", button("Refresh", reload), button("Set TTL", expire), button("Delete", remove, "danger"))),
      facts([["Length", type === "string" ? bytes(length) : exact(length)], ["Memory", bytes(size)], ["Expires", ttl === null ? "–" : ttl >= 0 ? "in " + span(ttl) : "never"]]),
      type === "string" ? await stringValue(run, length, reload) : await elements(run, types[type])];
  } catch (error) {
    content = [title, errorNotice(error)];
  }
  if (root.turn === turn) fill(root, content);
}

async function stringValue(run, length, reload) {
  const raw = length > stringMax ? await run("GETRANGE", "0", String(stringMax - 1)) : await run("GET") ?? "";
  const text = length > stringMax ? null : decode(raw);
  const edit = () => {
    const input = h("textarea", { value: text, "aria-label": "Value", rows: 10 });
    ask("Edit the value", input, "Save", () => run("SET", binary(input.value), "XX", "KEEPTTL").then(reload));
  };
  return [h("pre", { tabIndex: 0 }, text === null ? printable(raw) : indentJSON(text)),
    length > stringMax && h("p.muted", `These are the first ${bytes(stringMax)}.`),
    text !== null && !text.includes("\r") && h("div.toolbar", button("Edit", edit))]; // a text area would change line ends
}

// indentJSON lays out a JSON object or array without parsing its numbers, because parsing could round them.
function indentJSON(text) {
  try {
    if (typeof JSON.parse(text) !== "object") return text;
  } catch {
    return text;
  }
  let depth = 0;
  const line = () => "\n" + "  ".repeat(Math.min(depth, 40));
  return text.replace(/"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, token =>
    token === "{" || token === "[" ? (depth++, token + line()) : token === "}" || token === "]" ? (depth--, line() + token)
      : token === "," ? "," + line() : token === ":" ? ": " : token.trim());
}

async function elements(run, { columns, read }) {
  const [box, all] = [h("div.stack.boxed"), []];
  const cut = text => text.length > cellMax ? text.slice(0, cellMax) + "…" : text;
  async function load(position) {
    const [rows, next] = await read(run, position);
    all.push(...rows);
    fill(box, table(columns.map((name, i) => i < columns.length - 1
      ? { name, kind: "value", cell: row => h("span", cut(printable(row[i]))) } : { name, kind: "long", cell: row => cut(printable(row[i])) }), all),
    next !== null && h("div.toolbar", button("Load more", () => load(next).catch(error => box.append(errorNotice(error))))));
  }
  await load();
  return box;
}

const typed = [];

export const commandLine = withLogin("redis", async (root, page) => {
  const output = h("pre.terminal", { role: "log", tabIndex: 0 }, h("span.muted", "Commands run with your account's permissions. Try HGETALL, SCAN 0 or INFO memory.\n"));
  let db = 0, recalled = typed.length;
  const input = h("input.grow.mono", {
    "aria-label": "Command", placeholder: "Command", spellcheck: false, autocapitalize: "none", autocomplete: "off",
    onkeydown: event => {
      const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
      if (!step) return;
      event.preventDefault();
      recalled = Math.max(0, Math.min(typed.length, recalled + step));
      input.value = typed[recalled] ?? "";
    },
  });
  async function submit() {
    const line = input.value.trim();
    if (!line) return;
    recalled = typed.push(line);
    input.value = "";
    const entry = h("div", "\n", h("b", `db ${db}> `), line, "\n");
    output.append(entry);
    try {
      entry.append(replyText(await redis(db, ...words(line))));
    } catch (error) {
      entry.append(h("span.toned.critical", "(error) " + error.message));
    }
    output.scrollTop = output.scrollHeight;
  }
  fill(root, h("div.toolbar", await databaseSelect(0, value => db = value), page.account), h("div.card.stack", output, form("toolbar", submit, input, h("button.primary", "Run"))));
});

// replyText lays a reply out as redis-cli does.
function replyText(reply, indent = "") {
  if (reply === null) return "(nil)";
  if (reply instanceof Error) return "(error) " + reply.message;
  if (typeof reply === "string") return reply.includes("\n") ? printable(reply) : `"${printable(reply)}"`;
  if (!Array.isArray(reply)) return reply.status ?? "(integer) " + reply.integer;
  const width = String(reply.length).length + 2;
  return reply.map((element, i) => `${i + 1}) `.padStart(width) + replyText(element, indent + " ".repeat(width))).join("\n" + indent) || "(empty array)";
}
