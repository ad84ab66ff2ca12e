package recorder

import (
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/varbin"
)

// The logged text has literals in place of parameters, variables and arguments. A literal may not behave like the
// value that it replaces: a DATE plus 0 is 20200102, but '2020-01-02' plus 0 is 2020. A statement with such a literal
// is preceded by a user variable event with the typed values, which a restore uses instead of the literals. Slaves
// ignore the event.
//
// The event's value is in varbin's encoding: the two flags of Bindings, and then for each literal
//
//	start and end in the logged text | original token | variable name, or "" for a parameter | value | a variable's type
const bindingsVariable = "panda_bindings"

// A Binding is the value of a local variable or a parameter.
type Binding struct {
	Name  string // "" for a parameter, which has no Type either
	Value values.Value
	Type  values.Type
}

// Bindings describe a logged statement as the server ran it.
type Bindings struct {
	Text            []byte // with the names and placeholders put back
	Locals          []Binding
	Parameters      []values.Value
	KeepsFractions  bool // see Locals
	KeepsBoundTypes bool // see eval.Session
}

// bindLocal returns nil if the statement has the same result once a literal has replaced a variable.
func (s *Statement) bindLocal(name string, v *values.Value, t *values.Type) *Binding {
	if s.needsType(v) || v.IsNull() || t.Column == disk.TypeBit || t.Column == disk.TypeString && t.Collation == collation.Binary || !hasLiteral(t) {
		return &Binding{name, *v, *t}
	}
	return nil
}

// bindParameter is bindLocal for a parameter.
func (r *Recorder) bindParameter(s *Statement, index int) *Binding {
	v := &s.Parameters[index]
	if s.needsType(v) || v.IsTemporal() || r.losesCollation(v) && !s.isAssigned(index) ||
		s.DerivesTypes && v.Kind == values.String && (len(v.Bytes()) > 0 && values.IsNumeric(v.Bytes()) || !s.isAssigned(index)) {
		return &Binding{Value: *v}
	}
	return nil
}

// losesCollation reports whether a parameter's literal has an introducer, and so a default collation, in place of another
// collation_connection.
func (r *Recorder) losesCollation(v *values.Value) bool {
	if v.Kind != values.String || v.IsBinary() {
		return false
	}
	charset := r.introducer(v)
	return charset != "" && collation.DefaultOf(charset) != r.variables.Connection
}

func (s *Statement) needsType(v *values.Value) bool {
	_, creates := s.Tree.(*ast.CreateTable) // the new columns take the types of their values
	return creates || readsAsSigned(v)
}

// isAssigned reports whether a parameter is the whole new value of a column. Anywhere else, its context may convert a
// string in another way than a literal.
func (s *Statement) isAssigned(index int) bool {
	if s.assigned != nil {
		return s.assigned[index]
	}
	s.assigned = make([]bool, len(s.Parameters))
	mark := func(list ...ast.Expr) {
		for _, e := range list {
			if p, ok := e.(*ast.Parameter); ok && p.Index < len(s.assigned) {
				s.assigned[p.Index] = true
			}
		}
	}
	var sets []ast.Set
	switch q := s.Tree.(type) {
	case *ast.Insert:
		sets = q.Update
		for _, row := range q.Rows {
			mark(row...)
		}
	case *ast.Update:
		sets = q.Set
	}
	for i := range sets {
		mark(sets[i].Value)
	}
	return s.assigned[index]
}

// readsAsSigned reports whether a value's literal may be parsed as a signed integer although the value is not one.
func readsAsSigned(v *values.Value) bool {
	return v.Kind == values.Uint || v.Kind == values.DecimalKind && v.Decimal().Scale == 0
}

// convertsLikeLiteral reports whether a function's parameter gets the same value from an argument and from its literal.
func convertsLikeLiteral(v *values.Value, t *values.Type) bool {
	return v.IsNull() || hasLiteral(t) && !v.IsTemporal() && !v.IsEnum() // a hexadecimal literal is also a number, like an ENUM
}

// appendBindings appends the bindings event if a restore needs one. The event describes the edits that applyEdits has
// made to a text.
func appendBindings(dst []byte, h binlog.Header, keepsFractions, keepsBoundTypes bool, text []byte, edits []edit) []byte {
	if !keepsFractions && !slices.ContainsFunc(edits, func(e edit) bool { return e.binding != nil }) {
		return dst
	}
	list := varbin.AppendFlags(nil, keepsFractions, keepsBoundTypes)
	for _, e := range edits {
		if b := e.binding; b != nil && e.placed > 0 {
			list = varbin.AppendUints(list, uint64(e.placed), uint64(e.placed+len(e.with)))
			list = b.Value.AppendMessage(varbin.AppendBytes(varbin.AppendBytes(list, text[e.from:e.to]), b.Name))
			if b.Name != "" {
				list = b.Type.AppendMessage(list)
			}
		}
	}
	return binlog.AppendUserVar(dst, h, &binlog.UserVar{Name: bindingsVariable, Collation: uint32(collation.Binary), Value: list})
}

var errBindings = fmt.Errorf("%w: @%s cannot be decoded", binlog.ErrCorrupt, bindingsVariable)

// LoggedBindings returns the bindings among the user variables of a logged statement, or nil if it has none.
func LoggedBindings(variables []binlog.UserVar, text []byte) (*Bindings, error) {
	at := slices.IndexFunc(variables, func(v binlog.UserVar) bool { return v.Name == bindingsVariable })
	if at < 0 {
		return nil, nil
	}
	var all Bindings
	var edits []edit
	in := varbin.NewReader(slices.Clip(variables[at].Value))
	for in.Flags(&all.KeepsFractions, &all.KeepsBoundTypes); in.More(); {
		from, to, token := in.Uint(), in.Uint(), in.Bytes()
		if from > to || to > uint64(len(text)) {
			in.Fail()
		}
		edits = append(edits, edit{from: int(from), to: int(to), with: token})
		b := Binding{Name: string(in.Bytes())}
		if b.Value.ReadMessage(&in); b.Name == "" {
			all.Parameters = append(all.Parameters, b.Value)
		} else {
			b.Type.ReadMessage(&in)
			all.Locals = append(all.Locals, b)
		}
	}
	if in.Err() != nil {
		return nil, errBindings
	}
	all.Text = applyEdits(text, edits)
	return &all, nil
}
