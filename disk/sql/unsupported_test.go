package sql_test

import (
	"testing"

	"github.com/pandabeardb/panda/disk/personality"
)

func TestNewerStatementsAreRefusedByName(t *testing.T) {
	g := openHouseOf(t, t.TempDir(), personality.MySQL84).guest("test")
	g.run("alter  instance reload tls", "support 'ALTER INSTANCE'")
	g.run("SET RESOURCE GROUP batch", "support 'SET RESOURCE GROUP'")
	g.run("SELECT /*+ RESOURCE_GROUP(batch) */ 1", "support 'RESOURCE_GROUP'")
	g.run("SELECT CAST(POINT(1, 1) AS MULTIPOINT)", "spatial type")
	g.run("CREATE TABLE t (n INT NOT SECONDARY)", "support 'NOT SECONDARY'")
	g.run("CREATE TABLE t (n INT) START TRANSACTION", "outside a binary log")
	g.run("SET pseudo_slave_mode = 1", "")
	g.run("CREATE TABLE t (n INT) START TRANSACTION", "")
}

func TestNewerNamesOfSemiSync(t *testing.T) {
	g := openHouseOf(t, t.TempDir(), personality.MySQL84).guest("test")
	g.run("SET GLOBAL rpl_semi_sync_source_enabled = 1", "")
	g.run("SHOW STATUS LIKE 'Rpl_semi_sync_master_status'", "|ON")
}
