package sql

import (
	"bytes"
	"math"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/privilege"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// A Prepared is a prepared statement: it is parsed once and executed with new parameters each time.
type Prepared struct {
	session    *Session
	tree       ast.Statement
	text       []byte
	schema     string // the statement runs in this database, which was current when it was prepared
	dialect    variables.Dialect
	parameters int
	types      []byte // see eval.Session.ParameterTypes
	expected   []eval.Expectation
	columns    []Column
	executing  bool
}

// Prepare parses a statement for later execution.
func (s *Session) Prepare(text []byte) (p *Prepared, err error) {
	if s.route != nil && s.route.image.restored != nil {
		return s.route.image.restored, nil
	}
	err = s.runAsStatement(text, func() (err error) {
		p, err = s.prepare(text)
		return err
	})
	if checkLeaks(s, text); err != nil {
		return nil, err
	}
	return p, nil
}

// parametersMax is how many parameters the protocol can count.
const parametersMax = 1<<16 - 1

func (s *Session) prepare(text []byte) (*Prepared, error) {
	s.counters.Add(variables.ComStmtPrepare, 1)
	text = bytes.Clone(text)
	statement, rest, err := parser.Parse(text, s.parserOptions())
	if err != nil {
		return nil, err
	}
	if !parser.IsBlank(rest) {
		return nil, errno.New(errno.ParseError, syntaxErrorMessage, rest, 1)
	}
	if !ast.PropertiesOf(statement).Has(ast.Preparable) {
		return nil, errno.New(errno.UnsupportedPs)
	}
	if s.route != nil {
		if err := s.route.place(statement, nil, false); err != nil {
			return nil, err
		}
	} else if err := checkEventStays(s, statement); err != nil {
		return nil, err
	}
	if err := s.authorize(statement); err != nil {
		return nil, err
	}
	_, changed := privilege.Targets(statement)
	s.stmt.usedTable = len(changed) > 0
	p := &Prepared{session: s, tree: statement, text: text, schema: s.schema, dialect: s.variables.DialectOfText(values.IsASCII(text)), parameters: parser.CountParameters(statement)}
	if p.parameters > parametersMax {
		return nil, errno.New(errno.PsManyParam)
	}
	defer s.locks.releaseSince(len(s.locks.owner.TransactionLocks)) // the transaction has not used the tables
	if s.evalSession.Personality.DerivesParameterTypes() {
		p.types, p.expected = make([]byte, p.parameters), make([]eval.Expectation, p.parameters)
		e := &s.evalSession
		e.ParameterTypes, e.Expectations = p.types, p.expected
		defer func() { e.ParameterTypes, e.Expectations, e.ParameterContexts = nil, nil, nil }()
	}
	if p.columns, err = s.resolvePrepared(statement); err != nil {
		return nil, err
	}
	if most := s.server.variables.Number("max_prepared_stmt_count"); s.server.preparedCount.Add(1) > int64(most) {
		s.server.preparedCount.Add(-1)
		return nil, errno.New(errno.MaxPreparedStmtCountReached, most)
	}
	s.preparedCount++
	return p, nil
}

// resolvePrepared plans a statement without running it, to find wrong names, and returns the columns of its result.
func (s *Session) resolvePrepared(statement ast.Statement) (columns []Column, err error) {
	p := newCheckingPlanner(s, nil)
	p.Prepares = true
	switch q := statement.(type) {
	case *ast.SelectStatement:
		var plan *planner.Query
		if plan, err = p.PlanQuery(q.Query); err == nil && !hasInto(q) {
			columns = results.ColumnsOf(plan)
		}
		if err == nil && plan.Union == nil {
			for _, item := range plan.Selects[0].Items {
				eval.ExpectText(&s.evalSession, item.Expr)
			}
		}
	case *ast.Show:
		return s.showStatement().showColumns(q)
	case *ast.Describe:
		return s.showStatement().showColumns(describeAsShow(q))
	case *ast.Insert:
		_, _, err = s.insertStatement().buildInsertPlan(p, q)
	case *ast.Update:
		_, err = p.PlanModify(q.From, q.Where, q.Set, q.Order, q.Limit)
	case *ast.Delete:
		_, err = p.PlanModify(deletesFrom(q), q.Where, nil, q.Order, q.Limit)
	}
	return columns, err
}

func hasInto(q *ast.SelectStatement) bool {
	return q.Query.Selects[len(q.Query.Selects)-1].Into != nil
}

// Parameters returns the number of placeholders.
func (p *Prepared) Parameters() int { return p.parameters }

// ParameterTypes returns values.ExpectsSigned, values.ExpectsUnsigned or 0 for each placeholder. It may be empty.
func (p *Prepared) ParameterTypes() []byte { return p.types }

// Columns returns the result columns. It is empty if there is no result set, or if the columns are known only at
// execution.
func (p *Prepared) Columns() []Column { return p.columns }

// MayOpenCursor returns an error if the statement is a query whose rows do not go to the client.
func (p *Prepared) MayOpenCursor() error {
	if q, ok := p.tree.(*ast.SelectStatement); ok && hasInto(q) {
		return errno.New(errno.SpBadCursorSelect)
	}
	return nil
}

// Execute runs the statement. It converts string parameters from the client's character set in place.
func (p *Prepared) Execute(parameters []values.Value, out Output) error {
	if len(parameters) != p.parameters {
		return errno.New(errno.WrongArguments, "EXECUTE")
	}
	p.session.counters.Add(variables.ComStmtExecute, 1)
	if slices.ContainsFunc(parameters, isNaN) && !p.insertsValues() && p.session.evalSession.Personality.RefusesNonFiniteNumbers() {
		p.session.resetStatement(nil)
		return p.session.recordError(errno.New(errno.DataOutOfRange, "DOUBLE", "?"))
	}
	if p.session.variables.Profiling {
		p.session.profiles.MarkReceived()
	}
	for i := range parameters {
		parameters[i] = p.session.convertParameter(parameters[i], p.session.variables.Client)
	}
	defer p.session.evalSession.KeepBoundTypes(p.session.evalSession.KeepBoundTypes(!eval.MeetExpectations(parameters, p.expected)))
	p.session.stmt.astReusable = true
	defer func() { p.session.stmt.astReusable = false }()
	return p.inOwnContext(func() error { return p.session.runStatement(p.tree, p.text, parameters, out) })
}

// isNaN reports whether a value is a NaN. SQL has none, and a comparison with one can match every row.
func isNaN(v values.Value) bool { return v.Kind == values.Double && math.IsNaN(v.Double()) }

// insertsValues reports whether the statement is an INSERT or REPLACE without a query. Its columns check their values.
func (p *Prepared) insertsValues() bool {
	q, ok := p.tree.(*ast.Insert)
	return ok && q.Query == nil
}

// inOwnContext runs the callback in the statement's dialect, in the database that was current when the statement was
// prepared, and with that database's default collation.
func (p *Prepared) inOwnContext(do func() error) error {
	s := p.session
	defer swapDialect(s, swapDialect(s, p.dialect))
	if p.schema != s.schema && p.schema != "" {
		id, _ := s.server.schemaCollation(p.schema, s.serverCollation()) // ignore the error, because the statement might not need the database
		ofSchema, variable := s.variables.ReplaceSchemaCollation(id)
		defer func() {
			if s.variables.RestoreSchemaCollation(ofSchema, variable); s.schema == "" { // the statement may have dropped the database
				s.variables.SetSchemaCollation(s.serverCollation())
			}
		}()
	}
	return s.withSchema(p.schema, do)
}

// convertParameter converts a string from the given collation to the connection's character set, in the same way as a
// literal. It also marks the microseconds of a time as significant, if the personality keeps them.
func (s *Session) convertParameter(v values.Value, from uint16) values.Value {
	to := s.variables.Connection
	switch {
	case v.IsTemporal() && v.AsTemporal().Micros != 0 && s.evalSession.Personality.RoundsFractions():
		return v.WithFraction(disk.FractionMax)
	case v.Kind != values.String || v.IsBinary():
		return v
	case from == collation.Binary:
		return v.WithCharset(collation.Binary)
	case from == to || to == collation.Binary:
		return v
	}
	converted, _ := values.ConvertCharset([]byte{}, v.Bytes(), from, to)
	return values.OfString(converted)
}

// variableAsParameter is convertParameter for a variable of EXECUTE ... USING. Under 8.4, a string keeps the characters
// that the connection's character set lacks.
func (p *Prepared) variableAsParameter(v values.Value, from uint16) values.Value {
	s := p.session
	if v.IsUTF8MB4() { // the variable was set from a parameter
		v = v.WithCharset(0)
	}
	if v.Kind == values.String && !v.IsBinary() && from != s.variables.Connection && s.evalSession.Personality.DerivesParameterTypes() {
		if _, exact := values.ConvertCharset(nil, v.Bytes(), from, s.variables.Connection); !exact {
			if text, exact := values.ConvertCharset(nil, v.Bytes(), from, collation.UTF8MB4Binary); exact {
				return values.OfString(text).WithCharset(collation.UTF8MB4Binary)
			}
		}
	}
	return s.convertParameter(v, from)
}

// usingVariables is the Output of EXECUTE ... USING, whose variables receive OUT parameters.
type usingVariables struct {
	Output
	names []string
}

// returnParameters delivers the OUT parameters of a prepared CALL: to user variables, or as a result set.
func (s *Session) returnParameters(outs []programs.OutParameter, out Output) error {
	if using, ok := out.(*usingVariables); ok {
		for i := range outs {
			s.evalSession.SetVariable(using.names[outs[i].Placeholder], outs[i].Value, &outs[i].Type)
		}
		return nil
	}
	if !s.client.OutParameters {
		return nil
	}
	var columns []Column
	var row []values.Value
	for i := range outs {
		columns, row = append(columns, results.TypedColumn(outs[i].Name, &outs[i].Type)), append(row, outs[i].Value)
	}
	s.stmt.outParameters = true
	defer func() { s.stmt.outParameters = false }()
	return s.sendRows(out, columns, row)
}

// Close deallocates the statement.
func (p *Prepared) Close() {
	p.session.counters.Add(variables.ComStmtClose, 1)
	p.uncount()
}

// uncount removes the statement from the count that max_prepared_stmt_count limits.
func (p *Prepared) uncount() {
	if p.session.preparedCount > 0 {
		p.session.preparedCount--
		p.session.server.preparedCount.Add(-1)
	}
}

// prepareNamed executes PREPARE name FROM text.
func (s *Session) prepareNamed(q *ast.Prepare) error {
	v, t, err := s.evalExpr(q.Text, nil)
	if err != nil {
		return err
	}
	defer swapDialect(s, swapDialect(s, variables.Dialect{})) // in a program too, the new text follows the current settings
	statement, name := []byte("NULL"), strings.ToLower(q.Name)
	if !v.IsNull() {
		statement = v.Text(nil)
	}
	if v.Kind == values.String && t.Collation != collation.Binary && s.variables.Client != collation.Binary {
		statement, _ = values.ConvertCharset(nil, statement, t.Collation, s.variables.Client)
	}
	if old := s.prepared[name]; old != nil {
		if old.executing {
			return errno.New(errno.PsNoRecursion)
		}
		old.uncount()
		delete(s.prepared, name)
	}
	var made *Prepared
	err = (&programHost{session: s}).withLocals(nil, func() error { // a program's variables are not seen
		made, err = s.prepare(statement)
		return err
	})
	if err == nil {
		s.prepared[name] = made
	}
	return err
}

// executeNamed executes EXECUTE name USING variables.
func (s *Session) executeNamed(q *ast.Execute, out Output) error {
	p := s.prepared[strings.ToLower(q.Name)]
	if p == nil {
		return errno.New(errno.UnknownStmtHandler, q.Name, "EXECUTE")
	}
	if len(q.Using) != p.parameters {
		return errno.New(errno.WrongArguments, "EXECUTE")
	}
	parameters := make([]values.Value, len(q.Using))
	for i, name := range q.Using {
		v, t, err := s.evalExpr(&ast.UserVariable{Name: name}, nil)
		if err != nil {
			return err
		}
		if s.evalSession.Personality.RejectsInvalidValues() { // a string that is no number warns, as any bound one does
			v = v.WithWarning()
		}
		parameters[i] = p.variableAsParameter(v, t.Collation)
	}
	s.counters.Add(variables.ComStmtExecute, 1)
	if p.executing {
		return errno.New(errno.PsNoRecursion)
	}
	p.executing = true
	defer func() { p.executing = false }()
	defer s.evalSession.KeepBoundTypes(s.evalSession.KeepBoundTypes(!eval.MeetExpectations(parameters, p.expected)))
	if s.binlog != nil {
		s.binlog.text = p.text
	}
	return p.inOwnContext(func() error {
		return (&programHost{session: s}).withLocals(nil, func() error { return s.authorizeAndRun(p.tree, parameters, &usingVariables{out, q.Using}) })
	})
}

func (s *Session) deallocateNamed(q *ast.Deallocate) error {
	name := strings.ToLower(q.Name)
	switch p := s.prepared[name]; {
	case p == nil:
		return errno.New(errno.UnknownStmtHandler, q.Name, "DEALLOCATE PREPARE")
	case p.executing:
		return errno.New(errno.PsNoRecursion)
	}
	s.prepared[name].Close()
	delete(s.prepared, name)
	return nil
}
