package mysqlcluster

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// The slave corrects the result of a newer master's ALTER TABLE. That correction must reach all replicas.
func TestAddedTimestampOfNewerMaster(t *testing.T) {
	testenv.LongOnly(t)
	c := Start(t, Options{})
	master := mysqld.StartMySQL57(t, t.TempDir(), "--skip-networking=0", "--bind-address="+c.IP(masterHost), fmt.Sprint("--port=", Port),
		"--skip-name-resolve", "--skip-grant-tables", "--server-id=77", "--log-bin=old", "--binlog-format=ROW")
	n := c.Nodes[0]
	n.Order("spread", "tenant%", "--shards", "2")
	serverText(t, master, "RESET MASTER; SET timestamp = 1300000000, binlog_row_image = MINIMAL")
	for _, name := range []string{"own", "tenant"} {
		serverText(t, master, "CREATE DATABASE "+name+"; USE "+name+"; CREATE TABLE t (a INT DEFAULT 3); INSERT t VALUES (); ALTER TABLE t MODIFY a BIGINT")
		serverText(t, master, "CREATE TABLE u (d DATE); ALTER TABLE u ADD b TIMESTAMP DEFAULT NOW() /*!50600 , ADD c INT */; INSERT u (d, c) VALUES (20200102, 4)")
	}
	const add = ".t ADD b TIMESTAMP DEFAULT NOW()"
	serverText(t, master, "ALTER TABLE own"+add)
	n.Must(followMaster, c.IP(masterHost))
	awaitMaster(t, c, master)
	expect(t, n, "SELECT a, UNIX_TIMESTAMP(b) FROM own.t", "3 1300000000")
	expect(t, n, "SELECT a FROM tenant.t", "3")
	expect(t, n, "SELECT c FROM tenant.u", "4")
	awaitBalance(t, c)
	n.Order("slots", "--check")
	serverText(t, master, "ALTER TABLE tenant"+add)
	testenv.Await(t, "the refusal", func() bool { return strings.Contains(n.Query("SHOW SLAVE STATUS"), "to a spread database") })
	n.Must("SET GLOBAL sql_slave_skip_counter = 1; START SLAVE")
	serverText(t, master, "ALTER TABLE tenant.u MODIFY d INT")
	testenv.Await(t, "the refusal", func() bool { return strings.Contains(n.Query("SHOW SLAVE STATUS"), "values of column d") })
}
