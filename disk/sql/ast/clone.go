package ast

import "reflect"

// Clone returns a deep copy of a tree, for a caller that rewrites a statement which may be executed again.
func Clone[Node any](node *Node) *Node {
	copyBelow(reflect.ValueOf(&node).Elem())
	return node
}

// copyBelow replaces everything that v points to with a copy. Strings, byte slices and maps stay shared.
func copyBelow(v reflect.Value) {
	switch kind := v.Kind(); {
	case !v.CanSet() || v.IsZero():
	case kind == reflect.Pointer:
		made := reflect.New(v.Type().Elem())
		made.Elem().Set(v.Elem())
		copyBelow(made.Elem())
		v.Set(made)
	case kind == reflect.Interface:
		made := reflect.New(v.Elem().Type()).Elem()
		made.Set(v.Elem())
		copyBelow(made)
		v.Set(made)
	case kind == reflect.Slice && v.Type().Elem().Kind() != reflect.Uint8:
		v.Set(reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, v.Len()), v))
		for i := range v.Len() {
			copyBelow(v.Index(i))
		}
	case kind == reflect.Struct:
		for i := range v.NumField() {
			copyBelow(v.Field(i))
		}
	}
}
