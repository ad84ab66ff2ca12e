package sqlproxy

import (
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/sql"
)

// After a reset, a session keeps a dropped database through a change of shard, until it selects another one.
func TestInheritedDatabase(t *testing.T) {
	const name = "tenant_1dropped"
	c := startCluster(t, time.Minute)
	c.connect(t, 1, "root", "").expect("CREATE DATABASE shop; CREATE TABLE shop.t (a INT); CREATE DATABASE " + name + "; DROP DATABASE " + name)
	reset, err := c.fronts[2].Protocol(false).Engine.Connect(&sql.Client{ID: c.fronts[2].nextID(), User: "root", Host: "localhost",
		AccountUser: "root", AccountHost: "localhost", IsReset: true, Schema: name, InheritedSchema: name}, func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer reset.Close()
	c.mustRun(reset.(*session), "SELECT a FROM shop.t", "CREATE DATABASE "+name, "CREATE TABLE own (a INT)", "DROP TABLE "+name+".own",
		"USE shop", "DROP DATABASE "+name, "SELECT a FROM t")
}
