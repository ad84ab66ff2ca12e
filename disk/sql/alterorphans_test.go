package sql_test

import "testing"

// TestAlterMakesNoOrphans cannot use recorded results. MySQL 5.5 truncates the child's values and keeps them, and 5.7
// refuses with a different error.
func TestAlterMakesNoOrphans(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE p (id VARCHAR(9) PRIMARY KEY) ENGINE=InnoDB", "")
	g.run("CREATE TABLE c (p VARCHAR(9), FOREIGN KEY (p) REFERENCES p (id)) ENGINE=InnoDB", "")
	g.run("INSERT INTO p VALUES ('abcdef')", "")
	g.run("INSERT INTO c VALUES ('abcdef'), (NULL)", "")
	g.run("ALTER TABLE c MODIFY p VARCHAR(3)", "a foreign key constraint fails")
	g.run("ALTER TABLE c MODIFY p VARCHAR(9) NOT NULL", "a foreign key constraint fails")
	g.run("ALTER TABLE c DROP p, ADD p VARCHAR(9) DEFAULT 'x'", "a foreign key constraint fails")
	g.run("CREATE TABLE tree (id INT PRIMARY KEY, up INT NOT NULL, x INT, FOREIGN KEY (up) REFERENCES tree (id)) ENGINE=InnoDB", "")
	g.run("INSERT INTO tree VALUES (0, 0, 1), (2, 0, 1), (3, 2, 2)", "")
	g.run("ALTER TABLE tree MODIFY up INT NOT NULL AUTO_INCREMENT", "a foreign key constraint fails")
	g.run("ALTER IGNORE TABLE tree ADD UNIQUE (x)", "a foreign key constraint fails")
	g.run("SELECT COUNT(*) n FROM tree", "n\n3")
}
