package programs

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// getDiagnostics is the step for GET DIAGNOSTICS.
type getDiagnostics struct {
	stacked bool
	number  *expression // of the condition; nil: the items describe the statement
	targets []assignTarget
	items   []string
}

func (c *compiler) compileGetDiagnostics(s *ast.GetDiagnostics) (step, error) {
	made := &getDiagnostics{stacked: s.Stacked, number: c.compileExpr(s.Condition), items: s.Items}
	for _, e := range s.Targets {
		target, err := c.resolveTarget(e)
		if err != nil {
			return nil, err
		}
		made.targets = append(made.targets, target)
	}
	return made, nil
}

func (g *getDiagnostics) exec(r *frame) flow {
	current := r.host.Diagnostics()
	conditions, rows := current.Conditions, r.host.Session().RowCount
	if g.stacked {
		if len(r.activeHandlers) == 0 {
			return r.finishStep(errno.New(errno.StackedWithoutHandler))
		}
		active := &r.activeHandlers[len(r.activeHandlers)-1]
		conditions, rows = active.stacked.Conditions, active.rowCount
	}
	current.resume()
	if err := r.withStrictMode(func() error { return g.assign(r, conditions, rows) }); err != nil {
		failure, catchable := conditionOf(err)
		if !catchable {
			return r.finishStep(err)
		}
		r.host.Session().Warn(failure.Level, failure.Error) // the statement itself succeeds
	}
	return r.finishStep(nil)
}

func (g *getDiagnostics) assign(r *frame, conditions []Condition, rows int64) error {
	var chosen Condition
	if g.number != nil {
		n, _, err := g.number.eval(r)
		if err != nil {
			return err
		}
		if n.IsNull() || n.Int() < 1 || n.Int() > int64(len(conditions)) {
			return errno.New(errno.InvalidConditionNumber)
		}
		chosen = conditions[n.Int()-1]
	}
	for i, item := range g.items {
		var v values.Value
		t := values.Type{Column: disk.TypeLongLong, Length: 21, Collation: collation.Binary}
		switch item {
		case "number":
			v = values.OfInt(int64(len(conditions)))
		case "row_count":
			v = values.OfInt(rows)
		case "mysql_errno":
			v = values.OfInt(int64(chosen.Code))
		default:
			utf8ID := collation.DefaultOf("utf8")
			text, _ := values.ConvertCharset(nil, []byte(chosen.textItem(item)), collation.DefaultOf("utf8mb4"), utf8ID)
			v, t = values.OfString(text), values.Type{Column: disk.TypeVarString, Length: uint32(3 * len(text)), Collation: utf8ID}
		}
		if err := g.targets[i].assign(r.host, r.values, &v, &t); err != nil {
			return err
		}
	}
	return nil
}

// textItem returns an information item of the condition.
func (c *Condition) textItem(name string) string {
	isStandard := func(first byte) bool { return '0' <= first && first <= '4' || 'A' <= first && first <= 'H' }
	switch {
	case name == "message_text":
		return c.Text
	case name == "returned_sqlstate":
		return c.State
	case c.Items != nil:
		return c.Items[slices.Index(signalItems[:], name)]
	case name != "class_origin" && name != "subclass_origin":
		return ""
	case isStandard(c.State[0]) || name == "subclass_origin" && c.State[2:] == "000":
		return "ISO 9075"
	}
	return "MySQL"
}
