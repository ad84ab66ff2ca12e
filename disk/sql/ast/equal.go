package ast

import "reflect"

// Equal reports whether two expressions are the same apart from their spelling. The callback compares the leaves
// whose meaning only the caller knows: two columns, or two parameters.
func Equal(a, b Expr, sameLeaf func(a, b Expr) bool) bool {
	return a == b || equal(reflect.ValueOf(a), reflect.ValueOf(b), sameLeaf)
}

func equal(a, b reflect.Value, sameLeaf func(a, b Expr) bool) bool {
	if !a.IsValid() || !b.IsValid() || a.Type() != b.Type() {
		return !a.IsValid() && !b.IsValid()
	}
	switch a.Kind() {
	case reflect.Interface:
		return equal(a.Elem(), b.Elem(), sameLeaf)
	case reflect.Pointer:
		switch a.Interface().(type) {
		case *Column, *Parameter:
			return sameLeaf(a.Interface().(Expr), b.Interface().(Expr))
		case *Query: // its names belong to another scope
			return a.Equal(b)
		}
		return equal(withoutSpelling(a), withoutSpelling(b), sameLeaf)
	case reflect.Struct:
		for i := range a.NumField() {
			if !equal(a.Field(i), b.Field(i), sameLeaf) {
				return false
			}
		}
		return true
	case reflect.Slice:
		same := a.Len() == b.Len()
		for i := 0; same && i < a.Len(); i++ {
			same = equal(a.Index(i), b.Index(i), sameLeaf)
		}
		return same
	}
	return a.Equal(b)
}

// withoutSpelling returns the node that a pointer refers to, without its source text and the planner's annotations.
func withoutSpelling(pointer reflect.Value) reflect.Value {
	switch n := pointer.Interface().(type) {
	case *Call:
		plain := *n
		plain.Text, plain.ArgTexts, plain.Stored, plain.KeepsFraction = "", nil, false, false
		return reflect.ValueOf(plain)
	case *Cast:
		plain := *n
		plain.Name = ""
		return reflect.ValueOf(plain)
	}
	return pointer.Elem()
}
