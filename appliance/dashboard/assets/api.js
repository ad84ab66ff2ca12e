// Requests to the node, and the login for the pages that show data.

import { button, errorNotice, field, fill, form, h } from "./dom.js";
import { binary } from "./format.js";

export async function get(path) {
  const reply = await fetch(path, { signal: AbortSignal.timeout(10000), headers: { "X-Panda-Session": sessionOf("redis")?.token ?? "" } });
  if (!reply.ok) throw new Error(await reply.text());
  return reply.json();
}

// A session belongs to this tab, and outlasts a reload.
const sessionOf = protocol => JSON.parse(sessionStorage.getItem(protocol));
const keep = (protocol, session) => sessionStorage.setItem(protocol, JSON.stringify(session));

// post sends the token of a protocol's session. The protocol is null for a path that needs no session.
export async function post(protocol, name, request = {}, options = {}) {
  const token = sessionOf(protocol)?.token;
  const reply = await fetch("/console/api/" + name, {
    ...options, method: "POST", body: JSON.stringify(request),
    headers: { "Content-Type": "application/json", "X-Panda": "console", "X-Panda-Session": token ?? "" },
  });
  if (!reply.ok) throw new Error(await reply.text());
  const result = await reply.json();
  if (result.error === undefined) return result;
  if (!result.logged_in && token && token === sessionOf(protocol)?.token) {
    keep(protocol, { ...sessionOf(protocol), token: null });
    dispatchEvent(new Event("sessionchange"));
  }
  throw new Error(result.error);
}

export const sql = async (statement, schema = "") => (await post("mysql", "sql", { statement, schema })).results[0];

// pipeline runs commands whose arguments are binary strings. A bulk reply is returned as a binary string, and an error
// reply as an Error.
export async function pipeline(db, commands) {
  const convert = reply => typeof reply === "string" ? atob(reply) : Array.isArray(reply) ? reply.map(convert)
    : reply?.error !== undefined ? new Error(reply.error) : reply;
  const request = { db, commands: commands.map(command => command.map(argument => btoa(argument))) };
  return commands.length ? convert((await post("redis", "redis", request)).replies) : [];
}

export async function redis(db, ...command) {
  const [reply] = await pipeline(db, [command]);
  if (reply instanceof Error) throw reply;
  return reply;
}

export const integer = reply => reply?.integer === undefined ? null : Number(reply.integer);

const protocols = {
  redis: { title: "Redis", user: "", hint: "Leave the user empty for the default user.", flag: "--redis-listen" },
  mysql: { title: "MySQL", user: "root", hint: "The console connects from the server's own host.", flag: "--mysql" },
};

export const logOut = protocol => post(protocol, "logout").finally(() => {
  keep(protocol, { manual: true });
  dispatchEvent(new Event("sessionchange"));
});

// withLogin makes a page that shows the result of `render` to a logged-in account. The first time, it tries the
// protocol's default account without a password.
export const withLogin = (protocol, render) => async (root, page) => {
  const { title, user, hint, flag } = protocols[protocol];
  if (!page.report.protocols?.some(p => p.name === protocol)) {
    return fill(root, h("div.card.empty", h("strong", `This node does not serve ${title}`), "Start it with ", h("code", "panda serve " + flag), " to use this page."));
  }
  const login = async (user, password) => keep(protocol, { user, password: password !== "", ...await post(protocol, "login", { protocol, user, password }) });
  const last = sessionOf(protocol);
  if (!last || !last.token && !last.password && !last.manual) await login(last?.user ?? user, "").catch(() => keep(protocol, { manual: true }));
  if (page.signal.aborted) return;
  const session = sessionOf(protocol);
  if (session.token) {
    page.user = session.account;
    page.account = h("span.toolbar.end", h("span.muted.wrap", session.account), button("Log out", () => logOut(protocol)));
    return render(root, page);
  }
  const name = h("input", { name: "user", value: session.user ?? user, autocomplete: "username", autocapitalize: "none", spellcheck: false });
  const password = h("input", { name: "password", type: "password", autocomplete: "current-password" });
  const result = h("div", { hidden: true });
  const submit = () => login(name.value, password.value).then(() => dispatchEvent(new Event("sessionchange")), error => {
    result.hidden = false;
    fill(result, errorNotice(error));
    password.select();
  });
  fill(root, form("card.stack.login", submit, h("h2", `Log in to ${title}`),
    h("p.muted", `This page shows only what your ${title} account may see. ${hint}`),
    field("User", name), field("Password", password), result, h("button.primary", "Log in")));
};

// words splits a command line as redis-cli does. A quote may open inside a word, and must close at the word's end.
// "…" has C's escapes, and '…' has only \'.
export function words(line) {
  const escapes = { n: "\n", r: "\r", t: "\t", b: "\b", a: "\x07" };
  const unescape = text => text.replace(/\\x([0-9a-fA-F]{2})|\\(.)/gs, (_, hex, c) => hex ? String.fromCharCode(parseInt(hex, 16)) : escapes[c] ?? c);
  const word = /(?=[^ \t])([^ \t"']*)(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\'|\\(?!'))*)')?([^ \t]?)/gs;
  return [...binary(line).matchAll(word)].map(([, bare, double = "", single = "", excess]) => {
    if (excess) throw new Error("A quote is not closed, or no space follows it.");
    return bare + unescape(double) + single.replaceAll("\\'", "'");
  });
}
