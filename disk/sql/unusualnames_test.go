package sql_test

import "testing"

func TestGeneratedForeignKeyNamesAreNotEncoded(t *testing.T) {
	a := newHouse84(t).guest("test")
	const names = "SELECT GROUP_CONCAT(CONSTRAINT_NAME ORDER BY CONSTRAINT_NAME) FROM information_schema.REFERENTIAL_CONSTRAINTS"
	a.run("CREATE TABLE p (n INT PRIMARY KEY) ENGINE=InnoDB", "")
	a.run("CREATE TABLE `a-b` (n INT, FOREIGN KEY (n) REFERENCES p (n)) ENGINE=InnoDB", "")
	a.run(names, "\na-b_ibfk_1\n")
	a.run("ALTER TABLE `a-b` ADD CONSTRAINT `a@002db_ibfk_2` FOREIGN KEY (n) REFERENCES p (n)", "") // as MySQL 5.5.9 names it
	a.run("ALTER TABLE `a-b` ADD FOREIGN KEY (n) REFERENCES p (n)", "")
	a.run(names, "\na-b_ibfk_1,a-b_ibfk_3,a@002db_ibfk_2\n")
	a.run("ALTER TABLE `a-b` DROP FOREIGN KEY `a@002db_ibfk_1`", "") // from the log of a server that encodes the name
	a.run("RENAME TABLE `a-b` TO `c d`", "")
	a.run(names, "\nc d_ibfk_2,c d_ibfk_3\n")
	a.run("ALTER TABLE `c d` ADD CONSTRAINT `c@0020d_ibfk_3` FOREIGN KEY (n) REFERENCES p (n), ADD CONSTRAINT `c@0020d_ibfk_4` FOREIGN KEY (n) REFERENCES p (n)", "")
	a.run("ALTER TABLE `c d` DROP FOREIGN KEY `c d_ibfk_4`", "")
	a.run("RENAME TABLE `c d` TO e", "") // two keys have the number 3
	a.run(names, "\nc@0020d_ibfk_3,e_ibfk_2,e_ibfk_3\n")
}

// Slaves of MySQL 5.5 and replicas of 1.0.0-rc1 repeat the statements, and must arrive at the same names.
func TestGeneratedForeignKeyNamesOf55(t *testing.T) {
	a := newHouse(t).guest("test")
	const names = "SELECT CONSTRAINT_NAME FROM information_schema.REFERENTIAL_CONSTRAINTS"
	a.run("CREATE TABLE p (n INT PRIMARY KEY) ENGINE=InnoDB", "")
	a.run("CREATE TABLE `a-b` (n INT, FOREIGN KEY (n) REFERENCES p (n)) ENGINE=InnoDB", "")
	a.run(names, "\na@002db_ibfk_1\n")
	a.run("RENAME TABLE `a-b` TO `c d`", "")
	a.run(names, "\nc@0020d_ibfk_1\n")
}

func TestUnencodedForeignKeyNameIsNotGeneratedUnder55(t *testing.T) {
	a := newHouse(t).guest("test")
	const names = "SELECT GROUP_CONCAT(CONSTRAINT_NAME ORDER BY CONSTRAINT_NAME) FROM information_schema.REFERENTIAL_CONSTRAINTS"
	a.run("CREATE TABLE p (n INT PRIMARY KEY) ENGINE=InnoDB", "")
	a.run("CREATE TABLE `a-b` (n INT, CONSTRAINT `a-b_ibfk_1` FOREIGN KEY (n) REFERENCES p (n)) ENGINE=InnoDB", "")
	a.run("ALTER TABLE `a-b` DROP FOREIGN KEY `a@002db_ibfk_1`", "Error on rename")
	a.run("ALTER TABLE `a-b` ADD FOREIGN KEY (n) REFERENCES p (n)", "")
	a.run(names, "\na-b_ibfk_1,a@002db_ibfk_1\n")
	a.run("RENAME TABLE `a-b` TO `c d`", "")
	a.run(names, "\na-b_ibfk_1,c@0020d_ibfk_1\n")
	a.run("ALTER TABLE `c d` DROP FOREIGN KEY `c d_ibfk_1`", "Error on rename")
}

func TestDatabaseNamedLikeInnoDBFile(t *testing.T) {
	a := newHouse(t).guest("test")
	for _, name := range []string{"ibdata2", "IBDATA1", "ib_logfile2"} {
		a.run("CREATE DATABASE "+name, "Incorrect database name")
	}
	a.run("CREATE DATABASE `ibdata2.ibd`", "")
}

func TestShowEventsOfDatabasesThatDifferInCase(t *testing.T) {
	a := newHouse(t).guest("test")
	a.run("CREATE DATABASE Test", "")
	a.run("CREATE EVENT Test.e ON SCHEDULE EVERY 1 DAY DISABLE DO DO 1", "")
	a.run("SHOW EVENTS FROM Test", "")
	a.run("SELECT FOUND_ROWS()", "\n1\n")
	a.run("SHOW EVENTS FROM test", "")
	a.run("SELECT FOUND_ROWS()", "\n0\n")
}
