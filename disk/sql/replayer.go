package sql

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/applier"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/fulltext"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/recorder"
)

// ReplaySettings are the settings that, together with the log and the table files, determine the effect of a server's
// logged statements.
type ReplaySettings struct {
	FoldsNames    bool   `json:"lower_case_table_names"`
	DefaultEngine string `json:"default_storage_engine"`

	// Complete is false for older releases, which recorded only the fields above. The logs of those releases lack the
	// session settings, and have no final event in a file that was ended by a crash.
	Complete     bool               `json:"complete,omitempty"`
	Variables    map[string]string  `json:"variables,omitempty"`
	SysdateIsNow bool               `json:"sysdate_is_now,omitempty"`
	Fulltext     *fulltext.Settings `json:"fulltext,omitempty"`
	SystemZone   []zoneSpan         `json:"system_time_zone,omitempty"`
	Filtered     bool               `json:"filtered,omitempty"` // binlog-do-db or binlog-ignore-db
	SlaveUpdates bool               `json:"log_slave_updates,omitempty"`
}

// Digest identifies the settings.
func (r ReplaySettings) Digest() string {
	text, _ := json.Marshal(r) // cannot fail
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// replayVariables are the global variables that change what DDL or an expression does.
var replayVariables = []string{"automatic_sp_privileges", "ft_boolean_syntax", "innodb_file_format", "innodb_large_prefix", "panda_reported_version"}

// ReplaySettings returns the settings under which this server's log is replayed.
func (s *Server) ReplaySettings() ReplaySettings { return s.replaySettings(s.master.shared) }

func (s *Server) replaySettings(log *recorder.Server) ReplaySettings {
	r := ReplaySettings{FoldsNames: s.options.FoldNames, DefaultEngine: s.variables.Text("default_storage_engine"), Complete: true,
		Variables: map[string]string{}, SysdateIsNow: s.options.SysdateIsNow, SystemZone: describeZone(time.Local, s.Personality()),
		SlaveUpdates: s.variables.Number("log_slave_updates") != 0}
	for _, name := range replayVariables {
		r.Variables[name] = s.variables.Text(name)
	}
	if s.Personality().HasInnoDBFulltext() {
		for _, name := range wordRuleVariables {
			r.Variables[name] = s.variables.Text(name)
		}
	}
	if own := s.options.Fulltext.OrDefault(); !reflect.DeepEqual(own, (*fulltext.Settings)(nil).OrDefault()) {
		r.Fulltext = &own
	}
	if log != nil && log.Replicated {
		r.DefaultEngine = disk.InnoDB.String()
	} else if log != nil {
		r.DefaultEngine, r.Filtered = log.Engine, len(log.Filter.Do)+len(log.Filter.Ignore) > 0
	}
	return r
}

// FilledMemoryTables returns the paths of the MEMORY tables that have rows.
func (s *Server) FilledMemoryTables() []string { return s.tables.FilledMemoryTables() }

// ReplayOptions configure a Replayer.
type ReplayOptions struct {
	Settings ReplaySettings
	// Replica means that a cluster wrote the log.
	Replica bool
	// HadRows reports whether the MEMORY table at path may have had rows at the start of the replay.
	HadRows func(path string) bool
	// Temporary lists the temporary tables that existed where the replay begins.
	Temporary []TemporaryTable
	// EventStates are the states of the scheduled events where the replay ends. It is nil without an archive.
	EventStates map[EventName]EventState
	// Inexact is called before a statement that may store different values than it did on the server. If Inexact returns an
	// error, the replay stops.
	Inexact func(reason string) error
	// OrderDependent is called before a statement whose result depends on the order in which it reads rows.
	OrderDependent func(text []byte)
}

// A Replayer applies the events of binary log files to a server that has no clients, for point-in-time recovery.
type Replayer struct {
	host    *replayHost
	applier *applier.Applier
}

// A replayHost is a replicator that runs statements under the settings of the server that logged them.
type replayHost struct {
	*replicator
	options    ReplayOptions
	systemZone *time.Location
	settings   map[string]string // of the last statement
	// The field `unknown` holds the paths of the MEMORY tables whose rows are missing from the replay. Those tables stay
	// empty, as after any restart.
	unknown    map[string]bool
	lacking    []TemporaryTable // the tables of ReplayOptions.Temporary that still exist at this point
	changing   []byte           // the text of the running statement if it changes rows, until checkUnloggedID has reported it
	statements int64
	refusal    error
}

// NewReplayer returns a Replayer that expects the first event of a group. Its changes are not logged.
func (s *Server) NewReplayer(o ReplayOptions) (_ *Replayer, err error) {
	h := &replayHost{options: o, systemZone: time.Local, unknown: map[string]bool{}}
	s.options.SysdateIsNow, s.options.Fulltext = o.Settings.SysdateIsNow, o.Settings.Fulltext
	s.Configure(s.options)
	for name, value := range o.Settings.Variables {
		err = errors.Join(err, s.variables.Configure(name, value))
	}
	if err == nil && o.Settings.SystemZone != nil {
		h.systemZone, err = zoneOf(o.Settings.SystemZone)
	}
	var inMemory []datadir.Name
	if err == nil {
		inMemory, err = s.memoryTables()
	}
	if err == nil {
		h.replicator, err = s.newReplicator(&replicatedConnections{}, nil, nil)
	}
	if err != nil {
		return nil, err
	}
	for _, n := range inMemory {
		if o.HadRows(n.Path) {
			h.unknown[n.Path] = true
		}
	}
	h.replay = h
	h.session.variables.BinaryLog, h.session.variables.MaxHeapTableSize = false, math.MaxInt64
	h.applier = applier.New(h, applier.Options{RowOptions: applier.RowOptions{Variables: s.variables, FoldNames: s.options.FoldNames},
		OrderDependent: func(q *applier.Statement) { o.OrderDependent(q.Text) }})
	return &Replayer{h, h.applier}, nil
}

// Apply applies one event. After an error, the tables contain the changes of all earlier groups.
func (r *Replayer) Apply(event []byte) error {
	const groupsPerCommit = 64
	a := r.applier
	err := a.Apply(event)
	if h := r.host; h.options.Temporary != nil { // after the first file's format description, which may indicate a server start
		h.lacking, h.options.Temporary = slices.Clone(h.options.Temporary), nil
	}
	if h := r.host; err == nil && !h.options.Settings.Complete && binlog.TypeOfEvent(event) == binlog.FormatEvent {
		h.replaysRC1 = a.IsFromRC1()
	}
	if r.host.refusal != nil {
		err = r.host.refusal
	}
	if err == nil && !a.InGroup() && (a.MustCommit() || a.Merged() >= groupsPerCommit) {
		err = a.Commit()
	}
	if err != nil {
		return errors.Join(applyError{err}, a.Abort(err))
	}
	return nil
}

// An applyError is the reason why Apply has failed.
type applyError struct{ error }

func (e applyError) Unwrap() error { return e.error }

// IsRejectedChange reports whether a replay has failed because a logged change does not apply to the tables. It is false
// for other causes, such as a full disk or a damaged log.
func IsRejectedChange(err error) bool {
	e, ok := errors.AsType[applyError](err)
	return ok && !isTemporaryFailure(e.error) && disk.IOErrno(err) == 0 && !errors.Is(err, binlog.ErrCorrupt)
}

// InGroup reports whether the last event left a transaction or a statement incomplete.
func (r *Replayer) InGroup() bool { return r.applier.InGroup() }

// Statements returns how many statements that change rows were repeated from their text.
func (r *Replayer) Statements() int64 { return r.host.statements }

// Close commits the complete groups and rolls back an incomplete one.
func (r *Replayer) Close() error {
	defer r.host.Close()
	return r.applier.Abort(nil)
}

func (h *replayHost) OpenForRows(schema, name string) (*planner.Source, error) {
	if len(h.unknown) > 0 && h.unknown[datadir.PathOf(schema, name)] {
		return nil, applier.ErrSkipTable
	}
	return h.replicator.OpenForRows(schema, name)
}

func (h *replayHost) RunQuery(q *applier.Statement) error {
	if note, ok := bytes.CutPrefix(q.Text, []byte(replayNote)); ok {
		h.refusal = h.options.Inexact(strings.TrimSuffix(string(note), " */"))
		return h.refusal
	}
	if err := h.applySettings(recorder.LoggedSettings(q.UserVars, h.options.Settings.DefaultEngine)); err != nil {
		return err
	}
	if q.TimeZone == "" || sameName(q.TimeZone, "SYSTEM") {
		q.TimeZone = ""
		h.useSystemZone()
	}
	admit := q.Admit
	defer func() { q.Admit, h.changing = admit, nil }()
	q.Admit = func(statement ast.Statement) (bool, error) {
		if err := h.checkReschedule(statement, time.Unix(int64(q.Header.Timestamp), 0)); err != nil {
			return false, err
		}
		run, err := h.examine(statement, q.Text, q.Header.Flags&binlog.FlagThreadSpecific != 0)
		switch {
		case err != nil:
			return false, err
		case run:
			return admit(statement)
		}
		return false, q.ExpectedError()
	}
	if h.options.Replica {
		h.replaysRC1 = q.Header.Flags&binlog.FlagNewRules == 0
	}
	bound, err := recorder.LoggedBindings(q.UserVars, q.Text)
	if err != nil {
		return err
	}
	return h.runLogged(q, bound)
}

func (h *replayHost) SetTimeZone(name string) error {
	if !sameName(name, "SYSTEM") {
		return h.replicator.SetTimeZone(name)
	}
	h.useSystemZone()
	return nil
}

// useSystemZone sets time_zone to SYSTEM, with the rules of the server that wrote the log. A scheduled event stores the
// variable's text.
func (h *replayHost) useSystemZone() {
	v, system := h.session.variables, stringValue("SYSTEM")
	if v.Text("time_zone") != "SYSTEM" {
		v.Set("time_zone", ast.ScopeSession, &system) // cannot fail
		h.zoneName = ""
	}
	v.Zone, h.session.evalSession.Zone = h.systemZone, h.systemZone
}

func (h *replayHost) applySettings(settings map[string]string) error {
	if maps.Equal(settings, h.settings) {
		return nil
	}
	h.settings = settings
	for name, text := range settings {
		if err := h.applySetting(name, text); err != nil {
			return err
		}
	}
	const recursionMax = 255 // the original statement did not exceed the limit that applied to it
	return h.setNumber("max_sp_recursion_depth", 0, recursionMax)
}

// examine reports whether a statement should be run. It skips a statement that changes only MEMORY tables with unknown
// rows, or that needs a missing temporary table. ofThread is binlog.FlagThreadSpecific.
func (h *replayHost) examine(statement ast.Statement, text []byte, ofThread bool) (run bool, err error) {
	if ofThread && h.namesLackingTable(statement) {
		return false, h.inexact(text, usesOldTemporary)
	}
	switch q := statement.(type) {
	case *ast.Insert, *ast.Update, *ast.Delete, *ast.LoadData, *ast.SelectStatement, *ast.Do:
	case *ast.CreateTable:
		if q.Query == nil {
			return true, nil
		}
	default:
		return true, h.followDefinition(statement, text)
	}
	var unknown *planner.Source
	var changed []*planner.Source
	_, lasts := statement.(*ast.CreateTable)
	repeatable, usesThread, err := h.session.tableFinder().Inspect(statement, h.session.schema, h.options.Settings.SysdateIsNow, func(source *planner.Source, isChanged bool) {
		temporary := h.session.isTemporary(source.Schema, source.Name)
		if !temporary && h.unknown[source.Table.Path] {
			unknown = source
		}
		if isChanged {
			changed, lasts = append(changed, source), lasts || temporary || !isMemoryTable(source.Table)
		}
	})
	h.changing = text
	q, deletes := statement.(*ast.Delete)
	switch h.statements++; {
	case err != nil:
		return false, err
	case ofThread && !usesThread:
		return false, h.inexact(text, usesOldTemporary)
	case !lasts && len(changed) == 1 && deletes && !q.MultiTable && q.Where == nil && q.Limit == nil:
		delete(h.unknown, changed[0].Table.Path)
	case !lasts && (unknown != nil || !repeatable):
		for _, source := range changed {
			h.unknown[source.Table.Path] = true
		}
		return false, nil
	case unknown != nil:
		return true, h.inexact(text, fmt.Sprintf("uses the MEMORY table %s.%s, whose rows are not in the backup", unknown.Schema, unknown.Name))
	case !repeatable:
		return true, h.inexact(text, "uses a value that is not in the log, such as UUID(), SYSDATE(), USER() or a system variable")
	}
	return true, nil
}

const usesOldTemporary = "uses a temporary table that was created before the backup, so the statement cannot be repeated"

// namesLackingTable reports whether a statement refers to a temporary table that was created before the start of the
// replay. Such a statement would fail, or would use a permanent table of that name.
func (h *replayHost) namesLackingTable(statement ast.Statement) (found bool) {
	if len(h.lacking) == 0 {
		return false
	}
	index := func(t *ast.TableName) int {
		return slices.Index(h.lacking, TemporaryTable{uint32(h.session.variables.ThreadID), h.session.resolveSchema(t.Schema), t.Name})
	}
	forget := func(t *ast.TableName) bool {
		i := index(t)
		if i >= 0 {
			h.lacking = slices.Delete(h.lacking, i, i+1)
		}
		return i >= 0
	}
	var created *ast.TableName
	switch q := statement.(type) {
	case *ast.DropTable:
		for _, t := range q.Tables {
			if q.Temporary && forget(t) {
				q.IfExists = true
			}
		}
		return false
	case *ast.CreateTable:
		if created = q.Table; q.Temporary && !q.IfNotExists {
			forget(created)
		} else if q.Temporary {
			created = nil
		}
	case *ast.Insert, *ast.Update, *ast.Delete, *ast.LoadData, *ast.AlterTable, *ast.Truncate, *ast.RenameTable:
	default:
		return false
	}
	ast.Inspect(statement, func(node any) bool {
		t, ok := node.(*ast.TableName)
		found = found || ok && t != created && index(t) >= 0
		return !found
	})
	return found
}

// DropTemporaryTables is called at each point of the log where the server restarted.
func (h *replayHost) DropTemporaryTables() {
	h.lacking = nil
	h.replicator.DropTemporaryTables()
}

// followDefinition notes what DDL does to the unknown MEMORY tables.
func (h *replayHost) followDefinition(statement ast.Statement, text []byte) error {
	pathOf := func(t *ast.TableName) string {
		if schema := h.session.resolveSchema(t.Schema); !h.session.isTemporary(schema, t.Name) {
			return datadir.PathOf(schema, t.Name)
		}
		return ""
	}
	rename := func(from, to *ast.TableName) {
		if h.unknown[pathOf(from)] {
			delete(h.unknown, pathOf(from))
			h.unknown[pathOf(to)] = true
		}
	}
	switch q := statement.(type) {
	case *ast.Truncate:
		delete(h.unknown, pathOf(q.Table))
	case *ast.DropTable:
		for i := 0; i < len(q.Tables) && !q.Temporary; i++ {
			delete(h.unknown, pathOf(q.Tables[i]))
		}
	case *ast.DropSchema:
		folder, _, _ := strings.Cut(datadir.PathOf(h.session.server.foldName(q.Name), "t"), "/")
		maps.DeleteFunc(h.unknown, func(path string, _ bool) bool { return strings.HasPrefix(path, folder+"/") })
	case *ast.RenameTable:
		for _, pair := range q.Pairs {
			rename(pair[0], pair[1])
		}
	case *ast.AlterTable:
		if engine := q.Options.Engine; h.unknown[pathOf(q.Table)] && engine != "" && !sameName(engine, "MEMORY") && !sameName(engine, "HEAP") {
			delete(h.unknown, pathOf(q.Table))
			return h.inexact(text, "converts a MEMORY table whose rows are not in the backup")
		}
		for _, spec := range q.Specs {
			if spec.Kind == ast.RenameTo {
				rename(q.Table, spec.Table)
			}
		}
	}
	return nil
}

// checkRowOrder is called after an ALTER TABLE whose result has depended on the order of the rows. The result is exact
// only if both the server and the replay have sorted the rows. Older releases did not record whether the server sorted
// them.
func (h *replayHost) checkRowOrder(reason string, sorted bool) error {
	if !sorted || !h.options.Settings.Complete {
		h.refusal = h.options.Inexact(reason)
	}
	return h.refusal
}

// checkUnloggedID is called before a statement takes an AUTO_INCREMENT value from an InnoDB table's counter. On the server,
// statements that the log lacks have advanced that counter too, such as those that were rolled back. The backups of
// release 1.0.0-rc1 stay restorable.
func (h *replayHost) checkUnloggedID() error {
	text := h.changing
	if h.changing = nil; text == nil || !h.options.Settings.Complete {
		return nil
	}
	return h.inexact(text, "generates AUTO_INCREMENT values that are not in the log, through a trigger or a stored function")
}

// checkOldConversion is called after an ALTER TABLE has converted values that release 1.0.0-rc1 may have converted
// differently. That release's own backups stay restorable, so for them the statement is only counted.
func (h *replayHost) checkOldConversion(t *planner.Source) error {
	if h.statements++; h.options.Settings.Complete {
		h.refusal = h.options.Inexact("ALTER TABLE has converted a column of " + t.Schema + "." + t.Name + " while the cluster still had a node of release 1.0.0-rc1")
	}
	return h.refusal
}

func (h *replayHost) inexact(text []byte, why string) error {
	h.refusal = h.options.Inexact(fmt.Sprintf("the statement %.200q %s", text, why))
	return h.refusal
}
