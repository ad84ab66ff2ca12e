package sql

import (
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
		return s.explainAnalyze(q.Query, parameters, out)
	}
	p := s.withMaterialization(s.newPlanner(parameters), parameters)
	defer p.Close()
	if p.Explain = true; s.client.GuardsExplain {
		p.Materialize = nil
	}
	plan, err := p.PlanQuery(q.Query)
	if err != nil {
		return err
	}
	if q.Extended {
		if err := s.noteRewrittenQuery(q.Query, parameters); err != nil {
			return err
		}
	}
	ctx := s.newEvalContext(p, parameters)
	defer executor.ReleaseDerivedTables(ctx)
	reader := ctx
	if s.client.GuardsExplain {
		reader = nil
	}
	var names func(*planner.Scan) string
	if q.Partitions {
		names = partitions.ExplainNames
	}
	return s.sendRows(out, results.ExplainColumns(q.Extended, q.Partitions), executor.Explain(reader, plan, q.Extended, names)...)
}

// explainAnalyze runs a query and returns its operator tree with measurements.
func (s showStatement) explainAnalyze(q *ast.Query, parameters []values.Value, out Output) error {
	var profile executor.Profile
	var tree string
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
		plan, err := p.PlanQuery(q)
		if err == nil {
			err = s.checkLockingReads(p)
		}
		if err != nil {
			return err
		}
		r := s.securityContext()
		profile.HideExpressions = p.UsesViews() && r != nil && r.Global&accounts.ShowView == 0
		f := measured()
		defer executor.ReleaseDerivedTables(f)
		tree = profile.Analyze(f, plan)
		return f.Err
	})
	if err != nil {
		return err
	}
	return s.sendRows(out, []results.Column{results.StringColumn("EXPLAIN", len(tree))}, []values.Value{values.OfString([]byte(tree))})
}

// noteRewrittenQuery adds the note of EXPLAIN EXTENDED, which shows the query with its names resolved.
func (s showStatement) noteRewrittenQuery(q *ast.Query, parameters []values.Value) error {
	p := s.newPlanner(parameters)
	p.QualifyNames = true
	if _, err := p.PlanQuery(q); err != nil {
		return err
	}
	connection, _ := collation.Lookup(s.variables.Connection)
	text := deparse.AppendQuery(nil, q, &deparse.Options{Charset: connection.Charset})
	s.warn("Note", &errno.Error{Code: errno.Yes, State: "HY000", Text: string(text)})
	return nil
}
