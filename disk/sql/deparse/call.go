package deparse

import (
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
)

var units = [...]string{
	ast.UnitMicrosecond: "microsecond", ast.UnitSecond: "second", ast.UnitMinute: "minute", ast.UnitHour: "hour",
	ast.UnitDay: "day", ast.UnitWeek: "week", ast.UnitMonth: "month", ast.UnitQuarter: "quarter", ast.UnitYear: "year",
	ast.UnitSecondMicrosecond: "second_microsecond", ast.UnitMinuteMicrosecond: "minute_microsecond",
	ast.UnitMinuteSecond: "minute_second", ast.UnitHourMicrosecond: "hour_microsecond", ast.UnitHourSecond: "hour_second",
	ast.UnitHourMinute: "hour_minute", ast.UnitDayMicrosecond: "day_microsecond", ast.UnitDaySecond: "day_second",
	ast.UnitDayMinute: "day_minute", ast.UnitDayHour: "day_hour", ast.UnitYearMonth: "year_month",
}

// canonicalNames maps function aliases to the names that MySQL prints.
var canonicalNames = map[string]string{
	"day": "dayofmonth", "substring": "substr", "lower": "lcase", "upper": "ucase", "power": "pow", "ceil": "ceiling",
	"sha1": "sha", "character_length": "char_length", "octet_length": "length", "atan2": "atan", "name_const": "NAME_CONST",
}

// writeCall writes an expression that has the form of a function call.
func (w *deparser) writeCall(e ast.Expr) {
	w.usesJSON = w.usesJSON || takesJSON(e)
	switch e := e.(type) {
	case *ast.Call:
		w.writeFunction(e)
	case *ast.Aggregate:
		w.writeAggregate(e)
	case *ast.WindowCall:
		w.writeWindowCall(e)
	case *ast.Cast:
		w.write("cast(")
		w.writeExpr(e.X)
		w.write(" as ", w.castType(&e.Type), ")")
	case *ast.Collate:
		w.writeCollate(e)
	case *ast.Case:
		w.writeCase(e)
	case *ast.Trim:
		w.writeTrim(e)
	case *ast.Match:
		w.write("(match ")
		w.writeList(e.Columns)
		w.write(" against (")
		w.writeOperand(e.Against)
		w.write(either(e.Boolean, " in boolean mode", ""), either(e.Expansion, " with query expansion", ""), "))")
	case *ast.DefaultOf:
		w.write("default(")
		w.writeExpr(e.Column)
		w.write(")")
	case *ast.ValuesOf:
		w.write("values(")
		w.writeExpr(e.Column)
		w.write(")")
	}
}

func (w *deparser) writeCollate(c *ast.Collate) {
	u, prefixed := c.X.(*ast.Unary)
	prefixed = prefixed && (u.Op == ast.OpNegate || u.Op == ast.OpBitInvert) // COLLATE binds more tightly
	w.write(either(prefixed, "((", "("))
	w.writeOperand(c.X)
	w.write(either(prefixed, ")", ""), " collate ", c.Name, ")")
}

// takesJSON reports whether a call converts its arguments to JSON values.
func takesJSON(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Call:
		return strings.HasPrefix(e.Name, "json_") || e.Name == ast.MemberOf
	case *ast.Aggregate:
		return strings.HasPrefix(e.Name, "json_")
	case *ast.WindowCall:
		return strings.HasPrefix(e.Name, "json_")
	case *ast.Cast:
		return e.Type.Name == "json"
	}
	return false
}

func (w *deparser) writeFunction(c *ast.Call) {
	if c.Stored || c.Schema != "" {
		if c.Schema != "" {
			w.writeIdentifier(c.Schema)
			w.write(".")
		}
		w.writeIdentifier(c.Text)
		w.writeArguments(c.Args)
		return
	}
	args := c.Args
	switch c.Name {
	case ast.MemberOf:
		w.writeMemberOf(c)
		return
	case ast.JSONValueWithClauses:
		w.writeJSONValue(c)
		return
	case "date", "time":
		if c.Name == "time" && c.KeepsFraction {
			break
		}
		w.writeCastAs(args[0], c.Name)
		return
	case "timestamp":
		if len(args) == 1 && !c.KeepsFraction {
			w.writeCastAs(args[0], "datetime")
			return
		}
	case "week", "round":
		if len(args) == 1 {
			args = []ast.Expr{args[0], &ast.Literal{Kind: ast.LiteralInteger, Text: []byte(either(c.Name == "week", number(w.f.WeekMode), "0"))}}
		}
	case "instr":
		w.write("locate")
		w.writeArguments([]ast.Expr{args[1], args[0]})
		return
	case "space":
		w.write("repeat(' ',")
		w.writeExpr(args[0])
		w.write(")")
		return
	case "datediff":
		w.write("(to_days(")
		w.writeExpr(args[0])
		w.write(") - to_days(")
		w.writeExpr(args[1])
		w.write("))")
		return
	case "char":
		w.write("char(")
		w.writeList(args)
		w.write(either(c.Using != "", " using "+c.Using, ""), ")")
		return
	case "extract", "timestampadd", "timestampdiff", "get_format", "convert":
		w.writeSpecialCall(c)
		return
	}
	name := c.Name
	if first := canonicalNames[name]; first != "" {
		name = first
	}
	w.write(name)
	w.writeArguments(args)
}

func (w *deparser) writeArguments(args []ast.Expr) {
	w.write("(")
	w.writeList(args)
	w.write(")")
}

func (w *deparser) writeCastAs(x ast.Expr, what string) {
	w.write("cast(")
	w.writeExpr(x)
	w.write(" as ", what, ")")
}

// writeSpecialCall writes functions that have keywords between their arguments.
func (w *deparser) writeSpecialCall(c *ast.Call) {
	switch c.Name {
	case "extract":
		w.write("extract(", units[c.Unit], " from ")
		w.writeExpr(c.Args[0])
	case "timestampadd":
		w.writeExpr(&ast.Interval{X: c.Args[1], Amount: c.Args[0], Unit: c.Unit})
		return
	case "timestampdiff":
		w.write("timestampdiff(", strings.ToUpper(units[c.Unit]), ",")
		w.writeList(c.Args)
	case "get_format":
		w.write("get_format(", strings.ToUpper(string(c.Args[0].(*ast.Literal).Text)), ", ")
		w.writeExpr(c.Args[1])
	case "convert":
		w.write("convert(")
		w.writeExpr(c.Args[0])
		w.write(" using ", c.Using)
	}
	w.write(")")
}

func (w *deparser) writeAggregate(a *ast.Aggregate) {
	w.write(a.Name, "(", either(a.Distinct, "distinct ", ""))
	w.writeList(a.Args)
	if a.Args == nil {
		w.write("0") // COUNT(*)
	}
	if a.Name == "group_concat" {
		for i, o := range a.Order {
			w.write(either(i == 0, " order by ", ","))
			w.writeKey(o.Expr, w.f.Revised)
			w.write(either(o.Descending, " DESC", " ASC"))
		}
		separator := a.Separator
		if separator == nil {
			separator = []byte(",")
		}
		w.write(" separator ")
		w.text = AppendString(w.text, separator)
	}
	w.write(")")
}

func (w *deparser) castType(t *ast.DataType) string {
	length := ""
	if t.Length >= 0 {
		length = "(" + number(t.Length) + ")"
	}
	switch t.Name {
	case "binary":
		return "char" + length + " charset binary"
	case "char":
		charset := t.Charset
		if charset == "" {
			charset = w.f.Charset
		}
		return "char" + length + " charset " + charset + either(t.Binary, " binary", "")
	case "datetime", "time", "float":
		return t.Name + length
	case "decimal":
		digits := t.Length
		if digits < 0 {
			digits = 10
		}
		return "decimal(" + number(digits) + "," + number(max(t.Decimals, 0)) + ")"
	}
	return t.Name
}

func (w *deparser) writeCase(c *ast.Case) {
	w.write("(case ")
	if c.Operand != nil {
		w.writeExpr(c.Operand)
		w.write(" ")
	}
	for _, when := range c.Whens {
		w.write("when ")
		w.writeExpr(when.When)
		w.write(" then ")
		w.writeExpr(when.Then)
		w.write(" ")
	}
	if c.Else != nil {
		w.write("else ")
		w.writeExpr(c.Else)
		w.write(" ")
	}
	w.write("end)")
}

func (w *deparser) writeTrim(t *ast.Trim) {
	if t.Remove == nil {
		w.write(either(t.Leading, "ltrim(", either(t.Trailing, "rtrim(", "trim(")))
		w.writeExpr(t.X)
		w.write(")")
		return
	}
	w.write("trim(", either(t.Leading, "leading ", either(t.Trailing, "trailing ", "both ")))
	w.writeExpr(t.Remove)
	w.write(" from ")
	w.writeExpr(t.X)
	w.write(")")
}
