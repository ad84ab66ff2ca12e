package executor

import (
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A pipeline is the compiled form of the operators that produce a SELECT's joined rows. It is built once for a plan
// and reused, so that running a cached plan allocates nothing.
type pipeline struct {
	ctx       *eval.Context
	numbering rowNumbering
	top       int           // rows that LIMIT needs; 0: all
	rowsRead  int           // determines when to check for KILL
	holders   []eval.Holder // operators that keep something from one run to the next
	held      bool          // the pipeline is listed in the context's Held
	reread    rereader      // set only by ScanForDelete

	constTables []*planner.Table // see Scan.Kept
	constRows   savedRows        // the rows of constTables in this run; nil unless all were found
}

// A rowNumbering selects how warnings number the rows of a table.
type rowNumbering uint8

const (
	numberPerScan   rowNumbering = iota // from 1 in each scan of the table
	numberContinued                     // continuing from the current number
	numberNone                          // rows are not numbered
)

const killCheckRows = 256 // rows between checks for KILL

// compile returns a function that runs an operator and calls the consumer `next` for each of the operator's rows. Both
// functions return false when no more rows are needed, or after an error.
func (p *pipeline) compile(op planner.Operator, next func() bool) func() bool {
	if c := counterOf(p.ctx, op); c != nil {
		return c.measureRuns(p.compileOperator(op, c.measureRows(next)))
	}
	return p.compileOperator(op, next)
}

func (p *pipeline) compileOperator(op planner.Operator, next func() bool) func() bool {
	switch op := op.(type) {
	case *planner.SingleRow:
		return next
	case *planner.Scan:
		return p.compileScan(op, next)
	case *planner.Filter:
		return p.compileFilter(op, next)
	case *planner.NestedLoop:
		return p.compileNestedLoop(op, next)
	case *planner.BlockJoin:
		return p.compileBlockJoin(op, next)
	case *planner.HashLookup:
		return p.compileHashLookup(op, next)
	case *planner.SortRows:
		return p.compileSortRows(op, next)
	case *planner.Append:
		runs := make([]func() bool, len(op.Scans))
		for i, scan := range op.Scans {
			runs[i] = p.compile(scan, next)
		}
		return func() bool { return !slices.ContainsFunc(runs, func(run func() bool) bool { return !run() }) }
	}
	panic(fmt.Sprintf("BUG: %T produces no joined rows", op))
}

func (p *pipeline) compileFilter(op *planner.Filter, next func() bool) func() bool {
	if !op.Before {
		return p.compile(op.Input, p.filtered(op.Conditions, next))
	}
	input := p.compile(op.Input, next)
	return func() bool {
		for i := range op.Conditions {
			if !allTrue(p.ctx, op.Conditions[i:i+1]) {
				p.ctx.ImpossibleWhere = p.ctx.ImpossibleWhere || op.Top
				return p.ctx.Err == nil
			}
		}
		return input()
	}
}

// The method `filtered` returns a function that calls `next` if the current rows satisfy the conditions.
func (p *pipeline) filtered(conditions []eval.Expression, next func() bool) func() bool {
	if len(conditions) == 0 {
		return next
	}
	return func() bool {
		if !p.matches(conditions) {
			return p.ctx.Err == nil
		}
		return next()
	}
}

// The method `matches` evaluates conditions and frees the memory that they used.
func (p *pipeline) matches(conditions []eval.Expression) bool {
	mark := p.ctx.Mark()
	is := allTrue(p.ctx, conditions)
	p.ctx.Release(mark)
	return is
}

// countRow counts one row of work, and reports whether the statement may continue.
func (p *pipeline) countRow() bool {
	p.rowsRead++
	return p.rowsRead%killCheckRows != 0 || !checkKilled(p.ctx)
}

// begin starts a run.
func (p *pipeline) begin(ctx *eval.Context) {
	p.ctx = ctx
	ctx.Depth++
}

// end finishes a run. A subquery keeps its cursors and hash tables until the outermost query ends.
func (p *pipeline) end() {
	ctx := p.ctx
	if ctx.Depth--; ctx.Depth > 0 {
		if !p.held {
			p.held, ctx.Held = true, append(ctx.Held, p)
		}
		return
	}
	p.Release()
	for _, h := range ctx.Held {
		h.Release()
	}
	clear(ctx.Held)
	ctx.Held = ctx.Held[:0]
}

// Release frees the resources that the operators have kept.
func (p *pipeline) Release() {
	for _, h := range p.holders {
		h.Release()
	}
	p.ctx, p.held = nil, false
}

// checkKilled reports whether the statement has been killed, and fails it if so.
func checkKilled(ctx *eval.Context) bool {
	select {
	case <-ctx.Session.Killed:
		ctx.Fail(disk.ErrKilled)
		return true
	default:
		return false
	}
}
