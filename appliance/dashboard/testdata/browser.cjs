// Drives the console of `panda demo --nodes 3` for TestBrowser, or, without a third node, of `panda demo` for TestBrowserOnOneNode.
const assert = require("node:assert");
const { chromium } = require("playwright-core");

const [executablePath, origin, shots, markup, thirdNode] = process.argv.slice(2);
const problems = [];

async function open(browser, name, options) {
  const page = await (await browser.newContext(options)).newPage();
  page.setDefaultTimeout(60000);
  page.on("console", m => ["error", "warning"].includes(m.type()) && problems.push(`${name}: ${m.text()}`));
  page.on("pageerror", e => problems.push(`${name}: ${e.stack}`));
  page.on("request", r => r.url().startsWith(origin + "/") || problems.push(`${name}: a request to ${r.url()}`));
  const see = text => page.getByText(text).filter({ visible: true }).first().waitFor();
  return {
    page, see,
    go: async (path, text) => { await page.goto(`${origin}/#/${path}`); await see(text); },
    click: label => page.getByRole("button", { name: label, exact: true }).last().click(),
    choose: text => page.locator(".items > button", { hasText: text }).first().click(),
    // submit confirms the open dialog, and waits until it has closed.
    submit: async label => {
      await page.locator("dialog").getByRole("button", { name: label, exact: true }).click();
      await page.locator("dialog").waitFor({ state: "detached" });
    },
    type: (label, text) => page.locator("dialog").getByLabel(label, { exact: true }).fill(text),
    // shot also checks what must hold on every page.
    shot: async (title, fullPage = false) => {
      const state = await page.evaluate(() => ({
        injected: !!window.injected || !!document.querySelector("main img, dialog img"),
        overflows: document.documentElement.scrollWidth > innerWidth,
        hiddenAction: [...document.querySelectorAll("main .danger")].some(e => e.getBoundingClientRect().right > innerWidth),
        undefinedValue: /\bundefined\b|\bNaN\b|\[object /.test(document.body.innerText),
      }));
      for (const [what, wrong] of Object.entries(state)) if (wrong) problems.push(`${name} ${title}: ${what}`);
      await page.screenshot({ path: `${shots}/${name}-${title}.png`, fullPage });
    },
  };
}

async function runSQL({ page, click }, text) {
  await click("SQL");
  await page.getByLabel("SQL", { exact: true }).fill(text);
  await page.keyboard.press("Control+Enter");
}

async function findKey({ page, see, choose }, text, shown) {
  await page.getByLabel("Find keys").fill(text);
  await page.keyboard.press("Enter");
  await choose(text);
  await see(shown);
}

async function tour(user) {
  const { page, go, see, click, choose, shot } = user;
  await go("data/tables", "orders");
  await choose(markup);
  await page.locator("td", { hasText: markup }).waitFor();
  await shot("table-markup");
  await choose("products");
  await click("price");
  await click("Next");
  await see("rows 51 to 100");
  await shot("table");
  await click("Structure");
  await see("decimal(8,2)");
  await runSQL(user, "SELECT * FROM revenue");
  await see("7 rows");
  await shot("sql");

  await go("data/keys", "bestsellers");
  await choose("user:");
  await page.locator('[title="user:7"]').click();
  await see("customer7@example.com");
  await shot("tree", true);
  await findKey(user, "<img", "Field");
  await page.locator("td.long", { hasText: markup }).waitFor();
  await shot("key-markup");
  await findKey(user, "binary:", "\\xfe\\x01");
  await findKey(user, "config:shop", '"currency": "EUR"');
  await findKey(user, "queue:emails", "customer1@example.com");
  await findKey(user, "tags:lamp", "lamp no.");
  await findKey(user, "events", "ID, newest first");
  await shot("stream", true);
  await findKey(user, "bestsellers", "Score");
  await findKey(user, "user:", "visits");
  await shot("keys");

  await go("data/command", "Commands run");
  await page.getByLabel("Command", { exact: true }).fill(`hgetall "${markup}"`);
  await page.keyboard.press("Enter");
  await see(`2) "${markup}"`);
  await shot("command");
}

async function queries({ page, go, see, click, shot }) {
  await go("queries/statements", "o.customer_id = ?");
  await shot("statements");
  await page.getByRole("button", { name: "o.customer_id = ?" }).first().click();
  await see("possible_keys");
  await shot("plan");
  await click("Close");
  await go("queries/slow", "Duration");
  await shot("slow");
  await go("queries/keys", "among all");
  await shot("hot");
  await go("cluster", "in sync");
  await shot("cluster", true);
  await go("queries/deadlocks", "rolled back");
  await see(markup);
  await shot("deadlocks");
  await go("accounts/mysql", "WITH GRANT OPTION");
  await shot("accounts", true);
  await go("accounts/redis", "no password");
  await shot("users");
  await go("backups", "Size with log");
  await shot("backups", true);
  await go("overview", "root has no password");
  assert(!/healthy/i.test(await page.locator("body").innerText()));
  await page.locator("canvas").first().waitFor();
  await shot("overview");
  await shot("overview-all", true);
}

// blocks has one user wait for the other's row lock, and ends the wait from the Locks page.
async function blocks(holder, waiter, watchers) {
  for (const user of [holder, waiter]) await user.go("data/tables", "orders");
  await runSQL(holder, `BEGIN; UPDATE customers SET country = 'XX' WHERE id = 1; SELECT SLEEP(55), COUNT(*) AS "${"a long name ".repeat(9)}" FROM products /* its end */`);
  await watchers[0].go("queries/locks", "SLEEP(55)");
  await runSQL(waiter, "UPDATE customers SET country = 'DE' WHERE id = 1");
  for (const { page, go, shot } of watchers) {
    await go("queries/locks", "for a row lock");
    const [statement, kill] = [page.locator(".blocker pre", { hasText: "its end" }), page.locator(".blocker button")];
    for (const element of [statement, kill]) {
      assert(await element.evaluate(e => e.getBoundingClientRect().right <= innerWidth && e.getBoundingClientRect().bottom <= innerHeight && e.scrollHeight <= e.clientHeight));
    }
    await shot("locks");
  }
  const watcher = watchers.at(-1);
  await watcher.go("overview", "s for a lock");
  await watcher.shot("overview-lock");
  await watcher.page.getByRole("link", { name: "Open Locks" }).click();
  await watcher.page.locator(".blocker button").click();
  await watcher.submit("Kill");
  await waiter.see("affected");
}

async function deadlock(first, second) {
  const update = id => `UPDATE customers SET country = 'FR' WHERE id = ${id} AND email <> '${markup}'`;
  for (const user of [first, second]) await user.go("data/tables", "orders");
  await runSQL(first, `BEGIN; ${update(2)}; SELECT 'first has' AS state`);
  await first.page.locator("td", { hasText: "first has" }).waitFor();
  await runSQL(second, `BEGIN; ${update(3)}; SELECT 'second has' AS state`);
  await second.page.locator("td", { hasText: "second has" }).waitFor();
  await runSQL(first, update(3) + "; ROLLBACK");
  await runSQL(second, update(2) + "; ROLLBACK");
  for (const user of [first, second]) await user.page.getByText(/rows? affected|Deadlock found/).first().waitFor();
}

async function accounts({ page, go, see, click, choose, type, submit, shot }) {
  const password = async () => { for (const label of ["New password", "Repeat it"]) await type(label, "it's \\ secret"); };
  await go("accounts/mysql", "WITH GRANT OPTION");
  await click("New account");
  await type("User", "<b>o'hara</b>");
  await password();
  await submit("Create");
  await page.getByRole("heading", { name: "<b>o'hara</b>@localhost" }).waitFor();
  await click("Grant");
  await page.getByRole("combobox", { name: "Database" }).selectOption("shop");
  await page.getByLabel("SELECT", { exact: true }).check();
  await shot("grant");
  await submit("Grant");
  await see("SELECT ON `shop`.*");
  await click("Revoke");
  await submit("Revoke");
  assert(!(await page.locator("main").innerText()).includes("shop"));
  await click("Set password");
  await password();
  await submit("Save");
  await click("Drop");
  await submit("Drop");
  await choose("guest@localhost");
  assert(!(await page.locator(".items").innerText()).includes("hara"));

  await go("accounts/redis", "no password");
  await click("New user");
  await type("Name", "zoe");
  await password();
  await submit("Create");
  await see("A restart can undo");
  await click("Rules");
  await type("Rules", "on ~<i>:* +get");
  await submit("Save");
  await see("~<i>:*");
  await shot("user-changed");
  await click("Delete");
  await submit("Delete");
  assert(!(await page.locator("main").innerText()).includes("zoe"));
}

async function backup({ page, go, see, click, submit }) {
  await go("backups", "Size with log");
  await page.getByText("Up to date").nth(1).waitFor();
  await click("Refresh");
  const copies = page.locator("td", { hasText: "tables/" }), before = await copies.count();
  await click("Back up now");
  await submit("Back up");
  await copies.nth(before).waitFor();
  await see("Up to date");
}

async function logins({ page, go, see, click, shot }) {
  const login = async password => {
    await page.getByLabel("User").fill("guest");
    await page.getByLabel("Password").fill(password);
    await page.keyboard.press("Enter");
  };
  for (const [path, wrong, denied, secret] of [["data/keys", "WRONGPASS", "NOPERM", "user:1"], ["queries/statements", "Access denied for user", "PROCESS", "products"]]) {
    await go(path, "Log out");
    await click("Log out");
    await login("wrong");
    await see(wrong);
    await shot("wrong-password-" + path.split("/")[1]);
    await login("guest");
    await see(denied);
    assert(!(await page.locator("main").innerText()).includes(secret));
    await shot("no-privileges-" + path.split("/")[1]);
  }
  await go("data/tables", "guest@");
  assert(!(await page.getByLabel("Database").innerText()).includes("shop"));
}

// edits changes keys of every type. `other` changes one of them meanwhile.
async function edits(user, other) {
  const { page, go, see, click, type, submit, shot } = user;
  const cell = text => page.locator("td", { hasText: text }).first().waitFor();
  await go("data/keys", "bestsellers");
  await findKey(user, "scratch", "before");
  await click("Set TTL");
  await page.keyboard.type("90000\n");
  await see("in 1 d");
  await click("Edit");
  await type("Value", "grüße");
  await other.go("data/command", "Commands run");
  await other.page.getByLabel("Command", { exact: true }).fill(String.raw`append scratch "\r\n\xff"`);
  await other.page.keyboard.press("Enter");
  await other.see("(integer) 9");
  await click("Save");
  await see("has changed since");
  await shot("edit-refused");
  await click("Close");
  await click("Refresh");
  await see(String.raw`before\x0d\x0a\xff`);
  await click("Edit");
  assert.equal(await page.getByLabel("Value", { exact: true }).inputValue(), "62 65 66 6f 72 65 0d 0a ff");
  await type("Value", "67 72 c3 bc c3 9f 65");
  await page.getByLabel("Format of Value").selectOption("text");
  await submit("Save");
  await page.locator("pre", { hasText: "grüße" }).waitFor();
  await see("in 1 d");
  await click("Rename");
  await type("Name", "{scratch}:renamed");
  await submit("Rename");
  await page.getByRole("heading", { name: "{scratch}:renamed" }).waitFor();
  await click("Delete");
  await submit("Delete");
  await see("The key was deleted");

  await findKey(user, "huge:string", "too large to edit");
  await findKey(user, "huge:list", "Load more");
  await cell("too large to edit");

  const inputs = { hash: ["Field", "Value"], list: ["Element"], set: ["Member"], zset: ["Member"], stream: ["Field", "Value"] };
  for (const [kind, labels] of Object.entries(inputs)) {
    await click("New key");
    await type("Name", "new:" + kind);
    await page.getByRole("combobox", { name: "Type of the key" }).selectOption(kind);
    for (const label of labels) await type(label, "first " + kind);
    await shot("new-" + kind);
    await submit("Create");
    await cell("first " + kind);
    if (kind !== "set" && kind !== "stream") {
      await click("Edit");
      await type(kind === "zset" ? "Score" : "Value", "12.5");
      await submit("Save");
      await cell("12.5");
    }
    await click("Add");
    for (const label of labels) await type(label, "second");
    await submit("Add");
    await page.locator("tr", { hasText: "second" }).getByRole("button", { name: "Remove" }).click();
    await submit("Remove");
    assert.equal(await page.locator("tbody tr").count(), 1);
    assert(!(await page.locator("tbody").innerText()).includes("second"));
  }
}

// databases checks that statements and edits reach the database that the page shows.
async function databases(user) {
  const { page, go, see } = user;
  const selector = page.getByLabel("Database", { exact: true });
  const isIn = async name => {
    await runSQL(user, "SELECT CONCAT('in ', DATABASE(), '.') AS place");
    assert.equal(await page.locator("td", { hasText: /^in / }).innerText(), `in ${name}.`);
  };
  await go("data/tables", "orders");
  await isIn("shop");
  await selector.selectOption("mysql");
  await runSQL(user, "typo");
  await see("ERROR 1064");
  await selector.selectOption("shop");
  await isIn("shop");
  await runSQL(user, "SELECT SLEEP(50) AS slept");
  await selector.selectOption("mysql");
  await page.getByRole("button", { name: "Cancel" }).click();
  await page.locator("th", { hasText: "slept" }).or(page.getByText("ERROR 1317")).waitFor(); // the statement's own reply
  await isIn("mysql");
  await runSQL(user, "USE shop");
  await see("orders");
  assert.equal(await selector.inputValue(), "shop");
  await isIn("shop");
}

// keyDatabases needs a single node, since a cluster has only db 0.
async function keyDatabases(user) {
  const { page, go, see, click, submit } = user;
  const redis = (db, ...command) => page.evaluate(async ([db, command]) => (await import("/console/api.js")).redis(db, ...command), [db, command]);
  await go("data/keys", "bestsellers");
  for (const db of [0, 1]) await redis(db, "SET", "twin", "value of " + db);
  await findKey(user, "twin", "value of 0");
  await page.getByLabel("Database", { exact: true }).selectOption("1");
  assert.equal(await page.getByRole("button", { name: "Delete" }).count(), 0);
  await findKey(user, "twin", "value of 1");
  await click("Delete");
  await see("Delete the key in db 1");
  await submit("Delete");
  assert.deepEqual([await redis(0, "GET", "twin"), await redis(1, "GET", "twin")], ["value of 0", null]);
}

async function quotes({ page }) {
  const split = line => page.evaluate(line => import("/console/api.js").then(api => api.words(line)).catch(() => "refused"), line);
  for (const [line, want] of [
    ['DEL "user":1', "refused"], ["a 'b'c", "refused"], ['a b"c', "refused"], ["a 'b\\'", "refused"], ['a "b""c"', "refused"],
    ['l name="a b"', ["l", "name=a b"]], ["l 'it\\'s' 'a\\b'", ["l", "it's", "a\\b"]], ['"" \t"\\x41\\X41\\n\\"" a\\b', ["", 'AX41\n"', "a\\b"]],
  ]) assert.deepEqual(await split(line), want, line);
}

// ownPassword changes the password of the session's user, on a node without an aclfile.
async function ownPassword({ page, go, see, click, type }) {
  await go("accounts/redis", "no password");
  await click("Password");
  for (const label of ["New password", "Repeat it"]) await type(label, "secret");
  await click("Save");
  await see("Log in to Redis");
  await see("A restart can undo");
}

async function keyboard({ page, go, see }) {
  await go("overview", "Memory for keys");
  await page.keyboard.press("3");
  await page.locator(".items > button", { hasText: "config:" }).focus();
  await page.keyboard.press("ArrowRight");
  await page.locator('[title="config:shop"]').waitFor();
  await page.keyboard.press("ArrowDown");
  await page.getByRole("heading", { name: "config:shop" }).waitFor();
  await page.keyboard.press("/");
  await page.keyboard.type("user:1\n");
  await see("11 keys");
  await page.locator(".items > button").first().focus();
  await page.keyboard.press("ArrowDown");
  await page.getByRole("heading", { name: "user:10" }).waitFor();
}

const desktop = { viewport: { width: 1360, height: 860 } };

async function oneNode(browser) {
  for (const scenario of [databases, keyDatabases, quotes, ownPassword]) {
    const user = await open(browser, scenario.name, desktop);
    user.page.setDefaultTimeout(20000);
    await user.go("overview", "Memory for keys");
    await scenario(user).catch(error => problems.push(error.stack));
    await user.shot("end");
    await user.page.close();
  }
}

async function threeNodes(browser) {
  const light = await open(browser, "desktop", desktop);
  const dark = await open(browser, "dark", { ...desktop, colorScheme: "dark" });
  const phone = await open(browser, "phone", { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true, colorScheme: "dark" });
  const spare = await open(browser, "spare", desktop);
  try {
    for (const user of [light, phone]) await tour(user);
    await keyboard(dark);
    await databases(spare);
    await edits(light, dark);
    await blocks(spare, dark, [light, phone]);
    await deadlock(spare, dark);
    await accounts(phone);
    await backup(light);
    await logins(dark);
    for (const user of [phone, light]) await queries(user);
    process.kill(Number(thirdNode), "SIGKILL");
    await dark.go("cluster", "down for");
    await dark.see(") is down");
    await dark.shot("cluster-failure", true);
    await dark.go("overview", "is down");
    await dark.shot("overview-failure");
  } catch (error) {
    problems.push(error.stack);
    for (const user of [light, dark, phone, spare]) await user.shot("failed");
  }
}

(async () => {
  const browser = await chromium.launch({ executablePath, args: ["--disable-gpu", "--disable-quic"] });
  await (thirdNode ? threeNodes : oneNode)(browser);
  await browser.close();
  console.log(problems.join("\n"));
  process.exit(problems.length ? 1 : 0);
})();
