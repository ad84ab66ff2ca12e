// Runs typical mysql2 calls against a MySQL server on a Unix socket, and prints the results.
const mysql = require("mysql2/promise");

function show(title, ...things) {
  console.log(title + ":", ...things.map((t) => JSON.stringify(t)));
}

async function main() {
  const db = await mysql.createConnection({ socketPath: process.argv[2], user: "root", charset: "utf8", dateStrings: true, multipleStatements: true });
  const types = (fields) => fields.map((f) => [f.name, f.columnType, f.columnLength, f.flags, f.decimals]);
  await db.query("DROP DATABASE IF EXISTS js");
  await db.query("CREATE DATABASE js CHARACTER SET utf8");
  await db.changeUser({ database: "js" });
  await db.query("CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, n BIGINT, d DOUBLE, s VARCHAR(10), m DECIMAL(6,2), w DATETIME, b BLOB, day DATE, span TIME)");
  const [made] = await db.execute("INSERT INTO t (n, d, s, m, w, b, day, span) VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
    [5, 1.5, "Zoë", "3.10", "2001-02-03 04:05:06", Buffer.from([0, 255]), "2001-02-03", "-25:00:01"]);
  show("insert", made.affectedRows, made.insertId, made.warningStatus);
  let [rows, fields] = await db.execute("SELECT * FROM t WHERE id = ?", [1]);
  show("prepared", rows, types(fields));
  [rows, fields] = await db.query("SELECT * FROM t");
  show("text", rows, types(fields));
  [rows] = await db.query("SELECT 1 AS a; SELECT 2 AS b");
  show("several", rows);
  for (const statement of ["SELECT nosuch FROM t", "INSERT INTO t (id) VALUES (1)", "SELECT 1 +"]) {
    try {
      await db.execute(statement);
    } catch (e) {
      show("error", e.code, e.errno, e.sqlState, e.sqlMessage);
    }
  }
  await db.beginTransaction();
  await db.query("UPDATE t SET n = n + 1");
  await db.rollback();
  [rows] = await db.execute("SELECT n, ? AS p FROM t", [null]);
  show("rolled back", rows);
  await db.ping();
  await db.query("DROP DATABASE js");
  await db.end();
}

main().catch((e) => {
  console.log("failed:", e.message);
  process.exit(1);
});
