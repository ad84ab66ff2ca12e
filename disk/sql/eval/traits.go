package eval

import (
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A trait is an optional interface of an Expression. Each type that implements one has a compile-time assertion next to
// its methods.
//
// A Wrapper represents one other expression, whose value it caches or converts. Tree traits remain visible, because
// Walk finds them in the operand; node traits are hidden. A Wrapper must therefore embed the interface Expression or
// nothing: embedding a concrete type would give it that type's traits.
type Wrapper interface {
	Expression
	Parent
	Printer
}

// Traits of the tree. Wrappers pass them on.
type (
	// A Parent has operands. It must list every expression that it evaluates, or the Parent may be mistaken for a
	// constant.
	Parent interface{ Operands() []Expression }

	// A Printer writes itself as SQL. GROUP BY and ORDER BY recognize a select item by that text.
	Printer interface{ Print(b *strings.Builder) }

	// A Varying expression can change although its operands do not.
	Varying interface{ Volatility() Volatility }

	// A Configured expression has options that its printed text omits, such as the unit of an interval.
	Configured interface{ SameOptions(other Expression) bool }

	// A TableReader reads rows. Tables returns one bit for each slot of Context.Rows.
	TableReader interface{ Tables() uint64 }
)

// Traits that evaluate a node differently in some context. Wrappers hide them: a wrapper's cached or converted result
// is a plain value of its type, as in MySQL.
type (
	// A NumericEvaluator is computed differently in numeric context. ok is false if Eval is to be used after all.
	NumericEvaluator interface {
		EvalNumber(ctx *Context, in values.Class) (v values.Value, ok bool)
	}

	// A StringEvaluator is computed differently in string context. ok is false for NULL. The result `is` is false if
	// the caller should use Eval instead.
	StringEvaluator interface {
		EvalAsString(ctx *Context) (text []byte, ok, is bool)
	}

	// A DocumentEvaluator computes a JSON document without producing the document's text. Its boolean results mean the
	// same as those of StringEvaluator.
	DocumentEvaluator interface {
		EvalDocument(ctx *Context) (doc jsondoc.Value, ok, is bool)
	}

	// A Dynamic expression is a user variable, whose value can belong to a different class than its type indicates.
	Dynamic interface {
		NumericEvaluator
		Dynamic()
	}

	// A NullFromOperands expression is tested for NULL by testing its operands.
	NullFromOperands interface{ ComparedOperands() []Expression }

	// A Selector may return one of its arguments, as IF, CASE, GREATEST and LEAST do.
	Selector interface {
		NumericEvaluator
		IsGreatestOrLeast() bool
		// ResultBeforeNull returns the intermediate result of an integer GREATEST or LEAST at its first NULL argument.
		ResultBeforeNull(ctx *Context) (n int64, is bool)
	}

	// A Chooser may pass a date or time on in another type, as IF(x, date, 'none') does. EvalChosen returns it as it was.
	// ok is false if Eval is to be used after all.
	Chooser interface {
		EvalChosen(ctx *Context) (v values.Value, ok bool)
	}

	// A DateProducer may return a date that is not parsed again.
	DateProducer interface {
		// SkipsDateCheck reports whether the returned date may have zero parts in any sql_mode.
		SkipsDateCheck() bool
		// ParsesDate reports whether the expression is STR_TO_DATE, whose result may be February 31 or lack its day.
		ParsesDate() bool
	}
)

// Traits that describe a node to the compiler and the planner. Wrappers hide them; the comment on each trait explains
// why that is safe.
type (
	// A MultiColumn expression is a row. Only its columns are wrapped, never the row itself.
	MultiColumn interface{ Columns() []Expression }

	// A SubqueryValue is the result of a subquery. Code that must find every subquery in a tree, such as IsFoldable,
	// uses Walk.
	SubqueryValue interface {
		TableReader
		IsSubquery()
	}

	// A Reducible is a subquery that may consist of only one select item. Reduced returns that item, or nil. It is asked
	// while its comparison is compiled.
	Reducible interface{ Reduced() Expression }

	// A NullPropagator tells the planner when an expression is NULL. One of the operands in `from` becomes the result
	// or is compared with it. A NULL in any operand in `others` makes the result NULL. Without this trait, an outer
	// join is just not simplified.
	NullPropagator interface {
		NullDependencies() (from, others []Expression)
	}

	// A Nameable expression uses the name of its select item in its warnings. The name is set before the expression can
	// be wrapped.
	Nameable interface{ SetName(name string) }

	// A ResultTyper adjusts the column that a select item becomes. A wrapped item keeps its plain type.
	ResultTyper interface {
		// IntegerColumnType returns the type for CREATE TABLE … SELECT, if that differs from Type.
		IntegerColumnType() (disk.Type, bool)
		// BecomesUnsigned reports whether the column is flagged as unsigned once a value has been computed.
		BecomesUnsigned() bool
	}
)

// A PlannedSubquery is a Subquery that can describe its plan, on which some conversions of MySQL 5.5 depend.
type PlannedSubquery interface {
	Subquery
	// Blind tells the subquery that only the existence of rows matters, not their values.
	Blind()
	// Evaluated records that the subquery is a scalar subquery or the operand of EXISTS.
	Evaluated()
	// Column returns the table column that the subquery selects, and Constant returns the literal that it selects. Each
	// returns nil if the subquery selects something else.
	Column() *Column
	Constant() *Literal
	// Item returns the first select item.
	Item() Expression
	// Computed returns the name of a computed result column, or "" for a table column.
	Computed(column int) string
	// Unread reports whether the subquery's minimum or maximum is found without reading a row.
	Unread() bool
	ReadsUserVariables() bool
	HasTables() bool
}

// A ColumnProxy may have the values of a column, as a key of ROLLUP does. Constants are converted for it as for that column.
type ColumnProxy interface {
	// ProxiedColumn returns nil if the values are computed.
	ProxiedColumn() *Column
}

// ColumnOf returns the column that an expression is or stands for. Use it for the column's type; only e has the value.
func ColumnOf(e Expression) (c *Column, ok bool) {
	if p, proxy := e.(ColumnProxy); proxy {
		c = p.ProxiedColumn()
		return c, c != nil
	}
	c, ok = e.(*Column)
	return c, ok
}

// A BuiltinCall is the call of a built-in function, whose name is in lower case.
type BuiltinCall interface{ Name() string }

// A Declared expression has a type that was written in SQL, such as the return type of a stored function.
type Declared interface{ DeclaredType() *values.Type }

// KeepsDeclaredType reports whether a temporary table stores an expression in its declared type.
func KeepsDeclaredType(e Expression) bool {
	_, ok := e.(Declared)
	return ok
}

// A PaddedNumber is a number whose string form may have the leading zeros of ZEROFILL, although its type has none.
type PaddedNumber interface {
	StringEvaluator
	KeepsZeros() bool
}
