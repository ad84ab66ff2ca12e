package ast

// GetDiagnostics is GET DIAGNOSTICS.
type GetDiagnostics struct {
	Stacked   bool
	Condition Expr     // the condition's number; nil: the items describe the statement
	Targets   []Expr   // each is a UserVariable, or a Column that names a local variable
	Items     []string // one for each target, in lower case
}

func (*GetDiagnostics) properties() *Properties { return kindCompound }
