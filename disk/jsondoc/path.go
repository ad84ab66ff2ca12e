package jsondoc

import (
	"bytes"
	"slices"
	"strconv"
	"unicode"
)

type legKind uint8

const (
	legMember      legKind = iota // .name
	legCell                       // [n]
	legAnyMember                  // .*
	legAnyCell                    // [*]
	legRange                      // [m to n]
	legDescendants                // **
)

type leg struct {
	kind       legKind
	key        []byte
	index, end cell
	arraysOnly bool // [0] does not select a non-array value
}

// A Path selects values in a document. The empty Path is $.
type Path []leg

// ParsePath parses a path expression. The result does not point into `text`. If the text is invalid, the error is a
// *SyntaxError with the position.
func ParsePath(text []byte) (path Path, err error) {
	p := parser{text: bytes.Clone(text)}
	if p.peek() != '$' {
		return nil, &SyntaxError{Offset: min(p.at+1, len(text))}
	}
	for p.at++; p.peek() != 0 || p.at < len(text); {
		l, ok := p.parseLeg()
		if !ok {
			return nil, &SyntaxError{Offset: p.at}
		}
		path = append(path, l)
	}
	if len(path) > 0 && path[len(path)-1].kind == legDescendants {
		return nil, &SyntaxError{Offset: p.at}
	}
	return path, nil
}

func (p *parser) parseLeg() (l leg, ok bool) {
	switch {
	case p.accept('['):
		if p.peek(); p.accept('*') {
			l.kind = legAnyCell
		} else if l, ok = p.parseCells(); !ok {
			return l, false
		}
		ok = p.peek() == ']'
		p.at = min(p.at+1, len(p.text))
		return l, ok
	case p.accept('.'):
		if p.peek(); p.accept('*') {
			return leg{kind: legAnyMember}, true
		}
		l.key, ok = p.parseKey()
		return l, ok
	case p.accept('*'):
		return leg{kind: legDescendants}, p.accept('*') && p.at < len(p.text) && p.text[p.at] != '*'
	}
	return l, false
}

func (p *parser) parseKey() (key []byte, ok bool) {
	if p.peek() == '"' {
		key = p.parseString()
		return key, p.err == nil && len(key) <= KeyBytesMax
	}
	n := bytes.IndexAny(p.text[p.at:], "*.[ \t\n\r")
	if n < 0 {
		n = len(p.text) - p.at
	}
	quoted := parser{text: slices.Concat([]byte{'"'}, p.text[p.at:p.at+n], []byte{'"'})} // the key may have escapes
	key, p.at = quoted.parseString(), p.at+n
	return key, quoted.at == len(quoted.text) && isIdentifier(key) && len(key) <= KeyBytesMax
}

// isIdentifier reports whether a key needs no quotes in a path.
func isIdentifier(key []byte) bool {
	for i, r := range string(key) {
		if !unicode.In(r, unicode.L, unicode.Nl) && r != '$' && r != '_' && (i == 0 || !unicode.In(r, unicode.Nd, unicode.Mn, unicode.Mc, unicode.Pc)) {
			return false
		}
	}
	return len(key) > 0
}

// HasWildcard reports whether the path can select several values.
func (p Path) HasWildcard() bool {
	return slices.ContainsFunc(p, func(l leg) bool { return l.kind > legCell })
}

// WithoutWrapping returns a version of the path in which [0] selects only within arrays. JSON_KEYS and JSON_SEARCH
// interpret paths that way.
func (p Path) WithoutWrapping() Path {
	p = slices.Clone(p)
	for i := range p {
		p[i].arraysOnly = true
	}
	return p
}

// EndsInCell reports whether the last step is an array index.
func (p Path) EndsInCell() bool { return len(p) > 0 && p[len(p)-1].kind == legCell }

// step follows a leg without a wildcard. Index 0 of a non-array value selects the value itself, which then has no
// position.
func (v Value) step(l leg) (child Value, position int, found bool) {
	switch kind := v.Kind(); {
	case l.kind == legMember && kind == Object:
		position, found = v.Find(l.key)
	case l.kind == legCell && kind == Array:
		position = l.index.in(v.Len())
		found = position >= 0 && position < v.Len()
	default:
		return v, -1, l.kind == legCell && l.index.offset == 0 && !l.arraysOnly
	}
	if found {
		child = v.At(position)
	}
	return child, position, found
}

// Lookup returns the value at a path without wildcards.
func (v Value) Lookup(path Path) (_ Value, found bool) {
	for _, l := range path {
		if v, _, found = v.step(l); !found {
			return v, false
		}
	}
	return v, true
}

// A node identifies a value within a document by the address of its bytes.
type node = *byte

// Select returns the values at a path, each once.
func (v Value) Select(path Path) []Value {
	current := []Value{v.orNull()}
	for _, l := range path {
		var next []Value
		var seen map[node]bool
		if len(current) > 1 {
			seen = map[node]bool{}
		}
		add := func(v Value) (isNew bool) {
			if isNew = !seen[&v.data[0]]; isNew {
				if next = append(next, v); seen != nil {
					seen[&v.data[0]] = true
				}
			}
			return isNew
		}
		for _, v := range current {
			v.follow(l, add)
		}
		current = next
	}
	return current
}

func (v Value) follow(l leg, add func(Value) bool) {
	switch kind := v.Kind(); {
	case l.kind <= legCell:
		if child, _, found := v.step(l); found {
			add(child)
		}
	case l.kind == legRange && kind == Array:
		for i := max(l.index.in(v.Len()), 0); i <= min(l.end.in(v.Len()), v.Len()-1); i++ {
			add(v.At(i))
		}
	case l.kind == legRange:
		if l.index.in(1) <= 0 && l.end.in(1) >= 0 && !l.arraysOnly {
			add(v)
		}
	case l.kind == legDescendants:
		for i, isNew := 0, add(v); isNew && v.IsContainer() && i < v.Len(); i++ {
			v.At(i).follow(l, add)
		}
	case l.kind == legAnyMember && kind == Object, l.kind == legAnyCell && kind == Array:
		for i := range v.Len() {
			add(v.At(i))
		}
	}
}

// Search calls `found` with the path of each matching string, until `found` returns false. It searches the values at
// the given paths and their descendants, in the order of the paths.
func (v Value) Search(within []Path, matches func(text []byte) bool, found func(path []byte) bool) {
	v = v.orNull()
	places := map[node]*place{}
	v.eachString(&place{}, func(s Value, at *place) {
		if matches(s.Bytes()) {
			places[&s.data[0]] = at
		}
	})
	for _, p := range within {
		for _, root := range v.Select(p) {
			if len(places) == 0 {
				return
			}
			root.eachString(nil, func(s Value, _ *place) {
				if at := places[&s.data[0]]; at != nil {
					delete(places, &s.data[0])
					if !found(at.appendPath(nil)) {
						clear(places)
					}
				}
			})
		}
	}
}

// A place is the position of a value in a document. Unlike a path, it shares its prefix with its neighbours.
type place struct {
	parent    *place // nil for the root
	container Value
	index     int
}

func (p *place) appendPath(path []byte) []byte {
	if p.parent == nil {
		return append(path, '$')
	}
	path = p.parent.appendPath(path)
	switch {
	case p.container.Kind() == Array:
		return append(strconv.AppendInt(append(path, '['), int64(p.index), 10), ']')
	case isIdentifier(p.container.Key(p.index)):
		return append(append(path, '.'), p.container.Key(p.index)...)
	}
	return AppendQuoted(append(path, '.'), p.container.Key(p.index))
}

// eachString visits the strings in a value, with their places. If the value's own place is nil, the strings' places are
// nil too.
func (v Value) eachString(at *place, visit func(s Value, at *place)) {
	if v.Kind() == String {
		visit(v, at)
	}
	for i := 0; v.IsContainer() && i < v.Len(); i++ {
		var inner *place
		if at != nil {
			inner = &place{at, v, i}
		}
		v.At(i).eachString(inner, visit)
	}
}
