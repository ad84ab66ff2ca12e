package deparse

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/ast"
)

// writeWith writes the common table expressions that a query uses. It takes each from a reference, because the planner
// qualifies names only there.
func (w *deparser) writeWith(q *ast.Query) {
	if q.With == nil {
		return
	}
	references := ast.CollectDerivedTables(nil, q, nil)
	var used []*ast.DerivedTable
	recursive := false
	for _, d := range q.With {
		at := slices.IndexFunc(references, func(r ast.DerivedTableUse) bool { return r.Query.Common != nil && *r.Query.Common == *d.Common })
		if at >= 0 {
			used, recursive = append(used, references[at].Query), recursive || d.Common.Anchors > 0
		}
	}
	for i, d := range used {
		w.write(either(i > 0, ", ", either(recursive, "with recursive ", "with ")))
		w.writeIdentifier(d.Common.Name)
		w.writeColumnList(d.Columns)
		w.write(" as ")
		w.writeSubquery(d.Query)
	}
	w.write(either(used != nil, " ", ""))
}

func (w *deparser) writeColumnList(names []string) {
	for i, name := range names {
		w.write(either(i > 0, ",", " ("))
		w.writeIdentifier(name)
	}
	w.write(either(len(names) > 0, ")", ""))
}

func (w *deparser) writeAliased(name, alias string, partitions ...string) {
	w.writeIdentifier(name)
	for i, partition := range partitions {
		w.write(either(i == 0, " PARTITION (", ""))
		w.writeIdentifier(partition)
		w.write(either(i == len(partitions)-1, ")", ","))
	}
	if alias != "" && alias != name {
		w.write(" ")
		w.writeIdentifier(alias)
	}
}

func (w *deparser) writeDerived(d *ast.DerivedTable) {
	switch {
	case d.Common != nil:
		w.writeAliased(d.Common.Name, d.Alias)
		return
	case d.JSON != nil:
		w.write("json_table(")
		w.writeExpr(d.Query.Selects[0].Items[0].Expr)
		w.write(", ")
		w.writeJSONRows(d.JSON)
		w.write(")")
	default:
		w.write(either(d.Lateral, "lateral ", ""))
		w.writeSubquery(d.Query)
	}
	w.write(" ")
	w.writeIdentifier(d.Alias)
	w.writeColumnList(d.Columns)
}

func (w *deparser) writeJSONRows(rows *ast.JSONRows) {
	w.text = AppendString(w.text, []byte(rows.Path))
	for i, c := range rows.Columns {
		if w.write(either(i > 0, ", ", " columns (")); c.Nested != nil {
			w.write("nested path ")
			w.writeJSONRows(c.Nested)
			continue
		}
		if w.writeIdentifier(c.Name); c.Ordinality {
			w.write(" for ordinality")
			continue
		}
		w.write(" ", c.TypeText, either(c.Exists, " exists", ""), " path ")
		w.text = AppendString(w.text, []byte(c.Path))
		w.writeJSONResponse(c.OnEmpty, " on empty")
		w.writeJSONResponse(c.OnError, " on error")
	}
	w.write(")")
}

func (w *deparser) writeJSONResponse(r ast.JSONResponse, when string) {
	switch {
	case r.Fails:
		w.write(" error", when)
	case r.HasDefault:
		w.write(" default ", string(AppendString(nil, []byte(r.Default))), when)
	}
}
