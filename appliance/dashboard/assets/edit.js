// The dialogs that change keys. The node refuses an edit if the value is no longer the one that the page has loaded.

import { post } from "./api.js";
import { ask, button, field, fill, h, select } from "./dom.js";
import { binary, decode, printable } from "./format.js";

export const editMax = 256 << 10; // in bytes; a request must hold the old and the new value

function send({ db, name, type }, action, { element = "", old = "", value = "", fields = [], ttl = 0 } = {}) {
  return post("redis", "edit", { db, key: btoa(name), type, action, element: btoa(element), old: btoa(old), value: btoa(value), fields: fields.map(f => btoa(f)), ttl });
}

const askIn = (db, title, ...rest) => ask(`${title} in db ${db}`, ...rest);

const asText = raw => raw.includes("\r") ? null : decode(raw); // a text area would change line ends
const asHex = raw => Array.from(raw, c => c.charCodeAt(0).toString(16).padStart(2, "0")).join(" ");

function fromHex(text) {
  const digits = text.replace(/\s/g, "");
  if (digits.length % 2 || /[^0-9a-f]/i.test(digits)) throw new Error("Hexadecimal needs two digits for each byte.");
  return digits.replace(/../g, pair => String.fromCharCode(parseInt(pair, 16)));
}

// bytesField edits a binary string as text, or in hexadecimal. Its method `read` returns the bytes.
function bytesField(label, raw = "", rows = 1) {
  let format = asText(raw) === null ? "hex" : "text";
  const input = h("textarea" + (rows === 1 ? ".line" : ""), {
    value: asText(raw) ?? asHex(raw), rows, "aria-label": label, spellcheck: false, autocapitalize: "none",
    onkeydown: event => {
      if (event.key !== "Enter" || rows > 1 || event.isComposing) return;
      event.preventDefault();
      input.form.requestSubmit();
    },
  });
  const read = () => format === "hex" ? fromHex(input.value) : binary(input.value);
  const problem = h("span.toned.critical", { role: "alert" });
  const formats = select("Format of " + label, [["text", "Text"], ["hex", "Hex"]], format, wanted => {
    try {
      const text = wanted === "hex" ? asHex(read()) : asText(read());
      if (text === null) throw new Error("These bytes are not text.");
      [input.value, format, problem.textContent] = [text, wanted, ""];
    } catch (error) {
      [formats.value, problem.textContent] = [format, error.message];
    }
  });
  return Object.assign(h("div.field", h("div.toolbar", h("span.grow", label), problem, formats), input), { read });
}

function scoreField(score = "0") {
  const input = h("input", { value: score, required: true });
  return Object.assign(field("Score", input), { read: () => binary(input.value) });
}

function ttlField(seconds) {
  const input = h("input", { type: "number", min: 1, max: 1e12, step: 1, value: seconds > 0 ? seconds : "" });
  return Object.assign(field("Time to live in seconds (empty: no expiry)", input), { read: () => Number(input.value) });
}

function entryFields() {
  const [list, inputs] = [h("div.stack"), []];
  const add = () => {
    inputs.push(bytesField("Field"), bytesField("Value", "", 2));
    list.append(...inputs.slice(-2));
  };
  add();
  return Object.assign(h("div.stack", list, h("div.toolbar", button("Another field", add))), { read: () => inputs.map(input => input.read()) });
}

// For each type: the inputs of a new element, by their names in the request.
const elementInputs = {
  string: () => ({ value: bytesField("Value", "", 6) }),
  hash: () => ({ element: bytesField("Field"), value: bytesField("Value", "", 4) }),
  list: () => ({ value: bytesField("Element", "", 4) }),
  set: () => ({ element: bytesField("Member") }),
  zset: () => ({ element: bytesField("Member"), value: scoreField() }),
  stream: () => ({ fields: entryFields() }),
};

const readAll = inputs => Object.fromEntries(Object.entries(inputs).map(([name, input]) => [name, input.read()]));

export function createKey(db, created) {
  const [name, ttl, content] = [bytesField("Name"), ttlField(), h("div.stack")];
  let inputs;
  const change = type => fill(content, Object.values(inputs = elementInputs[type]()));
  const type = select("Type of the key", Object.keys(elementInputs).map(t => [t, t]), "string", change);
  change("string");
  askIn(db, "New key", [name, field("Type", type), content, ttl], "Create", async () => {
    if (name.read() === "") throw new Error("The key needs a name.");
    await send({ db, name: name.read(), type: type.value }, "create", readAll({ ...inputs, ttl }));
    created(db, name.read());
  });
}

export function addElement(key) {
  const inputs = elementInputs[key.type]();
  const end = select("Position", [["add", "At the tail"], ["prepend", "At the head"]], "add", () => {});
  askIn(key.db, "Add to the " + key.type, [Object.values(inputs), key.type === "list" && end], "Add", () => send(key, end.value, readAll(inputs)).then(key.reload));
}

export function changeElement(key, target) {
  const input = key.type === "zset" ? scoreField(target.old) : bytesField("Value", target.old, 10);
  const note = key.type === "string" && key.db === 0 && h("p.muted", "Like SET, saving resets the flags that a memcache client has stored with the item.");
  askIn(key.db, "Edit", [target.element !== undefined && h("pre", printable(target.element)), input, note], "Save", async () => {
    if (input.read() !== target.old) await send(key, "set", { ...target, value: input.read() });
    await key.reload();
  });
}

export function removeElement(key, target) {
  askIn(key.db, "Remove from the " + key.type, h("pre", printable(key.type === "list" ? target.old : target.element)), "Remove", () => send(key, "remove", target).then(key.reload));
}

export function renameKey(key, renamed) {
  const name = bytesField("Name", key.name);
  askIn(key.db, "Rename the key", name, "Rename", () => send(key, "rename", { value: name.read() }).then(() => renamed(name.read())));
}

export function expireKey(key, seconds) {
  const ttl = ttlField(seconds);
  askIn(key.db, "Time to live", ttl, "Save", () => send(key, "expire", readAll({ ttl })).then(key.reload));
}

export const deleteKey = (key, deleted) => askIn(key.db, "Delete the key", h("pre", printable(key.name)), "Delete", () => send(key, "delete").then(deleted));
