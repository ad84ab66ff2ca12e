package mysqlcluster

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

func TestReplicaWithADamagedSystemTableIsCopied(t *testing.T) {
	testenv.LongOnly(t)
	c := Start(t, Options{})
	n := c.Follower()
	n.Must("CREATE DATABASE d; CREATE FUNCTION d.f() RETURNS INT DETERMINISTIC RETURN 7")
	for _, table := range []string{"user", "proc"} {
		n.Order("slots", "--check") // waits until the node has applied everything
		n.Stop()
		data := only(t, n, "shard-0-*/data")
		if err := os.Truncate(data+"/mysql/"+table+".MYD", 0); err != nil {
			t.Fatal(err)
		}
		n.Start()
		testenv.Await(t, "a copy to replace "+table, func() bool {
			return os.Rename(filepath.Join(data, "..", "replaced"), filepath.Join(data, "..", table)) == nil
		})
		c.AwaitSettled()
	}
	n.Order("slots", "--check")
}
