// The tree of keys. A folder is a prefix that ends with a colon; it is scanned when it is opened.

import { post, redis, withLogin } from "./api.js";
import { button, empty, errorNotice, fill, form, h, item, itemList, select } from "./dom.js";
import { createKey } from "./edit.js";
import { binary, count, plural, printable, span } from "./format.js";
import { showKey, typeBadge, types } from "./value.js";

const emptyPagesMax = 10; // requests for one click, while they find nothing
const byName = new Intl.Collator("en", { numeric: true }).compare;

export const keyLink = (db, name) => h("a", { href: "#/data/keys?" + new URLSearchParams({ db, key: btoa(name) }) }, printable(name));

export async function databaseSelect(db, onchange) {
  const databases = await redis(0, "CONFIG", "GET", "databases").then(([, n]) => Number(n), () => 16);
  return select("Database", Array.from({ length: databases }, (_, i) => [i, "db " + i]), db, value => onchange(Number(value)));
}

// A folder's cursor is null before its first page, and "" after its last.
const newFolder = name => ({ name, found: 0, folders: new Map(), keys: new Map(), cursor: null, loading: false, error: null });

async function scan(folder, search) {
  const size = () => folder.folders.size + folder.keys.size;
  for (let pages = 0, before = size(); pages < emptyPagesMax && folder.cursor !== "" && size() === before; pages++) {
    const page = await post("redis", "keys", { ...search, folder: btoa(folder.name), cursor: folder.cursor ?? "" });
    for (const { name, keys } of page.folders) {
      if (!folder.folders.has(atob(name))) folder.folders.set(atob(name), newFolder(atob(name)));
      folder.folders.get(atob(name)).found += keys;
    }
    for (const key of page.keys) folder.keys.set(atob(key.name), key);
    folder.cursor = page.cursor;
  }
}

export const keys = withLogin("redis", async (root, page) => {
  const [list, footer, detail] = [itemList("Keys"), h("div.toolbar"), h("div.card.stack")];
  const pattern = h("input.grow", { type: "search", placeholder: "Part of a key, or a pattern such as user:*", "aria-label": "Find keys", spellcheck: false, autocapitalize: "none" });
  const opened = new Set();
  let db = Number(page.parameters.get("db")), type = "", search, top, chosen = null;

  function restart() {
    const text = pattern.value;
    search = { db, type, pattern: btoa(binary(!text || /[*?[\\]/.test(text) ? text : `*${text}*`)) };
    return load(top = newFolder(""));
  }

  async function load(folder) {
    if (folder.loading) return;
    const started = search;
    Object.assign(folder, { loading: true, error: null });
    draw();
    await scan(folder, search).catch(error => folder.error = error);
    folder.loading = false;
    if (started !== search) return;
    draw();
    for (const inner of folder.folders.values()) if (opened.has(inner.name) && inner.cursor === null) await load(inner);
  }

  function toggle(folder) {
    if (!opened.delete(folder.name)) opened.add(folder.name);
    if (opened.has(folder.name) && folder.cursor === null) load(folder);
    else draw();
  }

  // Each choice has its own pane, so that a late reply about an earlier key changes nothing on the page.
  function choose(name) {
    const pane = h("div.stack.boxed");
    chosen = name;
    fill(detail, pane);
    if (name === null) return fill(pane, empty("No key is selected", "Choose one from the tree. The arrow keys move through it."));
    const moved = to => {
      if (pane.isConnected && (chosen = to) !== null) choose(to);
      restart();
    };
    showKey(pane, { db, name, moved });
  }

  function rows(folder, depth) {
    const row = (id, action, ...children) => {
      const element = item(false, action, ...children);
      element.dataset.key = id;
      element.style.setProperty("--depth", depth);
      return element;
    };
    const label = name => h("span.mono", { title: printable(name) }, printable(name.slice(folder.name.length)) || printable(name) || "(empty name)");
    const folderRow = inner => Object.assign(
      row("folder " + inner.name, () => toggle(inner), h("span.chevron"), label(inner.name), h("span.muted", count(inner.found) + (folder.cursor ? "+" : ""))),
      { ariaExpanded: String(opened.has(inner.name)), className: "passive" });
    const keyRow = ([name, key]) => Object.assign(
      row("key " + name, () => choose(name), typeBadge(key.type), label(name), key.ttl >= 0 && h("span.muted", span(key.ttl))),
      { ariaCurrent: name === chosen ? "true" : null });
    return [
      [...folder.folders.values()].sort((a, b) => byName(a.name, b.name)).map(inner => [folderRow(inner), opened.has(inner.name) ? rows(inner, depth + 1) : []]),
      [...folder.keys].sort(([a], [b]) => byName(a, b)).map(keyRow),
      depth > 0 && folder.cursor !== "" ? Object.assign(row("more " + folder.name, () => load(folder),
        h(folder.error ? "span.toned.critical" : "span.muted", folder.loading ? "Scanning…" : folder.error?.message ?? "Scan more…")), { className: "passive" }) : [],
    ].flat(Infinity);
  }

  function draw() {
    const all = rows(top, 0), position = list.scrollTop;
    const tabStop = all.find(row => row.ariaCurrent) ?? all[0];
    if (tabStop) tabStop.tabIndex = 0;
    fill(list, all);
    list.scrollTop = position;
    const found = [...top.folders.values()].reduce((sum, folder) => sum + folder.found, top.keys.size);
    fill(footer, top.error ? errorNotice(top.error) : h("span.muted.grow", top.loading ? "Scanning…" : plural(found, "key") + (top.cursor ? " so far" : "")),
      top.cursor && button("Scan more", () => load(top)));
  }

  const create = () => createKey(db, (createdIn, name) => { restart(); if (createdIn === db) choose(name); });
  fill(root, form("toolbar", restart, await databaseSelect(db, value => { db = value; choose(null); restart(); }),
    select("Type", [["", "All types"], ...Object.keys(types).map(t => [t, t])], "", value => { type = value; restart(); }),
    pattern, h("button.primary", "Find"), button("New key", create), page.account), h("div.split", h("div.card.flush", list, footer), detail));
  choose(null);
  const loading = restart();
  if (page.parameters.has("key")) choose(atob(page.parameters.get("key")));
  await loading;
});
