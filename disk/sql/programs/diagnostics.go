package programs

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A DiagnosticsArea holds the conditions that SHOW WARNINGS lists, oldest first. They stay until a later statement, or
// a later step of a program, raises a condition or uses a table.
//
// Each running program has its own area, so the program and its caller cannot clear each other's conditions.
type DiagnosticsArea struct {
	Conditions    []Condition
	Total, Errors int  // including the conditions beyond max_error_count
	Changed       bool // the statement or program has replaced the conditions that it started with
	current       bool // the conditions belong to the running statement or step
}

// BeginStatement keeps the conditions until the new statement replaces them.
func (a *DiagnosticsArea) BeginStatement() { a.current, a.Changed = false, false }

// ClearEarlier removes the conditions of earlier statements and steps.
func (a *DiagnosticsArea) ClearEarlier() {
	if !a.current {
		*a = DiagnosticsArea{current: true, Changed: true}
	}
}

// Add appends a condition. If the area already holds `most` conditions, the new one is only counted.
func (a *DiagnosticsArea) Add(level string, e *errno.Error, most int) {
	a.add(Condition{Level: level, Error: e, pending: level != "Error"}, most)
}

func (a *DiagnosticsArea) add(c Condition, most int) {
	a.ClearEarlier()
	a.Total++
	if c.Level == "Error" {
		a.Errors++
	}
	if len(a.Conditions) < most {
		a.Conditions = append(a.Conditions, c)
	}
}

// AddError records the error that ends a statement or step, unless strict mode or a called program has already recorded
// it.
func (a *DiagnosticsArea) AddError(e *errno.Error, most int) {
	if !a.current || !slices.ContainsFunc(a.Conditions, func(c Condition) bool { return c.Error == e }) {
		a.Add("Error", e, most)
	}
}

// Nested returns the area with which a called program starts.
func (a *DiagnosticsArea) Nested() DiagnosticsArea {
	nested := DiagnosticsArea{Conditions: slices.Clone(a.Conditions), Total: a.Total, Errors: a.Errors}
	nested.settle()
	return nested
}

// Merge appends the conditions that remain after a called program has ended, and returns how many there are.
func (a *DiagnosticsArea) Merge(nested *DiagnosticsArea, most int) int {
	if !nested.Changed {
		return 0
	}
	a.ClearEarlier()
	for _, c := range nested.Conditions {
		a.add(c, most)
	}
	return len(nested.Conditions)
}

// EndStep ends a step of a program, and returns the conditions that it has raised.
func (a *DiagnosticsArea) EndStep() []Condition {
	if !a.current {
		a.settle()
		return nil
	}
	a.current = false
	return a.Conditions
}

// resume lets the next step add to the conditions instead of replacing them.
func (a *DiagnosticsArea) resume() {
	a.settle()
	a.current, a.Changed = true, true
}

// settle prevents the conditions from activating a handler.
func (a *DiagnosticsArea) settle() {
	for i := range a.Conditions {
		a.Conditions[i].pending = false
	}
}

// remove takes handled conditions out of the area.
func (a *DiagnosticsArea) remove(handled ...Condition) {
	rest := DiagnosticsArea{current: true, Changed: true}
	for _, c := range a.Conditions {
		if !slices.ContainsFunc(handled, func(h Condition) bool { return h.Error == c.Error }) {
			rest.add(c, len(a.Conditions))
		}
	}
	rest.current = a.current
	*a = rest
}
