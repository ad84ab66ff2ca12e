package functions

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

// parameterTypes lists the types that a ? has as an argument of a function, where they affect the result.
var parameterTypes = map[string][]disk.Type{
	"round":           {disk.TypeDecimal, disk.TypeLongLong},
	"truncate":        {disk.TypeDecimal, disk.TypeLongLong},
	"format":          {disk.TypeDecimal, disk.TypeLongLong},
	"from_unixtime":   {disk.TypeDecimal},
	"sec_to_time":     {disk.TypeDecimal},
	"maketime":        {disk.TypeLongLong, disk.TypeLongLong, disk.TypeDecimal},
	"makedate":        {disk.TypeLongLong, disk.TypeLongLong},
	"elt":             {disk.TypeLongLong},
	"space":           {disk.TypeLongLong},
	"left":            {disk.TypeNull, disk.TypeLongLong},
	"right":           {disk.TypeNull, disk.TypeLongLong},
	"repeat":          {disk.TypeNull, disk.TypeLongLong},
	"lpad":            {disk.TypeNull, disk.TypeLongLong},
	"rpad":            {disk.TypeNull, disk.TypeLongLong},
	"mid":             {disk.TypeNull, disk.TypeLongLong, disk.TypeLongLong},
	"substr":          {disk.TypeNull, disk.TypeLongLong, disk.TypeLongLong},
	"substring":       {disk.TypeNull, disk.TypeLongLong, disk.TypeLongLong},
	"substring_index": {disk.TypeNull, disk.TypeNull, disk.TypeLongLong},
	"week":            {disk.TypeNull, disk.TypeLongLong},
	"yearweek":        {disk.TypeNull, disk.TypeLongLong},
	"locate":          {disk.TypeNull, disk.TypeNull, disk.TypeLongLong},
	"insert":          {disk.TypeNull, disk.TypeLongLong, disk.TypeLongLong},
	"period_add":      {disk.TypeLongLong, disk.TypeLongLong},
	"period_diff":     {disk.TypeLongLong, disk.TypeLongLong},
	"addtime":         {disk.TypeTime},
	"subtime":         {disk.TypeTime},
	"upper":           {eval.TextContext},
	"ucase":           {eval.TextContext},
	"lower":           {eval.TextContext},
	"lcase":           {eval.TextContext},
	"soundex":         {eval.TextContext},
	"charset":         {eval.TextContext},
	"collation":       {eval.TextContext},
	"json_valid":      {eval.TextContext},
}

// textFunctions take a ? as a string, except where parameterTypes has a number.
var textFunctions = []string{"char_length", "crc32", "find_in_set", "hex", "instr", "json_array", "json_object", "json_set", "left", "length", "locate",
	"lower", "lpad", "ltrim", "md5", "quote", "regexp_like", "replace", "reverse", "right", "rpad", "rtrim", "sha1", "strcmp", "substr", "substring", "trim", "upper"}

// jsonUpdates are the functions that take a document, and then pairs of a path and a value.
var jsonUpdates = []string{"json_set", "json_insert", "json_replace", "json_array_append", "json_array_insert"}

// ParameterType returns the type that an untyped expression has as an argument of a function, or disk.TypeNull.
func ParameterType(function string, argument int) disk.Type {
	if types := parameterTypes[function]; argument < len(types) {
		return types[argument]
	}
	if argument%2 == 0 && slices.Contains(jsonUpdates, function) {
		return disk.TypeJSON
	}
	return disk.TypeNull
}

func (c *Call) deriveParameters(s *eval.Session) {
	for i, t := range parameterTypes[c.name] {
		if i < len(c.Args) {
			eval.DeriveParameter(s, &c.Args[i], t)
		}
	}
	if s.Expectations != nil && slices.Contains(textFunctions, c.name) {
		eval.ExpectText(s, c.Args...)
	}
	switch c.name {
	case "concat", "concat_ws":
		for i := range c.Args {
			eval.DeriveText(s, &c.Args[i])
		}
	case "nullif":
		if !c.argType(0).HasDate() && !c.argType(1).HasDate() { // the comparison converts those
			eval.DeriveParameters(s, &c.Args[0], &c.Args[1])
		} else if c.argType(1).Column == disk.TypeDate {
			eval.DeriveText(s, &c.Args[0])
		}
	case "hour", "minute", "second", "microsecond", "time", "time_to_sec", "timediff":
		for i, e := range c.Args {
			if c.name != "timediff" && eval.IsBoundDay(s, e) {
				eval.DeriveParameter(s, &c.Args[i], disk.TypeDateTime)
			} else if eval.IsBoundString(s, e) {
				c.Args[i] = eval.WithoutISOSeparator(e)
			}
		}
	}
}

func deriveIntervalParameters(s *eval.Session, x, amount *eval.Expression, unit ast.Unit) {
	if unitHasTime(unit) {
		eval.DeriveParameter(s, x, disk.TypeDateTime)
	} else {
		eval.DeriveParameter(s, x, disk.TypeDate)
	}
	if unit == ast.UnitSecond {
		eval.DeriveParameter(s, amount, disk.TypeDecimal)
	} else if unitParts[unit] == nil {
		eval.DeriveParameter(s, amount, disk.TypeLongLong)
	}
}

// isBoundLate reports whether an expression contains a ?, a user variable or the current time. In MySQL 8, their values do not
// decide the type of a result.
func isBoundLate(s *eval.Session, e eval.Expression) (found bool) {
	if !s.Personality.DerivesParameterTypes() {
		return false
	}
	eval.Walk(e, func(e eval.Expression) bool {
		c, isCall := e.(*Call)
		found = found || eval.TakesTypeFromContext(s, e) || eval.IsDynamic(e) || isCall && c.readsClock()
		return !found
	})
	return found
}

// readsClock reports whether the call is NOW() or a similar function. No other one gives a time without needing an argument.
func (c *Call) readsClock() bool { return c.prepare != nil && c.min == 0 && c.typ.IsTemporal() }
