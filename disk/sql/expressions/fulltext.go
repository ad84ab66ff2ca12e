package expressions

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/fulltext"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// FulltextScope is a Scope that can scan a table with a FULLTEXT index on the given columns, as natural language
// MATCH requires. Without such a Scope, only IN BOOLEAN MODE works.
type FulltextScope interface {
	Library(columns []*eval.Column, boolean bool) (scan func(ctx *eval.Context, each func(*disk.Row)) error, err error)
	// WordIndex returns a function that provides the word index of the columns, or nil if they have no index. That
	// function returns nil if the index cannot be built.
	WordIndex(columns []*eval.Column) func() *fulltext.Index
	// StoredIndex returns the index of the columns, or nil if their table is not a disk.WordIndexer.
	StoredIndex(columns []*eval.Column) (*StoredIndex, error)
	// NeedsParser reports whether the columns have an index that was defined WITH PARSER.
	NeedsParser(columns []*eval.Column) bool
}

// A Match is MATCH ... AGAINST.
type Match struct {
	Columns []*eval.Column
	Against eval.Expression
	Boolean bool
	Expands bool         // WITH QUERY EXPANSION
	Stored  *StoredIndex // nil unless the table is in InnoDB
	scan    func(ctx *eval.Context, each func(*disk.Row)) error
	index   func() *fulltext.Index // nil: there is none
	typ     values.Type

	// lacksParser is set for a MyISAM index WITH PARSER, in which the default parser would find other rows. The MATCH
	// fails when it is evaluated, not when it is compiled, so that a view that contains it can be dumped and loaded.
	lacksParser bool
}

// matchDigits is the display length of a MATCH result.
const matchDigits = 23

// searchStringMax limits the length of a search string. That also limits the product of the word count and the nesting
// depth of parentheses.
const searchStringMax = 64 << 10

// fulltextQuery is a parsed search in boolean or natural language mode.
type fulltextQuery interface {
	Relevance(texts [][]byte) float32
}

// A positionFinder is a fulltextQuery for an index in memory.
type positionFinder interface {
	Candidates(x *fulltext.Index) (rows []int64, ok bool)
}

// matchState is a search together with a buffer for the strings of a row. It is stored in the Context.
type matchState struct {
	fulltextQuery
	texts  [][]byte
	search *disk.WordSearch // see Match.WordSearch
}

func (c *compiler) compileMatch(e *ast.Match) (eval.Expression, error) {
	args, err := c.compileScalars(append([]ast.Expr{e.Against}, e.Columns...)...)
	if err != nil {
		return nil, err
	}
	if !eval.IsInvariant(args[0]) {
		return nil, errno.New(errno.WrongArguments, "AGAINST")
	}
	m := &Match{Against: args[0], Boolean: e.Boolean, Expands: e.Expansion, typ: eval.NumberType(disk.TypeDouble, matchDigits, values.NotFixedDecimals, true)}
	for _, arg := range args[1:] {
		column, ok := arg.(*eval.Column)
		if !ok || !e.Boolean && column.Row != args[1].(*eval.Column).Row { // natural language mode uses one table's index
			return nil, errno.New(errno.WrongArguments, "MATCH")
		}
		m.Columns = append(m.Columns, column)
	}
	library, ok := c.scope.(FulltextScope)
	switch {
	case ok:
		if m.Stored, err = library.StoredIndex(m.Columns); m.Stored != nil || err != nil {
			return m, err
		}
		m.scan, err = library.Library(m.Columns, e.Boolean)
		if m.lacksParser = library.NeedsParser(m.Columns); !m.lacksParser {
			m.index = library.WordIndex(m.Columns)
		}
	case !e.Boolean:
		err = errno.New(errno.FtMatchingKeyNotFound)
	}
	return m, err
}

func (m *Match) Type() *values.Type { return &m.typ }

func (m *Match) Operands() []eval.Expression {
	operands := []eval.Expression{m.Against}
	for _, c := range m.Columns {
		operands = append(operands, c)
	}
	return operands
}

func (m *Match) Print(b *strings.Builder) {
	b.WriteString("(match ")
	for i, c := range m.Columns {
		if i > 0 {
			b.WriteByte(',')
		}
		eval.Print(b, c)
	}
	b.WriteString(" against (")
	eval.Print(b, m.Against)
	if m.Boolean {
		b.WriteString(" in boolean mode")
	}
	if m.Expands {
		b.WriteString(" with query expansion")
	}
	b.WriteString("))")
}

func (m *Match) Eval(ctx *eval.Context) values.Value {
	if m.lacksParser {
		ctx.Fail(errno.New(errno.NotSupportedYet, "WITH PARSER in MyISAM"))
		return values.Value{}
	}
	a, columns := m.state(ctx), m.Columns
	if m.Stored != nil {
		columns = m.Stored.Columns
	}
	return values.OfDouble(float64(a.Relevance(a.readColumns(ctx, columns))))
}

func (m *Match) state(ctx *eval.Context) *matchState {
	a, ok := ctx.State(m).(*matchState)
	if !ok {
		a = m.prepareSearch(ctx)
		ctx.SetState(m, a)
	}
	return a
}

// IsIndexed reports whether an index can find the matching rows.
func (m *Match) IsIndexed() bool { return m.index != nil || m.Stored != nil }

// Finder returns a function that lists the positions of the rows that can match, or nil if the index cannot be built.
func (m *Match) Finder(ctx *eval.Context) func() (positions []int64, ok bool) {
	a, x := m.state(ctx), m.index()
	if boolean, ok := a.fulltextQuery.(*fulltext.BooleanQuery); ok {
		boolean.UseIndexOrder()
	}
	if x == nil {
		return nil
	}
	return func() ([]int64, bool) { return a.fulltextQuery.(positionFinder).Candidates(x) }
}

// EvalNumber returns 1 for any relevance above 0 where an integer is required, as in a condition.
func (m *Match) EvalNumber(ctx *eval.Context, in values.Class) (values.Value, bool) {
	if in != values.ClassInt {
		return values.Value{}, false
	}
	relevance := m.Eval(ctx)
	return values.OfBool(relevance.Double() != 0), true
}

// prepareSearch parses the search string and, if the mode requires it, scans all rows.
func (m *Match) prepareSearch(ctx *eval.Context) *matchState {
	id := m.Columns[0].Type().Collation
	text, _ := ctx.EvalString(m.Against)
	text = append([]byte(nil), ctx.ConvertCharset(text, eval.DerivationOf(m.Against.Type()).Info.ID, id)...)
	if len(text) > searchStringMax {
		ctx.Fail(errno.TooComplex("the search string of MATCH has more than %d bytes", searchStringMax))
		text = nil
	}
	if m.Stored != nil {
		return m.prepareStoredSearch(ctx, text)
	}
	splitter := fulltext.NewTokenizer(id, ctx.Session.Fulltext)
	if m.Boolean {
		signs := fulltext.DefaultBooleanSyntax
		if ctx.Session.BooleanSyntax != nil {
			signs = ctx.Session.BooleanSyntax()
		}
		return &matchState{fulltextQuery: fulltext.ParseBooleanQuery(splitter, text, signs)}
	}
	a := m.collectStatistics(ctx, fulltext.NewNaturalQuery(splitter, text))
	if !m.Expands || ctx.Err != nil {
		return a
	}
	best := &topRows{limit: ctx.Session.Fulltext.OrDefault().ExpansionRows} // the words of these rows are added to the query
	m.forEachRow(ctx, func(texts [][]byte) { best.add(a.Relevance(texts), texts) }, a)
	return m.collectStatistics(ctx, fulltext.NewNaturalQuery(splitter, append(best.texts(), text)...))
}

// collectStatistics gathers the word frequencies for a natural language search, from the index or else from all rows.
func (m *Match) collectStatistics(ctx *eval.Context, n *fulltext.NaturalQuery) *matchState {
	a := &matchState{fulltextQuery: n}
	if m.index != nil {
		if x := m.index(); x != nil && n.CountIn(x) {
			return a
		}
	}
	m.forEachRow(ctx, n.CountRow, a)
	return a
}

// forEachRow calls the callback `do` with the strings of each row.
func (m *Match) forEachRow(ctx *eval.Context, do func(texts [][]byte), a *matchState) {
	table := m.Columns[0].Row
	other := eval.Context{Session: ctx.Session, Rows: make([]*disk.Row, table+1)}
	err := m.scan(ctx, func(row *disk.Row) {
		other.Rows[table] = row
		mark := other.Mark()
		do(a.readColumns(&other, m.Columns))
		other.Release(mark)
	})
	if err != nil {
		ctx.Fail(err)
	}
}

// topRows holds the most relevant rows, for query expansion.
type topRows struct {
	rows  []rankedRow
	limit int // ft_query_expansion_limit
}

type rankedRow struct {
	relevance float32
	texts     [][]byte
}

func (b *topRows) add(relevance float32, texts [][]byte) {
	if relevance == 0 || b.limit == 0 || len(b.rows) == b.limit && relevance <= b.rows[len(b.rows)-1].relevance {
		return
	}
	row := rankedRow{relevance: relevance}
	for _, t := range texts {
		row.texts = append(row.texts, bytes.Clone(t))
	}
	b.rows = append(b.rows, row)
	slices.SortStableFunc(b.rows, func(x, y rankedRow) int { return cmp.Compare(y.relevance, x.relevance) })
	b.rows = b.rows[:min(len(b.rows), b.limit)]
}

func (b *topRows) texts() (all [][]byte) {
	for _, row := range b.rows {
		all = append(all, row.texts...)
	}
	return all
}

// readColumns returns the strings of the columns that are not NULL.
func (a *matchState) readColumns(ctx *eval.Context, columns []*eval.Column) [][]byte {
	a.texts = a.texts[:0]
	for _, c := range columns {
		if text, ok := ctx.EvalString(c); ok {
			a.texts = append(a.texts, text)
		}
	}
	return a.texts
}

var (
	_ eval.Parent           = (*Match)(nil)
	_ eval.NumericEvaluator = (*Match)(nil)
)
