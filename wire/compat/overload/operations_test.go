package overload

// The stress test's tables and operations. In an operation, {a|b} is replaced by one of the choices, %k by one of a few
// names (the same within the operation), %r and %s by two row numbers, and %x by a new random row number.

const stressSchema = `CREATE DATABASE d; USE d;
	SET GLOBAL innodb_flush_log_at_trx_commit = 2, GLOBAL innodb_lock_wait_timeout = 1, GLOBAL lock_wait_timeout = 1;
	CREATE TABLE parent (id INT PRIMARY KEY, n INT);
	CREATE TABLE child (id INT PRIMARY KEY, p INT, u INT, UNIQUE (u), FOREIGN KEY (p) REFERENCES parent (id) ON DELETE CASCADE ON UPDATE CASCADE);
	CREATE TABLE grandchild (id INT AUTO_INCREMENT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES child (id) ON DELETE SET NULL);
	CREATE TABLE loose (id INT PRIMARY KEY, p INT, KEY (p));
	CREATE TABLE account (id INT PRIMARY KEY, balance INT, KEY (balance));
	CREATE TABLE ledger (id INT PRIMARY KEY);
	CREATE TABLE plain (id INT PRIMARY KEY, u INT, s TEXT, UNIQUE (u)) ENGINE=MyISAM;
	CREATE TABLE united (id INT PRIMARY KEY, u INT, s TEXT, UNIQUE (u)) ENGINE=MERGE UNION=(plain);
	CREATE TABLE heap (id INT PRIMARY KEY, u INT, s CHAR(9), UNIQUE (u)) ENGINE=MEMORY;
	CREATE TABLE parted (id INT PRIMARY KEY, u INT, s TEXT, KEY (u)) PARTITION BY HASH (id) PARTITIONS 3;
	CREATE TABLE secret (id INT);
	CREATE USER guest@localhost; GRANT SELECT ON d.account TO guest@localhost`

// An operation is a list of statements that run in order until one fails. The worker then rolls back and unlocks.
type operation struct {
	weight int
	text   string
}

var operations = []operation{
	// Rows.
	{12, "INSERT IGNORE INTO parent VALUES (%r, 0), (%s, 0)"},
	{5, "DELETE FROM parent WHERE id = %r"},
	{3, "UPDATE parent SET {id|n} = %s WHERE id = %r"},
	{12, "{INSERT|REPLACE} INTO child (id, p, u) VALUES (%x, %r, %x)"},
	{3, "UPDATE child SET {p|u} = %s WHERE id = %r"},
	{4, "INSERT INTO grandchild (p) VALUES (%r); DELETE FROM grandchild WHERE p IS NULL"},
	{4, "BEGIN; DELETE FROM parent WHERE id = %r; SAVEPOINT a; INSERT INTO child (id, p, u) VALUES (%x, %s, %x); {DO 1|ROLLBACK TO a}; {COMMIT|ROLLBACK}"},
	{10, "BEGIN; UPDATE account SET balance = balance - 7 WHERE id = %r; UPDATE account SET balance = balance + 7 WHERE id = %s; {COMMIT|COMMIT|ROLLBACK}"},
	{3, "REPLACE INTO loose SELECT %x, id FROM parent WHERE id = %r; {DO 1|INSERT INTO loose VALUES (%x, %x)}"},
	{8, "{INSERT|REPLACE} INTO {plain|heap|parted} (id, u, s) VALUES (%r, %s, 'text')"},
	{4, "{UPDATE plain SET u = %s|UPDATE heap SET u = %s|UPDATE parted SET id = %s|DELETE FROM plain|DELETE FROM heap|DELETE FROM parted|DELETE FROM united} WHERE id = %r"},
	{8, "INSERT INTO n%k (p) VALUES (%r)"},
	{4, "SELECT * FROM {v%k|n%k|plain|united|heap|parted|e.t|child} {|LOCK IN SHARE MODE|FOR UPDATE}"},
	{2, "{CALL p%k(%r)|SELECT f%k(%r)|INSERT INTO e.t VALUES (%r)}"},
	{2, "PREPARE s FROM 'SELECT * FROM {child|n%k|v%k} WHERE p = ?'; SET @p = %r; EXECUTE s USING @p; EXECUTE s USING @p"},
	{1, "HANDLER {child|plain} OPEN AS h; HANDLER h READ FIRST; HANDLER h READ NEXT; HANDLER h CLOSE"},
	{1, "CREATE TEMPORARY TABLE IF NOT EXISTS scratch SELECT id FROM child; DROP TEMPORARY TABLE scratch"},
	{1, "SET SESSION TRANSACTION ISOLATION LEVEL {READ COMMITTED|REPEATABLE READ|SERIALIZABLE}"},

	// Definitions.
	{4, "CREATE TABLE n%k (p INT, FOREIGN KEY (p) REFERENCES parent (id) {|ON DELETE CASCADE|ON DELETE SET NULL}); INSERT INTO n%k VALUES (-1)"},
	{2, "{DROP TABLE n%k|TRUNCATE n%k|RENAME TABLE n%k TO m%k, m%k TO n%k|DROP TABLE IF EXISTS m%k}"},
	{2, "ALTER TABLE {child|account|plain|parted|heap|ledger|grandchild} {ADD extra INT|DROP extra|ADD KEY spare (id)|DROP KEY spare|COMMENT 'c%r'}"},
	{1, "ALTER TABLE parent {COMMENT 'c%r'|ENGINE=InnoDB|ADD KEY spare (n)|DROP KEY spare}"},
	{2, "{DELETE FROM loose WHERE p NOT IN (SELECT id FROM parent); ALTER TABLE loose ADD CONSTRAINT tight FOREIGN KEY (p) REFERENCES parent (id) ON DELETE CASCADE|ALTER TABLE loose DROP FOREIGN KEY tight}"},
	{1, "{TRUNCATE plain|TRUNCATE heap|TRUNCATE parted|TRUNCATE grandchild|ALTER TABLE parted PARTITION BY HASH (id) PARTITIONS {2|3}}"},
	{1, "{OPTIMIZE|ANALYZE|CHECK|CHECKSUM|REPAIR} TABLE {account|child|plain|parted|n%k}"},
	{2, "{CREATE OR REPLACE VIEW v%k AS SELECT p FROM {child|n%k}|DROP VIEW v%k}"},
	{2, "{CREATE TRIGGER t%k AFTER INSERT ON {child|n%k|plain} FOR EACH ROW REPLACE INTO heap (id) VALUES (%r)|DROP TRIGGER t%k}"},
	{1, "{CREATE PROCEDURE p%k(n INT) UPDATE child SET u = NULL WHERE id = n|DROP PROCEDURE p%k|ALTER PROCEDURE p%k COMMENT 'c'}"},
	{1, "{CREATE FUNCTION f%k(n INT) RETURNS INT RETURN (SELECT COUNT(*) FROM child WHERE p = n)|DROP FUNCTION f%k}"},
	{1, "{CREATE EVENT e%k ON SCHEDULE EVERY 1 SECOND DO DELETE FROM heap WHERE id = %r|DROP EVENT e%k|SET GLOBAL event_scheduler = {ON|OFF}}"},
	{2, "{CREATE DATABASE e|DROP DATABASE e|CREATE TABLE e.t (id INT) ENGINE={InnoDB|MyISAM}|CREATE TABLE e.t SELECT id FROM d.child|ALTER DATABASE e CHARACTER SET utf8}"},

	// Accounts and administration.
	{3, "GRANT {SELECT|INSERT|UPDATE (id)} ON d.{child|parent|plain} TO {guest|u%k}@localhost"},
	{2, "{REVOKE SELECT ON d.child FROM guest@localhost|CREATE USER u%k@localhost|DROP USER u%k@localhost|SET PASSWORD FOR u%k@localhost = PASSWORD('%r')|GRANT SELECT ON d.* TO u%k@localhost|SHOW GRANTS FOR u%k@localhost}"},
	{3, "FLUSH {TABLES|TABLES|TABLES plain, child|PRIVILEGES|STATUS|LOGS|HOSTS|USER_RESOURCES}"},
	{1, "{FLUSH TABLES WITH READ LOCK|LOCK TABLES account READ, child WRITE|LOCK TABLES account WRITE, plain READ LOCAL}; SELECT COUNT(*) FROM account; UNLOCK TABLES"},
	{2, "KILL {QUERY|QUERY|CONNECTION} %c"},
	{1, "SET GLOBAL {table_open_cache = {1|400}|sort_buffer_size = 100000|max_connections = 200|general_log = {ON|OFF}|long_query_time = 5}"},
	{4, "SHOW {FULL PROCESSLIST|TABLE STATUS|GLOBAL STATUS|GLOBAL VARIABLES|OPEN TABLES|TRIGGERS|EVENTS|PROCEDURE STATUS|ENGINE INNODB STATUS|CREATE TABLE n%k|INDEX FROM child|DATABASES}"},
	{2, "SELECT COUNT(*) FROM information_schema.{PROCESSLIST|USER_PRIVILEGES|INNODB_TRX|INNODB_LOCKS|SCHEMATA|TABLES WHERE table_schema = 'd'|KEY_COLUMN_USAGE WHERE table_schema IN ('d', 'e')|VIEWS WHERE table_schema = 'd'}"},
}

// expectedErrors lists the errors that concurrent operations may legitimately cause. Any other error is a finding.
var expectedErrors = map[int]string{
	1007: "database exists", 1008: "no such database", 1049: "no such database",
	1017: "no such table to rename", 1050: "table exists", 1051: "no such table", 1146: "no such table",
	1060: "column exists", 1061: "key exists", 1091: "no such column or key",
	1062: "duplicate key", 1217: "referenced", 1451: "referenced", 1452: "no parent",
	1094: "no such connection", 1317: "killed", 1205: "lock wait timeout", 1213: "deadlock",
	1133: "no such user", 1141: "no such grant", 1147: "no such grant", 1396: "user exists, or does not",
	1235: "trigger exists", 1359: "trigger exists", 1360: "no such trigger",
	1304: "routine exists", 1305: "no such routine", 1537: "event exists", 1539: "no such event",
	1356: "a view's table is gone", 1066: "handler is open", 1168: "the table of a MERGE table was altered",
}

// invariants are queries that never return a row. A query is skipped if its table is temporarily missing.
var invariants = []string{
	"SELECT SUM(balance), COUNT(*) FROM account HAVING SUM(balance) <> 0 OR COUNT(*) <> %n",
	"SELECT SUM(balance) FROM account FORCE INDEX (balance) WHERE balance IS NOT NULL HAVING SUM(balance) <> 0",
	"SELECT c.id, p FROM child c LEFT JOIN parent ON parent.id = p WHERE p IS NOT NULL AND parent.id IS NULL",
	"SELECT g.id, g.p FROM grandchild g LEFT JOIN child ON child.id = g.p WHERE g.p IS NOT NULL AND child.id IS NULL",
	"SELECT p FROM n%k LEFT JOIN parent ON parent.id = p WHERE p IS NOT NULL AND parent.id IS NULL",
	"SELECT u FROM child IGNORE INDEX (u) WHERE u IS NOT NULL GROUP BY u HAVING COUNT(*) > 1",
}

// finalInvariants hold when no statement runs.
var finalInvariants = []string{
	"SELECT u FROM plain IGNORE INDEX (u) WHERE u IS NOT NULL GROUP BY u HAVING COUNT(*) > 1",
	"SELECT u FROM heap IGNORE INDEX (u) WHERE u IS NOT NULL GROUP BY u HAVING COUNT(*) > 1",
	"SELECT id FROM parted GROUP BY id HAVING COUNT(*) > 1",
	"SELECT 1 FROM DUAL WHERE (SELECT COUNT(u) FROM child IGNORE INDEX (u)) <> (SELECT COUNT(*) FROM child FORCE INDEX (u) WHERE u >= 0)",
	"SELECT 1 FROM DUAL WHERE (SELECT COUNT(u) FROM plain IGNORE INDEX (u)) <> (SELECT COUNT(*) FROM plain FORCE INDEX (u) WHERE u >= 0)",
	"SELECT p FROM loose WHERE p NOT IN (SELECT id FROM parent) AND EXISTS (SELECT 1 FROM information_schema.TABLE_CONSTRAINTS WHERE table_schema = 'd' AND constraint_name = 'tight')",
}
