package sql_test

import (
	"bytes"
	"os"
	"testing"

	"github.com/pandabeardb/panda/disk/innodb/page"
)

func TestCheckFindsMissingIndexEntry(t *testing.T) {
	root := t.TempDir()
	t.Run("create", func(t *testing.T) {
		g := openHouse(t, root).guest("test")
		g.run("SET GLOBAL innodb_file_per_table = 1", "")
		for name, options := range map[string]string{"whole": "", "parts": "PARTITION BY HASH (id) PARTITIONS 2"} {
			g.run("CREATE TABLE "+name+" (id INT PRIMARY KEY, k CHAR(4), KEY (k)) "+options, "")
			g.run("INSERT INTO "+name+" VALUES (1, 'kept'), (2, 'lost'), (4, 'kept')", "")
		}
	})
	const pageSize, indexRoot, infoBits, deleteMark = 16 << 10, 4, -5, 0x20
	for _, file := range []string{"/test/whole.ibd", "/test/parts#P#p0.ibd"} {
		data, err := os.ReadFile(root + file)
		mustSucceed(t, err)
		p := data[indexRoot*pageSize:][:pageSize]
		p[bytes.Index(p, []byte("lost"))+infoBits] |= deleteMark
		page.StampAll([][]byte{p})
		mustSucceed(t, os.WriteFile(root+file, data, 0o600))
	}
	g := openHouse(t, root).guest("test")
	for _, name := range []string{"whole", "parts"} {
		g.run("CHECK TABLE "+name, "Index 'k' contains 2 entries, should be 3.\ntest."+name+"|check|error|Corrupt")
	}
}

func TestCheckDuringWrites(t *testing.T) {
	h := newHouse(t)
	writer, checker := h.guest("test"), h.guest("test")
	for _, engine := range []string{"InnoDB", "MyISAM"} {
		writer.run("CREATE TABLE t (a INT, b INT, KEY (a), KEY (b), KEY (b, a)) ENGINE="+engine, "")
		for _, level := range []string{"READ UNCOMMITTED", "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"} {
			checker.run("SET SESSION TRANSACTION ISOLATION LEVEL "+level, "")
			done := make(chan struct{}, 1)
			go func() {
				for range 20 {
					for _, change := range []string{"BEGIN", "INSERT INTO t VALUES (1, 2), (3, NULL)", "UPDATE t SET a = -a", "DELETE FROM t LIMIT 1", "COMMIT"} {
						writer.run(change, "")
					}
				}
				done <- struct{}{}
			}()
			for len(done) == 0 && !t.Failed() {
				checker.run("CHECK TABLE t", "status|OK")
			}
			<-done
		}
		writer.run("DROP TABLE t", "")
	}
}
