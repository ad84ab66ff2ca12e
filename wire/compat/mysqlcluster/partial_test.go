package mysqlcluster

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

// recoverMidMove kills a node while it receives a database, and lets the other nodes complete the move. Those nodes
// then lose their replicas of some shards. The function returns the killed node, and the output of recover-mysql.
func recoverMidMove(t *testing.T, lost ...string) (n *Node, note string) {
	testenv.LongOnly(t)
	c := startWithTarget(t, Options{})
	for _, other := range c.Others(c.Leader(0)) {
		if other != c.Leader(1) {
			n = other
		}
	}
	others := c.Others(n)
	n.Must("CREATE DATABASE shop; USE shop; CREATE TABLE t SELECT REPEAT('x', 200) v; %s DO 1", strings.Repeat("INSERT t SELECT * FROM t;", 17))
	n.Order("slots", "--check") // waits until the node has applied everything
	moved := make(chan error, 1)
	go func() {
		_, err := others[0].TryOrder("spread", "shop")
		moved <- err
	}()
	for start := time.Now(); !hasFile(n, 1, "shop/t.frm") && time.Since(start) < Patience; {
		Rest(time.Millisecond) // copying the rows takes a thousand times as long as this pause
	}
	n.Kill()
	if err := <-moved; err != nil {
		t.Fatal(err)
	}
	Kill(others...)
	n.Start()
	for _, other := range others {
		for _, folder := range lost {
			if err := os.RemoveAll(only(t, other, folder)); err != nil {
				t.Fatal(err)
			}
		}
		other.Start()
	}
	testenv.Await(t, "a plan of recovery", func() bool {
		_, err := n.TryOrder("recover-mysql")
		return err != nil && strings.Count(err.Error(), "continues from node") == len(lost)
	})
	return n, runPanda(t, n, "cluster", "--at", n.localAddress(adminPort), "recover-mysql", "--force")
}

func TestRecoveryGoesBackToTheWholeDatabase(t *testing.T) {
	n, _ := recoverMidMove(t, "shard-0-*", "shard-1-*")
	expect(t, n, "SELECT COUNT(*) FROM shop.t", "131072")
	n.Order("spread", "shop")
	if expect(t, n, "SELECT COUNT(*) FROM shop.t", "131072"); n.Order("locate", "shop") != "1" {
		t.Error("the database has not moved")
	}
}

func TestPartialCopyIsRefused(t *testing.T) {
	n, note := recoverMidMove(t, "shard-1-*")
	if !strings.Contains(note, `ONLY A PART of "shop"`) {
		t.Errorf("recover-mysql says: %s", note)
	}
	n.cluster.AwaitSettled()
	for _, port := range []int{Port, ReadPort} {
		for _, statement := range []string{"SELECT COUNT(*) FROM shop.t", "SHOW TABLES FROM shop", "USE shop", "CREATE DATABASE IF NOT EXISTS shop"} {
			conn, err := n.Dial(port)
			if err != nil {
				t.Fatal(err)
			}
			want := "only a part of the database shop"
			if port == ReadPort && strings.HasPrefix(statement, "CREATE") {
				want = "--read-only"
			}
			if _, err := Text(conn, statement); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("port %d: %s: %v", port, statement, err)
			}
			conn.Close()
		}
	}
	expect(t, n, "CREATE TABLE first.t SELECT 1 v; SELECT * FROM first.t", "1")
	expect(t, n, "DROP DATABASE shop; CREATE DATABASE shop; CREATE TABLE shop.t SELECT 2 v; SELECT * FROM shop.t", "2")
}
