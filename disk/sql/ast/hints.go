package ast

// A VariableHint is the optimizer hint SET_VAR. MAX_EXECUTION_TIME is a form of it.
type VariableHint struct {
	Name   string // in lower case
	Value  string
	Quoted bool
}

// HintsOf returns the field that holds a statement's hints, or nil if it has no such field.
func HintsOf(statement Statement) *[]VariableHint {
	switch s := statement.(type) {
	case *SelectStatement:
		return &s.Query.Hints
	case *Insert:
		return &s.Hints
	case *Update:
		return &s.Hints
	case *Delete:
		return &s.Hints
	case *CreateTable:
		if s.Query != nil {
			return &s.Query.Hints
		}
	case *Explain:
		if s.Query != nil {
			return &s.Query.Hints
		}
	}
	return nil
}
