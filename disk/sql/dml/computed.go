package dml

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/computed"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

func (w *Writer) expressions() *computed.Evaluator {
	if w.evaluator == nil {
		w.evaluator = computed.NewEvaluator(w.table, w.form, &w.Source.Expressions, w.EvalSession)
	}
	return w.evaluator
}

// computeColumn evaluates a column's expression for a row, and converts the result like an assigned value.
func (w *Writer) computeColumn(at int, row [][]byte) ([]byte, error) {
	evaluate := (*computed.Evaluator).Column
	if w.table.Columns[at].Generation == disk.GeneratedDefault && !w.copying { // replicas repeat a copy without the session
		evaluate = (*computed.Evaluator).Default
	}
	v, t, err := evaluate(w.expressions(), at, row)
	if w.applyStrictError(&err); err == nil && !v.IsNull() && w.table.Columns[at].IsMultiValued() {
		return nil, w.checkElements(at, v.ToJSON(t))
	}
	if w.table.Columns[at].Functional {
		return w.convertKeyPart(at, &v, t, err)
	}
	if err != nil {
		return nil, err
	}
	return w.convertValue(at, &v, t)
}

// convertKeyPart converts the result of a functional key part, whose evaluation has ended with err. Queries use the
// stored value in place of the expression, so a loss is an error in every SQL mode.
func (w *Writer) convertKeyPart(at int, v *values.Value, t *values.Type, err error) ([]byte, error) {
	if e, ok := err.(*errno.Error); ok && e.Code == errno.TruncatedWrongValue {
		err = errno.New(errno.FunctionalTruncated, w.table.OwnerOf(at), w.rowNumber())
	}
	if err != nil || v.IsNull() {
		return nil, err
	}
	options := w.EvalSession.StoreOptions()
	options.DateMode = values.AllowInvalid
	value, problem, err := values.Store(nil, v, t, &w.table.Columns[at], w.form, options)
	switch {
	case err != nil || problem.Code == 0 || problem.Note:
		return value, err
	case problem.Code == errno.WarnDataOutOfRange:
		return nil, errno.New(errno.FunctionalOutOfRange, w.table.OwnerOf(at), w.rowNumber())
	}
	return nil, errno.New(errno.FunctionalTooLong, w.table.OwnerOf(at))
}

// checkElements returns an error unless each element of an array fits a multi-valued key part. A scalar counts as one element.
func (w *Writer) checkElements(at int, array jsondoc.Value) error {
	if array.Kind() == jsondoc.Object {
		return errno.New(errno.NotSupportedYet, "CAST-ing JSON OBJECT type to array")
	}
	c, key := &w.table.Columns[at], w.table.OwnerOf(at)
	for _, m := range array.Elements() {
		v, t := values.OfString(w.EvalSession.AppendUnquoted([]byte{}, m.Value)), values.Type{Column: disk.TypeVarString, Collation: collation.UTF8MB4Binary}
		isNumber := c.Type.IsInteger() || c.Type == disk.TypeDecimal
		switch kind := m.Value.Kind(); {
		case m.Value.IsContainer():
			return errno.New(errno.FunctionalNotScalar, key)
		case isNumber && kind == jsondoc.Bool:
			continue
		case kind == jsondoc.Null, isNumber && !values.IsNumeric(v.Bytes()):
			return errno.New(errno.FunctionalInvalidJSON, key)
		}
		if _, err := w.convertKeyPart(at, &v, &t, nil); err != nil && !isNumber && !c.Type.IsString() {
			return errno.New(errno.FunctionalTruncated, key, w.rowNumber())
		} else if err != nil {
			return err
		}
	}
	return nil
}

// Regenerate implements disk.CascadeHost.
func (s *Statement) Regenerate(t *disk.Table, old, now [][]byte) error {
	if s.cascadeTrees == nil {
		s.cascadeTrees = new(computed.Trees)
	}
	return computed.NewEvaluator(t, disk.FormIndex, s.cascadeTrees, s.EvalSession).Update(old, now)
}

// computeDefaults evaluates the expression defaults of a new row's columns that are not assigned.
func (w *Writer) computeDefaults(row [][]byte, assigned []bool) (err error) {
	previewed := 0
	for at := 0; w.hasExpressions && at < len(row) && err == nil; at++ {
		if w.table.Columns[at].Generation == disk.GeneratedDefault && !assigned[at] {
			w.previewGenerated(row, previewed, at)
			row[at], err = w.computeColumn(at, row)
			previewed = at
		}
	}
	return err
}

// previewGenerated computes a range of generated columns for a default or a trigger that may read them.
func (w *Writer) previewGenerated(row [][]byte, from, to int) {
	for at := from; w.hasExpressions && at < to; at++ {
		if c := &w.table.Columns[at]; c.IsGenerated() && !c.Functional {
			row[at], _ = w.expressions().Stored(at, row) // generate reports an error that remains in the final row
		}
	}
}

// generate computes the generated columns of a row whose other columns have their final values.
func (w *Writer) generate(row [][]byte) (err error) {
	for at := 0; w.hasExpressions && at < len(row) && err == nil; at++ {
		if w.table.Columns[at].IsGenerated() {
			row[at], err = w.computeColumn(at, row)
		}
	}
	return err
}

// restoreGenerated undoes previewGenerated, and a trigger's assignments to generated columns.
func (w *Writer) restoreGenerated(old, changed [][]byte) {
	for at := 0; w.hasExpressions && at < len(old); at++ {
		if w.table.Columns[at].IsGenerated() {
			changed[at] = old[at]
		}
	}
}

// satisfiesChecks reports whether a row may be written. With IGNORE, a violation is only a warning.
func (w *Writer) satisfiesChecks(row [][]byte) (bool, error) {
	if len(w.table.Checks) == 0 {
		return true, nil
	}
	violated, err := w.expressions().Violation(row)
	if violated == nil {
		w.applyStrictError(&err)
		return err == nil, err
	}
	refusal := errno.New(errno.CheckViolated, violated.NameIn(w.name))
	if !w.ignore || w.copying {
		return false, refusal
	}
	w.Warn("Warning", refusal)
	return false, nil
}

// completeCopy evaluates the table's expressions for a row that ALTER TABLE copies, except for the kept columns.
func (w *Writer) completeCopy(row [][]byte, assigned, kept []bool) error {
	defer func(before *Writer) { w.StrictWriter = before }(w.StrictWriter)
	w.StrictWriter = w
	var err error
	for at := 0; at < len(row) && err == nil; at++ { // an expression reads only the computed columns before it
		if c := &w.table.Columns[at]; c.IsGenerated() && !kept[at] || c.Generation == disk.GeneratedDefault && !assigned[at] {
			row[at], err = w.computeColumn(at, row)
		}
	}
	if err == nil {
		_, err = w.satisfiesChecks(row)
	}
	return err
}

// checkGeneratedTargets rejects an INSERT that gives a generated column a value other than DEFAULT.
func (i *Insert) checkGeneratedTargets() error {
	t := i.target.Table
	for n, at := range i.columns {
		hasValue := func(row []eval.Expression) bool { return n < len(row) && row[n] != nil }
		if err := t.CheckAssignable(at); err != nil && (i.query != nil || slices.ContainsFunc(i.rows, hasValue)) {
			return err
		}
	}
	for _, a := range i.updates {
		if err := t.CheckAssignable(a.column); err != nil && a.value != nil {
			return err
		}
	}
	return nil
}
