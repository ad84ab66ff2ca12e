// The frame of the console: navigation, the theme, the health indicator, and the polling.

import { mysqlAccounts, redisUsers } from "./accounts.js";
import { backups } from "./backups.js";
import { cluster } from "./cluster.js";
import { commandLine } from "./command.js";
import { errorNotice, fill, h } from "./dom.js";
import * as format from "./format.js";
import { keys } from "./keys.js";
import { deadlocks, locks } from "./locks.js";
import { node, poll } from "./node.js";
import { overview } from "./overview.js";
import { hotKeys, slowLog, statements } from "./queries.js";
import { tables } from "./tables.js";

const pollMS = 2000;
const sections = { overview: "Overview", queries: "Queries", data: "Data", cluster: "Cluster", accounts: "Accounts", backups: "Backups" };
const pages = [
  ["overview", overview],
  ["queries/statements", statements, "Statements"], ["queries/locks", locks, "Locks"], ["queries/deadlocks", deadlocks, "Deadlocks"],
  ["queries/slow", slowLog, "Slow log"], ["queries/keys", hotKeys, "Hot and big keys"],
  ["data/keys", keys, "Keys"], ["data/tables", tables, "Tables and SQL"], ["data/command", commandLine, "Redis commands"],
  ["cluster", cluster],
  ["accounts/mysql", mysqlAccounts, "MySQL accounts"], ["accounts/redis", redisUsers, "Redis users"],
  ["backups", backups],
];

const byID = id => document.getElementById(id);
const sectionOf = path => path.split("/")[0];
let leaving = new AbortController();
let pageTitle = "";

// repeat calls `work` now, and again `ms` milliseconds after each call has ended, but not while the tab is hidden.
async function repeat(ms, signal, work) {
  while (!signal?.aborted) {
    await work();
    await new Promise(resolve => setTimeout(resolve, ms));
    if (document.hidden) await new Promise(resolve => document.addEventListener("visibilitychange", resolve, { once: true }));
  }
}

async function route() {
  if (!node.report) return;
  leaving.abort();
  const { signal } = leaving = new AbortController();
  const [wanted, query] = location.hash.slice(2).split("?");
  const [path, render, tab] = pages.find(([path]) => path === wanted) ?? pages[0];
  const section = sectionOf(path);
  for (const link of document.querySelectorAll("[data-section]")) link.ariaCurrent = link.dataset.section === section ? "page" : null;
  byID("title").textContent = sections[section];
  pageTitle = tab ?? sections[section];
  showHealth();
  fill(byID("tabs"), pages.filter(([p, , name]) => name && sectionOf(p) === section)
    .map(([p, , name]) => h("a", { href: "#/" + p, "data-key": p, "aria-current": p === path ? "page" : null }, name)));
  byID("tabs").querySelector("[aria-current]")?.scrollIntoView({ block: "nearest", inline: "nearest" });
  const listen = type => listener => {
    node.changes.addEventListener(type, () => listener(node.report), { signal });
    listener(node.report);
  };
  const page = {
    signal, report: node.report, parameters: new URLSearchParams(query), onReport: listen("report"), onTheme: listen("theme"), reload: route,
    // The function `every` refreshes an element periodically. If that fails, it shows the error instead.
    every: (element, work) => repeat(pollMS, signal, () => work().catch(error => fill(element, errorNotice(error)))),
  };
  const root = h("div.stack");
  fill(byID("page"), root);
  try {
    await render(root, page);
  } catch (error) {
    fill(root, page.account && h("div.toolbar", page.account), errorNotice(error));
  }
}

function showHealth() {
  const { problems = [], open_doors: doors, server } = node.report;
  const offline = document.body.classList.contains("offline");
  const [tone, text] = offline ? ["critical", "No answer"] : !problems.length ? (doors ? ["warning", "Not secured"] : ["good", "Healthy"])
    : [problems[0].critical ? "critical" : "warning", format.plural(problems.length, "problem")];
  byID("health").className = "pill " + tone;
  if (byID("health").textContent !== text) byID("health").textContent = text;
  byID("node").textContent = `${node.report.cluster ? `node ${node.report.cluster.self} · ` : ""}panda ${server.version} · up ${format.span(server.uptime_seconds)}`;
  document.title = `${tone === "good" ? "" : `(${text}) `}${pageTitle} · Panda`;
}

async function update() {
  const before = node.report;
  const answered = await poll().then(() => true, () => false);
  document.body.classList.toggle("offline", !answered);
  byID("offline").hidden = answered;
  const warning = `The node does not answer${before ? `; these figures are from ${format.clock(before.time_ms)}` : ""}. The console keeps trying.`;
  if (!answered && byID("offline").textContent !== warning) byID("offline").textContent = warning;
  if (!node.report) return;
  showHealth();
  if (!before || parts(before) !== parts(node.report)) route();
}

// parts identifies the parts of the node that determine the layout of the pages.
const parts = report => [report.protocols?.map(p => p.name), !report.cluster, !report.persist, !report.archive, !report.mysql?.slave].join();

const systemDark = matchMedia("(prefers-color-scheme: dark)");
const systemTheme = () => systemDark.matches ? "dark" : "light";

function applyTheme() {
  document.documentElement.dataset.theme = localStorage.getItem("theme") ?? systemTheme();
  node.changes.dispatchEvent(new Event("theme"));
}

byID("theme").addEventListener("click", () => {
  const theme = document.documentElement.dataset.theme === "dark" ? "light" : "dark";
  if (theme === systemTheme()) localStorage.removeItem("theme");
  else localStorage.setItem("theme", theme);
  applyTheme();
});
systemDark.addEventListener("change", applyTheme);
byID("skip").addEventListener("click", () => byID("page").focus());
addEventListener("hashchange", () => {
  document.querySelector("dialog")?.close();
  scrollTo(0, 0);
  route();
});
addEventListener("sessionchange", route);
addEventListener("keydown", event => {
  if (event.ctrlKey || event.metaKey || event.altKey || event.target.closest("input, textarea, select, dialog")) return;
  if (/^[1-6]$/.test(event.key)) document.querySelector(`[aria-keyshortcuts="${event.key}"]`).click();
  if (event.key === "/") {
    event.preventDefault();
    document.querySelector("main input")?.focus();
  }
});
applyTheme();
repeat(pollMS, null, update);
