package sqlshard

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog/replicated"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/internal/testenv"
)

// Statements that a follower could not repeat from the binary log with the same result.
const unrepeatableChanges = `
CREATE DATABASE r; USE r
# definitions that have no faithful text
SET NAMES utf8; CREATE TABLE poll (id INT PRIMARY KEY, größe_д ENUM('да','нет') DEFAULT 'нет', b VARBINARY(4) DEFAULT 0xff005c27, at TIMESTAMP) CHARSET utf8; INSERT INTO poll (id) VALUES (1)
SET NAMES latin1; CREATE TABLE latin SELECT * FROM poll; SET NAMES utf8
SET sql_mode = 'STRICT_TRANS_TABLES,NO_ZERO_DATE'; CREATE TABLE strict SELECT * FROM poll
SET sql_mode = 'MAXDB'; CREATE TABLE maxdb SELECT * FROM poll
SET sql_mode = 'NO_BACKSLASH_ESCAPES'; CREATE TEMPORARY TABLE mine LIKE poll; CREATE TABLE unescaped LIKE mine
SET sql_mode = 'ANSI_QUOTES'; PREPARE q FROM 'CREATE TABLE "quoted" (a REAL)'; SET sql_mode = ''; EXECUTE q
# options of the host
CREATE TABLE wide (a VARCHAR(1000), KEY (a)) ROW_FORMAT=DYNAMIC; CREATE TABLE small (a INT PRIMARY KEY) KEY_BLOCK_SIZE=4; INSERT INTO small VALUES (1); ALTER TABLE small ADD b TIMESTAMP
CREATE DATABASE r2; CREATE TABLE r2.plain (a CHAR(1), b TIMESTAMP); ALTER DATABASE r2 COLLATE utf8_bin
# temporary tables that hide others
CREATE TRIGGER g BEFORE INSERT ON poll FOR EACH ROW DO 1; CREATE TRIGGER h AFTER INSERT ON poll FOR EACH ROW DO 2; CREATE TEMPORARY TABLE poll (a INT); DROP TRIGGER g; RENAME TABLE poll TO polled; DROP TABLE poll
CREATE VIEW v AS SELECT id FROM polled; RENAME TABLE v TO w, latin TO v; CREATE OR REPLACE VIEW w AS SELECT 'д' a
!DROP VIEW w, missing
# the settings of a copy
CREATE TABLE dated (d DATETIME, s CHAR(9)); INSERT INTO dated VALUES ('2020-03-29 02:30:00', '2020-02-31'), ('2001-01-01', 'b'), (NULL, NULL)
SET time_zone = '-03:30', auto_increment_increment = 5, auto_increment_offset = 2, sql_mode = ALLOW_INVALID_DATES; ALTER TABLE dated MODIFY d TIMESTAMP, MODIFY s DATE, ADD n INT AUTO_INCREMENT, ADD KEY (n), ORDER BY s DESC
SET time_zone = SYSTEM, auto_increment_increment = 1, auto_increment_offset = 1, sql_mode = ''
# cascades
CREATE TABLE top (id INT PRIMARY KEY, up INT, FOREIGN KEY (up) REFERENCES top (id) ON DELETE SET NULL); CREATE TABLE history (id INT)
CREATE TABLE middle (id INT PRIMARY KEY, up INT UNIQUE, v INT, FOREIGN KEY (up) REFERENCES top (id) ON DELETE CASCADE ON UPDATE CASCADE)
CREATE TABLE bag (up INT, v TEXT, FOREIGN KEY (up) REFERENCES middle (up) ON DELETE CASCADE ON UPDATE CASCADE); CREATE TABLE holder (up INT, FOREIGN KEY (up) REFERENCES middle (id))
INSERT INTO top VALUES (1,NULL), (2,NULL), (3,NULL), (4,NULL), (5,NULL), (6,NULL), (7,6), (8,8), (9,NULL); INSERT INTO middle SELECT id, id, 0 FROM top; INSERT INTO holder VALUES (5)
INSERT INTO bag SELECT a.id, REPEAT('x', 2000) FROM top a, top b, top c
UPDATE top JOIN middle ON middle.up = top.id SET top.id = top.id + 10, middle.v = 1 WHERE top.id < 3
DELETE bag, top FROM top JOIN bag ON bag.up = top.id WHERE top.id = 11
BEGIN; DELETE FROM top WHERE id = 3; SAVEPOINT s; DELETE FROM top WHERE id = 4; ROLLBACK TO s; UPDATE top SET id = 24 WHERE id = 4; COMMIT
BEGIN; DELETE FROM top WHERE id = 9
!DELETE FROM top WHERE id IN (5, 12) ORDER BY id DESC
DELETE IGNORE FROM top WHERE id IN (5, 6); REPLACE INTO top VALUES (8, NULL); COMMIT
CREATE TRIGGER keep BEFORE DELETE ON top FOR EACH ROW BEGIN SET foreign_key_checks = 0; INSERT INTO history VALUES (OLD.id); SET foreign_key_checks = 1; END
DELETE FROM top WHERE id IN (7, 12)
`

// configureDifferently gives each node different options. No option may affect the node's tables.
func configureDifferently(c *cluster) {
	for i, options := range []map[string]string{
		{"innodb_file_format": "Barracuda", "character_set_server": "cp1251"},
		{"innodb_large_prefix": "OFF", "sql_mode": "TRADITIONAL", "time_zone": "+09:00", "explicit_defaults_for_timestamp": "ON"},
		{"max_sort_length": "4", "auto_increment_increment": "7", "foreign_key_checks": "OFF", "read_only": "ON"},
	} {
		for name, value := range options {
			c.check(c.nodes[i].Server().Variables().Configure(name, value))
		}
	}
}

func TestFollowersApplyResults(t *testing.T) {
	simulate(t, 3, func(c *cluster) {
		configureDifferently(c)
		c.nodes[1].deaf = true
		k := c.connect(c.nodes[0], false)
		c.runScript(k, unrepeatableChanges)
		c.wantEqual()
		c.wantEqualFiles()
		c.wantEverywhere("SELECT GROUP_CONCAT(id ORDER BY id) FROM r.middle", k.run("SELECT GROUP_CONCAT(id ORDER BY id) FROM middle"))
		k.want("SELECT COUNT(*) FROM middle WHERE id IN (1, 3, 6, 8, 9)", "0")
		if events := k.run("SHOW BINLOG EVENTS"); strings.Count(events, "(r.bag)") != 2 { // the INSERT and the DELETE that name the table
			c.t.Errorf("the binary log has the rows of cascades:\n%s", events)
		}
	})
}

// Rows that no key orders are stored in insertion order on the leader, and in commit order on followers.
func TestAlterOrdersRowsAlikeOnAllReplicas(t *testing.T) {
	for name, table := range map[string]struct{ key, first, second string }{
		"key on a prefix":      {", UNIQUE (a(5))", "a", "b"},
		"equal in a collation": {"", "r907", "R907"}, // the first MD5 sum begins with aa, which Danish sorts last
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 2, func(c *cluster) {
				k, other := c.connect(c.leader(), false), c.connect(c.leader(), false)
				k.run("CREATE DATABASE d; USE d; CREATE TABLE t (a VARCHAR(9) NOT NULL" + table.key + "); BEGIN; INSERT INTO t VALUES ('" + table.first + "')")
				other.run("INSERT INTO d.t VALUES ('" + table.second + "')")
				c.runScript(k, "COMMIT; SET collation_connection = utf8_danish_ci; ALTER TABLE t ADD id SERIAL")
				c.wantEqual()
			})
		})
	}
}

func TestCopyUsesTheLeadersPacketLimit(t *testing.T) {
	simulate(t, 2, func(c *cluster) {
		c.runScript(c.connect(c.leader(), false), `
CREATE DATABASE d; USE d; CREATE TABLE t (id INT PRIMARY KEY, a MEDIUMTEXT); INSERT INTO t VALUES (1, REPEAT('x', 600000))
ALTER TABLE t ADD digest CHAR(32) AS (MD5(CONCAT(a, a))) STORED`)
		c.wantEverywhere("SELECT digest IS NULL FROM d.t", "1")
	})
}

// INTO OUTFILE leaves files in a database's folder, and only on some replicas.
func TestDropOfDatabaseWithStrayFiles(t *testing.T) {
	simulate(t, 2, func(c *cluster) {
		k, follower := c.connect(c.leader(), false), c.followers()[0]
		k.run("CREATE DATABASE d; CREATE TABLE d.t (a INT); CREATE PROCEDURE d.p() DO 1")
		c.wantEqual()
		for _, n := range c.nodes {
			f, err := n.data.Open("d/rows.txt", dio.Create)
			c.check(err)
			c.check(f.Close())
		}
		c.runScript(k, "!DROP DATABASE d\n!DROP DATABASE d")
		c.wantEqual()
		c.check(c.leader().data.Remove("d/rows.txt"))
		c.runScript(k, "DROP DATABASE d")
		c.wantEverywhere("SHOW DATABASES LIKE 'd'", "")
		c.readFile(follower.data, "stray-d-rows.txt")

		k.run("CREATE DATABASE d")
		c.wantEqual()
		for _, name := range []string{"rows.txt", strings.Repeat("x", 255)} {
			f, err := follower.data.Open("d/"+name, dio.Create)
			c.check(err)
			c.check(f.Close())
		}
		c.runScript(k, "DROP DATABASE d")
		for _, name := range []string{"rows.txt", "rows.txt.2", strings.Repeat("x", 232)} {
			c.readFile(follower.data, "stray-d-"+name)
		}
	})
}

func TestTablesNamedLikeTheCopyOfAlter(t *testing.T) {
	simulate(t, 2, func(c *cluster) {
		k := c.connect(c.leader(), false)
		k.run("CREATE DATABASE d; USE d; CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (p INT, FOREIGN KEY (p) REFERENCES p (id) ON UPDATE CASCADE)")
		c.runScript(k, "INSERT p VALUES (1); INSERT c VALUES (1); RENAME TABLE c TO `#sql-x`; UPDATE p SET id = 2")
		c.wantEverywhere("SELECT * FROM d.`#sql-x`", "2")
		for _, q := range []string{"CREATE TABLE `#sql-1a_2` (a INT)", "RENAME TABLE p TO `#sql-1a_2`", "ALTER TABLE p ADD b INT, RENAME `#sql-1a_2`"} {
			k.refuses(q, errno.WrongTableName)
		}
		c.wantEverywhere("SELECT * FROM d.p", "2")
	})
}

// Rows changed by cascades count towards a transaction's size limit, and a statement that exceeds the limit changes
// nothing.
func TestCascadesCountTowardsTheLimit(t *testing.T) {
	testenv.LongOnly(t)
	simulate(t, 1, func(c *cluster) {
		k := c.connect(c.leader(), false)
		k.run("CREATE DATABASE d; USE d; CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (1); CREATE TABLE c (p INT, b LONGBLOB, FOREIGN KEY (p) REFERENCES p (id) ON UPDATE CASCADE)")
		for range 150 {
			k.run("INSERT INTO c VALUES (1, REPEAT('x', 1000000))")
		}
		k.refuses("UPDATE p SET id = 2", errno.TransCacheFull)
		k.want("SELECT MAX(p) FROM c", "1")
	})
}

// Entries include results as soon as all nodes can read them, and they still include results after a restart of all
// nodes.
func TestEntriesChangeTheirFormatOnce(t *testing.T) {
	simulateOlder(t, 3, func(c *cluster) {
		sendsResults := func() bool {
			index, err := c.leader().Sync()
			c.check(err)
			state, err := replicated.ReadState(c.leader().data)
			if c.check(err); state.Index != index {
				c.t.Fatalf("the checkpoint is at %d, not %d", state.Index, index)
			}
			return state.Results
		}
		k := c.connect(c.leader(), false)
		if k.run(family + "INSERT top VALUES (1, 1), (2, 2); INSERT middle VALUES (1, 1), (2, 2); DELETE FROM top WHERE id = 2"); sendsResults() {
			c.t.Error("entries with results were sent to a node that cannot read them")
		}
		k.run("BEGIN; UPDATE top SET id = 3")
		c.hasOlderNode.Store(false)
		if k.run("COMMIT"); !sendsResults() {
			c.t.Error("the entries have no results after the upgrade")
		}
		c.wantEverywhere("SELECT * FROM d.middle", "1 3")

		c.hasOlderNode.Store(true) // this is how the cluster appears while a node is down
		first := c.leader()
		c.crash(losesAll, c.nodes...)
		for _, n := range c.nodes {
			if n != first {
				c.start(n)
			}
		}
		if !c.leader().HasResults() {
			c.t.Error("the next leader would admit a node that cannot read results")
		}
		if c.run("DELETE FROM d.top"); !sendsResults() {
			c.t.Error("the next leader has returned to the older format")
		}
		c.wantEverywhere("SELECT COUNT(*) FROM d.middle", "0")
	})
}
