package dml

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// sampleRows is the number of rows after which an INSERT announces the rest to the storage engine.
const sampleRows = 100

// uncompiled stands for a value of Insert.rows that is read straight from the AST; see expressions.PlainLiteral.
var uncompiled eval.Expression = new(eval.Literal)

// compileValues compiles the rows of VALUES.
func (i *Insert) compileValues(target *planner.InsertTarget, unoptimized bool) (err error) {
	q := i.statement
	plainRow := slices.Repeat([]eval.Expression{uncompiled}, len(i.columns))
	i.rows = slices.Grow(i.rows, len(q.Rows))
	for n, row := range q.Rows {
		if len(row) != len(i.columns) && len(row) > 0 {
			return errno.New(errno.WrongValueCountOnRow, n+1)
		}
		compiled := plainRow[:len(row)]
		for j, e := range row {
			if expressions.IsPlainLiteral(e) && !unoptimized {
				continue
			}
			if &compiled[0] == &plainRow[0] {
				compiled = slices.Clone(plainRow)
			}
			if compiled[j], err = target.CompileAssigned(e, i.columns[j]); err != nil {
				return err
			}
			if _, literal := compiled[j].(*eval.Literal); !literal && compiled[j] != nil && !eval.IsInvariant(compiled[j]) {
				i.valuesReadRow = true
			}
		}
		i.rows = append(i.rows, compiled)
	}
	return nil
}

func (i *Insert) insertValues() error {
	i.ctx.RowNumber = max(i.EvalSession.LastRowNumber, 1) // a subquery in VALUES continues the row numbering
	if i.plan != nil {                                    // the defaults are converted once
		i.defaults = i.plan.storedDefaults
		i.plan.storedDefaults = i.columnDefaults()
	}
	for n, row := range i.rows {
		mark := i.ctx.Mark()
		var err error
		made := i.startRowIn(i.reuseRow())
		for j := range row {
			if made[i.columns[j]], err = i.convertItem(n, j, made); err != nil {
				return err
			}
		}
		if err = i.writeRow(made); err == nil && n+1 == sampleRows && i.transactional {
			err = i.Transaction.ExpectRows(i.Source.Rows, len(i.rows)-sampleRows)
		}
		if err != nil {
			return err
		}
		i.ctx.RowNumber++
		i.ctx.Release(mark)
	}
	return nil
}

// evalValue evaluates an expression of VALUES. The expression sees 0 in place of an AUTO_INCREMENT value that is still
// to be generated.
func (i *Insert) evalValue(e eval.Expression, row [][]byte) values.Value {
	if !i.valuesReadRow || i.autoColumn < 0 || row[i.autoColumn] != nil || i.table.Columns[i.autoColumn].Nullable() {
		return e.Eval(i.ctx)
	}
	row[i.autoColumn] = i.implicitDefault(&i.table.Columns[i.autoColumn])
	defer func() { row[i.autoColumn] = nil }()
	return e.Eval(i.ctx)
}

// convertItem returns the stored form of the j-th value of the n-th row. `made` is the row so far.
func (i *Insert) convertItem(n, j int, made [][]byte) ([]byte, error) {
	at, item := i.columns[j], &i.item
	switch e := i.rows[n][j]; e {
	case nil:
		return i.defaultValue(at)
	case uncompiled:
		item.Set(i.EvalSession, i.statement.Rows[n][j].(*ast.Literal))
		return i.convertValue(at, &item.Value, &item.Type)
	default:
		if item.Value = i.evalValue(e, made); i.ctx.Err != nil {
			return nil, i.ctx.Err
		}
		return i.convertValue(at, &item.Value, e.Type())
	}
}
