package sqlscript

import (
	"errors"
	"io"
	"maps"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// refusedWithRows lists parts of the reasons for which a restore may be refused although the log is not in STATEMENT format.
var refusedWithRows = map[string]string{
	"ALTER TABLE has numbered or dropped rows": "DDL is logged as text in every format",
	"as with sql_log_bin = 0":                  "the script turns the log off",
}

// differentInRestores lists the statements after which a restore differs or fails without a refusal or a warning.
var differentInRestores = map[string]string{
	"replace into m values (1, 6)": "a row event does not name the member of a MERGE table, and two members have this key",
}

// restoredInGate lists the scripts that run outside the long tier.
var restoredInGate = []string{"dml/files", "privilege/grant-targets", "sql/administration", "sql/view-text", "sql/mysql8-mandatory-roles"}

// TestScriptsThroughRestores expects a replay of the binary log to reproduce the server after each statement of the
// scripts, unless the replay reports that it is inexact. See docs/backup-guarantees.md.
func TestScriptsThroughRestores(t *testing.T) {
	if *Rewrite {
		return
	}
	scripts := allScripts(t)
	for _, version := range []string{"5.5", "8.4"} {
		for _, format := range []string{"STATEMENT", "MIXED", "ROW", "cluster"} {
			t.Run(version+"/"+format, func(owner *testing.T) {
				owner.Parallel()
				var r *restore
				for _, name := range slices.Sorted(maps.Keys(scripts)) {
					file := scripts[name]
					if isFor84(file) != (version == "8.4") || !testenv.Long() && !slices.Contains(restoredInGate, name) {
						continue
					}
					owner.Run(name, func(t *testing.T) {
						if r == nil || r.differs {
							r = startRestore(owner, version, format)
						}
						r.follow(t, file)
					})
				}
			})
		}
	}
}

// A restore follows a server's binary log, as `panda restore --until --allow-inexact` does.
type restore struct {
	source             server
	format             string
	log                *binlog.Reader
	replayer           *sql.Replayer
	original, restored *observer
	clients            map[*mysqld.Conn]bool
	reported           []string // the refusals and warnings since the servers were last compared
	differs            bool     // the last comparison has found a difference
	compared           int
}

func startRestore(t *testing.T, version, format string) *restore {
	r := &restore{format: format}
	options := []string{"--panda-mysql-version=" + version, "--log-bin=log", "--server-id=1", "--sync-binlog=0", "--log-bin-trust-function-creators", "--log-warnings=0"}
	if format == "cluster" {
		r.source = startShard(t, options...)
	} else {
		r.source = startPanda(t, append(options, "--binlog-format="+format)...)
	}
	target := startPanda(t, options[0], "--skip-log-bin", "--event-scheduler=OFF", "--max-allowed-packet=1G")
	var err error
	r.log, err = binlog.NewReader(r.source.BinaryLog().Files(), "")
	must(t, err)
	t.Cleanup(r.log.Close)
	r.replayer, err = target.NewReplayer(sql.ReplayOptions{Settings: r.source.ReplaySettings(), Replica: format == "cluster", HadRows: func(string) bool { return false },
		Inexact:        func(reason string) error { r.reported = append(r.reported, reason); return nil },
		OrderDependent: func([]byte) { r.reported = append(r.reported, "the order of rows") }})
	must(t, err)
	t.Cleanup(func() { must(t, r.replayer.Close()) })
	r.original, r.restored = observe(t, r.source), observe(t, target)
	r.source.NoteNextUnloggedChange()
	return r
}

// follow runs a script, and checks each of its statements.
func (r *restore) follow(t *testing.T, file string) {
	r.clients, r.reported, r.compared = map[*mysqld.Conn]bool{}, nil, 0
	runAdapted(t, r.source.socket, file, func(c *mysqld.Conn, s *step, _ string) bool {
		r.clients[c] = true
		r.check(t, s)
		return false // the log adds warnings and refuses some statements
	})
	if r.compared == 0 {
		t.Error("nothing was compared")
	}
}

// catchUp applies the new events, and reports whether there were any.
func (r *restore) catchUp() (applied bool, err error) {
	for err == nil {
		var event []byte
		switch event, err = r.log.Next(); {
		case errors.Is(err, logfiles.ErrCaughtUp):
			return applied, r.replayer.RestoreEventStates(time.Time{}) // commits; no event is due at that time
		case errors.Is(err, io.EOF):
			err = r.log.NextFile()
		case err == nil:
			applied, err = true, r.replayer.Apply(event)
		}
	}
	return applied, err
}

// These expressions save most of the time. They only delay a comparison if they misjudge a statement.
var (
	onlyReads        = regexp.MustCompile(`(?i)^\(*(SELECT|WITH|SHOW|EXPLAIN|SET|PREPARE|DO|HANDLER)\b[^;]*$`)
	mayChangeCatalog = regexp.MustCompile(`(?i)\b(GRANT|REVOKE|USER|ROLE|PASSWORD|PROCEDURE|FUNCTION|EVENT|DATABASE|SCHEMA|mysql)\b`)
)

// check compares the servers after a statement.
func (r *restore) check(t *testing.T, s *step) {
	earlier := len(r.reported)
	applied, err := r.catchUp()
	r.source.NoteNextUnloggedChange()
	for _, reason := range r.reported[earlier:] {
		if r.format != "STATEMENT" && !isListed(refusedWithRows, reason) {
			t.Errorf("line %d: %.300s\nthe restore is inexact: %s", s.line, s.statement, reason)
		}
	}
	excused := r.differs || len(r.reported) > 0 || isListed(differentInRestores, s.statement)
	if err != nil {
		if r.differs = true; excused {
			t.Skipf("line %d: the replay cannot continue after an inexact statement: %v", s.line, err)
		}
		t.Fatalf("line %d: %.300s\nthe replay fails: %v", s.line, s.statement, err)
	}
	if !applied && onlyReads.MatchString(s.statement) {
		return
	}
	withCatalog := r.differs || mayChangeCatalog.MatchString(s.statement)
	r.original.read(withCatalog)
	if r.restored.read(withCatalog); r.original.locked || r.restored.locked {
		return
	}
	lost, added := r.original.surplus(r.restored), r.restored.surplus(r.original)
	if lost+added != "" && r.inTransaction() { // its changes of MyISAM tables may be logged at its end
		return
	}
	if lost+added != "" && !excused {
		t.Errorf("line %d: %.300s\nonly the server has:\n%sonly the restore has:\n%s", s.line, s.statement, lost, added)
	}
	r.differs, r.reported = lost+added != "", nil
	r.compared++
}

func (r *restore) inTransaction() bool {
	for c := range r.clients {
		if e, ok := errors.AsType[*mysqld.Error](c.Each("SET sql_log_bin = @@sql_log_bin", nil)); ok && errno.Code(e.Code) == errno.InsideTransactionPreventsSwitchSqlLogBin {
			return true
		}
	}
	return false
}
