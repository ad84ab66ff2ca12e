// Package mysqlfaults contains only tests. They check that a cluster never loses, repeats or partially applies a
// transaction while
// applications write through real drivers, nodes fail, databases move and nodes are upgraded.
//
// # Parts
//
//   - A driver is Connector/J, PDO, mysqlclient, mysql2 or go-sql-driver, with one set of options. All but the last are
//     small programs in testdata that execute the test's calls and report the error codes (drivers_test.go).
//   - A form is one way to write, such as an upsert, a cascade or an ALTER TABLE, with its effect (forms_test.go).
//   - A shop is a database with the history of its transactions. Each transaction was acknowledged, was refused, or has
//     an unknown outcome because the connection broke during its commit (shop_test.go).
//   - A fault is a kill, a pause, a partition, a hung disk or a power failure (faults_test.go).
//
// # The check
//
// Effects are sums, so their order does not matter. Every transaction also changes some rows that no concurrent
// transaction changes. Those rows show whether a transaction with an unknown outcome has committed. Each replica must
// then hold exactly the sum of the committed effects. TestCheckFindsPlantedFaults confirms the effects on MySQL 5.5.9,
// and shows that the check detects planted faults.
//
// A run has rounds. Each round creates a shop, causes four faults, and moves the shop to its shard during one of the
// faults. The round then stops the clients and checks all replicas. During the faults, readers check that they see only
// whole transactions, and that no acknowledged transaction is missing. A failed test keeps the nodes' logs and files,
// and prints their location.
//
// The long tier runs TestHistories for an hour, and PANDA_TEST_SCALE shortens it. The test needs the prerequisites of
// mysqlcluster, plus loop devices, Java, Node.js, and Debian's php-mysql and python3-mysqldb.
package mysqlfaults
