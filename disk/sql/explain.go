package sql

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/deparse"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/partitions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// execExplain executes EXPLAIN.
func (s showStatement) execExplain(q *ast.Explain, parameters []values.Value, out Output) error {
	s.stmt.inExplain = true
	defer func() { s.stmt.inExplain = false }()
	if q.Analyze {
		return s.explainAnalyze(q, parameters, out)
	}
	held := &deferredEnd{Output: out}
	if err := s.inTransaction(func() error { return s.explainPlan(q, parameters, held) }); err != nil {
		return err
	}
	return out.End(held.status)
}

// explainPlan sends the plan of a statement. It may read const tables and run derived tables.
func (s showStatement) explainPlan(q *ast.Explain, parameters []values.Value, out Output) error {
	p := s.withMaterialization(s.newPlanner(parameters), parameters)
	defer p.Close()
	newer := s.evalSession.Personality.ExplainsWithoutRunning()
	if p.Explain = true; s.client.GuardsExplain || q.Change != nil {
		p.Materialize = nil
	} else if newer || q.Format != ast.ExplainTraditional { // unlike nil, this lets the planner merge derived tables
		p.Materialize = func(*planner.Query, *disk.Table) (disk.OpenTable, error) { return nil, nil }
	}
	plan, change, err := planExplained(p, q)
	if err != nil {
		return err
	}
	if q.Format != ast.ExplainTraditional {
		profile := executor.Profile{HideExpressions: s.hidesViews(p)}
		return s.sendPlan(out, profile.Describe(plan, change), q.Format)
	}
	if q.Extended {
		if err := s.noteRewrittenQuery(q.Query, parameters); err != nil {
			return err
		}
	}
	ctx := s.newEvalContext(p, parameters)
	defer executor.ReleaseDerivedTables(ctx)
	reader := ctx
	if s.client.GuardsExplain || q.Change != nil {
		reader = nil
	}
	o := executor.ExplainOptions{Filtered: q.Extended || newer, Estimates: newer, SkipsLocks: newer, Change: change}
	if q.Partitions || newer {
		o.Partitions = partitions.ExplainNames
	}
	columns := results.ExplainColumns(o.Filtered, o.Partitions != nil)
	for i := 0; newer && i < len(columns); i++ {
		if columns[i].Name != "select_type" {
			columns[i].Flags &^= results.ColumnNotNull
		}
	}
	rows := executor.Explain(reader, plan, o)
	if ctx.Err != nil {
		return ctx.Err
	}
	return s.sendRows(out, columns, rows...)
}

// planExplained plans the statement of an EXPLAIN. For an UPDATE or DELETE, it also describes the change.
func planExplained(p *planner.Planner, q *ast.Explain) (plan *planner.Query, change executor.Change, err error) {
	var modify *planner.ModifyPlan
	tree := *ast.Clone(&q.Change)
	ast.Inspect(tree, func(node any) bool {
		if s, ok := node.(*ast.Select); ok {
			s.Number++ // the change itself has the first id
		}
		return true
	})
	switch c := tree.(type) {
	case *ast.Update:
		change.Verb = "Update"
		p.DeclareExpressions(ast.AsQuery(c))
		modify, err = p.PlanModify(c.From, c.Where, c.Set, c.Order, c.Limit)
		for i := 0; err == nil && i < len(modify.Assignments); i++ {
			if t := modify.Assignments[i].Table; !slices.Contains(change.Tables, t) {
				change.Tables = append(change.Tables, t)
			}
		}
	case *ast.Delete:
		change.Verb = "Delete"
		p.DeclareExpressions(ast.AsQuery(c))
		if modify, err = p.PlanModify(deletesFrom(c), c.Where, nil, c.Order, c.Limit); err == nil {
			change.Tables, err = modify.DeleteTargets(c, nil)
		}
		for _, t := range change.Tables {
			err = cmp.Or(err, p.CheckTargetNotInSubquery(t, "DELETE"))
		}
	default:
		plan, err = p.PlanQuery(q.Query)
	}
	if err == nil && modify != nil {
		plan = modify.AsQuery()
	}
	return plan, change, err
}

// hidesViews reports whether a plan's expressions could reveal the definition of a view to a user who may not see it.
func (s showStatement) hidesViews(p *planner.Planner) bool {
	r := s.securityContext()
	return p.UsesViews() && r != nil && r.Global&accounts.ShowView == 0
}

func (s showStatement) sendPlan(out Output, tree *executor.PlanNode, format ast.ExplainFormat) (err error) {
	var text []byte
	if format == ast.ExplainTree {
		text = tree.AppendText(nil, 0)
	} else if text, err = tree.JSON(); err != nil {
		return err
	}
	return s.sendRows(out, []results.Column{results.StringColumn("EXPLAIN", len(text))}, []values.Value{values.OfString(text)})
}

// explainAnalyze runs a query and returns its operator tree with measurements.
func (s showStatement) explainAnalyze(q *ast.Explain, parameters []values.Value, out Output) error {
	var profile executor.Profile
	var tree *executor.PlanNode
	err := s.inTransaction(func() error {
		p := s.newPlanner(parameters)
		defer p.Close()
		measured := func() *eval.Context {
			ctx := s.newEvalContext(p, parameters)
			ctx.Profile = &profile
			return ctx
		}
		p.Analyze, p.Materialize = true, func(q *planner.Query, t *disk.Table) (disk.OpenTable, error) {
			return executor.Materialize(measured(), q, t)
		}
		plan, err := p.PlanQuery(q.Query)
		if err == nil {
			err = s.checkLockingReads(p)
		}
		if err != nil {
			return err
		}
		profile.HideExpressions = s.hidesViews(p)
		f := measured()
		defer executor.ReleaseDerivedTables(f)
		tree = profile.Analyze(f, plan)
		return f.Err
	})
	if err != nil {
		return err
	}
	return s.sendPlan(out, tree, q.Format)
}

// noteRewrittenQuery adds the note of EXPLAIN EXTENDED, which shows the query with its names resolved.
func (s showStatement) noteRewrittenQuery(q *ast.Query, parameters []values.Value) error {
	p := newCheckingPlanner(s.Session, parameters)
	p.QualifyNames = true
	if _, err := p.PlanQuery(q); err != nil {
		return err
	}
	connection, _ := collation.Lookup(s.variables.Connection)
	text := deparse.AppendQuery(nil, q, &deparse.Options{Charset: connection.Charset})
	s.warn("Note", &errno.Error{Code: errno.Yes, State: "HY000", Text: string(text)})
	return nil
}
