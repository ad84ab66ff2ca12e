package jsondoc

import "slices"

// The paths passed to these methods must have no wildcards. Each method returns the changed document, or the original
// if the path matches nothing.

// edit replaces the value at a path with the result of calling `change` on it.
func (v Value) edit(path Path, change func(Value) Value) Value {
	for i, l := range path {
		child, position, found := v.step(l)
		if !found {
			return v
		}
		if position >= 0 {
			members := v.Members()
			members[position].Value = child.edit(path[i+1:], change)
			return v.with(members)
		}
	}
	return change(v)
}

// Set implements JSON_SET. With only one of the two flags set, it implements JSON_INSERT or JSON_REPLACE.
func (v Value) Set(path Path, to Value, insert, replace bool) Value {
	if _, exists := v.Lookup(path); exists {
		if !replace {
			return v
		}
		return v.edit(path, func(Value) Value { return to })
	}
	if !insert {
		return v
	}
	toParent, last := path[:len(path)-1], path[len(path)-1]
	if !replace {
		toParent = toParent.WithoutWrapping()
	}
	return v.edit(toParent, func(parent Value) Value {
		switch {
		case last.kind == legCell && last.index.fromEnd:
			return OfArray(slices.Insert(parent.Elements(), 0, Member{Value: to}))
		case last.kind == legCell:
			return OfArray(append(parent.Elements(), Member{Value: to}))
		case parent.Kind() == Object:
			at, _ := parent.Find(last.key)
			return parent.with(slices.Insert(parent.Members(), at, Member{last.key, to}))
		}
		return parent
	})
}

// Remove implements JSON_REMOVE. The path is not empty.
func (v Value) Remove(path Path) Value {
	return v.edit(path[:len(path)-1], func(parent Value) Value {
		if _, at, found := parent.step(path[len(path)-1]); found && at >= 0 {
			return parent.with(slices.Delete(parent.Members(), at, at+1))
		}
		return parent
	})
}

// Append implements JSON_ARRAY_APPEND.
func (v Value) Append(path Path, element Value) Value {
	return v.edit(path, func(target Value) Value { return OfArray(append(target.Elements(), Member{Value: element})) })
}

// Insert implements JSON_ARRAY_INSERT. The path must end in an array index; see EndsInCell.
func (v Value) Insert(path Path, element Value) Value {
	return v.edit(path[:len(path)-1], func(parent Value) Value {
		if parent.Kind() != Array {
			return parent
		}
		return OfArray(slices.Insert(parent.Members(), min(max(path[len(path)-1].index.in(parent.Len()), 0), parent.Len()), Member{Value: element}))
	})
}

// Merge implements JSON_MERGE_PRESERVE.
func Merge(a, b Value) Value {
	if a.Kind() != Object || b.Kind() != Object {
		return OfArray(append(a.Elements(), b.Elements()...))
	}
	members := a.Members()
	for _, m := range b.Members() {
		if at, found := a.Find(m.Key); found {
			members[at].Value = Merge(members[at].Value, m.Value)
		} else {
			members = append(members, m)
		}
	}
	return OfObject(members)
}

// Patch implements JSON_MERGE_PATCH, which RFC 7396 defines.
func Patch(target, patch Value) Value {
	if patch.Kind() != Object {
		return patch
	}
	if target.Kind() != Object {
		target = OfObject(nil)
	}
	members := slices.DeleteFunc(target.Members(), func(m Member) bool {
		_, patched := patch.Find(m.Key)
		return patched
	})
	for _, m := range patch.Members() {
		if m.Value.Kind() != Null {
			old, _, _ := target.step(leg{key: m.Key})
			members = append(members, Member{m.Key, Patch(old, m.Value)})
		}
	}
	return OfObject(members)
}
