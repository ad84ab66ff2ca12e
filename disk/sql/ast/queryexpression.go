package ast

// A SetOperator combines the rows of the SELECTs of a Query, from left to right.
type SetOperator uint8

const (
	Union SetOperator = iota
	Intersect
	Except
)

func (o SetOperator) String() string { return [...]string{"union", "intersect", "except"}[o] }

// A CommonTable identifies a common table expression. Its definition and each reference to it are DerivedTables that
// share one Query, so a TableName is always a real table or view.
type CommonTable struct {
	Name    string
	Number  int // unique within the statement
	Anchors int // the number of SELECTs before the recursive ones; 0 without recursion
}

// A RecursiveTable is the reference of a common table expression to itself.
type RecursiveTable struct{ Name, Alias string }

func (*RecursiveTable) tableRef() {}

// Operand returns the nested query that a SELECT stands for, or nil. The parser represents an operand that has its own
// operator, WITH, ORDER BY or LIMIT as SELECT * FROM (operand).
func (s *Select) Operand() *Query {
	if d, ok := s.From.(*DerivedTable); ok && d.IsOperand {
		return d.Query
	}
	return nil
}

// IsValues reports whether the query has the form into which the parser turns VALUES ROW(…), ROW(…).
func (q *Query) IsValues() bool {
	for i, s := range q.Selects {
		if s.From != nil || s.Items[0].Alias != "column_0" || i > 0 && !q.All[i] {
			return false
		}
	}
	return true
}

// FirstSelect returns the first SELECT as written, which names the columns.
func (q *Query) FirstSelect() *Select {
	if nested := q.Selects[0].Operand(); nested != nil {
		return nested.FirstSelect()
	}
	return q.Selects[0]
}

// LastSelect returns the last SELECT as written.
func (q *Query) LastSelect() *Select {
	last := q.Selects[len(q.Selects)-1]
	if nested := last.Operand(); nested != nil {
		return nested.LastSelect()
	}
	return last
}
