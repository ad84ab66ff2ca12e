package recorder_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// The table m is not transactional, and tmp is temporary. An insert into u fails if the key is 0.
const partialSchema = `CREATE TABLE i (n INT, v INT); CREATE TABLE m (n INT, v INT) ENGINE MyISAM; CREATE TABLE u (n INT PRIMARY KEY, v INT); INSERT u VALUES (0, 0);
	CREATE TABLE p (n INT PRIMARY KEY, v INT) PARTITION BY HASH (n) PARTITIONS 2; CREATE TABLE w (n INT PRIMARY KEY, v TEXT, FULLTEXT (v));
	CREATE TABLE c (n INT, v INT, FOREIGN KEY (n) REFERENCES u (n) ON DELETE CASCADE); CREATE TABLE g (n INT PRIMARY KEY, v INT);
	CREATE TRIGGER gi BEFORE INSERT ON g FOR EACH ROW BEGIN INSERT i VALUES (NEW.n, NEW.v); SAVEPOINT a; INSERT i VALUES (-1, NEW.v); ROLLBACK TO a; END;
	CREATE TRIGGER gd BEFORE DELETE ON g FOR EACH ROW INSERT i VALUES (-2, OLD.v);
	CREATE FUNCTION fi(x INT) RETURNS INT DETERMINISTIC BEGIN INSERT i VALUES (1, x); RETURN 1; END;
	CREATE FUNCTION fm(x INT) RETURNS INT DETERMINISTIC BEGIN INSERT m VALUES (1, x); RETURN 1; END;
	CREATE FUNCTION fails(x INT) RETURNS INT DETERMINISTIC BEGIN INSERT i VALUES (2, x); INSERT u VALUES (x, x), (0, x); RETURN 1; END;
	CREATE FUNCTION mixes(x INT) RETURNS INT DETERMINISTIC BEGIN DO fi(x), fm(x); RETURN fails(x); END;
	CREATE FUNCTION handles(x INT) RETURNS INT DETERMINISTIC BEGIN DECLARE CONTINUE HANDLER FOR SQLEXCEPTION INSERT i VALUES (3, x); INSERT i VALUES (4, x); INSERT g VALUES (x, x), (x, x); RETURN fails(x); RETURN 1; END;
	CREATE FUNCTION undoes(x INT) RETURNS INT DETERMINISTIC BEGIN SAVEPOINT a; DO fi(x); SAVEPOINT b; INSERT u VALUES (-x, x); ROLLBACK TO a; DO fi(x); RETURN 1; END;
	CREATE FUNCTION undoesBoth(x INT) RETURNS INT DETERMINISTIC BEGIN SAVEPOINT a; DO fi(x), fm(x); ROLLBACK TO a; RETURN 1; END;
	CREATE FUNCTION drops(x INT) RETURNS INT DETERMINISTIC BEGIN INSERT i VALUES (5, x); DROP TEMPORARY TABLE IF EXISTS absent; RETURN 1; END;
	CREATE FUNCTION dropsAndFails(x INT) RETURNS INT DETERMINISTIC BEGIN DO drops(x); RETURN fails(x); END;
	CREATE VIEW gv AS SELECT * FROM g; CREATE TEMPORARY TABLE tmp (n INT PRIMARY KEY, v INT)`

const partialRows = `SELECT * FROM i ORDER BY 1, 2; SELECT * FROM u ORDER BY 1; SELECT * FROM p ORDER BY 1; SELECT * FROM c ORDER BY 1, 2; SELECT * FROM g ORDER BY 1;
	SELECT n FROM w WHERE MATCH (v) AGAINST ('word1 word2 word3' IN BOOLEAN MODE) ORDER BY 1; SELECT * FROM tmp ORDER BY 1`

// In these statements, # is a small number, ? the number of the step, and $ a call of a function.
var (
	partialFunctions  = []string{"fi(?)", "fi(?)", "fm(?)", "fails(?)", "mixes(?)", "handles(?)", "undoes(?)", "undoesBoth(?)", "drops(?)", "dropsAndFails(?)", "dropsAndFails(?)", "(~0 + #)"}
	partialStatements = []string{
		"INSERT u VALUES (?, #), (#, ?)", "INSERT IGNORE g VALUES (#, ?), (#, ?)", "INSERT g VALUES (#, ?), (#, ?)", "REPLACE g VALUES (#, ?)", "INSERT m VALUES (#, ?)",
		"INSERT c VALUES (#, ?), (#, ?)", "DELETE FROM u WHERE n = # + 1", "DELETE a, b FROM g a, gv b WHERE a.n = # AND b.n >= a.n", "INSERT p VALUES (#, ?), (#, ?)",
		"UPDATE p SET n = n + 1 WHERE n < # ORDER BY n", "INSERT w VALUES (#, 'word#'), (#, 'word#')", "UPDATE w SET v = 'word#' WHERE n = #",
		"INSERT tmp VALUES (#, ?), (#, ?)", "DELETE FROM tmp WHERE n > #", "CREATE TEMPORARY TABLE other (n INT)", "CREATE TEMPORARY TABLE other SELECT $ n", "DROP TEMPORARY TABLE other",
		"SELECT $", "SELECT $", "SELECT $ + $", "DO $, $", "SET @v = $ + $", "INSERT p VALUES (#, $ + $)", "INSERT p SELECT #, x FROM (SELECT $ x) d", "INSERT p SELECT nonsense FROM (SELECT $) d", "SELECT $ FROM (SELECT $) d",
	}
)

// A failed statement and ROLLBACK TO restore the transactional tables, and the log reproduces what remains.
func TestPartialRollbacks(t *testing.T) {
	for seed := range uint64(testenv.Scale(3, 90)) {
		format := []string{"STATEMENT", "MIXED", "ROW"}[seed%3]
		t.Run(fmt.Sprint(format, seed), func(t *testing.T) { rollBackAtRandom(t, format, seed%2 == 1, rand.New(rand.NewPCG(seed, 0))) })
	}
}

func rollBackAtRandom(t *testing.T, format string, newer bool, random *rand.Rand) {
	folder, schema := diotest.New, strings.Replace(partialSchema, ", FULLTEXT (v)", "", 1)
	if newer {
		folder, schema = func() *diotest.FS { return newerFolder(t) }, partialSchema
	}
	s, other := start(t, folder(), "binlog_format", "STATEMENT", "tmpdir", t.TempDir()), start(t, folder(), "tmpdir", t.TempDir())
	defer s.close()
	defer other.close()
	c := connect(t, s.Server, "test")
	must(t, c, schema+"; SET binlog_format = "+format) // the log has tmp, so it gets DROP TEMPORARY TABLE in every format
	pick := func(from ...string) string { return from[random.IntN(len(from))] }
	type savepoint struct{ name, rows string }
	var savepoints []savepoint
	must(t, c, "BEGIN")
	rows, inTransaction := sqltest.Run(c, partialRows), true
	for step := 10; step < 210; step++ {
		name := pick("a", "b")
		text := pick(partialStatements...)
		if random.IntN(5) < 2 {
			text = pick("SAVEPOINT "+name, "SAVEPOINT "+name, "ROLLBACK TO "+name, "ROLLBACK TO "+name, "RELEASE SAVEPOINT "+name, pick("BEGIN", "BEGIN", "COMMIT"))
		}
		if format == "STATEMENT" && strings.HasPrefix(text, "CREATE") { // as in MySQL, a failed one is not logged, whatever its functions have changed
			text = strings.Replace(text, "$", "fi(?)", 1)
		}
		for strings.ContainsAny(text, "#$") {
			text = strings.Replace(strings.Replace(text, "$", pick(partialFunctions...), 1), "#", fmt.Sprint(random.IntN(6)), 1)
		}
		text = strings.ReplaceAll(text, "?", fmt.Sprint(step))
		err := run(c, text)
		t.Log(text, err)
		want := rows
		rows = sqltest.Run(c, partialRows)
		at := slices.IndexFunc(savepoints, func(p savepoint) bool { return p.name == name })
		switch verb, _, _ := strings.Cut(text, " "); {
		case verb == "BEGIN" || verb == "COMMIT":
			savepoints, inTransaction = nil, verb == "BEGIN"
		case verb == "SAVEPOINT" && inTransaction:
			savepoints = append(slices.DeleteFunc(savepoints, func(p savepoint) bool { return p.name == name }), savepoint{name, rows})
		case (verb == "ROLLBACK" || verb == "RELEASE") && (at < 0) != (err != nil):
			t.Fatalf("%s: %v", text, err)
		case err != nil:
		case verb == "ROLLBACK":
			savepoints, want = savepoints[:at+1], savepoints[at].rows
		case verb == "RELEASE":
			savepoints = savepoints[:at]
		default:
			continue
		}
		if rows != want {
			t.Fatalf("after %s, the tables are\n%s\ninstead of\n%s", text, rows, want)
		}
	}
	must(t, c, "COMMIT")
	c.Close()
	must(t, connect(t, other.Server, ""), "DROP DATABASE test")
	replayed, err := s.replayInto(t, other.Server)
	if have := content(t, s.Server); err != nil || replayed != have {
		lacks := func(a, b string) []string {
			return slices.DeleteFunc(strings.Split(a, "\n"), func(line string) bool { return strings.Count(b, "\n"+line+"\n") >= strings.Count(a, "\n"+line+"\n") })
		}
		t.Fatalf("%v\nonly in the tables: %.9q\nonly in the log: %.9q", err, lacks(have, replayed), lacks(replayed, have))
	}
}

// A restore skips a change of a MEMORY table that it cannot repeat. The master's lock error must not stop it there.
func TestReplaySkipsAStatementThatTimedOut(t *testing.T) {
	s := start(t, diotest.New())
	must(t, connect(t, s.Server, "test"), "CREATE TABLE h (n CHAR(40)) ENGINE MEMORY")
	replayer, err := s.NewReplayer(sql.ReplayOptions{Settings: s.ReplaySettings(), HadRows: func(string) bool { return true }})
	if err != nil {
		t.Fatal(err)
	}
	q := &binlog.Query{Schema: "test", Text: []byte("INSERT h VALUES (UUID())"), ErrorCode: uint16(errno.LockWaitTimeout)}
	err = replayer.Apply(s.BinaryLog().FileHead(false, s.BinaryLog().LoggedGTIDs()))
	if err = errors.Join(err, replayer.Apply(binlog.AppendQuery(nil, binlog.Header{ServerID: 2}, q)), replayer.Close()); err != nil {
		t.Fatal(err)
	}
}

// The master has logged the statements because they changed m. Nothing holds their locks when they are replayed.
func TestReplayUndoesAStatementThatTimedOut(t *testing.T) {
	s := start(t, diotest.New())
	c := connect(t, s.Server, "test")
	must(t, c, `CREATE TABLE i (n INT, v INT); CREATE TABLE m (n INT, v INT) ENGINE MyISAM; CREATE TRIGGER g BEFORE INSERT ON i FOR EACH ROW INSERT m VALUES (NEW.n, 0);
		CREATE FUNCTION f() RETURNS INT DETERMINISTIC BEGIN INSERT i VALUES (3, 0); RETURN 1; END`)
	replayer, err := s.NewReplayer(sql.ReplayOptions{Settings: s.ReplaySettings()})
	if err != nil {
		t.Fatal(err)
	}
	err = replayer.Apply(s.BinaryLog().FileHead(false, s.BinaryLog().LoggedGTIDs()))
	for i, text := range []string{"BEGIN", "INSERT i VALUES (1, 0)", "INSERT i VALUES (2, 0)", "SELECT f()", "INSERT i VALUES (4, 0)", "COMMIT"} {
		q := &binlog.Query{Schema: "test", Text: []byte(text)}
		if i == 2 || i == 3 {
			q.ErrorCode = uint16(errno.LockWaitTimeout)
		}
		err = errors.Join(err, replayer.Apply(binlog.AppendQuery(nil, binlog.Header{ServerID: 2}, q)))
	}
	if err = errors.Join(err, replayer.Close()); err != nil {
		t.Fatal(err)
	}
	if have := sqltest.Run(c, "SELECT CONCAT(GROUP_CONCAT(n), '/', (SELECT GROUP_CONCAT(n) FROM m)) FROM i"); !strings.Contains(have, "\n1,4/1,2,3,4\n") {
		t.Error(have)
	}
}
