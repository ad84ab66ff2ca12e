package mysqlcluster

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
	"github.com/pandabeardb/panda/wire/mysql/client"
)

// Salted passwords, active roles, counted locks and CLIENT_IGNORE_SPACE work on every node, shard and port.
func TestRolesAndLocksInACluster(t *testing.T) {
	testenv.LongOnly(t)
	c := Start(t, Options{Loopback: true, Args: func(int) []string { return []string{"--mysql-version", "8.4"} }})
	first := c.Nodes[0]
	first.Order("spread", "shop", "--shards", "1")
	first.Must("CREATE DATABASE shop; CREATE TABLE shop.t (id INT PRIMARY KEY); CREATE TRIGGER shop.a BEFORE INSERT ON shop.t FOR EACH ROW SET NEW.id = NEW.id + 1")
	first.Must("CREATE TRIGGER shop.b BEFORE INSERT ON shop.t FOR EACH ROW PRECEDES a SET NEW.id = NEW.id * 6; INSERT shop.t VALUES (1)")
	first.Must("CREATE USER ann IDENTIFIED BY 'one'; CREATE USER IF NOT EXISTS ann IDENTIFIED BY 'two'; CREATE ROLE r; GRANT SELECT ON shop.* TO r; GRANT r TO ann")
	c.AwaitSettled()
	ask := func(conn *mysqld.Conn, statements, want string) {
		t.Helper()
		if got, err := Text(conn, statements); err == nil && got != want || err != nil && !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %q, %v; want %s", statements, got, err, want)
		}
	}
	logIn := func(n *Node, port int) *mysqld.Conn {
		socket, err := net.Dial("tcp", n.Address(port))
		if err != nil {
			t.Fatal(err)
		}
		conn, err := client.LoginWith(socket, client.Options{User: "ann", Password: "one", Collation: 33, Timeout: time.Minute, IgnoreSpace: true})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		return &mysqld.Conn{Conn: conn}
	}
	for _, n := range c.Nodes {
		for _, port := range []int{Port, ReadPort} {
			conn := logIn(n, port)
			ask(conn, "SET ROLE r; SET @a = 1; SELECT id FROM shop.t", "7")
			ask(conn, "SELECT COUNT (*) FROM shop.t", "1")
			ask(conn, "SELECT CONCAT(GET_LOCK('a', 9), GET_LOCK('b', 9), GET_LOCK('a', 9), RELEASE_LOCK('a'), IS_FREE_LOCK('a'), RELEASE_ALL_LOCKS())", "111102")
			sent := conn.Send([]byte{0x1f}) // COM_RESET_CONNECTION
			if _, err := conn.Receive(); sent != nil || err != nil {
				t.Fatal(sent, err)
			}
			ask(conn, "SELECT @a IS NULL", "1")
			ask(conn, "SELECT COUNT (*) FROM shop.t", "ERROR 1064")
			ask(conn, "SELECT id FROM shop.t", "7")
			ask(conn, "SET ROLE NONE; SELECT id FROM shop.t", "ERROR 1142")
		}
	}
	first.Must("CREATE ROLE killer; GRANT CONNECTION_ADMIN ON *.* TO killer; SET PERSIST mandatory_roles = 'killer'")
	admin, err := mysqld.DialWithPassword(first.Socket(), "root", "")
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	id, _ := Text(admin, "SELECT CONNECTION_ID()")
	ask(logIn(c.Nodes[2], Port), "SET ROLE killer; KILL "+id, "ERROR 1095")
	first.Stop()
	n := c.Nodes[1]
	persist(t, n, "SET DEFAULT ROLE r TO ann")
	persist(t, n, "REPLACE shop.t VALUES (1)")
	conn := logIn(n, Port)
	ask(conn, "SET ROLE r; SELECT id FROM shop.t", "7")
	n.Must("REVOKE r FROM ann")
	ask(conn, "SELECT id FROM shop.t", "ERROR 1142")

	words := strings.Fields(runPanda(t, n, "cluster", "--at", n.localAddress(adminPort), "reset-mysql-root"))
	root, err := mysqld.DialWithPassword(n.Socket(), "root", words[len(words)-1])
	if err != nil {
		t.Fatal(err)
	}
	root.Close()
}
