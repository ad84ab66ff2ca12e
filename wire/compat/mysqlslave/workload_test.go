package mysqlslave

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// typedColumns has every column type, each with a source of random literals.
var typedColumns = []struct {
	definition string
	literal    func(r *rand.Rand) string
}{
	{"TINYINT", signed(8)}, {"TINYINT UNSIGNED", unsigned(8)}, {"SMALLINT", signed(16)}, {"MEDIUMINT", signed(24)}, {"MEDIUMINT UNSIGNED", unsigned(24)},
	{"INT", signed(32)}, {"BIGINT", signed(64)}, {"BIGINT UNSIGNED", unsigned(64)},
	{"DECIMAL(30,10)", func(r *rand.Rand) string { return signed(60)(r) + "." + unsigned(20)(r) }},
	{"FLOAT", func(r *rand.Rand) string { return signed(12)(r) + ".5" }}, {"DOUBLE", func(r *rand.Rand) string { return signed(30)(r) + "e-3" }},
	{"BIT(1)", unsigned(1)}, {"BIT(13)", unsigned(13)}, {"BIT(64)", unsigned(64)},
	{"DATE", oneOf("'1000-01-01'", "'2011-02-28'", "'0000-00-00'", "CURDATE()")}, {"TIME", oneOf("'-838:59:59'", "'12:34:56'", "'-00:00:01'", "CURTIME()")},
	{"DATETIME", oneOf("'9999-12-31 23:59:59'", "'2001-00-00 01:02:03'", "NOW()")}, {"YEAR", oneOf("1901", "2155", "0")},
	{"TIMESTAMP NULL", oneOf("'2037-06-01 10:00:00'", "0", "NOW()")},
	{"CHAR(10) CHARSET latin1", letters(10)}, {"CHAR(100) CHARSET utf8", letters(100)}, {"CHAR(6) CHARSET ucs2", letters(6)}, {"BINARY(8)", octets(8)},
	{"VARCHAR(20) CHARSET latin1", letters(20)}, {"VARCHAR(300) CHARSET utf8mb4", letters(300)}, {"VARBINARY(30)", octets(30)},
	{"TINYBLOB", octets(200)}, {"TEXT CHARSET utf8", letters(500)}, {"MEDIUMBLOB", oneOf("''", "'x'", "REPEAT('long', 5000)")}, {"LONGTEXT", letters(20)},
	{"ENUM('a','b','c')", oneOf("'a'", "'c'")}, {"SET('a','b','c','d','e','f','g','h','i')", unsigned(9)},
	{"GEOMETRY", oneOf("0x000000000101000000000000000000F03F0000000000000040")},
}

func signed(bits int) func(*rand.Rand) string {
	return func(r *rand.Rand) string { return fmt.Sprint(int64(r.Uint64()) >> (64 - bits)) }
}

func unsigned(bits int) func(*rand.Rand) string {
	return func(r *rand.Rand) string { return fmt.Sprint(r.Uint64() >> (64 - bits)) }
}

func oneOf(literals ...string) func(*rand.Rand) string {
	return func(r *rand.Rand) string { return literals[r.IntN(len(literals))] }
}

func letters(most int) func(*rand.Rand) string {
	return func(r *rand.Rand) string {
		text := make([]rune, r.IntN(most+1))
		for i := range text {
			text[i] = []rune("aZ éß")[r.IntN(5)]
		}
		return "'" + string(text) + "'"
	}
}

func octets(most int) func(*rand.Rand) string {
	return func(r *rand.Rand) string {
		b := make([]byte, r.IntN(most+1))
		for i := range b {
			b[i] = []byte{0, ' ', 'a', 0xff}[r.IntN(4)]
		}
		return fmt.Sprintf("x'%x'", b)
	}
}

func literal(r *rand.Rand, column int) string {
	if r.IntN(8) == 0 {
		return "NULL"
	}
	return typedColumns[column].literal(r)
}

func typedValues(r *rand.Rand) string {
	all := make([]string, len(typedColumns))
	for i := range all {
		all[i] = literal(r, i)
	}
	return strings.Join(all, ",")
}

func createSchema(master *node) {
	var columns []string
	for i, c := range typedColumns {
		columns = append(columns, fmt.Sprintf("c%d %s", i, c.definition))
	}
	master.Must(`CREATE DATABASE w; USE w; SET sql_mode='';
		CREATE TABLE typed (id INT AUTO_INCREMENT PRIMARY KEY, %[1]s, KEY (c5)) ENGINE=InnoDB;
		CREATE TABLE plain (id INT AUTO_INCREMENT PRIMARY KEY, %[1]s) ENGINE=MyISAM;
		CREATE TABLE keyless (id INT, %[1]s) ENGINE=InnoDB;
		CREATE TABLE account (id INT PRIMARY KEY, balance INT NOT NULL) ENGINE=InnoDB;
		CREATE TABLE audit (account INT, amount INT, KEY (account)) ENGINE=InnoDB;
		CREATE TABLE parent (id INT AUTO_INCREMENT PRIMARY KEY, x DOUBLE, note VARCHAR(80)) ENGINE=InnoDB;
		CREATE TABLE child (parent INT, n INT, PRIMARY KEY (parent, n), FOREIGN KEY (parent) REFERENCES parent (id) ON DELETE CASCADE) ENGINE=InnoDB;
		CREATE TABLE loaded (writer INT, line INT, note VARCHAR(40), PRIMARY KEY (writer, line)) ENGINE=InnoDB;
		INSERT INTO account VALUES (0,0), (1,0), (2,0), (3,0), (4,0), (5,0), (6,0), (7,0);
		CREATE TRIGGER audited AFTER UPDATE ON account FOR EACH ROW INSERT INTO audit VALUES (NEW.id, NEW.balance - OLD.balance)`,
		strings.Join(columns, ", "))
}

// A mix says which kinds of statements the writers use besides InnoDB transactions and DDL.
type mix struct{ myisam, temporary bool }

// nextStatements returns the statements that a writer sends next. Each statement is deterministic when it is logged as
// text.
func nextStatements(r *rand.Rand, writer int, m mix, loadFile string) string {
	column, n := r.IntN(len(typedColumns)), r.IntN(1000)
	table := "typed"
	if m.myisam && r.IntN(3) == 0 {
		table = "plain"
	}
	switch r.IntN(16) {
	case 0, 1:
		return fmt.Sprintf("INSERT INTO %s VALUES (NULL,%s), (NULL,%s)", table, typedValues(r), typedValues(r))
	case 2:
		return fmt.Sprintf("UPDATE %s SET c%d = %s WHERE id %% 7 = %d AND id < 300", table, column, literal(r, column), n%7)
	case 3:
		return fmt.Sprintf("DELETE FROM %s WHERE id %% 31 = %d", table, n%31)
	case 4:
		return fmt.Sprintf("INSERT INTO keyless VALUES (%[1]d,%[2]s), (%[1]d,%[2]s)", n%20, typedValues(r))
	case 5:
		return fmt.Sprintf("UPDATE keyless SET id = id + 1, c%d = %s WHERE id %% 3 = %d; DELETE FROM keyless WHERE id > 20", column, literal(r, column), n%3)
	case 6:
		return fmt.Sprintf("BEGIN; UPDATE account SET balance = balance + %[2]d WHERE id = %[1]d; SAVEPOINT s; DELETE FROM account WHERE id = 1; ROLLBACK TO s;"+
			"UPDATE account SET balance = balance - %[2]d WHERE id = %[3]d; COMMIT", n%8, n, r.IntN(8))
	case 7:
		return fmt.Sprintf("BEGIN; UPDATE account SET balance = balance * 2 %% 1000 + 1 WHERE id = %d; %s", n%8, oneOf("COMMIT", "ROLLBACK")(r))
	case 8:
		return fmt.Sprintf("SET @a = %s, @b = %d.25, @c = NULL, @d = 1e-%d; BEGIN; INSERT INTO parent VALUES (NULL, RAND() + @d, CONCAT_WS('|', @a, @b, @c, CONNECTION_ID()));"+
			"INSERT INTO child VALUES (LAST_INSERT_ID(), 1), (LAST_INSERT_ID(), 2); COMMIT", letters(10)(r), n, n%9)
	case 9:
		return fmt.Sprintf("DELETE FROM parent WHERE id %% 11 = %d", n%11)
	case 10:
		return fmt.Sprintf("LOAD DATA INFILE '%s' %s INTO TABLE loaded CHARACTER SET utf8 FIELDS TERMINATED BY ',' (line, @note) SET writer = %d, note = CONCAT(@note, %d)",
			loadFile, oneOf("REPLACE", "IGNORE")(r), n%5, n)
	case 11:
		return fmt.Sprintf("SET time_zone = '%s', auto_increment_increment = %d, lc_time_names = '%s'; INSERT INTO parent (note) VALUES (DATE_FORMAT(NOW(), '%%W %%T')), (1/3)",
			oneOf("+05:30", "-08:00")(r), 1+n%3, oneOf("de_DE", "en_US")(r))
	case 12:
		return fmt.Sprintf("INSERT INTO loaded VALUES (9, %d, 'new') ON DUPLICATE KEY UPDATE note = CONCAT(LEFT(note, 30), '+');"+
			"UPDATE account a JOIN loaded l ON l.line = a.id AND l.writer = 9 SET a.balance = a.balance + LENGTH(l.note)", n%8)
	case 13:
		return fmt.Sprintf(oneOf(
			"DROP TABLE IF EXISTS own%[1]d; CREATE TABLE own%[1]d (id INT PRIMARY KEY, a INT) ENGINE=InnoDB; INSERT INTO own%[1]d SELECT * FROM account",
			"ALTER TABLE own%[1]d ADD b INT DEFAULT %[2]d, ADD KEY b (b); UPDATE own%[1]d SET b = b + id",
			"ALTER TABLE own%[1]d DROP b; INSERT INTO own%[1]d VALUES (%[2]d + 10, 0)",
			"TRUNCATE own%[1]d; INSERT INTO own%[1]d (id) VALUES (%[2]d)",
		)(r), writer, n)
	}
	if !m.temporary {
		return fmt.Sprintf("CALL deposit(%d, 1)", n%8)
	}
	return fmt.Sprintf("CREATE TEMPORARY TABLE IF NOT EXISTS scratch (a INT) ENGINE=MyISAM; INSERT INTO scratch VALUES (%d);"+
		"INSERT INTO audit SELECT -%d, SUM(a) FROM scratch%s", n, writer, oneOf("", "", "; DROP TEMPORARY TABLE scratch")(r))
}

// conflicts are the errors that the workload provokes: lock conflicts, and errors about its own tables being missing or
// altered.
var conflicts = []int{1205, 1213, 1146, 1060, 1091, 1062, 1452, 1054, 1136}

// The helper `write` runs concurrent writers until each has completed its steps, or the master has been killed. Once a
// third of the steps are taken, it calls the function `meanwhile`.
func write(t *testing.T, master *node, seed uint64, steps int, m mix, meanwhile func()) {
	const writers = 4
	loadFile := filepath.Join(t.TempDir(), "rows.csv")
	// Panda skips the byte order mark and MySQL does not, but a slave must store its master's rows.
	if err := os.WriteFile(loadFile, []byte("\ufeff1,één\n2,\\N\n3,"+strings.Repeat("x", 20)+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	var group sync.WaitGroup
	var taken atomic.Int64
	for writer := range writers {
		c, err := master.As("root")
		if err != nil {
			t.Fatal(err)
		}
		group.Go(func() {
			defer taken.Add(int64(writers * steps))
			defer c.Close()
			r := rand.New(rand.NewPCG(seed, uint64(writer)))
			for step, text := 0, "USE w; SET sql_mode=''"; step < steps; step, text = step+1, nextStatements(r, writer, m, loadFile) {
				c.Within(hangLimit)
				err := c.Each(text, nil)
				if refused, ok := errors.AsType[*mysqld.Error](err); ok && slices.Contains(conflicts, refused.Code) {
					text = "ROLLBACK"
					err = c.Each(text, nil)
				}
				if err != nil {
					if _, refused := errors.AsType[*mysqld.Error](err); refused || !master.killed.Load() {
						t.Errorf("%v\n%.300s", err, text)
					}
					return
				}
				taken.Add(1)
			}
		})
	}
	defer group.Wait()
	if meanwhile != nil {
		master.await("the writers", func() bool { return taken.Load() >= int64(writers*steps/3) })
		meanwhile()
	}
}

func TestWorkload(t *testing.T) {
	gate := []string{"mysql-panda-STATEMENT", "panda-panda-ROW", "panda-mysql-MIXED"}
	for _, pairing := range [][2]string{{"mysql", "panda"}, {"panda", "panda"}, {"panda", "mysql"}} {
		for _, format := range []string{"STATEMENT", "MIXED", "ROW"} {
			name := pairing[0] + "-" + pairing[1] + "-" + format
			t.Run(name, func(t *testing.T) {
				if !slices.Contains(gate, name) {
					testenv.LongOnly(t)
				}
				testWorkload(t, pairing[0], pairing[1], format)
			})
		}
	}
}

func testWorkload(t *testing.T, masterName, slaveName, format string) {
	master := start(t, programs[masterName], 1, "--log-bin=master-bin", "--binlog-format="+format, "--max-binlog-size=200000")
	slave := start(t, programs[slaveName], 2, "--max-relay-log-size=100000")
	createSchema(master)
	master.Must("CREATE PROCEDURE deposit(who INT, amount INT) UPDATE account SET balance = balance + amount WHERE id = who")
	slave.follow(master, "")
	seed, steps := testenv.Seed(t), testenv.Scale(25, 80)
	write(t, master, seed, steps, mix{myisam: true, temporary: true}, nil)
	slave.catchUp(master)
	slave.compare(master, "w")
	for round := range uint64(testenv.Scale(1, 3)) {
		// A crash loses temporary tables, and leaves a statement on a MyISAM table in doubt.
		if slaveName == "panda" {
			write(t, master, seed+100+round, steps, mix{myisam: format == "ROW" && testenv.Long()}, func() {
				slave.Kill()
				slave.resume()
			})
		}
		if masterName == "panda" {
			write(t, master, seed+200+round, steps, mix{}, master.Kill)
			master.resume()
			slave.Must("STOP SLAVE IO_THREAD; START SLAVE IO_THREAD") // instead of waiting for the next attempt
		}
		slave.catchUp(master)
		slave.compare(master, "w")
	}
}
