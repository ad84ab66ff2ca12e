package mysqlcluster

import (
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// Joining nodes and new shards get the MySQL version of the first node's tables.
func TestClusterHasOnePersonality(t *testing.T) {
	testenv.LongOnly(t)
	c := Start(t, Options{Loopback: true, Args: func(number int) []string {
		return map[int][]string{1: {"--mysql-version", "8.4"}, 4: {"--mysql-version", "5.5"}}[number]
	}})
	first := c.Nodes[0]
	first.Must("CREATE DATABASE shop; CREATE TABLE shop.t (id INT PRIMARY KEY CHECK (id > 0), s TEXT) COLLATE utf8mb4_general_ci")
	first.Order("spread", "shop", "--shards", "1")
	c.AwaitSettled()

	other := c.Add()
	other.Start()
	refuses(t, other, "the cluster serves MySQL 8.4", "join", first.Address(clusterPort), first.Order("token"))

	first.Stop()
	for _, n := range c.Nodes[1:3] {
		persist(t, n, "REPLACE shop.t VALUES (1, 'a')")
		expect(t, n, "SELECT CONCAT_WS(' ', @@panda_mysql_version, COLLATION(s)) FROM shop.t", "8.4 utf8mb4_general_ci")
		expect(t, n, "SELECT constraint_name FROM information_schema.check_constraints", "t_chk_1")
		expect(t, n, "SELECT variable_value FROM performance_schema.global_variables WHERE variable_name = 'panda_mysql_version'", "8.4")
	}
}
