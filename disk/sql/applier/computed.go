package applier

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/computed"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// computeMissing evaluates the generated columns that an image lacks, and for a new row also the expression defaults.
// MySQL does not log the values of functional key parts.
func (w *rowWriter) computeMissing(e *rowEvent, row [][]byte, isNew bool) (err error) {
	for i := 0; w.hasExpressions && i < len(row) && err == nil; i++ {
		c := &w.table.Columns[i]
		if w.has(e.After, i) || !c.IsGenerated() && !(isNew && c.Generation == disk.GeneratedDefault) {
			continue
		}
		if w.evaluator == nil {
			session := w.host.EvalSession()
			w.evaluator = computed.NewEvaluator(w.table, w.form, &w.source.Expressions, session)
		}
		if row[i], err = w.evaluator.Stored(i, row); err == nil && row[i] == nil && !c.Nullable() {
			err = errno.New(errno.BadNullError, c.Name)
		}
	}
	return err
}
