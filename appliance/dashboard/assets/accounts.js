// MySQL's accounts with their grants, and Redis's users.

import { logOut, post, sql, withLogin } from "./api.js";
import { ask, button, dialog, empty, errorNotice, field, fill, h, item, itemList, select, table } from "./dom.js";
import { binary, printable } from "./format.js";
import { highlight } from "./tables.js";

const textInput = (value = "", options = {}) => h("input", { value, required: true, spellcheck: false, autocapitalize: "none", autocomplete: "off", ...options });
const checkbox = label => h("label.check", h("input", { type: "checkbox", value: label }), label);
const openPill = () => h("span.pill.warning", "no password");

// passwordFields asks for a new password twice. Its method `read` returns it.
function passwordFields() {
  const [first, second] = [0, 1].map(() => textInput("", { type: "password", autocomplete: "new-password" }));
  const read = () => {
    if (first.value !== second.value) throw new Error("The passwords differ.");
    return first.value;
  };
  return Object.assign(h("div.stack", field("New password", first), field("Repeat it", second)), { read });
}

export const mysqlAccounts = withLogin("mysql", async (root, page) => {
  const [list, note, detail] = [itemList("Accounts"), h("div.toolbar"), h("div.card.stack")];
  const nameOf = ({ user, host }) => `${user}@${host}`;
  const send = ({ user, host }, action, more) => post("mysql", "accounts", { user, host, action, ...more });

  async function load(wanted) {
    const { accounts, only_own: onlyOwn, truncated } = await post("mysql", "accounts");
    const rows = accounts.map((a, i) => item(i === 0, () => show(a), h("span.mono", nameOf(a)), a.locked ? h("span.pill", "locked") : a.open && openPill()));
    fill(list, rows);
    fill(note, h("span.muted", onlyOwn ? "Your account may not read mysql.user, so it sees only itself." : truncated ? "These are the first 1,000 accounts." : "An account is a user at a host."));
    rows[Math.max(0, accounts.findIndex(a => nameOf(a) === wanted))]?.click();
  }

  async function show(account) {
    const turn = detail.turn = Symbol(), name = nameOf(account);
    fill(detail); // the buttons belong to the previous account
    const reload = () => name === page.user ? logOut("mysql") : load(name); // the session knows only the old password
    const setPassword = () => {
      const password = passwordFields();
      ask("Password of " + name, password, "Save", () => send(account, "password", { password: password.read() }).then(reload));
    };
    const drop = () => ask("Drop the account", [h("pre", name), h("p", "Its open connections continue until they end.")], "Drop", () => send(account, "drop").then(reload));
    const revoke = grant => ask("Revoke from " + name, h("pre", grant.text), "Revoke", () => send(account, "revoke", { grant: grant.text }).then(() => load(name)));
    const content = await send(account, "grants").then(({ grants, privileges }) => [
      h("div.boxed", table([{ name: "Grant", kind: "long", cell: g => highlight(g.text) },
        { name: "Action", cell: g => g.revocable && button("Revoke", () => revoke(g), "plain.danger") }], grants)),
      h("div.toolbar", button("Grant", () => grant(account, privileges)))], errorNotice);
    if (detail.turn !== turn) return;
    fill(detail, h("div.toolbar", h("h2.mono.wrap.grow", name), h("div.toolbar", button("Set password", setPassword), button("Drop", drop, "danger"))), content);
  }

  async function grant(account, privileges) {
    const databases = await sql("SHOW DATABASES").then(result => result.rows.map(([name]) => [name, name]), () => []);
    const database = select("Database", [...databases, ["", "All databases (*.*)"]], databases.at(-1)?.[0] ?? "", () => {});
    const [tableName, boxes, grantable] = [textInput("", { required: false, placeholder: "All tables" }), h("div.checks", privileges.map(checkbox)), checkbox("WITH GRANT OPTION")];
    ask("Grant to " + nameOf(account), [field("Database", database), field("Table", tableName), boxes, grantable], "Grant", () => send(account, "grant", {
      database: database.value, table: tableName.value, grantable: grantable.control.checked, privileges: [...boxes.querySelectorAll(":checked")].map(box => box.value),
    }).then(() => load(nameOf(account))));
  }

  function create() {
    const [user, host, password] = [textInput(), textInput("localhost"), passwordFields()];
    ask("New account", [field("User", user), field("Host (% matches any text)", host), password], "Create", async () => {
      const account = { user: user.value, host: host.value.toLowerCase() };
      await send(account, "create", { password: password.read() });
      await load(nameOf(account));
    });
  }

  fill(root, h("div.toolbar", button("New account", create), page.account), h("div.split", h("div.card.flush", list, note), detail));
  fill(detail, empty("No account is selected"));
  await load(page.user);
});

const keepAdvice = "Keep the users in an aclfile, or make the same change in the configuration.";
const rulesHint = "on or off; keys, such as ~cache:*; channels, such as &*; commands, such as +@read or -flushall";

export const redisUsers = withLogin("redis", async (root, page) => {
  const [list, unsaved] = [h("div.card.flush"), h("p.notice.warning", { hidden: true })];
  const rulesInput = value => h("textarea", { value, rows: 3, "aria-label": "Rules", spellcheck: false, autocapitalize: "none" });

  async function send(name, action, more) {
    const reply = await post("redis", "users", { name, action, ...more });
    unsaved.hidden = !reply.unsaved;
    fill(unsaved, h("strong", "A restart can undo this change."), reply.unsaved.includes("not configured to use an ACL file") ? keepAdvice : "ACL SAVE failed: " + reply.unsaved);
    if (atob(name) === binary(page.user) && action !== "rules") { // the session knows only the old password
      if (reply.unsaved) dialog("narrow", "The password is not saved", unsaved);
      return logOut("redis");
    }
    await load().catch(error => fill(list, errorNotice(error)));
  }

  function actions(user) {
    const name = printable(atob(user.name));
    const edit = () => {
      const rules = rulesInput(user.rules);
      ask("Rules of " + name, [rules, h("p.muted", rulesHint)], "Save", () => send(user.name, "rules", { rules: rules.value, old_rules: user.rules }));
    };
    const setPassword = () => {
      const password = passwordFields();
      const caution = atob(user.name) === binary(page.user) && h("p.muted", "You will have to log in again. Without an aclfile, a restart undoes the change.");
      ask("Password of " + name, [password, caution], "Save", () => send(user.name, "password", { password: password.read() }));
    };
    const drop = () => ask("Delete the user", [h("pre", name), h("p", "This closes its connections.")], "Delete", () => send(user.name, "drop"));
    return h("span.actions", button("Rules", edit, "plain"), button("Password", setPassword, "plain"), name !== "default" && button("Delete", drop, "plain.danger"));
  }

  async function load() {
    const { users } = await post("redis", "users");
    fill(list, table([
      { name: "User", kind: "value", cell: u => [h("span", printable(atob(u.name))), u.open && h("div", openPill())] },
      { name: "Rules", kind: "long", cell: u => u.rules }, { name: "Action", cell: actions },
    ], users));
  }

  function create() {
    const [name, password, rules] = [textInput(), passwordFields(), rulesInput("on ~* &* +@all -@dangerous")];
    ask("New user", [field("Name", name), password, field("Rules", rules), h("p.muted", rulesHint)], "Create",
      () => send(btoa(binary(name.value)), "create", { password: password.read(), rules: rules.value }));
  }

  fill(root, h("div.toolbar", button("New user", create), page.account), unsaved, list);
  await load();
});
