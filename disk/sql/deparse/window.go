package deparse

import "github.com/pandabeardb/panda/disk/sql/ast"

func (w *deparser) writeWindowCall(c *ast.WindowCall) {
	w.write(c.Name, "(", either(c.Name == "count" && c.Args == nil, "0", ""))
	w.writeList(c.Args)
	w.write(") OVER ")
	if c.Window == nil {
		w.writeIdentifier(c.WindowName)
		return
	}
	w.writeWindow(c.Window)
}

func (w *deparser) writeWindowClause(windows []*ast.Window) {
	for i, named := range windows {
		w.write(either(i == 0, " window ", ", "))
		w.writeIdentifier(named.Name)
		w.write(" AS ")
		w.writeWindow(named)
	}
}

func (w *deparser) writeWindow(spec *ast.Window) {
	w.write("(")
	if spec.Base != "" {
		w.writeIdentifier(spec.Base)
		w.write(" ")
	}
	w.writeWindowKeys("PARTITION BY ", spec.Partition)
	w.writeWindowKeys("ORDER BY ", spec.Order)
	if f := spec.Frame; f != nil {
		w.write(either(f.Rows, "ROWS", "RANGE"), " BETWEEN ")
		w.writeFrameBound(&f.Start)
		w.write(" AND ")
		w.writeFrameBound(&f.End)
	}
	w.write(") ")
}

func (w *deparser) writeWindowKeys(before string, keys []ast.OrderItem) {
	for i, key := range keys {
		w.write(either(i == 0, before, ","))
		w.writeKey(key.Expr, true)
		w.write(either(key.Descending, " desc", ""), either(i == len(keys)-1, " ", ""))
	}
}

var boundKinds = [...]string{
	ast.UnboundedPreceding: "UNBOUNDED PRECEDING", ast.Preceding: " PRECEDING", ast.CurrentRow: "CURRENT ROW",
	ast.Following: " FOLLOWING", ast.UnboundedFollowing: "UNBOUNDED FOLLOWING",
}

func (w *deparser) writeFrameBound(b *ast.FrameBound) {
	if b.Offset != nil {
		w.write(either(b.Unit != ast.UnitNone, "INTERVAL ", ""))
		w.writeExpr(b.Offset)
		w.write(either(b.Unit != ast.UnitNone, " "+units[b.Unit]+" ", ""))
	}
	w.write(boundKinds[b.Kind])
}
