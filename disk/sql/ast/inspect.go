package ast

import (
	"maps"
	"reflect"
	"slices"
)

// Inspect traverses a tree in depth-first order, and calls visit with a pointer to each struct in it. If visit returns
// false, the children of that node are skipped. root is a pointer to a node, a slice of nodes, or nil.
//
// Inspect finds the children by reflection, so it cannot miss a field. Walk is faster, and is meant for planning.
func Inspect(root any, visit func(node any) bool) { inspect(reflect.ValueOf(root), visit) }

func inspect(v reflect.Value, visit func(node any) bool) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		inspect(v.Elem(), visit)
	case reflect.Struct:
		if visit(v.Addr().Interface()) {
			for i := range v.NumField() {
				inspect(v.Field(i), visit)
			}
		}
	case reflect.Slice, reflect.Array:
		if element := v.Type().Elem().Kind(); element != reflect.Uint8 && element != reflect.String {
			for i := range v.Len() {
				inspect(v.Index(i), visit)
			}
		}
	case reflect.Map:
		if exprs, ok := v.Interface().(map[string]Expr); ok {
			for _, key := range slices.Sorted(maps.Keys(exprs)) {
				Inspect(exprs[key], visit)
			}
		}
	}
}

// Find reports whether a tree has a node of type T for which match returns true.
func Find[T any](root any, match func(T) bool) (found bool) {
	Inspect(root, func(node any) bool {
		if n, ok := node.(T); ok && !found {
			found = match(n)
		}
		return !found
	})
	return found
}
