package deparse

import (
	"strconv"

	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
)

// Options holds the settings that affect the output.
type Options struct {
	Charset   string // of the connection; written in CAST(x AS CHAR)
	ReadsJSON bool   // the query reads a JSON column
	WeekMode  int    // default_week_format; written in WEEK(x)

	RegexpAsCall bool // REGEXP_LIKE(x, y) is written for x REGEXP y
	Revised      bool // a query spells conditions and functions as a table definition does
}

// operators holds the spelling of each infix operator in MySQL's output.
var operators = map[ast.Op]string{
	ast.OpOr: "or", ast.OpXor: "xor", ast.OpAnd: "and", ast.OpEqual: "=", ast.OpNullSafeEqual: "<=>",
	ast.OpNotEqual: "<>", ast.OpLess: "<", ast.OpLessOrEqual: "<=", ast.OpGreater: ">", ast.OpGreaterOrEqual: ">=",
	ast.OpRegexp: "regexp", ast.OpBitOr: "|", ast.OpBitAnd: "&", ast.OpShiftLeft: "<<", ast.OpShiftRight: ">>",
	ast.OpAdd: "+", ast.OpSubtract: "-", ast.OpMultiply: "*", ast.OpDivide: "/", ast.OpIntegerDivide: "DIV",
	ast.OpModulo: "%", ast.OpBitXor: "^",
}

type deparser struct {
	inDefinition bool // see AppendDefinition
	text         []byte
	f            *Options
	inCondition  bool // in a condition, where NOT NOT x is x
	usesJSON     bool // the query has JSON values, for which TRUE is not 1
	depth        int  // query nesting depth
}

func (w *deparser) write(texts ...string) {
	for _, t := range texts {
		w.text = append(w.text, t...)
	}
}

func (w *deparser) writeIdentifier(name string) { w.text = frm.Identifier(w.text, name) }

func (w *deparser) writeList(list []ast.Expr) {
	for i, x := range list {
		if i > 0 {
			w.write(",")
		}
		w.writeExpr(x)
	}
}

// writeInfix writes "x op y", enclosed in parentheses.
func (w *deparser) writeInfix(x ast.Expr, op string, y ast.Expr) {
	w.write("(")
	w.writeOperand(x)
	w.write(" ", op, " ")
	w.writeOperand(y)
	w.write(")")
}

// writeOperand writes an operand of an infix or postfix operator. IN, ANY and ALL with a subquery have no parentheses of
// their own.
func (w *deparser) writeOperand(e ast.Expr) {
	bare := false
	switch e := ast.PushDownNot(e, w.inCondition).(type) {
	case *ast.Quantified:
		bare = true
	case *ast.In:
		bare = !e.Not && soughtIn(e) != nil
	}
	w.write(either(bare, "(", ""))
	w.writeExpr(e)
	w.write(either(bare, ")", ""))
}

func (w *deparser) writeExpr(e ast.Expr) {
	e = ast.PushDownNot(e, w.inCondition)
	if w.inCondition && w.f.Revised && !ast.IsConnective(e) {
		w.inCondition = false
		defer func() { w.inCondition = true }()
	}
	if (w.inDefinition || w.f.Revised) && w.writeInDefinition(e) {
		return
	}
	switch e := e.(type) {
	case *ast.Literal:
		w.writeLiteral(e)
	case *ast.Column:
		if e.Schema != "" {
			w.writeIdentifier(e.Schema)
			w.write(".")
		}
		if e.Table != "" {
			w.writeIdentifier(e.Table)
			w.write(".")
		}
		w.writeIdentifier(e.Name)
	case *ast.Star:
		w.write("*")
	case *ast.Parameter:
		w.write("?")
	case *ast.UserVariable:
		w.write("(@", e.Name, ")")
	case *ast.Assign:
		w.write("(@", e.Name, ":=")
		w.writeExpr(e.Value)
		w.write(")")
	case *ast.SystemVariable:
		w.writeSystemVariable(e)
	case *ast.Unary:
		w.writeUnary(e)
	case *ast.Binary:
		w.writeBinary(e)
	case *ast.Row:
		w.write("(")
		w.writeList(e.Items)
		w.write(")")
	case *ast.Subquery:
		w.writeSubquery(e.Query)
	case *ast.Exists:
		w.write("exists")
		w.writeSubquery(e.Query)
	default:
		w.writePredicate(e)
	}
}

func (w *deparser) writePredicate(e ast.Expr) {
	switch e := e.(type) {
	case *ast.Is:
		w.writeIs(e)
	case *ast.In:
		w.writeIn(e)
	case *ast.Between:
		w.write("(")
		w.writeOperand(e.X)
		w.write(not(e.Not), " between ")
		w.writeOperand(e.Low)
		w.write(" and ")
		w.writeOperand(e.High)
		w.write(")")
	case *ast.Like:
		w.writeLike(e)
	case *ast.Quantified:
		w.writeQuantified(e)
	case *ast.Interval:
		w.write("(")
		w.writeOperand(e.X)
		w.write(either(e.Subtract, " - ", " + "), "interval ")
		w.writeExpr(e.Amount)
		w.write(" ", units[e.Unit], ")")
	default:
		w.writeCall(e)
	}
}

func not(yes bool) string { return either(yes, " not", "") }

func either(yes bool, then, otherwise string) string {
	if yes {
		return then
	}
	return otherwise
}

func (w *deparser) writeSystemVariable(v *ast.SystemVariable) {
	w.write("@@", map[ast.Scope]string{ast.ScopeGlobal: "global.", ast.ScopeSession: "session.", ast.ScopeLocal: "local."}[v.Scope])
	if v.Group != "" {
		w.write(v.Group, ".")
	}
	w.write(v.Name)
}

func (w *deparser) writeLiteral(l *ast.Literal) {
	switch l.Kind {
	case ast.LiteralNull:
		w.write("NULL")
	case ast.LiteralTrue:
		w.write(either(w.usesJSON || w.f.Revised, "true", "1"))
	case ast.LiteralFalse:
		w.write(either(w.usesJSON || w.f.Revised, "false", "0"))
	case ast.LiteralDefault:
		w.write("default")
	case ast.LiteralHex, ast.LiteralBit:
		if l.Charset != "" {
			w.write("_", l.Charset)
		}
		w.write(either(len(l.Text) == 0, "X''", "0x")) // 0x without digits is a name
		for _, c := range l.Text {
			w.text = append(w.text, "0123456789ABCDEF"[c>>4], "0123456789ABCDEF"[c&15])
		}
	case ast.LiteralString, ast.LiteralNational:
		if l.Temporal != 0 {
			w.write(l.Temporal.String(), " ")
		}
		if l.Charset != "" {
			w.write("_", l.Charset)
		}
		w.text = AppendString(w.text, l.Text)
	default:
		w.text = append(w.text, l.Text...)
	}
}

// AppendString appends a string literal, quoted and escaped as MySQL does.
func AppendString(dst, text []byte) []byte {
	dst = append(dst, '\'')
	for _, c := range text {
		switch c {
		case 0:
			dst = append(dst, '\\', '0')
		case '\n':
			dst = append(dst, '\\', 'n')
		case '\r':
			dst = append(dst, '\\', 'r')
		case 26:
			dst = append(dst, '\\', 'Z')
		case '\\', '\'':
			dst = append(dst, '\\', c)
		default:
			dst = append(dst, c)
		}
	}
	return append(dst, '\'')
}

func (w *deparser) writeUnary(u *ast.Unary) {
	switch u.Op {
	case ast.OpNot:
		w.write("(not(")
		w.writeExpr(u.X)
		w.write("))")
	case ast.OpNegate:
		w.write("-(")
		w.writeExpr(u.X)
		w.write(")")
	case ast.OpBitInvert:
		w.write("~(")
		w.writeExpr(u.X)
		w.write(")")
	case ast.OpBinary:
		w.write("cast(")
		w.writeExpr(u.X)
		w.write(" as char charset binary)")
	}
}

func (w *deparser) writeBinary(b *ast.Binary) {
	switch b.Op {
	case ast.OpSoundsLike:
		w.write("(soundex(")
		w.writeExpr(b.X)
		w.write(") = soundex(")
		w.writeExpr(b.Y)
		w.write("))")
	case ast.OpAnd, ast.OpOr: // a AND b AND c is written as one list
		w.write("(")
		for i, x := range w.flatten(nil, b.Op, b) {
			if i > 0 {
				w.write(" ", operators[b.Op], " ")
			}
			w.writeExpr(x)
		}
		w.write(")")
	default:
		w.writeInfix(b.X, operators[b.Op], b.Y)
	}
}

// flatten appends the operands of nested ANDs or nested ORs as one list.
func (w *deparser) flatten(list []ast.Expr, op ast.Op, x ast.Expr) []ast.Expr {
	x = ast.PushDownNot(x, w.inCondition)
	if b, ok := x.(*ast.Binary); ok && b.Op == op {
		return w.flatten(w.flatten(list, op, b.X), op, b.Y)
	}
	return append(list, x)
}

func (w *deparser) writeIs(e *ast.Is) {
	if e.What == ast.LiteralNull && !e.Not {
		w.write("isnull(")
		w.writeExpr(e.X)
		w.write(")")
		return
	}
	w.write("(")
	w.writeExpr(e.X)
	w.write(" is", not(e.Not), map[ast.LiteralKind]string{ast.LiteralNull: " null)", ast.LiteralTrue: " true)", ast.LiteralFalse: " false)"}[e.What])
}

// soughtIn returns the query of IN (SELECT …) and IN ((SELECT …)), or nil.
func soughtIn(e *ast.In) *ast.Query {
	if len(e.List) == 1 {
		if q, ok := e.List[0].(*ast.Subquery); ok {
			return q.Query
		}
	}
	return e.Query
}

func (w *deparser) writeIn(e *ast.In) {
	switch query := soughtIn(e); {
	case query != nil:
		if e.Not {
			w.write("(not(")
		}
		w.writeOperand(e.X)
		w.write(" in ")
		w.writeSubquery(query)
		if e.Not {
			w.write("))")
		}
	case len(e.List) == 1:
		w.writeInfix(e.X, either(e.Not, "<>", "="), e.List[0])
	default:
		w.write("(")
		w.writeOperand(e.X)
		w.write(not(e.Not), " in (")
		w.writeList(e.List)
		w.write("))")
	}
}

func (w *deparser) writeLike(e *ast.Like) {
	if e.Not {
		w.write("(not(")
	}
	w.write("(")
	w.writeOperand(e.X)
	w.write(" like ")
	w.writeOperand(e.Pattern)
	if l, ok := e.Escape.(*ast.Literal); e.Escape != nil && (!ok || string(l.Text) != `\` || w.f.Revised) {
		w.write(" escape ")
		w.writeExpr(e.Escape)
	}
	w.write(")")
	if e.Not {
		w.write("))")
	}
}

func (w *deparser) writeQuantified(e *ast.Quantified) {
	if e.Op == ast.OpEqual && !e.All || e.Op == ast.OpNotEqual && e.All {
		w.writeIn(&ast.In{X: e.X, Query: e.Query, Not: e.All})
		return
	}
	w.writeExpr(e.X)
	w.write(" ", operators[e.Op], either(e.All, " all ", " any "))
	w.writeSubquery(e.Query)
}

func number(n int) string { return strconv.Itoa(n) }
