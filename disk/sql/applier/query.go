package applier

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/internal/namecase"
)

// applyQuery applies a statement, or the BEGIN, COMMIT or ROLLBACK of a group.
func (a *Applier) applyQuery(h binlog.Header, event []byte, skip bool) (err error) {
	q := &a.query
	var load binlog.Load
	if q.Header = h; h.Type == binlog.ExecuteLoadEvent {
		load, err = q.ParseLoad(event)
	} else {
		err = q.Parse(event)
	}
	if err != nil {
		return err
	}
	if a.rows.noteMode(&q.Query); q.IsBegin() {
		if q.Text = nil; q.UTF8MB4Collation != 0 {
			a.host.SetTimeZone(q.TimeZone) // an unknown zone is no error, because hardly any row needs it
		}
		return a.beginTransaction()
	}
	defer q.clearContext()
	a.inStatement = false
	switch verb, xid := q.XA(); {
	case verb != "" && !q.FromMariaDB:
		q.Text = nil
		return a.applyXA(h, verb, xid, skip)
	case q.IsCommit():
		a.inTransaction = false
		return nil
	case q.IsRollback():
		a.inTransaction = false
		return a.rollBackAsLogged()
	case skip, q.UncommittedAlter:
		return nil
	}
	if a.options.FoldNames {
		q.Schema = namecase.Lower(q.Schema)
	}
	q.Schema = a.options.Filter.rewrite(q.Schema)
	if !a.options.Filter.passesSchema(q.Schema) && !isAboutSavepoint(q.Text) {
		return nil
	}
	if h.Type == binlog.ExecuteLoadEvent {
		if err := a.loads.attach(q, h.ServerID, load); err != nil {
			return err
		}
		defer a.loads.remove(h.ServerID, load.FileID)
	}
	if err := a.applyQueued(); err != nil {
		return err
	}
	if runs, err := a.translate(); !runs {
		return err
	}
	return a.runQuery(false)
}

func isAboutSavepoint(text []byte) bool {
	return bytes.HasPrefix(text, []byte("SAVEPOINT")) || bytes.HasPrefix(text, []byte("ROLLBACK TO"))
}

// rollBackAsLogged ends a group that the master rolled back after it had changed non-transactional tables.
func (a *Applier) rollBackAsLogged() error {
	if err := a.mayUndoAlone(); err != nil {
		return err
	}
	if a.merged > 0 || !a.started {
		a.undoGroup()
		return nil
	}
	a.started = false
	return a.host.RunQuery(&a.query) // our own binary log needs the ROLLBACK too
}

// runQuery runs a statement and compares its outcome with the master's. Only runAlter sets `inspected`.
func (a *Applier) runQuery(inspected bool) error {
	q := &a.query
	a.outcome = outcome{inspected: inspected, followsWork: a.inTransaction && a.started}
	a.startWork()
	expected := errno.Code(q.ErrorCode)
	err := a.host.RunQuery(q)
	a.outcome.isSoleDDL, a.outcome.splitsEvent = false, false
	actual := &errno.Error{Text: "no error"}
	if err != nil {
		actual = a.host.MySQLError(err)
	}
	if a.ddl.end() && actual.Code == errno.QueryInterrupted {
		return ErrInterrupted
	}
	a.outcome.code, a.outcome.done = actual.Code, err == nil || slices.Contains(a.outcome.tolerated, actual.Code)
	switch {
	case a.outcome.deferred != nil:
		return a.runAlter(a.outcome.deferred)
	case a.outcome.refusal != nil:
		return a.outcome.refusal
	case a.outcome.filtered, slices.Contains(a.outcome.tolerated, actual.Code):
		return nil
	case actual.Code == errno.SlaveFatalError:
		return actual
	case err == nil && (expected == 0 || IsLockConflict(expected)), actual.Code == expected && !mayEndTransaction(expected), a.skips(actual.Code):
		return nil
	case err == nil && a.skips(expected):
		return nil
	case expected != 0 && !IsLockConflict(expected) && !mayEndTransaction(actual.Code) && !a.skips(expected):
		return failure(&errno.Error{}, "Query caused different errors on master and slave.     Error on master: message (format)='%s' error code=%d ; "+
			"Error on slave: actual message='%s', error code=%d. Default database: '%s'. Query: '%s'",
			errno.Text(expected, "%s", "%s", "%s", "%s"), expected, actual.Text, actual.Code, q.Schema, q.Text)
	}
	return a.queryFailure(actual)
}

func (a *Applier) queryFailure(err error) error {
	cause := a.host.MySQLError(err)
	return failure(cause, "Error '%s' on query. Default database: '%s'. Query: '%s'", cause.Text, a.query.Schema, a.query.Text)
}

// An outcome is the decision of the method `admit` about the current statement.
type outcome struct {
	filtered  bool
	refusal   error
	code      errno.Code // of the statement's error on this server
	tolerated []errno.Code
	deferred  *ast.AlterTable // the statement has not run, and is left to runAlter
	inspected bool            // runAlter is running the statement
	done      bool            // the statement has taken effect, now or before a crash

	followsWork bool // the statement is not the first of its transaction, so DDL commits the earlier changes
	isSoleDDL   bool // the running statement is DDL, and nothing else keeps its group from being repeated
	splitsEvent bool // the running statement is DDL that commits in the middle of a compressed transaction
}

// interruptions are the errors with which a statement stops at an arbitrary row.
var interruptions = []errno.Code{errno.NetReadError, errno.NetErrorOnWrite, errno.QueryInterrupted, errno.ServerShutdown, errno.NewAbortingConnection}

// alreadyDone are the errors that DDL returns when it runs a second time.
var alreadyDone = []errno.Code{errno.DbCreateExists, errno.DbDropExists, errno.TableExistsError, errno.BadTableError, errno.BadFieldError,
	errno.DupFieldname, errno.DupKeyname, errno.MultiplePriKey, errno.CantDropFieldOrKey, errno.NoSuchTable, errno.FileNotFound,
	errno.SpAlreadyExists, errno.SpDoesNotExist, errno.TrgAlreadyExists, errno.TrgDoesNotExist, errno.EventAlreadyExists, errno.EventDoesNotExist,
	errno.CannotUser, errno.NonexistingGrant, errno.NonexistingTableGrant, errno.NonexistingProcGrant, errno.KeyDoesNotExists}

// admit decides whether a parsed statement runs, and makes the necessary preparations if the statement cannot be rolled
// back.
func (a *Applier) admit(statement ast.Statement) (bool, error) {
	q := &a.query
	if !a.options.Filter.passesStatement(statement, q) || a.dropsFilteredTrigger(statement) {
		a.outcome.filtered = true
		return false, nil
	}
	if code := errno.Code(q.ErrorCode); slices.Contains(interruptions, code) && !a.options.SkipErrors.Has(code) {
		a.outcome.refusal = failure(errno.New(code), "Query partially completed on the master (error on master: %d) and was aborted. There is a chance that your "+
			"master is inconsistent at this point. If you are sure that your master is ok, run this query manually on the slave and then restart the "+
			"slave with SET GLOBAL SQL_SLAVE_SKIP_COUNTER=1; START SLAVE; . Query: '%s'", code, q.Text)
		return false, nil
	}
	if _, alters := statement.(*ast.AlterTable); q.SQLMode>>32 != 0 && (alters || ast.PropertiesOf(statement).Has(ast.WritesRows)) {
		return false, errno.New(errno.NotSupportedYet, "the master's sql_mode, which changes the values that this statement stores")
	}
	if q.FromMariaDB && hasInlineCascade(statement) {
		return false, errno.New(errno.NotSupportedYet, "REFERENCES with a cascade in the definition of a column")
	}
	if a.options.OrderDependent != nil && dependsOnRowOrder(statement, q.InsertID != 0) {
		a.options.OrderDependent(q)
	}
	switch s := statement.(type) {
	case *ast.Insert, *ast.Update, *ast.Delete, *ast.LoadData, *ast.SelectStatement, *ast.Do, *ast.Savepoint, *ast.Comment:
		return true, nil
	case *ast.EndTransaction:
		if s.To != "" || q.IsRollback() {
			return true, nil
		}
	case *ast.AlterTable:
		if q.needsInspection() && !a.outcome.inspected {
			a.outcome.deferred = s
			return false, nil
		}
	case *ast.XA:
		return false, errno.New(errno.NotSupportedYet, "replicating XA transactions")
	case *ast.CreateTable:
		if s.Temporary {
			return true, a.beforeTemporaryDDL()
		}
		if s.StartsTransaction && a.inTransaction { // createWithRows will run it
			a.held.create = new(*q)
			a.held.create.Text = bytes.Clone(q.Text)
			return false, nil
		}
		if s.StartsTransaction && s.IfNotExists {
			a.outcome.tolerated = []errno.Code{errno.TableExistsError}
		}
	case *ast.DropTable:
		if s.Temporary { // the table may be missing after a restart or a skipped statement
			a.outcome.tolerated = []errno.Code{errno.BadTableError}
			return true, a.beforeTemporaryDDL()
		}
	case *ast.DropTrigger:
		if a.options.Filter.hasTableRules() { // its CREATE TRIGGER may have been filtered
			a.outcome.tolerated = []errno.Code{errno.TrgDoesNotExist}
		}
	}
	a.outcome.refusal = a.beforeDDL(statement)
	return a.outcome.refusal == nil, nil
}

// dropsFilteredTrigger reports whether a statement drops a trigger of a table that is not replicated.
func (a *Applier) dropsFilteredTrigger(statement ast.Statement) bool {
	drop, ok := statement.(*ast.DropTrigger)
	if !ok || !a.options.Filter.hasTableRules() {
		return false
	}
	table := a.host.TableOfTrigger(drop)
	return table != nil && !a.options.Filter.passesTables("", table)
}

// dependsOnRowOrder reports whether a statement without ORDER BY uses LIMIT or assigns numbers to rows. The parameter
// `generates` is set if the statement has generated AUTO_INCREMENT values on the master.
func dependsOnRowOrder(statement ast.Statement, generates bool) bool {
	var query *ast.Query
	switch q := statement.(type) {
	case *ast.Update:
		return q.Limit != nil && len(q.Order) == 0
	case *ast.Delete:
		return q.Limit != nil && len(q.Order) == 0
	case *ast.Insert:
		query = q.Query
	case *ast.CreateTable:
		query = q.Query
	}
	return query != nil && len(query.Order) == 0 && slices.ContainsFunc(query.Selects, func(s *ast.Select) bool {
		return s.From != nil && len(s.Order) == 0 && len(s.Group) == 0 && (generates || s.Limit != nil || query.Limit != nil)
	})
}

// beforeTemporaryDDL prepares for CREATE or DROP TEMPORARY TABLE. If the master ran the statement outside a
// transaction, so does the applier.
func (a *Applier) beforeTemporaryDDL() error {
	if !a.inTransaction {
		if err := a.commit(a.doubt); err != nil {
			return err
		}
	}
	return a.becomeIrreversible()
}

// beforeDDL commits the earlier groups together with the DDL statement's mark. The statement would commit those groups
// implicitly anyway.
func (a *Applier) beforeDDL(statement ast.Statement) error {
	if a.outcome.splitsEvent = a.inPayload && a.inTransaction; a.outcome.splitsEvent && a.forwarded {
		return errSplitsEvent
	}
	if a.inDoubt() {
		if !isRepeatable(statement) {
			what := fmt.Sprintf("the statement '%.400s'", a.query.Text)
			if a.query.addsAutomaticTimestamp(statement) {
				what += " and " + a.query.describeFill()
			}
			return a.refuseInDoubt(what)
		}
		a.outcome.tolerated = alreadyDone
	}
	mark := max(a.next.Offset, a.doubt)
	if a.ranDDL = true; a.options.AtomicDDL && !a.inTransaction && !a.inDoubt() && !a.query.addsAutomaticTimestamp(statement) {
		mark, a.query.End = 0, &disk.SourcePosition{LogPosition: a.next}
	} else if a.held.create != nil && a.options.StoresPosition {
		a.query.End = &disk.SourcePosition{LogPosition: a.next}
	}
	if err := a.commit(mark); err != nil {
		return err
	}
	a.ranDDL, a.marked = true, true
	a.outcome.isSoleDDL = !a.Irreversible() && !a.outcome.followsWork && !a.query.addsAutomaticTimestamp(statement)
	err := a.BeforeWrite(true)
	if err == nil && isAbandonable(statement) && !a.inTransaction && !a.options.AtomicDDL { // in a cluster, other shards may have run it
		a.ddl.begin()
	}
	return err
}

// isRepeatable reports whether running DDL a second time either changes nothing or fails with one of the errors in
// alreadyDone.
func isRepeatable(statement ast.Statement) bool {
	switch q := statement.(type) {
	case *ast.CreateTable:
		return q.Query == nil
	case *ast.RenameTable:
		return len(q.Pairs) == 1
	case *ast.RenameUser:
		return len(q.Pairs) == 1
	case *ast.AlterTable:
		return !slices.ContainsFunc(q.Specs, func(c ast.AlterSpec) bool {
			switch c.Kind {
			case ast.AddKey:
				return c.Key.Name == "" && !c.Key.Primary
			case ast.AddCheck, ast.DropCheck, ast.DropConstraint:
				return true
			case ast.RenameKey:
				return len(q.Specs) > 1
			case ast.ChangeColumn, ast.RenameColumn:
				return c.Column.Unique || len(c.Column.Checks) > 0 || len(q.Specs) > 1 && !strings.EqualFold(c.Name, c.Column.Name)
			}
			return c.Kind == ast.AddForeignKey || c.Kind == ast.DropForeignKey || c.Kind == ast.ChangePartitions
		})
	}
	return true
}
