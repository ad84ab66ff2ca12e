package mysqlcluster

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// The health port tells a load balancer whether a node serves the cluster's tables. Also, an operator can reset a lost
// root password.
func TestHealthPortAndLostPassword(t *testing.T) {
	address := ports.Address(t)
	c := New(t, Options{Loopback: true, Args: func(int) []string { return []string{"--set", "cluster.mysql_health_listen=" + address} }})
	n := c.Add()
	n.Start()
	health := func() int {
		response, err := http.Get("http://" + address + "/any/path")
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		return response.StatusCode
	}
	if status := health(); status != http.StatusServiceUnavailable {
		t.Errorf("a node with its own tables answers %d", status)
	}
	n.Order("init", "--mysql")
	testenv.Await(t, "a healthy node", func() bool { return health() == http.StatusOK })

	n.Must("UPDATE mysql.user SET Password = PASSWORD('forgotten'), Super_priv = 'N' WHERE User = 'root'; DELETE FROM mysql.user WHERE Host = 'localhost'; FLUSH PRIVILEGES")
	words := strings.Fields(runPanda(t, n, "cluster", "--at", n.localAddress(adminPort), "reset-mysql-root"))
	password := words[len(words)-1]
	login := filepath.Join(t.TempDir(), "login")
	if err := os.WriteFile(login, []byte("root:"+password+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if out := runPanda(t, n, "sql", n.Address(Port), "--login", login, "-e", "SET GLOBAL wait_timeout = 100; SHOW BINLOG EVENTS"); strings.Contains(out, password) {
		t.Errorf("the binary log has the password:\n%s", out)
	}
	if conn, err := n.Dial(Port); err == nil {
		conn.Close()
		t.Error("root needs no password")
	}
}
