// The Redis command line.

import { redis, withLogin, words } from "./api.js";
import { fill, form, h } from "./dom.js";
import { printable } from "./format.js";
import { databaseSelect } from "./keys.js";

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
