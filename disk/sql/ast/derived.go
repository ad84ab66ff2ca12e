package ast

import (
	"slices"
)

// DerivedTableUse is a derived table together with the SELECT in whose FROM clause it appears.
type DerivedTableUse struct {
	SelectNumber int // of the enclosing SELECT
	Query        *DerivedTable
}

// HasDerivedTables reports whether a query or any of its subqueries has a derived table.
func HasDerivedTables(q *Query) bool { return len(CollectDerivedTables(nil, q, nil)) > 0 }

// AsQuery collects the tables and expressions of a DML statement into a query, so that the statement can be traversed
// like a query.
func AsQuery(tree Statement) *Query {
	parts := &Select{}
	add := func(e Expr) { parts.Items = append(parts.Items, SelectItem{Expr: e}) }
	switch q := tree.(type) {
	case *SelectStatement:
		return q.Query
	case *Do:
		for _, e := range q.Exprs {
			add(e)
		}
	case *Update:
		parts.From, parts.Where, parts.Order = q.From, q.Where, q.Order
		for i := range q.Set {
			add(q.Set[i].Value)
		}
	case *Delete:
		parts.From, parts.Where, parts.Order = q.From, q.Where, q.Order
	case *Insert:
		for _, row := range q.Rows {
			for _, e := range row {
				if _, literal := e.(*Literal); !literal { // a dump has many
					add(e)
				}
			}
		}
		if q.Query != nil {
			add(&Subquery{Query: q.Query})
		}
		for i := range q.Update {
			add(q.Update[i].Value)
		}
	}
	return &Query{Selects: []*Select{parts}}
}

// CollectDerivedTables appends all derived tables of a query, including nested ones. If the parameter `named` is not
// nil, the tables that the query refers to by name are appended to it.
func CollectDerivedTables(all []DerivedTableUse, q *Query, named *[]*TableName) []DerivedTableUse {
	if q == nil {
		return all
	}
	look := func(e Expr) {
		Walk(e, func(e Expr) bool {
			all = CollectDerivedTables(all, SubqueryOf(e), named)
			return true
		})
	}
	orders := func(keys []OrderItem) {
		for i := range keys {
			look(keys[i].Expr)
		}
	}
	for _, s := range q.Selects {
		var from func(ref TableRef)
		from = func(ref TableRef) {
			switch r := ref.(type) {
			case *TableName:
				if named != nil {
					*named = append(*named, r)
				}
			case *DerivedTable:
				all = append(all, DerivedTableUse{s.Number, r})
				all = CollectDerivedTables(all, r.Query, named)
			case *Join:
				from(r.Left)
				from(r.Right)
				look(r.On)
			}
		}
		from(s.From)
		for i := range s.Items {
			look(s.Items[i].Expr)
		}
		look(s.Where)
		look(s.Having)
		for _, w := range s.Windows {
			look(w)
		}
		orders(s.Group)
		orders(s.Order)
	}
	orders(q.Order)
	return all
}

// WalkQuery visits every expression of a query, of its subqueries and of its derived tables.
func WalkQuery(q *Query, visit func(Expr)) {
	if q == nil {
		return
	}
	look := func(e Expr) {
		Walk(e, func(e Expr) bool {
			visit(e)
			WalkQuery(SubqueryOf(e), visit)
			return true
		})
	}
	var from func(ref TableRef)
	from = func(ref TableRef) {
		switch r := ref.(type) {
		case *DerivedTable:
			WalkQuery(r.Query, visit)
		case *Join:
			from(r.Left)
			from(r.Right)
			look(r.On)
		}
	}
	for _, s := range q.Selects {
		from(s.From)
		for i := range s.Items {
			look(s.Items[i].Expr)
		}
		look(s.Where)
		look(s.Having)
		for _, w := range s.Windows {
			look(w)
		}
		for _, key := range slices.Concat(s.Group, s.Order) {
			look(key.Expr)
		}
	}
	for _, key := range q.Order {
		look(key.Expr)
	}
}

// SubqueryOf returns the subquery of an expression node, or nil.
func SubqueryOf(e Expr) *Query {
	switch e := e.(type) {
	case *Subquery:
		return e.Query
	case *Exists:
		return e.Query
	case *Quantified:
		return e.Query
	case *In:
		return e.Query
	}
	return nil
}
