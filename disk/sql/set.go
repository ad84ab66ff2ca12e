package sql

import (
	"cmp"
	"math"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions/cipher"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// Version is the version that the server reports.
const Version = variables.Version

// sortBufferFactor is the multiple of sort_buffer_size that one step of a statement may hold in memory. Rows take
// more space here than in MySQL 5.5.
const sortBufferFactor = 8

// syncEvalSession copies the session's variables and the current time into the state that expressions read.
func (s *Session) syncEvalSession() {
	k, v := &s.evalSession, s.variables
	k.Mode, k.Zone, k.Limits, k.TimeNames = v.Mode, v.Zone, v.Limits, v.TimeNames
	k.Limits.SpillThreshold = int(min(v.SortBuffer, math.MaxInt/sortBufferFactor) * sortBufferFactor)
	k.Charset, k.Collation = v.Client, v.Connection
	k.LastInsertID, k.LastInsertSet = v.LastInsertID, false
	if v.Seeds != [2]uint64{} { // SET rand_seed1 or rand_seed2, as a binary log does before RAND()
		k.Random = cipher.NewRandom(cmp.Or(uint32(v.Seeds[0]), k.Random.A), cmp.Or(uint32(v.Seeds[1]), k.Random.B))
		v.Seeds = [2]uint64{}
	}
	k.Now = time.Now()
	s.stmt.startTime = k.Now
	if v.Timestamp != 0 {
		k.Now = time.Unix(int64(v.Timestamp), int64(v.Microseconds)*1000)
	}
	k.Now = k.Now.In(k.Zone)
	k.Schema = s.schema
	if k.PseudoThreadID != v.ThreadID {
		s.switchThread()
	}
}

// parserOptions returns the options for parsing the session's statements.
func (s *Session) parserOptions() *parser.Options {
	o := programs.ParserOptions(s.variables.Mode, s.variables.Client)
	o.FoldNames = s.evalSession.FoldNames
	return o
}

// storeOptions returns the options for converting values to column types.
func (s *Session) storeOptions() values.StoreOptions { return s.evalSession.StoreOptions() }

func (s *Session) isStrict() bool {
	return s.evalSession.Mode&(eval.ModeStrictAllTables|eval.ModeStrictTransTables) != 0
}

func sameName(a, b string) bool { return strings.EqualFold(a, b) }

func (s *Session) setUserVariable(name string, v *values.Value, t *values.Type) {
	s.evalSession.SetVariable(name, *v, t)
}

// systemVariable resolves @@name to a constant, because no statement that reads it also sets it.
func (s *Session) systemVariable(v *ast.SystemVariable) (eval.Expression, error) {
	s.plans.markUncacheable()
	value, err := s.variables.Get(v.Name, v.Scope)
	if err != nil {
		return nil, err
	}
	t := values.Type{Column: disk.TypeVarString, Collation: utf8ID, Coercibility: values.CoercibilitySystem, Length: uint32(len(value.Bytes())), Decimals: values.NotFixedDecimals}
	switch value.Kind {
	case values.Int: // ON or OFF
		t = values.Type{Column: disk.TypeLongLong, Length: 1, Collation: collation.Binary, Coercibility: values.CoercibilityNumeric}
	case values.Uint:
		t = values.Type{Column: disk.TypeLongLong, Length: 21, Collation: collation.Binary, Coercibility: values.CoercibilityNumeric, Unsigned: true}
	case values.Double:
		t = values.Type{Column: disk.TypeDouble, Length: 21, Decimals: 6, Collation: collation.Binary, Coercibility: values.CoercibilityNumeric}
	}
	t.Nullable = true // MySQL reports every variable as nullable
	return eval.NewLiteral(value, t), nil
}

// execSet executes SET.
func (s *Session) execSet(q *ast.SetStatement, parameters []values.Value) error {
	computed := make([]typedValue, len(q.Items))
	for i := range q.Items {
		var err error
		if computed[i], err = s.assignedValue(&q.Items[i], parameters); err != nil {
			return err
		}
	}
	for i := range q.Items {
		if err := s.assign(&q.Items[i], computed[i]); err != nil {
			return err
		}
	}
	s.variables.OneShot = s.variables.OneShot || q.OneShot
	return nil
}

// endOneShot gives the variables for which SET ONE_SHOT is meant their global values, unless the statement that has
// ended is another SET.
func (s *Session) endOneShot(ended ast.Statement) (err error) {
	if _, set := ended.(*ast.SetStatement); set {
		return nil
	}
	s.variables.OneShot = false
	for _, name := range []string{"character_set_client", "collation_connection", "collation_database", "collation_server", "time_zone", "lc_time_names"} {
		if err == nil {
			_, err = s.variables.Set(name, ast.ScopeSession, nil)
		}
	}
	return err
}

// A typedValue is the right side of an assignment. Its value is nil for DEFAULT.
type typedValue struct {
	value *values.Value
	typ   *values.Type
}

// assignedValue computes the value for a user or system variable.
func (s *Session) assignedValue(a *ast.Assignment, parameters []values.Value) (typedValue, error) {
	system := a.Kind == ast.AssignSystem
	if a.Value == nil || !system && a.Kind != ast.AssignUser {
		return typedValue{}, nil
	}
	if c, ok := a.Value.(*ast.Column); ok && system && c.Table == "" && (s.calls.locals == nil || s.calls.locals.Variable(c.Name) == nil) {
		word := stringValue(c.Name) // SET sql_mode = ansi
		return typedValue{value: &word}, nil
	}
	v, t, err := s.evalExpr(a.Value, parameters)
	if err == nil && system && v.Kind == values.String && t.Collation != collation.Binary {
		converted, _ := values.ConvertCharset(nil, v.Bytes(), t.Collation, utf8ID)
		v = values.OfString(converted)
	}
	return typedValue{&v, t}, err
}

func (s *Session) assign(a *ast.Assignment, to typedValue) error {
	switch a.Kind {
	case ast.AssignUser:
		s.setUserVariable(a.Name, to.value, to.typ)
		return nil
	case ast.AssignSystem:
		return s.setVariable(a.Name, a.Scope, to.value)
	case ast.AssignNames:
		return s.setNames(a)
	case ast.AssignCharset:
		return s.setCharset(a)
	case ast.AssignPassword:
		return s.setPassword(a)
	case ast.AssignIsolation:
		if err := s.setAccessMode(a); err != nil || a.Isolation == "" {
			return err
		}
		if a.Scope == ast.ScopeDefault { // for the next transaction alone
			return s.txn.SetNextIsolation(isolationLevels[strings.ToUpper(a.Isolation)])
		}
		if a.Scope == ast.ScopeSession {
			s.txn.ClearNextIsolation()
		}
		v := values.OfString([]byte(strings.ReplaceAll(strings.ToUpper(a.Isolation), " ", "-")))
		return s.setVariable("tx_isolation", a.Scope, &v)
	}
	return errno.New(errno.NotSupportedYet, "this kind of SET")
}

var isolationLevels = map[string]disk.Isolation{
	"READ UNCOMMITTED": disk.ReadUncommitted, "READ COMMITTED": disk.ReadCommitted,
	"REPEATABLE READ": disk.RepeatableRead, "SERIALIZABLE": disk.Serializable,
}

// setVariable sets a system variable and applies its side effects, such as the commit when autocommit is enabled.
func (s *Session) setVariable(name string, scope ast.Scope, v *values.Value) error {
	if scope == ast.ScopeGlobal && sameName(name, "read_only") {
		if err := s.awaitWriters(v); err != nil {
			return err
		}
	}
	if err := s.checkSlaveVariable(name, scope); err != nil {
		return err
	}
	if s.replica != nil {
		if err := checkReplicaVariable(name, v); err != nil {
			return err
		}
	}
	if s.binlog != nil {
		if err := s.binlog.checkVariable(name, scope, v); err != nil {
			return err
		}
	}
	if sameName(name, "autocommit") && scope != ast.ScopeGlobal && !s.variables.Autocommit { // turning it on commits
		if err := s.txn.CheckNoXA(); err != nil && (v == nil || v.Int() != 0 || sameName(string(v.Text(nil)), "on")) {
			return err
		}
	}
	before, most := s.variables.Autocommit, s.variables.MaxErrorCount
	warnings, err := s.variables.Set(name, scope, v)
	s.variables.MaxErrorCount, most = most, s.variables.MaxErrorCount // the old limit applies to these warnings
	for _, warning := range warnings {
		s.warn("Warning", warning)
	}
	s.variables.MaxErrorCount = most
	if err != nil {
		return err
	}
	s.applySlaveVariable(name, scope)
	if s.route != nil && scope == ast.ScopeGlobal {
		s.route.noteGlobal(name, v == nil)
	}
	if s.variables.Autocommit && !before {
		err = s.txn.Commit()
	}
	now := s.evalSession.Now
	if s.syncEvalSession(); s.calls.inSubStatement() && s.variables.Timestamp == 0 { // the calling statement has one time
		s.evalSession.Now = now.In(s.evalSession.Zone)
	}
	return err
}

func (s *Session) setNames(a *ast.Assignment) error {
	if a.Charset == "" {
		info, _ := collation.Lookup(s.serverCollation())
		a = &ast.Assignment{Charset: info.Charset}
	}
	id, err := variables.CollationOfSetNames(a)
	if err != nil {
		return err
	}
	info, _ := collation.Lookup(id)
	err = s.variables.SetNames(info.Charset, id)
	s.syncEvalSession()
	return err
}

// setCharset executes SET CHARACTER SET, after which literals have the collation of the database.
func (s *Session) setCharset(a *ast.Assignment) error {
	if err := s.setNames(a); err != nil {
		return err
	}
	info, _ := collation.Lookup(s.variables.Database)
	v := values.OfString([]byte(info.Name))
	return s.setVariable("collation_connection", ast.ScopeSession, &v)
}

func (s *Session) serverCollation() uint16 { return s.variables.Server }

// Results returns the collation whose character set results are sent in; 0 means no conversion.
func (s *Session) Results() uint16 { return s.variables.Results }
