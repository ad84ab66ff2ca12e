package sql_test

import "testing"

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
