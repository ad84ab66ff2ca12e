package mysqlfiles

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// lifeTables have the columns id and n. Each is in the databases a and b.
var lifeTables = map[string]string{
	"fixed":   "(id int auto_increment primary key, n int, v char(9), key (v)) engine=myisam",
	"dynamic": "(id int auto_increment primary key, n int, v varchar(2000), key (v(9))) engine=myisam checksum=1",
	"parts":   "(id int auto_increment primary key, n int, v char(9)) engine=myisam partition by hash (id) partitions 2",
}

// A `life` holds the history of a data directory, and the rows that it should have.
type life struct {
	*mysqld.Server
	*rand.Rand
	t       *testing.T
	program string                 // the program that is running
	rows    map[string]map[int]int // maps a table's qualified name to its values of n, by id
	limit   int                    // root's max_updates, which represents the grant tables
	copies  map[string]tableCopy   // by unqualified name
	events  []string
}

// A tableCopy holds a table's files, keyed by the suffix after the table's name.
type tableCopy struct {
	files map[string][]byte
	rows  map[int]int
}

// TestGoodTablesAreServed lets MySQL, its tools, an earlier release and this build take turns on a directory. The
// servers are sometimes killed, and tables are copied and restored. This build must always start and give the right
// rows.
func TestGoodTablesAreServed(t *testing.T) {
	testenv.LongOnly(t)
	seed := testenv.Seed(t)
	for round := range uint64(testenv.Scale(1, 10)) {
		t.Run(fmt.Sprint(round), func(t *testing.T) {
			l := &life{Rand: rand.New(rand.NewPCG(seed, round)), t: t, rows: map[string]map[int]int{}, copies: map[string]tableCopy{}}
			defer func() {
				if t.Failed() {
					t.Log(strings.Join(l.events[max(len(l.events)-40, 0):], "\n"))
				}
			}()
			l.create()
			events := []func(schema, table string){l.change, l.change, l.change, l.grant, l.maintain, l.maintain, l.runTool, l.save, l.restore,
				l.stop, l.kill, l.killInUpdate, l.killInUpdate, l.backUp}
			for range 150 {
				events[l.IntN(len(events))](l.pick("a", "b"), l.pick("fixed", "dynamic", "parts"))
				if l.program == "this" && l.IntN(2) == 0 {
					l.verify()
				}
			}
			l.Stop()
			l.start("this", l.Dir)
			l.verify()
			l.verifyProtected()
		})
	}
}

func (l *life) pick(choices ...string) string { return choices[l.IntN(len(choices))] }

func (l *life) note(format string, args ...any) {
	l.events = append(l.events, l.program+": "+fmt.Sprintf(format, args...))
}

func (l *life) run(format string, args ...any) {
	l.t.Helper()
	l.note(format, args...)
	l.Must(format, args...)
}

func (l *life) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *life) command(words ...string) {
	l.t.Helper()
	l.note("%s", words)
	if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
		l.t.Fatalf("%s: %v\n%s", words, err, out)
	}
}

func (l *life) start(program, dir string) {
	l.program = program
	l.note("starts")
	switch program {
	case "this":
		l.Server = mysqld.StartPanda(l.t, dir)
	case "MySQL":
		l.Server = mysqld.Start(l.t, dir, "--skip-innodb", "--default-storage-engine=myisam")
	default:
		l.Server = mysqld.StartPandaBinary(l.t, mysqlcluster.BuildRelease(l.t, program), dir)
	}
}

func (l *life) startAny() { l.start(l.pick("this", "this", "MySQL", "1.0.0-rc1"), l.Dir) }

func (l *life) create() {
	l.start("this", mysqld.NewDir(l.t))
	for _, schema := range []string{"a", "b"} {
		l.run("create database %s; use %[1]s", schema)
		for _, table := range slices.Sorted(maps.Keys(lifeTables)) {
			l.run("create table %s %s", table, lifeTables[table])
			l.run("create trigger holds_%s after update on %[1]s for each row set @x = if(@hold, get_lock('held', 0) + sleep(600), 0)", table)
			l.rows[schema+"."+table] = map[int]int{}
		}
	}
}

func (l *life) change(schema, table string) {
	name := schema + "." + table
	rows, id := l.rows[name], 1+l.IntN(30)
	switch l.IntN(4) {
	case 0: // in place, so that no count in the header changes
		l.run("update %s set n = n + 1", name)
		for id := range rows {
			rows[id]++
		}
	case 1:
		l.run("delete from %s where id between %d and %d", name, id, id+2)
		maps.DeleteFunc(rows, func(have, _ int) bool { return have >= id && have <= id+2 })
	default:
		for range 4 {
			id, n := 1+l.IntN(30), 1+l.IntN(1000)
			l.run("replace into %s values (%d, %d, repeat('needle', %[3]d %% 300 + 1))", name, id, n)
			rows[id] = n
		}
	}
}

func (l *life) grant(_, _ string) {
	l.limit = 1_000_000 + l.IntN(1000)
	l.run("update mysql.user set max_updates = %d", l.limit)
}

func (l *life) maintain(schema, table string) {
	name := schema + "." + table
	statements := []string{"check table %s", "analyze table %s", "optimize table %s", "repair table %s", "flush table %s", "truncate table %s",
		"alter table %s comment 'x'", "alter table %s auto_increment = 99", "alter table %s disable keys", "alter table %s enable keys",

		"rename table %s to %[1]s2, %[1]s2 to %[1]s"}
	if table == "parts" && l.program != "1.0.0-rc1" {
		statements = append(statements, "alter table %s add partition partitions 1; alter table %[1]s coalesce partition 1", "alter table %s rebuild partition p0")
	}
	statement := l.pick(statements...)
	if l.run(statement, name); strings.HasPrefix(statement, "truncate") {
		clear(l.rows[name])
	}
}

// files returns the paths of the files whose names consist of the table's name and a suffix that matches the pattern.
func (l *life) files(schema, table, pattern string) []string {
	paths, err := filepath.Glob(filepath.Join(l.Dir, schema, table+pattern))
	l.must(err)
	return paths
}

func (l *life) runTool(schema, table string) {
	tools := filepath.Join(mysqld.Home(l.t, "mariadb"), "usr", "bin")
	commands := l.pick("myisamchk -f", "myisamchk -f -e -U", "myisamchk -f -a", "myisamchk -r -A99", "myisamchk -r; myisamchk -S", "myisamchk -r; myisamchk -R1",
		"myisamchk -o", "myisamchk -rq", "myisamchk -r -k1")
	l.run("flush tables")
	for _, file := range l.files(schema, table, "*.MYI") {
		for command := range strings.SplitSeq(commands, ";") {
			words := strings.Fields(command)
			l.note("%s %s", command, file)
			// The tools' exit codes also report warnings and empty tables, so they are ignored. The rows are compared
			// later.
			exec.Command(filepath.Join(tools, words[0]), append(words[1:], file)...).Run()
		}
		clearSkipNulls(l.t, file) // these rows have no NULL, so their checksums stay right
	}
}

// save copies a table, which may be open. The copy may include the checksums.
func (l *life) save(schema, table string) {
	if l.program == "MySQL" || l.IntN(2) == 0 {
		l.run("flush tables")
	}
	saved := tableCopy{map[string][]byte{}, maps.Clone(l.rows[schema+"."+table])}
	for _, pattern := range []string{"*.frm", "*.par", "*.MY[DI]", l.pick("*.opt", "*.none")} {
		for _, file := range l.files(schema, table, pattern) {
			data, err := os.ReadFile(file)
			l.must(err)
			saved.files[strings.TrimPrefix(filepath.Base(file), table)] = data
		}
	}
	l.note("%s.%s is saved in %d files", schema, table, len(saved.files))
	l.copies[table] = saved
}

// restore overwrites a table in either database with a saved copy, as cp or rsync would. This build may still have the
// table open.
func (l *life) restore(schema, table string) {
	saved, ok := l.copies[table]
	if !ok {
		return
	}
	if l.program != "this" || l.IntN(3) > 0 {
		l.run("flush tables")
	}
	if l.IntN(3) == 0 {
		l.run("select count(*) from %s.%s", schema, table)
	}
	renames := l.IntN(2) == 0
	l.note("%s.%s is restored; by renaming: %v", schema, table, renames)
	for end, data := range saved.files {
		file := filepath.Join(l.Dir, schema, table+end)
		if renames {
			os.Remove(file) // the checksums may be missing
		}
		l.must(os.WriteFile(file, data, 0o660))
	}
	l.rows[schema+"."+table] = maps.Clone(saved.rows)
	l.run("flush tables")
}

func (l *life) stop(_, _ string) {
	l.note("stops")
	l.Stop()
	l.startAny()
}

func (l *life) kill(_, _ string) {
	l.note("is killed")
	l.Kill()
	l.startAny()
}

// killInUpdate kills the server after it has changed a row, and before it writes the table's state.
func (l *life) killInUpdate(schema, table string) {
	rows := l.rows[schema+"."+table]
	if len(rows) == 0 || table == "dynamic" { // MySQL would continue with a wrong sum for CHECKSUM=1
		return
	}
	id := slices.Min(slices.Collect(maps.Keys(rows)))
	statement := fmt.Sprintf("set @hold = 1; update %s.%s set n = n + 1 where id = %d", schema, table, id)
	if l.program == "MySQL" && l.IntN(2) == 0 { // as in a dump; MySQL then marks the table in another way
		statement = fmt.Sprintf("lock tables %s.%s write; alter table %[1]s.%[2]s disable keys; %s", schema, table, statement)
	}
	l.note("%s", statement)
	held, err := l.As("root")
	l.must(err)
	defer held.Close()
	ended := make(chan error, 1)
	go func() { ended <- held.Each(statement, nil) }()
	for l.Query("select is_used_lock('held')")[0][0] == nil {
		select {
		case err := <-ended:
			l.t.Fatalf("the update has ended: %v", err)
		case <-time.After(5 * time.Millisecond):
		}
	}
	rows[id]++
	l.kill("", "")
	<-ended
}

// backUp makes a backup, restores it, and continues with the restored directory.
func (l *life) backUp(_, _ string) {
	if l.program != "this" {
		return
	}
	backup, data := filepath.Join(l.t.TempDir(), "backup"), filepath.Join(l.t.TempDir(), "data")
	l.command(testenv.Binary(l.t), "backup", backup, "--pid", strconv.Itoa(l.Pid()))
	l.command(testenv.Binary(l.t), "restore", backup, "--data", data)
	l.Kill()
	l.must(os.RemoveAll(l.Dir))
	l.must(os.RemoveAll(backup))
	l.Dir = filepath.Join(data, "mysql")
	l.startAny()
}

func (l *life) verify() {
	l.t.Helper()
	for _, name := range slices.Sorted(maps.Keys(l.rows)) {
		for _, query := range []string{"select id, n from %s ignore index (primary)", "select id, n from %s force index (primary) where id > 0",
			"select id, n from %s where v like 'need%%' order by v"} {
			have := map[int]int{}
			rows := l.Query(fmt.Sprintf(query, name))
			for _, row := range rows {
				id, _ := strconv.Atoi(string(row[0]))
				have[id], _ = strconv.Atoi(string(row[1]))
			}
			if len(rows) != len(have) || !maps.Equal(have, l.rows[name]) {
				l.t.Fatalf(query+":\n%v\nwant\n%v", name, have, l.rows[name])
			}
		}
	}
	if have := string(l.Query("select min(max_updates) from mysql.user")[0][0]); have != strconv.Itoa(l.limit) {
		l.t.Fatalf("max_updates is %s, want %d", have, l.limit)
	}
}

// verifyProtected checks that, after CHECK TABLE, damage is detected regardless of the table's history.
func (l *life) verifyProtected() {
	for _, name := range slices.Sorted(maps.Keys(l.rows)) {
		if answer := l.Query("check table " + name); string(answer[0][3]) != "OK" {
			l.t.Errorf("check table %s: %s", name, answer)
		}
		l.Must("flush tables")
		schema, table, _ := strings.Cut(name, ".")
		for _, file := range l.files(schema, table, "*.MYD") {
			data, err := os.ReadFile(file)
			l.must(err)
			l.must(os.WriteFile(file, bytes.ReplaceAll(data, []byte("needle"), []byte("noodle")), 0))
		}
		if _, err := l.Rows("select * from " + name); len(l.rows[name]) > 0 && (err == nil || !strings.Contains(err.Error(), "checksum is wrong")) {
			l.t.Errorf("damage in %s gives %v", name, err)
		}
	}
}
