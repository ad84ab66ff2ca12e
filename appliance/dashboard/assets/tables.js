// The table browser and the SQL box.

import { post, sql, withLogin } from "./api.js";
import { button, empty, errorNotice, facts, fill, form, h, item, itemList, select, table } from "./dom.js";
import { bytes, count, exact, plural, seconds } from "./format.js";

const pageSize = 50;
const systemSchemas = ["information_schema", "performance_schema", "mysql", "test"];
const keySchema = "panda"; // SHOW DATABASES does not list it
const keywords = new Set(("SELECT INSERT UPDATE DELETE REPLACE FROM WHERE INTO VALUES SET JOIN LEFT RIGHT INNER ON USING AND OR NOT IN IS AS BETWEEN LIKE GROUP ORDER BY " +
  "HAVING LIMIT OFFSET DESC ASC DISTINCT UNION FOR BEGIN START TRANSACTION COMMIT ROLLBACK CREATE ALTER DROP TABLE VIEW DATABASE INDEX KEY PRIMARY SHOW CALL USE").split(" "));

const quote = name => "`" + name.replaceAll("`", "``") + "`";

export const highlight = text => text.split(/(`[^`]*`|'[^']*'|\w+)/).map(part => keywords.has(part.toUpperCase()) ? h("span.keyword", part) : part);

export function resultTable(result, sorting = () => ({})) {
  return table(result.columns.map(({ name, numeric }, i) => ({
    name, kind: numeric ? "value.number" : "value", cell: row => row[i] === null ? h("span.null", "NULL") : h("span", row[i]), ...sorting(name),
  })), result.rows);
}

let draft = ""; // the SQL box keeps its text while the user looks at other pages

export const tables = withLogin("mysql", async (root, page) => {
  const schemas = (await sql("SHOW DATABASES")).rows.map(([name]) => name);
  let schema = schemas.find(name => !systemSchemas.includes(name)) ?? schemas.at(-1);
  const virtual = !schemas.includes(keySchema);
  const [list, tabs, view] = [itemList("Tables"), h("div.tabs"), h("div")];
  const box = sqlBox(() => schema, follow, page);
  let chosen = null, tab = "SQL";

  function show() {
    fill(tabs, [...chosen ? ["Rows", "Structure"] : [], "SQL"].map(name => h("button", {
      type: "button", "data-key": name, "aria-current": name === tab ? "true" : null, onclick: () => { tab = name; show(); },
    }, name)));
    if (tab === "SQL") return fill(view, box);
    const content = h("div.stack.boxed");
    fill(view, content);
    (tab === "Rows" ? showRows : showStructure)(content, chosen).catch(error => fill(content, errorNotice(error)));
  }

  async function listTables() {
    const listed = schema;
    [chosen, tab] = [null, "SQL"];
    fill(list);
    show();
    try {
      const rows = virtual && listed === keySchema ? [["items"], ["keys"]] : (await sql("SHOW TABLE STATUS FROM " + quote(listed))).rows;
      if (listed !== schema) return;
      fill(list, rows.length === 0 ? empty("No tables") : rows.map(([name, engine, , , estimate, , data, , index], i) => item(i === 0, () => {
        chosen = { name, engine, estimate, data, index, path: quote(listed) + "." + quote(name) };
        if (tab === "SQL") tab = "Rows";
        show();
      }, h("span.mono", { title: name }, name), h("span.muted", engine === null ? "view" : estimate && count(Number(estimate))))));
    } catch (error) {
      if (listed === schema) fill(list, errorNotice(error));
    }
  }

  // follow moves the selector to the database that a USE has chosen.
  function follow(name) {
    if (![...selector.options].some(option => option.value === name)) selector.append(h("option", { value: name }, name));
    selector.value = schema = name;
    listTables();
  }

  const options = [...schemas.map(name => [name, name]), ...virtual ? [[keySchema, keySchema + " (the keys)"]] : []];
  const selector = select("Database", options, schema, value => { schema = value; listTables(); });
  fill(root, h("div.toolbar", selector, button("Refresh", listTables), page.account),
    h("div.split.slim", h("div.card.flush", h("div.toolbar", h("h3.grow", "Table"), h("span.muted", "rows, about")), list), h("div.card.stack", tabs, view)));
  await listTables();
});

async function showRows(root, chosen, offset = 0, order = null) {
  const orderBy = order ? ` ORDER BY ${quote(order.name)}${order.sort === "descending" ? " DESC" : ""}` : "";
  const result = await sql(`SELECT * FROM ${chosen.path}${orderBy} LIMIT ${offset}, ${pageSize + 1}`);
  const more = result.rows.splice(pageSize).length > 0;
  const go = (offset, order) => showRows(root, chosen, offset, order).catch(error => fill(root, errorNotice(error)));
  const step = (label, enabled, by) => Object.assign(button(label, () => go(offset + by, order)), { disabled: !enabled });
  fill(root, h("div.toolbar", h("h2.mono.wrap.grow", chosen.name),
    h("span.muted", result.rows.length ? `rows ${exact(offset + 1)} to ${exact(offset + result.rows.length)}` : "no rows"),
    h("div.toolbar", step("Previous", offset > 0, -pageSize), step("Next", more, pageSize))),
  resultTable(result, name => {
    const sort = order?.name === name ? order.sort : null;
    return { sort, onsort: () => go(0, { name, sort: sort === "ascending" ? "descending" : "ascending" }) };
  }));
}

async function showStructure(root, chosen) {
  const definition = await sql("SHOW CREATE TABLE " + chosen.path);
  fill(root, h("h2.mono.wrap", chosen.name),
    chosen.engine && facts([["Engine", chosen.engine], ["Rows, about", exact(chosen.estimate)], ["Data", bytes(Number(chosen.data))], ["Indexes", bytes(Number(chosen.index))]]),
    h("pre", { tabIndex: 0 }, highlight(definition.rows[0][1])));
}

// rollBack keeps a closed tab's transaction from holding its locks until the session expires.
const rollBack = () => post("mysql", "sql", { statement: "ROLLBACK; UNLOCK TABLES", box: true }, { keepalive: true }).catch(() => {});

// sqlBox starts each run in the database that `schema` returns, and reports a USE to `follow`.
function sqlBox(schema, follow, page) {
  const output = h("div.stack.boxed", { "aria-live": "polite" });
  const run = h("button.primary", "Run");
  const cancel = button("Cancel", async () => {
    const note = running;
    fill(note, h("p.muted", "Cancelling…"));
    try { // the request may arrive before the statement
      while (running === note && !(await post("mysql", "cancel")).running) await new Promise(resolve => setTimeout(resolve, 100));
    } catch (error) {
      fill(note, errorNotice(error));
    }
  });
  let running = null; // the note that is shown until the reply arrives
  const input = h("textarea", {
    value: draft, "aria-label": "SQL", placeholder: "SELECT …", spellcheck: false, autocapitalize: "none", oninput: () => draft = input.value,
    onkeydown: event => event.key === "Enter" && (event.ctrlKey || event.metaKey) && submit(),
  });
  async function submit() {
    const statement = input.value.slice(input.selectionStart, input.selectionEnd).trim() || input.value.trim();
    if (!statement || running) return;
    const started = schema();
    running = h("div", h("p.muted", "Running…"));
    addEventListener("pagehide", rollBack);
    [run.disabled, cancel.hidden] = [true, false];
    fill(output, running);
    try {
      const reply = await post("mysql", "sql", { statement, box: true, schema: started }, { signal: page.signal });
      if (reply.schema && reply.schema !== started && schema() === started) follow(reply.schema);
      fill(output, reply.results.map(showResult), reply.omitted_results > 0 && h("p.muted", `${plural(reply.omitted_results, "more result")} not shown.`),
        reply.stopped && errorNotice(reply.stopped), h("p.muted", `Took ${seconds(reply.seconds)} in ${reply.schema ?? started}`));
    } catch (error) {
      fill(output, errorNotice(error));
    }
    [running, run.disabled, cancel.hidden] = [null, false, true];
  }
  cancel.hidden = true;
  return h("div.stack", form("stack", submit, input, h("div.toolbar", run, cancel, h("span.muted.optional", "Ctrl+Enter runs the selection, or everything."))), output);
}

function showResult(result) {
  const warnings = result.warnings ? `, ${plural(result.warnings, "warning")} (SHOW WARNINGS)` : "";
  if (!result.columns) return h("p.notice.good", `${plural(result.affected, "row")} affected${warnings}. ${result.info}`);
  return [resultTable(result), h("p.muted", (result.truncated ? "Only the first " : "") + plural(result.rows.length, "row") + warnings)];
}
