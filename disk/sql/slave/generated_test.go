package slave_test

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

const sourceUUID = "11111111-1111-1111-1111-111111111111"

const generatedSchema = `CREATE DATABASE d; USE d;
	CREATE TABLE parent (id INT PRIMARY KEY, name VARCHAR(9) COLLATE utf8mb4_general_ci UNIQUE, n INT);
	CREATE TABLE child (id INT AUTO_INCREMENT PRIMARY KEY, p INT, note MEDIUMTEXT, FOREIGN KEY (p) REFERENCES parent (id) ON DELETE CASCADE ON UPDATE CASCADE);
	CREATE TABLE heap (a INT, b INT); CREATE TABLE plain (a INT PRIMARY KEY, b INT) ENGINE=MyISAM; CREATE TABLE audited (a INT, b INT);
	CREATE TABLE keyed (id INT AUTO_INCREMENT PRIMARY KEY, name CHAR(9) COLLATE utf8mb4_general_ci, n INT, note MEDIUMTEXT, UNIQUE (name(2)), KEY (n));
	CREATE TABLE named (name CHAR(9) COLLATE utf8mb4_general_ci, k DOUBLE, n INT UNIQUE, PRIMARY KEY (name, k));
	CREATE TRIGGER audit AFTER INSERT ON audited FOR EACH ROW BEGIN DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN END; INSERT plain VALUES (NEW.b, 0); END`

// In these statements, # is a small number, $ a name, and ? the number of the step. Many of them fail.
var (
	rowStatements = []string{
		"INSERT parent VALUES (#, $, ?)", "INSERT parent VALUES (#, $, ?), (#, NULL, 0)", "REPLACE parent VALUES (#, $, ?)", "UPDATE parent SET name = $ WHERE id = #",
		"UPDATE parent SET id = # WHERE name = $", "UPDATE parent SET n = (n * 3 + ?) % 9973 WHERE id > #", "DELETE FROM parent WHERE id = #",
		"INSERT child (p, note) VALUES (#, REPEAT($, IF(? % 40, #, 40000)))", "UPDATE child SET p = # WHERE p = #", "INSERT heap VALUES (#, ?)", "DELETE FROM heap WHERE a = #",
		"UPDATE heap SET b = b + (SELECT COUNT(*) FROM child) WHERE a = #", "SAVEPOINT s", "ROLLBACK TO s",
	}
	// Workers can apply these statements' rows.
	keyedStatements = []string{
		"INSERT keyed VALUES (1##, CONCAT(#, $, ?), #, ''), (1##, NULL, #, NULL)", "REPLACE keyed VALUES (1##, CONCAT(#, $), #, REPEAT($, IF(? % 30, #, 20000)))",
		"UPDATE keyed SET name = CONCAT(#, $) WHERE id >= 1## ORDER BY id LIMIT 1", "UPDATE IGNORE keyed SET id = id + # WHERE n = # ORDER BY id",
		"UPDATE keyed SET n = (n + id) % 9 WHERE id % 9 = #", "DELETE FROM keyed WHERE n = # AND id > 1##", "REPLACE named VALUES ($, #, 1##), ($, #, NULL), ($, -0e0, #)",
		"UPDATE IGNORE named SET name = $ WHERE k = #", "UPDATE named SET n = n + 1 WHERE n > 15# ORDER BY n DESC", "INSERT heap SELECT #, SUM(n) FROM keyed",
	}
	atomicSteps = []string{"ALTER TABLE parent ADD KEY k (n)", "ALTER TABLE parent DROP KEY k", "TRUNCATE heap",
		"SET binlog_format = ROW", "SET binlog_format = MIXED", "SET gtid_next = '" + sourceUUID + ":9000?'; BEGIN; COMMIT; SET gtid_next = AUTOMATIC"}
	otherSteps = []string{"REPLACE plain VALUES (#, ?)", "INSERT plain VALUES (?, ?), (#, 0)", "CREATE TABLE copy SELECT * FROM heap; DROP TABLE copy",
		"SET binlog_format = STATEMENT; INSERT audited VALUES (#, ?); SET binlog_format = MIXED", "BEGIN; INSERT heap VALUES (#, ?); REPLACE plain VALUES (#, ?); ROLLBACK",
		"CREATE TEMPORARY TABLE t (a INT); INSERT t VALUES (#); INSERT heap SELECT a, ? FROM t; DROP TEMPORARY TABLE t"}
	// A slave stops in the middle of this transaction, because it lacks the table.
	failingSteps = []string{"BEGIN; INSERT heap VALUES (-1, ?); INSERT unlogged VALUES (?); COMMIT"}
	placeholder  = regexp.MustCompile(`[#$?]`)
)

// A generatedLog is the log of a server that has run random transactions.
type generatedLog struct {
	*masterLog
	ends   []uint64          // of the steps
	states map[uint64]string // the master's state at each end
}

func logSettings(p personality.Personality, id, uuid string) []string {
	all := []string{"server_id", id, "log_slave_updates", "ON", "sync_binlog", "1", "binlog_format", "MIXED", "expire_logs_days", "0"}
	if p == personality.MySQL84 {
		all = append(all, "gtid_mode", "ON", "enforce_gtid_consistency", "ON", "server_uuid", uuid, "binlog_checksum", "NONE")
	}
	return all
}

// generate runs transactions on a master. One step in eight is one of the given scripts.
func generate(t *testing.T, p personality.Personality, seed uint64, steps int, scripts []string) generatedLog {
	return generateFrom(t, p, seed, steps, "MIXED", slices.Concat(rowStatements, keyedStatements[:5]), scripts)
}

func generateFrom(t *testing.T, p personality.Personality, seed uint64, steps int, format string, statements, scripts []string) generatedLog {
	log := generatedLog{masterLog: &masterLog{end: 4, personality: p, logSettings: logSettings(p, "1", sourceUUID)}, states: map[uint64]string{}}
	master, random := newNode(t, diotest.New(), log.masterLog), rand.New(rand.NewPCG(seed, 0))
	pick := func(from ...string) string { return from[random.IntN(len(from))] }
	if result := sqltest.Run(master.session, "SET NAMES utf8mb4; "+generatedSchema+"; SET sql_log_bin = 0; CREATE TABLE unlogged (a INT); SET sql_log_bin = 1, binlog_format = "+format); strings.Contains(result, "ERROR") {
		t.Fatal(result)
	}
	for step := range steps {
		script := "BEGIN;"
		for range 1 + random.IntN(6) {
			script += pick(statements...) + ";"
		}
		if script += "COMMIT"; step%8 == 7 {
			script = pick(scripts...)
		}
		for text := range strings.SplitSeq(script, ";") {
			master.run("%s", placeholder.ReplaceAllStringFunc(text, func(kind string) string {
				return map[string]string{"#": fmt.Sprint(random.IntN(9)), "$": pick("'a'", "'A'", "'ä '", "'b'", "'B'", "'s'", "'ß'", "'x'", "'y'"), "?": fmt.Sprint(step)}[kind]
			}))
		}
		end := master.server.BinaryLog().Files().End().Offset
		log.ends, log.states[end] = append(log.ends, end), master.state()
	}
	master.eachLogged(func(_ binlog.Header, event []byte) { log.add(slices.Clone(event)) })
	log.logSettings = logSettings(p, "2", strings.ReplaceAll(sourceUUID, "1", "2"))
	return log
}

// state returns the executed GTIDs and the rows.
func (n *node) state() string {
	return n.server.ExecutedGTIDs().String() + "\n" + sqltest.Run(n.session, `SELECT id, HEX(name), n FROM d.parent ORDER BY 1; SELECT id, p, CRC32(note) FROM d.child ORDER BY 1;
		SELECT * FROM d.heap ORDER BY 1, 2; SELECT * FROM d.plain ORDER BY 1; SELECT * FROM d.audited ORDER BY 2;
		SELECT id, HEX(name), n, CRC32(note) FROM d.keyed ORDER BY 1; SELECT SUM(n * id) FROM d.keyed FORCE INDEX (n) WHERE n >= 0; SELECT HEX(name), k, n FROM d.named ORDER BY 1, 2`)
}

func (n *node) eachLogged(each func(binlog.Header, []byte)) {
	r, err := binlog.NewReader(n.server.BinaryLog().Files(), "")
	if err != nil {
		n.t.Fatal(err)
	}
	defer r.Close()
	for err == nil {
		var event []byte
		if event, err = r.Next(); errors.Is(err, io.EOF) {
			err = r.NextFile()
		} else if err == nil {
			h, _ := binlog.ParseHeader(event)
			each(h, event)
		}
	}
	if !errors.Is(err, logfiles.ErrCaughtUp) {
		n.t.Fatal(err)
	}
}

// logged describes the groups of the node's own log, an event on each line.
func (n *node) logged() string {
	var b strings.Builder
	n.eachLogged(func(h binlog.Header, event []byte) {
		var q binlog.Query
		var rows binlog.Rows
		switch {
		case h.Type == binlog.XIDEvent:
			fmt.Fprintln(&b, h.ServerID, "COMMIT")
		case h.Type == binlog.QueryEvent && q.Parse(event) == nil:
			fmt.Fprintln(&b, h.ServerID, string(q.Text))
		case h.Type.IsRows() && rows.Parse(event) == nil:
			fmt.Fprintf(&b, "%s %d %x\n", h.Type, rows.Flags, rows.Images)
		case h.Type.IsGTID():
			g, _ := binlog.ParseGTID(event)
			fmt.Fprintln(&b, g.ID, "depends on the group", g.Sequence-g.LastCommitted, "before it")
		case h.Type == binlog.IncidentEvent:
			fmt.Fprintln(&b, h.Type)
		}
	})
	return b.String()
}

func expectSame(t *testing.T, what, got, want string) {
	t.Helper()
	same := 0
	for same < min(len(got), len(want)) && got[same] == want[same] {
		same++
	}
	if from := max(same-200, 0); got != want {
		t.Fatalf("%s:\n%.500s\n\nwant:\n%.500s", what, got[from:], want[from:])
	}
}
