package sql_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
)

// runServer starts a server on a directory, calls the callback, and shuts the server down.
func runServer(t *testing.T, path string, use func(g *guest, dir *datadir.Dir)) {
	t.Helper()
	dir, err := datadir.Open(path, datadir.Options{Write: true})
	if err != nil {
		t.Fatal(err)
	}
	server, err := sql.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	s, err := server.Connect(&sql.Client{ID: 1, User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost", Collation: 33}, func() {})
	if err != nil {
		t.Fatal(err)
	}
	use(&guest{s, t}, dir)
	s.Close()
	if err := errors.Join(server.Close(), dir.Close()); err != nil {
		t.Fatal(err)
	}
}

func TestStatisticsAreKept(t *testing.T) {
	path := t.TempDir()
	name := filepath.Join(path, "panda-statistics")
	read := func() []byte { file, _ := os.ReadFile(name); return file }
	write := func(file []byte) {
		if err := os.WriteFile(name, file, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(when, value string, want bool) {
		t.Helper()
		if bytes.Contains(read(), []byte(value)) != want {
			t.Fatalf("%s: %q is in the file: %t", when, value, !want)
		}
	}
	const join = "SELECT COUNT(*) FROM d.t a JOIN d.t b ON a.id = b.id WHERE a.c LIKE '%d' AND b.c <> ''"

	runServer(t, path, func(g *guest, dir *datadir.Dir) {
		g.run("CREATE DATABASE d", "")
		g.run("CREATE TABLE d.t (id INT PRIMARY KEY AUTO_INCREMENT, c VARCHAR(20), n INT, b TEXT) ENGINE=InnoDB", "")
		g.run("INSERT INTO d.t (c) VALUES ('initial')", "")
		for range 12 {
			g.run("INSERT INTO d.t (c) SELECT c FROM d.t", "")
		}
		g.run("ANALYZE TABLE d.t", "OK")
		expect("after ANALYZE", "initial", true)
		snapshot, err := dir.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		defer snapshot.Close()
		g.run("UPDATE d.t SET c = 'changed' ORDER BY id LIMIT 250", "")
		g.run("ANALYZE TABLE d.t", "OK")
		expect("after ANALYZE during a backup", "changed", true)
		if err := snapshot.Copy(func([]byte) error { return nil }); err != nil {
			t.Error(err)
		}
		g.run("UPDATE d.t SET c = 'second' ORDER BY id LIMIT 250", "")
	})
	runServer(t, path, func(*guest, *datadir.Dir) {})
	runServer(t, path, func(g *guest, _ *datadir.Dir) { g.run(join, "250") })
	expect("after few changes and restarts", "changed", true)
	runServer(t, path, func(g *guest, _ *datadir.Dir) {
		g.run("UPDATE d.t SET c = 'third' ORDER BY id LIMIT 250", "")
		g.run(join, "250")
		expect("before the shutdown", "third", false)
	})
	expect("after the changes of two runs", "third", true)

	good := read()
	for _, damaged := range [][]byte{nil, good[:len(good)/2], bytes.Replace(good, []byte("third"), []byte("thirt"), 1)} {
		write(damaged)
		runServer(t, path, func(g *guest, _ *datadir.Dir) { g.run(join, "250") })
		if !bytes.Equal(read(), good) {
			t.Fatalf("a damaged file of %d bytes was not replaced", len(damaged))
		}
	}

	runServer(t, path, func(g *guest, _ *datadir.Dir) {
		g.run("ALTER TABLE d.t MODIFY id BIGINT", "")
		g.run("UPDATE d.t SET c = 'altered'", "")
	})
	write(good) // as after a crash, or a run of MySQL
	runServer(t, path, func(g *guest, _ *datadir.Dir) { g.run(join, "4096") })
	expect("with another definition", "altered", true)

	good = read()
	runServer(t, path, func(g *guest, _ *datadir.Dir) { g.run("RENAME TABLE d.t TO d.u", "") })
	expect("after RENAME", "altered", false)
	write(good)
	runServer(t, path, func(g *guest, _ *datadir.Dir) { g.run("RENAME TABLE d.u TO d.t", "") })
	expect("for a table that was missing", "altered", false)
	write(good)
	runServer(t, path, func(g *guest, _ *datadir.Dir) { g.run("DROP DATABASE d", "") })
	if _, err := os.Stat(name); err == nil {
		t.Error("the file remains after DROP DATABASE")
	}
}

func TestStatisticsOptions(t *testing.T) {
	path := t.TempDir()
	g := openHouseOf(t, path, personality.MySQL84).guest("test")
	g.run("SET cte_max_recursion_depth = 1500", "")
	for name, option := range map[string]string{"usual": "", "transient": "STATS_PERSISTENT=0", "frozen": "STATS_AUTO_RECALC=0", "narrow": "STATS_SAMPLE_PAGES=1"} {
		g.run(fmt.Sprintf("CREATE TABLE %s (id INT PRIMARY KEY, c CHAR(60)) %s "+
			"WITH RECURSIVE n (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n WHERE id < 1500) SELECT id, '%[1]s old' AS c FROM n", name, option), "")
		g.run("ANALYZE TABLE "+name, "OK")
		g.run("UPDATE "+name+" SET c = REPLACE(c, 'old', 'new')", "")
		g.run(fmt.Sprintf("SELECT COUNT(*) FROM %s a JOIN %[1]s b USING (id) WHERE a.c LIKE '%%w' AND b.c <> ''", name), "1500")
	}
	g.run("ANALYZE TABLE transient", "OK") // saves all samples
	file, _ := os.ReadFile(filepath.Join(path, "panda-statistics"))
	count := func(text string) int { return bytes.Count(file, []byte(text)) }
	if usual, narrow := count("usual new"), count("narrow new"); narrow == 0 || usual < 3*narrow || count("transient") > 0 || count("frozen old") == 0 {
		t.Error(usual, narrow, count("transient"), count("frozen old"))
	}
}
