package sql_test

import (
	"testing"

	"github.com/pandabeardb/panda/disk/personality"
)

// TestAutoIncrementAfterRestart checks that InnoDB derives the counter from the column's highest value, for every
// numeric type.
func TestAutoIncrementAfterRestart(t *testing.T) {
	path := t.TempDir()
	tables := []struct{ name, kind, highest, want string }{
		{"f", "FLOAT", "7", "8"}, {"d", "DOUBLE", "7", "8"}, {"i", "INT", "-7", "1"},
	}
	t.Run("before", func(t *testing.T) {
		g := openHouse(t, path).guest("test")
		for _, c := range tables {
			g.run("CREATE TABLE "+c.name+" (id "+c.kind+" AUTO_INCREMENT PRIMARY KEY) SELECT "+c.highest+" id", "1 affected")
		}
		g.run("CREATE TABLE exhausted (id SERIAL) SELECT ~0 id", "1 affected")
	})
	g := openHouse(t, path).guest("test")
	for _, c := range tables {
		g.run("INSERT INTO "+c.name+" VALUES (NULL)", "1 affected")
		g.run("SELECT MAX(id) FROM "+c.name, c.want)
	}
	g.run("INSERT INTO exhausted VALUES (NULL)", "Failed to read auto-increment value")
}

func TestAutoIncrementOutlastsItsPartition(t *testing.T) {
	path := t.TempDir()
	changes := map[string]string{
		"dropped": "DROP PARTITION p0", "two": "DROP PARTITION p0, p1", "truncated": "TRUNCATE PARTITION p0",
		"merged": "REORGANIZE PARTITION p0, p1 INTO (PARTITION p1 VALUES LESS THAN (20))",
	}
	t.Run("before", func(t *testing.T) {
		g := openHouseOf(t, path, personality.MySQL84).guest("test")
		for name, change := range changes {
			g.run("CREATE TABLE "+name+" (id INT AUTO_INCREMENT, a INT, PRIMARY KEY (id, a)) PARTITION BY RANGE (a) "+
				"(PARTITION p0 VALUES LESS THAN (10), PARTITION p1 VALUES LESS THAN (20), PARTITION p2 VALUES LESS THAN (30))", "")
			g.run("INSERT INTO "+name+" (a) VALUES (5), (15), (25)", "3 affected")
			g.run("DELETE FROM "+name, "3 affected")
			g.run("ALTER TABLE "+name+" "+change, "")
		}
	})
	s := openHouseOf(t, path, personality.MySQL84).guest("test").Session
	for name := range changes {
		expectAnswers(t, s, "INSERT INTO "+name+" (a) VALUES (25)", "ok", "SELECT id FROM "+name, "ok 4")
	}
}
