package sqlshard

import (
	"math/rand/v2"
	"regexp"
	"strconv"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// In these tables, a statement's own cascades and triggers change rows that the statement has read but not yet written.
const tangledTables = `CREATE DATABASE d; USE d; SET foreign_key_checks = 0;
	CREATE TABLE tree (id INT PRIMARY KEY, up INT, leaf INT, v INT, at TIMESTAMP, KEY (v),
		FOREIGN KEY (up) REFERENCES tree (id) ON DELETE SET NULL, FOREIGN KEY (leaf) REFERENCES leaf (id) ON DELETE SET NULL ON UPDATE SET NULL);
	CREATE TABLE leaf (id INT PRIMARY KEY, up INT, u INT UNIQUE, side INT, f FLOAT, c CHAR(4) CHARSET utf8, b BIT(3), t TEXT,
		FOREIGN KEY (up) REFERENCES tree (id) ON DELETE CASCADE ON UPDATE CASCADE, FOREIGN KEY (side) REFERENCES side (id) ON DELETE SET NULL ON UPDATE CASCADE);
	CREATE TABLE side (id INT PRIMARY KEY, v INT);
	CREATE TABLE bag (u INT, v INT, k INT UNIQUE, FOREIGN KEY (u) REFERENCES leaf (u) ON DELETE SET NULL ON UPDATE CASCADE);
	CREATE TABLE parts (id INT, v INT, f DOUBLE, PRIMARY KEY (id)) PARTITION BY HASH (id) PARTITIONS 3;
	CREATE FUNCTION shake(n INT) RETURNS INT DETERMINISTIC BEGIN UPDATE IGNORE side SET id = (id + n) % 6; RETURN n; END;
	CREATE VIEW shaken AS SELECT * FROM leaf WHERE shake(1) WITH CHECK OPTION;
	CREATE VIEW pairs AS SELECT tree.id, tree.v, leaf.u, leaf.f FROM tree JOIN leaf ON leaf.up = tree.id`

// Each ? is replaced by a small number.
var tangledChanges = []string{
	"INSERT IGNORE tree (id, v) VALUES (?, ?), (?, ?), (?, ?), (?, ?)", "INSERT IGNORE side VALUES (?, ?), (?, ?), (?, ?)", "INSERT IGNORE parts VALUES (?, ?, 0), (?, ?, -0e0)",
	"INSERT IGNORE leaf VALUES (?, ?, ?, ?, 0, 'a ', ?, ''), (?, ?, ?, NULL, -0e0, 'é', ?, REPEAT('?', 9000))", "INSERT IGNORE leaf (id, up, u, side) SELECT id, id, v, ? FROM tree",
	"INSERT IGNORE bag SELECT u, ?, NULLIF(id, ?) FROM leaf", "UPDATE IGNORE tree SET up = (id + ?) % 6, leaf = (id + ?) % 6", "UPDATE IGNORE tree SET leaf = id", "UPDATE IGNORE leaf SET side = id",

	"DELETE FROM tree WHERE id > ? ORDER BY v LIMIT 2", "DELETE FROM tree WHERE v = ?", "DELETE a, b FROM tree a JOIN tree b ON b.up = a.id WHERE a.id = ?",
	"DELETE leaf, tree FROM leaf JOIN tree ON tree.leaf = leaf.id WHERE leaf.id = ?", "DELETE side, leaf, bag FROM side JOIN leaf ON leaf.side = side.id JOIN bag USING (u) WHERE side.id = ?",
	"DELETE FROM leaf WHERE shake(?) > id ORDER BY u LIMIT 2", "DELETE FROM bag ORDER BY v LIMIT ?",

	"UPDATE IGNORE tree SET id = (id + ?) % 6, v = ? ORDER BY v", "UPDATE IGNORE leaf SET id = ?, u = ? WHERE id = ?", "UPDATE leaf SET f = shake(?) WHERE id >= ?",
	"UPDATE leaf SET c = shake(?) ORDER BY f", "UPDATE leaf SET f = -f, c = CONCAT(c, ' '), b = ?", "UPDATE parts SET f = -f", "UPDATE pairs SET u = ? WHERE id = ?",
	"UPDATE IGNORE tree a JOIN tree b ON b.up = a.id SET a.v = ?, b.leaf = ?", "UPDATE IGNORE leaf JOIN bag USING (u) SET leaf.u = ?, bag.v = ?",
	"UPDATE IGNORE leaf JOIN tree ON tree.leaf = leaf.id SET leaf.id = ?, tree.v = ?", "UPDATE side JOIN leaf ON leaf.side = side.id SET side.id = side.id + 6, leaf.t = ? WHERE side.id = ?",
	"UPDATE parts a JOIN parts b ON b.v = a.id SET a.v = ?, b.f = ?", "UPDATE IGNORE parts SET id = (id + ?) % 6", "UPDATE bag a, bag b SET a.v = ?, b.k = NULL WHERE a.k = ? AND b.v = ?",

	"REPLACE tree (id, up, leaf) VALUES (?, ?, ?)", "REPLACE leaf (id, u, up) VALUES (?, ?, ?), (?, ?, NULL)", "REPLACE bag VALUES (NULL, ?, ?)", "REPLACE parts SELECT id, v, ? FROM side",
	"INSERT leaf (id, u) VALUES (?, ?), (?, ?) ON DUPLICATE KEY UPDATE f = shake(?), u = ?", "INSERT tree (id) SELECT up FROM leaf WHERE up > ? ON DUPLICATE KEY UPDATE id = ?",
	"UPDATE shaken SET f = ? WHERE id = ?", "DELETE FROM shaken WHERE id = ?", "REPLACE shaken (id, u, side) VALUES (?, ?, ?)", "REPLACE leaf (id, u, f) VALUES (?, ?, shake(?))",
	"UPDATE leaf a, leaf b SET a.f = shake(?), b.c = shake(?) WHERE a.id = ? AND b.id <= a.id", "UPDATE leaf, parts SET leaf.f = 1, parts.v = shake(?) WHERE parts.id = leaf.id",
	"INSERT shaken (id) VALUES (?) ON DUPLICATE KEY UPDATE f = ?", "UPDATE leaf SET f = (SELECT shake(?) FROM parts WHERE id = leaf.id)",

	"CREATE TRIGGER e BEFORE INSERT ON leaf FOR EACH ROW DO shake(1)", "DROP TRIGGER e", "CREATE TRIGGER f AFTER UPDATE ON leaf FOR EACH ROW DO shake(2)", "DROP TRIGGER f",
	"CREATE TRIGGER a BEFORE UPDATE ON leaf FOR EACH ROW DELETE FROM side WHERE id = OLD.side", "DROP TRIGGER a",
	"CREATE TRIGGER b BEFORE DELETE ON leaf FOR EACH ROW UPDATE IGNORE side SET id = id + 6 WHERE id = OLD.side", "DROP TRIGGER b",
	"CREATE TRIGGER c AFTER DELETE ON tree FOR EACH ROW DELETE FROM leaf WHERE id = OLD.id + 1", "DROP TRIGGER c",
	"CREATE TRIGGER d BEFORE DELETE ON tree FOR EACH ROW DELETE FROM leaf WHERE id = OLD.leaf", "DROP TRIGGER d",
	"BEGIN", "COMMIT", "COMMIT", "SAVEPOINT s", "ROLLBACK TO s",
}

// A follower halts if its row differs from the logged before image, so the leader must log the state that each row had
// at the time of the write.
func TestBeforeImagesFitHealthyFollowers(t *testing.T) {
	random, placeholder := rand.New(rand.NewPCG(testenv.Seed(t), 0)), regexp.MustCompile(`\?`)
	simulate(t, 2, func(c *cluster) {
		c.run(tangledTables)
		k, follower, copies := c.connect(c.leader(), false), c.followers()[0], c.copies()
		k.run("USE d")
		count, succeeded := testenv.Scale(1000, 30000), 0
		for range count {
			const fillers = 9 // the first statements insert rows, so that the tables do not become empty
			template := tangledChanges[random.IntN([]int{fillers, len(tangledChanges)}[random.IntN(2)])]
			statement := placeholder.ReplaceAllStringFunc(template, func(string) string { return strconv.Itoa(random.IntN(6)) })
			if _, err := k.try(statement); err == nil {
				succeeded++
			}
			if elapse(2 * lingerTime); follower.Disputes() || c.copies() != copies {
				t.Fatalf("%s: %s", statement, c.haltReasons())
			}
		}
		k.run("COMMIT")
		if c.wantEqual(); 2*succeeded < count {
			t.Errorf("only %d of %d statements succeeded", succeeded, count)
		}
	})
}
