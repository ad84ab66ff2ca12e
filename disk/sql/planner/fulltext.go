package planner

import (
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/fulltext"
)

// Library returns a function that scans a table. The table must have a FULLTEXT index on exactly these columns. A
// search in boolean mode needs neither the index nor the scan.
func (s *scope) Library(columns []*eval.Column, boolean bool) (scan func(ctx *eval.Context, each func(*disk.Row)) error, err error) {
	if _, derived := s.planner.derivedColumns[columns[0]]; derived && boolean { // whatever the engine below the derived table
		return nil, nil
	}
	t := s.planner.byNumber[columns[0].Row]
	if t.Table != nil && t.Source != nil && (t.Table.Kind() == disk.InnoDB || t.Table.Kind() == disk.Memory || t.Table.Kind() == disk.CSV || t.Table.Kind() == disk.Archive) {
		return nil, errno.New(errno.TableCantHandleFt)
	}
	if boolean {
		return nil, nil
	}
	if t.Table == nil || t.Source == nil || t.Source.Rows == nil || !slices.ContainsFunc(t.Table.Indexes, func(x disk.Index) bool { return isFulltextIndexOn(&x, columns) }) {
		return nil, errno.New(errno.FtMatchingKeyNotFound)
	}
	wanted := make([]bool, len(t.Table.Columns))
	for _, c := range columns {
		wanted[c.Column] = true
	}
	return func(ctx *eval.Context, each func(*disk.Row)) error {
		all := &disk.Scan{Index: -1, Columns: wanted}
		read := func() (disk.Cursor, error) { return t.Source.Rows.Scan(all) }
		if ctx.Reader != nil {
			read = func() (disk.Cursor, error) { return ctx.Reader.Scan(t.Source.Rows, all, disk.LockNone) }
		}
		c, err := read()
		if err != nil {
			return err
		}
		defer c.Close()
		for {
			row, err := c.Next()
			if err != nil || row == nil {
				return err
			}
			each(row)
		}
	}, nil
}

// NeedsParser reports whether MySQL could search these columns through a FULLTEXT index that was defined WITH PARSER.
// An index hint can select any such index, and a MATCH may repeat a column.
func (s *scope) NeedsParser(columns []*eval.Column) bool {
	stored := make([]*eval.Column, len(columns))
	for i, c := range columns {
		if stored[i] = s.planner.storedColumnOf(c); stored[i] == nil || stored[i].Row != stored[0].Row {
			return false
		}
	}
	return slices.ContainsFunc(s.planner.byNumber[stored[0].Row].Table.Indexes, func(x disk.Index) bool {
		return len(x.Parser) > 0 && len(x.Parts) <= len(stored) && hasColumns(&x, stored)
	})
}

// StoredIndex returns the FULLTEXT index on exactly these columns of an InnoDB table, which needs one in every mode.
func (s *scope) StoredIndex(columns []*eval.Column) (*expressions.StoredIndex, error) {
	if !s.Session().Personality.HasInnoDBFulltext() {
		return nil, nil
	}
	written, columns := columns, slices.Clone(columns)
	for i, c := range written {
		if columns[i] = s.planner.storedColumnOf(c); columns[i] == nil {
			return nil, errno.New(errno.TableCantHandleFt)
		}
	}
	t := s.planner.byNumber[columns[0].Row]
	if _, ok := t.Source.Rows.(disk.WordIndexer); !ok {
		return nil, nil
	}
	if slices.ContainsFunc(columns, func(c *eval.Column) bool { return c.Row != t.Number }) {
		return nil, errno.New(errno.WrongArguments, "MATCH")
	}
	x := &expressions.StoredIndex{Table: t.Source.Rows, Index: t.FulltextIndex(columns)}
	if x.Index < 0 || t.Table.Indexes[x.Index].Invisible {
		return nil, errno.New(errno.FtMatchingKeyNotFound)
	}
	for _, p := range t.Table.Indexes[x.Index].Parts {
		at := slices.IndexFunc(columns, func(c *eval.Column) bool { return c.Column == p.Column })
		if at < 0 { // the MATCH repeats another column
			return nil, errno.New(errno.FtMatchingKeyNotFound)
		}
		x.Columns = append(x.Columns, written[at])
	}
	return x, nil
}

// storedColumnOf follows a column through derived tables to a stored table. It returns nil if it has no single such origin.
func (p *Planner) storedColumnOf(c *eval.Column) *eval.Column {
	for c != nil {
		t := p.byNumber[c.Row]
		if t.Derived == nil && t.isStored() {
			return c
		}
		if t.Derived == nil || len(t.Derived.Selects) != 1 || c.Column >= len(t.Derived.Selects[0].Items) {
			break
		}
		c, _ = t.Derived.Selects[0].Items[c.Column].Expr.(*eval.Column)
	}
	return nil
}

// A watchedTable is a table that reports its rows and their changes, so that its words can be indexed.
type watchedTable interface {
	Watch(columns []bool, notify func(position int64, row *disk.Row, added bool)) error
}

// FulltextIndex returns the table's FULLTEXT index on exactly these columns, or -1.
func (t *Table) FulltextIndex(columns []*eval.Column) int {
	if slices.ContainsFunc(columns, func(c *eval.Column) bool { return c.Row != t.Number }) {
		return -1
	}
	return slices.IndexFunc(t.Table.Indexes, func(x disk.Index) bool { return isFulltextIndexOn(&x, columns) })
}

// WordIndex returns a function that provides the words of a FULLTEXT index. They are indexed in memory on first use,
// and kept up to date while the table is open.
func (s *scope) WordIndex(columns []*eval.Column) func() *fulltext.Index {
	t, session := s.planner.byNumber[columns[0].Row], s.Session()
	if !t.isStored() || session.Limits.Unoptimized {
		return nil
	}
	rows, ok := t.Source.Rows.(watchedTable)
	at := t.FulltextIndex(columns)
	if !ok || at < 0 {
		return nil
	}
	table, settings := t.Table, session.Fulltext
	build, _ := t.Source.wordIndexes.LoadOrStore(at, sync.OnceValue(func() *fulltext.Index { return indexWords(rows, table, &table.Indexes[at], settings) }))
	return build.(func() *fulltext.Index)
}

// indexWords builds the index of a FULLTEXT key. It returns nil if the table cannot be watched.
func indexWords(rows watchedTable, t *disk.Table, x *disk.Index, settings *fulltext.Settings) *fulltext.Index {
	words, wanted := fulltext.NewIndex(fulltext.NewTokenizer(t.Columns[x.Parts[0].Column].Collation, settings)), make([]bool, len(t.Columns))
	for _, p := range x.Parts {
		wanted[p.Column] = true
	}
	texts := make([][]byte, len(x.Parts))
	err := rows.Watch(wanted, func(position int64, row *disk.Row, added bool) {
		for i, p := range x.Parts {
			texts[i] = row.Values[p.Column]
		}
		words.Update(position, texts, added)
	})
	if err != nil { // a table scan will report the error
		return nil
	}
	return words
}

// appendSearch appends a FULLTEXT access path, if a condition can be true only for rows that the index finds.
func (r *relation) appendSearch(paths []AccessPath) []AccessPath {
	for _, c := range r.predicates {
		m := searchOf(c.expr)
		if m == nil || !m.IsIndexed() || c.volatile || !r.planner.needsRelevance(c.expr) {
			continue
		}
		if at := r.FulltextIndex(m.Columns); at >= 0 && r.hintsAllow(&r.Table.Table.Indexes[at], "join") {
			return append(paths, AccessPath{Index: -1, Search: m, Rows: 1, cost: seekCost + fetchRowCost})
		}
	}
	return paths
}

// needsRelevance reports whether a condition is false for a relevance of 0. The condition must be one that searchOf
// accepts.
func (p *Planner) needsRelevance(e eval.Expression) bool {
	x, least, strictly := asLowerBound(e)
	if x == nil {
		return true
	}
	if _, direct := x.(*expressions.Match); !direct || !p.isKnown(least) {
		return false
	}
	p.Session.PlanTimeValues++
	limit := least.Eval(p.estimationContext())
	return limit.Double() > 0 || limit.Double() == 0 && strictly
}

// admitsIrrelevant is the opposite of needsRelevance, except that both are false for a bound that is not known yet.
func (p *Planner) admitsIrrelevant(e eval.Expression) bool {
	x, least, _ := asLowerBound(e)
	return x != nil && p.isKnown(least) && !p.needsRelevance(e)
}

// asLowerBound returns the parts of "x > least" or "x >= least", which may be written in either direction. For other
// conditions it returns nil.
func asLowerBound(e eval.Expression) (x, least eval.Expression, strictly bool) {
	if e, ok := e.(*expressions.Comparison); ok {
		switch e.Op {
		case ast.OpGreater, ast.OpGreaterOrEqual:
			return e.X, e.Y, e.Op == ast.OpGreater
		case ast.OpLess, ast.OpLessOrEqual:
			return e.Y, e.X, e.Op == ast.OpLess
		}
	}
	return nil, nil, false
}

func isFulltextIndexOn(x *disk.Index, columns []*eval.Column) bool {
	return x.Flags&disk.IndexFulltext != 0 && len(x.Parts) == len(columns) && hasColumns(x, columns)
}

// hasColumns reports whether each column is a part of the index.
func hasColumns(x *disk.Index, columns []*eval.Column) bool {
	for _, c := range columns {
		if !slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool { return p.Column == c.Column }) {
			return false
		}
	}
	return true
}

// orderByRelevance sorts the rows of a natural language search without ORDER BY, the most relevant first.
// InnoDB does that in boolean mode, too.
func (s *Select) orderByRelevance(p *Planner, conditions []conjunct) {
	if s.Grouped || len(s.Order) > 0 {
		return
	}
	for _, c := range conditions {
		if m := searchOf(c.expr); m != nil && (!m.Boolean || m.Stored != nil) && !p.admitsIrrelevant(c.expr) {
			s.Order = []SortKey{{Expr: m, Item: -1, Descending: true}}
			return
		}
	}
}

// searchOf returns the MATCH of a condition of the form "MATCH" or "MATCH > constant". For other conditions it returns
// nil.
func searchOf(e eval.Expression) *expressions.Match {
	if x, least, _ := asLowerBound(e); x != nil && eval.IsConstant(least) {
		return searchOf(x)
	}
	m, _ := e.(*expressions.Match)
	return m
}
