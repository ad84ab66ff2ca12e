// Uses mysql2 and its pool to execute the calls described in drivers_test.go.
const fs = require("fs");
const mysql = require("mysql2/promise");
const readline = require("readline");

const method = process.argv[2]; // "execute" prepares on the server, and "query" does not
const pools = {};
let c;

const calls = {
  async take(host) {
    c?.release();
    c = undefined;
    pools[host] ??= mysql.createPool({ host, user: "root", maxPreparedStatements: 100, multipleStatements: true, infileStreamFactory: fs.createReadStream });
    c = await pools[host].getConnection();
  },
  use: (database) => c.query("USE " + database),
  begin: () => c.beginTransaction(),
  commit: () => c.commit(),
  rollback: () => c.rollback(),
  ping: () => c.ping(),
  text: (statement) => c.query(statement),
  execute: (statement, ...values) => c[method](statement, values.map(Number)),
};

(async () => {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [verb, ...words] = line.split("\t");
    try {
      await calls[verb](...words);
      console.log("ok");
    } catch (e) {
      console.log(`${e.sqlState ? e.errno : 0} ${e.message}`);
    }
  }
  process.exit();
})();
