const mysql = require("mysql2/promise");

(async () => {
  const pool = mysql.createPool({ host: "127.0.0.1", port: process.argv[2], user: "root", database: process.argv[3] });
  const c = await pool.getConnection();
  await c.beginTransaction();
  await c.execute("UPDATE account SET balance = balance - ? WHERE id = 1", [30]);
  console.log("ready");
  await new Promise((resolve) => process.stdin.once("data", resolve));
  const credit = "UPDATE account SET balance = balance + ? WHERE id = 2";
  await c.ping().then(() => c.prepare(credit)).catch(() => {});
  try {
    await c.execute(credit, [30]);
    await c.commit();
    console.log("committed");
  } catch (e) {
    console.log(String(e.errno));
  }
  process.exit();
})();
