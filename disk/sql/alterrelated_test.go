package sql_test

import (
	"testing"
	"testing/synctest"
)

// inBothPersonalities runs a test with three sessions, under 5.5 and then under 8.4.
func inBothPersonalities(t *testing.T, test func(a, b, c *guest, newer bool)) {
	for i, open := range []func(*testing.T) *house{newHouse, newHouse84} {
		synctest.Test(t, func(t *testing.T) {
			h := open(t)
			h.guest("test").run("SET GLOBAL lock_wait_timeout = 5", "") // a stall fails quickly
			test(h.guest("test"), h.guest("test"), h.guest("test"), i == 1)
		})
	}
}

func TestParentAndChildAreAlteredAtOnce(t *testing.T) {
	for _, change := range []string{"ADD KEY (n)", "ADD extra INT", "MODIFY n BIGINT"} {
		for _, order := range [][2]string{{"child", "parent"}, {"parent", "child"}} {
			inBothPersonalities(t, func(a, b, reader *guest, _ bool) {
				a.run("CREATE TABLE parent (id INT PRIMARY KEY, n INT)", "")
				a.run("CREATE TABLE child (id INT PRIMARY KEY, n INT, FOREIGN KEY (id) REFERENCES parent (id))", "")
				reader.run("BEGIN", "")
				reader.run("SELECT * FROM "+order[0], "")
				first, second := a.start("ALTER TABLE "+order[0]+" "+change), b.start("ALTER TABLE "+order[1]+" "+change)
				reader.run("COMMIT", "")
				first("")
				second("")
			})
		}
	}
}

// A foreign key can appear after ALTER TABLE has validated the parent's new definition, and before it installs it.
func TestForeignKeyAddedWhileItsParentIsAltered(t *testing.T) {
	for _, c := range []struct{ change, answer55, answer84 string }{
		{"DROP KEY code", "needed in a foreign key constraint", "needed in a foreign key constraint"},
		{"DROP code", "errno: 150", "Cannot drop column 'code'"},
		{"MODIFY code BIGINT", "errno: 150", "are incompatible"},
		{"ADD extra INT", "", ""},
		{"ADD KEY (n)", "", ""},
	} {
		inBothPersonalities(t, func(a, b, holder *guest, newer bool) {
			a.run("CREATE TABLE parent (id INT PRIMARY KEY, code INT, n INT, UNIQUE KEY code (code)) SELECT 1 AS id, 7 AS code", "")
			a.run("CREATE TABLE other (id INT PRIMARY KEY)", "")
			a.run("CREATE TABLE late (code INT, n INT)", "")
			holder.run("LOCK TABLES other WRITE", "") // delays the child's ALTER after it has locked the first parent
			b.run("LOCK TABLES late WRITE", "")
			added := b.start("ALTER TABLE late ADD FOREIGN KEY (code) REFERENCES parent (code), ADD FOREIGN KEY (n) REFERENCES other (id)")
			altered := a.start("ALTER TABLE parent " + c.change)
			holder.run("UNLOCK TABLES", "")
			added("")
			altered(map[bool]string{false: c.answer55, true: c.answer84}[newer]) // without waiting for the child's lock
			b.run("UNLOCK TABLES", "")
			b.run("INSERT late (code) VALUES (7)", "1 affected")
			b.run("INSERT late (code) VALUES (8)", "a foreign key constraint fails")
			b.run("DELETE FROM parent", "a foreign key constraint fails")
		})
	}
}

func TestParentIsRenamedWhileItsChildIsAltered(t *testing.T) {
	for _, rename := range []string{"RENAME TABLE parent TO renamed", "ALTER TABLE parent ADD m INT, RENAME TO renamed"} {
		for _, change := range []string{"ADD KEY (n)", "MODIFY n BIGINT"} {
			inBothPersonalities(t, func(a, b, holder *guest, _ bool) {
				a.run("CREATE TABLE parent (id INT PRIMARY KEY) SELECT 1 AS id", "")
				a.run("CREATE TABLE child (id INT, n INT, FOREIGN KEY (id) REFERENCES parent (id))", "")
				holder.run("BEGIN", "")
				holder.run("SELECT * FROM parent", "")
				renamed, altered := a.start(rename), b.start("ALTER TABLE child "+change)
				holder.run("COMMIT", "")
				renamed("")
				altered("")
				b.run("INSERT child VALUES (1, 1)", "1 affected")
				b.run("DELETE FROM renamed", "a foreign key constraint fails")
			})
		}
	}
}

// LOCK TABLES need not name the parent.
func TestLockedChildWaitsForDDLOfItsParent(t *testing.T) {
	inBothPersonalities(t, func(a, b, holder *guest, _ bool) {
		a.run("CREATE TABLE parent (id INT PRIMARY KEY) SELECT 1 AS id", "")
		a.run("CREATE TABLE child (id INT, n INT, FOREIGN KEY (id) REFERENCES parent (id))", "")
		b.run("LOCK TABLES child WRITE", "")
		holder.run("BEGIN", "")
		holder.run("SELECT * FROM parent", "")
		renamed, altered := a.start("RENAME TABLE parent TO renamed"), b.start("ALTER TABLE child MODIFY n BIGINT")
		holder.run("SELECT COUNT(*) FROM information_schema.processlist WHERE state LIKE 'Waiting for%'", "\n2\n")
		holder.run("COMMIT", "")
		renamed("")
		altered("")
		a.run("RENAME TABLE renamed TO parent", "") // the ALTER has released its lock
		b.run("INSERT child VALUES (1, 1)", "1 affected")
		a.run("DELETE FROM parent", "a foreign key constraint fails")
	})
}

func TestAlterOfLockedChildAvoidsDeadlock(t *testing.T) {
	const parent = "CREATE TABLE parent (id INT PRIMARY KEY)"
	for _, statement := range []string{"LOCK TABLES parent WRITE, z WRITE", "DROP TABLE parent, z", "RENAME TABLE parent TO a, z TO b", parent} {
		inBothPersonalities(t, func(a, b, _ *guest, _ bool) {
			a.run("SET foreign_key_checks = 0", "")
			b.run("SET foreign_key_checks = 0", "")
			if statement != parent {
				a.run(parent, "")
			}
			a.run("CREATE TABLE z (id INT, n INT, FOREIGN KEY (id) REFERENCES parent (id))", "")
			a.run("LOCK TABLES z WRITE", "")
			done := b.start(statement)
			a.run("ALTER TABLE z ADD KEY (n) /* during "+statement+" */", "")
			a.run("UNLOCK TABLES", "")
			done("")
		})
	}
}

// A wait for the parent during the swap would block the child's readers and the parent's cascades.
func TestForeignKeyIsDroppedWhileItsParentIsLocked(t *testing.T) {
	inBothPersonalities(t, func(a, holder, _ *guest, _ bool) {
		a.run("CREATE TABLE parent (id INT PRIMARY KEY)", "")
		a.run("CREATE TABLE child (id INT PRIMARY KEY, CONSTRAINT fk FOREIGN KEY (id) REFERENCES parent (id) ON DELETE CASCADE)", "")
		holder.run("LOCK TABLES parent WRITE", "")
		a.run("ALTER TABLE child DROP FOREIGN KEY fk", "")
	})
}
