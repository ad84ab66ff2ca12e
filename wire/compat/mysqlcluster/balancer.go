package mysqlcluster

import (
	"io"
	"net"
	"slices"
	"strings"
)

// Follower returns a running node that does not lead the home shard.
func (c *Cluster) Follower() *Node {
	c.t.Helper()
	others := c.Others(c.Leader(0))
	return others[slices.IndexFunc(others, (*Node).Running)]
}

// Balance listens on an address of the test's own loopback interface until the test ends, and returns the address. Like
// a load balancer, it tries the nodes in order, and connects each client to the first Socket that accepts the
// connection.
func (c *Cluster) Balance(address string, nodes ...*Node) string {
	c.t.Helper()
	l, err := net.Listen("tcp", address)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { l.Close() })
	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			go forward(client, nodes)
		}
	}()
	return l.Addr().String()
}

func forward(client net.Conn, nodes []*Node) {
	defer client.Close()
	for _, n := range nodes {
		if server, err := net.Dial("unix", n.Socket()); err == nil {
			go func() {
				defer server.Close()
				io.Copy(server, client)
			}()
			io.Copy(client, server)
			return
		}
	}
}

// Reset drops the databases and accounts that a test has left, so that the next one can use the same cluster.
func (n *Node) Reset() {
	n.t.Helper()
	const quoted = "SELECT CONCAT('DROP DATABASE `', REPLACE(schema_name, '`', '``'), '`;') FROM information_schema.schemata" +
		" WHERE schema_name NOT IN ('information_schema', 'performance_schema', 'mysql')"
	drops := strings.ReplaceAll(n.Query("SET NAMES utf8; "+quoted), "\n", " ")
	n.Must("SET NAMES utf8, foreign_key_checks = 0; %s DELETE FROM mysql.user WHERE user <> 'root'; DELETE FROM mysql.db;"+
		" DELETE FROM mysql.tables_priv; DELETE FROM mysql.columns_priv; DELETE FROM mysql.procs_priv; FLUSH PRIVILEGES", drops)
}
