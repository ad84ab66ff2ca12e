// One key and its value.

import { integer, pipeline, redis } from "./api.js";
import { button, empty, errorNotice, facts, fill, h, table } from "./dom.js";
import { addElement, changeElement, deleteKey, editMax, expireKey, removeElement, renameKey } from "./edit.js";
import { bytes, decode, exact, printable, span } from "./format.js";

const pageSizes = [100, 10, 1]; // elements per page; the next size is tried if the reply is too large
const cellMax = 2000;           // characters of an element that are shown

const pairs = list => list.flatMap((value, i) => i % 2 ? [] : [[value, list[i + 1]]]);
const scanned = (command, rows) => async (run, size, cursor = "0") => {
  const [next, list] = await run(command, cursor, "COUNT", String(size));
  return [rows(list), next === "0" ? null : next];
};
const ranged = (command, extra, rows) => async (run, size, from = 0) => {
  const list = rows(await run(command, String(from), String(from + size - 1), ...extra));
  return [list.map((row, i) => [String(from + i), ...row]), list.length === size ? from + size : null];
};

// For each type: the command for its length, its columns, a function that returns a page of rows and the next position,
// and a function that returns a row's element and value for an edit. A type without values can only add and remove.
export const types = {
  string: { length: "STRLEN" },
  hash: { length: "HLEN", columns: ["Field", "Value"], read: scanned("HSCAN", pairs), target: ([element, old]) => ({ element, old }) },
  list: { length: "LLEN", columns: ["Index", "Element"], read: ranged("LRANGE", [], list => list.map(e => [e])), target: ([element, old]) => ({ element, old }) },
  set: { length: "SCARD", columns: ["Member"], read: scanned("SSCAN", list => list.map(e => [e])), target: ([element]) => ({ element }) },
  zset: {
    length: "ZCARD", columns: ["Rank", "Score", "Member"], read: ranged("ZRANGE", ["WITHSCORES"], list => pairs(list).map(p => p.reverse())),
    target: ([, old, element]) => ({ element, old }),
  },
  stream: {
    length: "XLEN", columns: ["ID, newest first", "Fields"], target: ([element]) => ({ element }),
    read: async (run, size, from = "+") => {
      const entries = await run("XREVRANGE", from, "-", "COUNT", String(size));
      return [entries.map(([id, fields]) => [id, pairs(fields).map(p => p.join(": ")).join("\n")]), entries.length === size ? "(" + entries.at(-1)[0] : null];
    },
  },
};

export const typeBadge = type => h("span.badge." + (Object.hasOwn(types, type) ? type : "unknown"), type || "?");

// showKey calls `moved` with the key's new name, or with null once it is deleted.
export async function showKey(root, { db, name, moved }) {
  const turn = root.turn = Symbol(); // show the value that was requested last, even if replies arrive out of order
  const run = (command, ...args) => redis(db, command, name, ...args);
  const reload = () => showKey(root, { db, name, moved });
  const title = h("h2.mono.wrap.grow", printable(name));
  let content;
  try {
    const type = (await run("TYPE")).status;
    if (type === "none") throw new Error("This key does not exist any more.");
    const [ttl, size, length] = (await pipeline(db, [["TTL", name], ["MEMORY", "USAGE", name], [types[type].length, name]])).map(integer);
    const key = { db, name, type, reload };
    const deleted = () => {
      fill(root, empty("The key was deleted"));
      moved(null);
    };
    content = [h("div.toolbar", typeBadge(type), title, h("div.toolbar", button("Refresh", reload), button("Rename", () => renameKey(key, moved)),
      button("Set TTL", () => expireKey(key, ttl)), button("Delete", () => deleteKey(key, deleted), "danger"))),
    facts([["Length", type === "string" ? bytes(length) : exact(length)], ["Memory", bytes(size)], ["Expires", ttl === null ? "–" : ttl >= 0 ? "in " + span(ttl) : "never"]]),
    type === "string" ? await stringValue(run, key) : await elements(run, key, length)];
  } catch (error) {
    content = [title, errorNotice(error)];
  }
  if (root.turn === turn) fill(root, content);
}

async function stringValue(run, key) {
  const raw = await run("GETRANGE", "0", String(editMax));
  if (raw.length > editMax) {
    return [h("pre", { tabIndex: 0 }, printable(raw.slice(0, editMax))), h("p.muted", `These are the first ${bytes(editMax)}. The value is too large to edit here.`)];
  }
  const text = decode(raw);
  return [h("pre", { tabIndex: 0 }, text === null ? printable(raw) : indentJSON(text)), h("div.toolbar", button("Edit", () => changeElement(key, { old: raw })))];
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

async function readPage(run, read, position) {
  for (const size of pageSizes) {
    try {
      return await read(run, size, position);
    } catch (error) {
      if (size === pageSizes.at(-1) || !error.message.includes("reply is larger")) throw error;
    }
  }
}

async function elements(run, key, length) {
  const { columns, read, target } = types[key.type];
  const [box, all] = [h("div.stack.boxed"), []];
  const cut = raw => {
    const text = printable(raw);
    return text.length > cellMax ? text.slice(0, cellMax) + "…" : text;
  };
  const actions = row => {
    const t = target(row);
    return t.element.length + (t.old?.length ?? 0) > editMax ? h("span.muted", "too large to edit")
      : h("span.actions", t.old !== undefined && button("Edit", () => changeElement(key, t), "plain"), button("Remove", () => removeElement(key, t), "plain.danger"));
  };
  async function load(position) {
    const [rows, next] = await readPage(run, read, position);
    all.push(...rows);
    const more = button("Load more", () => {
      more.disabled = true;
      load(next).catch(error => box.append(errorNotice(error)));
    });
    fill(box, table([...columns.map((name, i) => i < columns.length - 1
      ? { name, kind: name === "Rank" ? "value.optional" : "value", cell: row => h("span", cut(row[i])) } : { name, kind: "long", cell: row => cut(row[i]) }),
    { name: "Action", cell: actions }], all),
    h("div.toolbar", button("Add", () => addElement(key)), next !== null && all.length !== length && more));
  }
  await load();
  return box;
}
