package sql_test

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/disk/sql/tablecache"
)

type directory84 struct{ *sqltest.Directory }

func (directory84) Personality() personality.Personality { return personality.MySQL84 }

// Most drivers ask for CLIENT_FOUND_ROWS, which recorded scripts cannot do.
func TestUpsertCountsFoundRows(t *testing.T) {
	t.Run("5.5", func(t *testing.T) { checkUpsertCounts(t, sqltest.New()) })
	t.Run("8.4", func(t *testing.T) { checkUpsertCounts(t, directory84{sqltest.New()}) })
}

func checkUpsertCounts(t *testing.T, dir tablecache.Directory) {
	server, err := sql.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	s, err := server.Connect(&sql.Client{ID: 1, User: "root", Schema: "test", Collation: 33, FoundRows: true}, func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	sqltest.Run(s, "CREATE TABLE t (id INT PRIMARY KEY, n INT)")
	for _, c := range []struct{ rows, want string }{{"(1, 1)", "1"}, {"(1, 1)", "1"}, {"(1, 2)", "2"}, {"(1, 2), (1, 3), (2, 1)", "4"}} {
		result := sqltest.Run(s, "INSERT INTO t VALUES "+c.rows+" ON DUPLICATE KEY UPDATE n = VALUES(n)")
		if !strings.HasSuffix(sqltest.Run(s, "SELECT ROW_COUNT()"), "\n"+c.want+"\n") {
			t.Errorf("%s: got %q, want %s affected rows", c.rows, result, c.want)
		}
	}
}

// MySQL accepts the first upsert, and assigns the value of whichever source row it has read last.
func TestUpsertFromResortedQuery(t *testing.T) {
	const upsert = "INSERT INTO t (SELECT id, v FROM s ORDER BY v LIMIT 2) ORDER BY id LIMIT 1 ON DUPLICATE KEY UPDATE t.v = "
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE s (id INT PRIMARY KEY, v INT)", "")
	g.run("CREATE TABLE t LIKE s", "")
	g.run("INSERT INTO s VALUES (1, 7), (2, 8)", "")
	g.run("INSERT INTO t VALUES (1, 0)", "")
	g.run(upsert+"s.v", "Unknown column 's.v'")
	g.run(upsert+"VALUES(v)", "2 affected")
	g.run("SELECT v FROM t", "\n7\n")
}
