package applier

import (
	"bytes"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/computed"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

// modesOfResults are the SQL modes that change the value of an expression.
const modesOfResults = eval.ModeNoZeroInDate | eval.ModeNoZeroDate | eval.ModeInvalidDates | eval.ModeNoUnsignedSubtraction

// A WriterMode is the sql_mode of the session that has written the current rows.
type WriterMode struct {
	Known bool
	Bits  eval.Mode
}

// noteMode takes the mode for the following rows from the query event that begins their group.
func (r *RowApplier) noteMode(q *binlog.Query) {
	if q.IsBegin() || bytes.HasPrefix(q.Text, []byte("XA START")) {
		r.mode = WriterMode{true, eval.Mode(q.SQLMode)}
	}
}

// applyTo returns a session's mode, changed so that expressions give the writer's results.
func (m WriterMode) applyTo(own eval.Mode) eval.Mode {
	if !m.Known {
		return own
	}
	return own&^modesOfResults | m.Bits&modesOfResults
}

// computeMissing evaluates the generated columns that an image lacks, and for a new row also the expression defaults.
// MySQL does not log the values of functional key parts. For a foreign row, it then evaluates the CHECK constraints.
func (w *rowWriter) computeMissing(e *rowEvent, row [][]byte, isNew bool) (err error) {
	for i := 0; w.hasExpressions && i < len(row) && err == nil; i++ {
		c := &w.table.Columns[i]
		if w.has(e.After, i) || !c.IsGenerated() && !(isNew && c.Generation == disk.GeneratedDefault) {
			continue
		}
		if row[i], err = w.expressions().Stored(i, row); err == nil && row[i] == nil && !c.Nullable() {
			err = errno.New(errno.BadNullError, c.Name)
		}
	}
	if err != nil || !w.options.Foreign || len(w.table.Checks) == 0 {
		return err
	}
	violated, err := w.expressions().Violation(row)
	if violated != nil {
		return errno.New(errno.CheckViolated, violated.NameIn(w.table.Name))
	}
	return err
}

func (w *rowWriter) expressions() *computed.Evaluator {
	if w.evaluator == nil {
		w.evaluator = computed.NewEvaluator(w.table, w.form, &w.source.Expressions, w.host.EvalSession())
	}
	return w.evaluator
}
