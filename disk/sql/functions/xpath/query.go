package xpath

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
)

// context is the evaluation context, which consists of the context node, its position and the size of its node set.
type context struct {
	*Document
	node, position, size int
	*Environment
}

// An Environment holds what an evaluation needs from SQL.
type Environment struct {
	Compare        func(a, b string) int // by the collation
	Contains       func(text, part string) bool
	Length         func(text []byte) int // in characters
	FirstCharacter func(text []byte) []byte
	FormatNumber   func(x float64) string
	Variables      []Variable // the values of Query.Variables
}

// A Variable is the value of an SQL variable.
type Variable struct {
	Text             string
	IsNull, IsNumber bool
}

func (v Variable) value() value {
	switch {
	case v.IsNull:
		return null
	case v.IsNumber:
		return ofDigits(v.Text)
	}
	return ofString(v.Text)
}

type expression func(c *context) value

// A Query is a compiled XPath expression.
type Query struct {
	run       expression
	Variables []string // the names that follow $, such as i and @i
}

// ErrTooComplex is the error of a query that is too large, or takes too many steps on a document.
var ErrTooComplex = errors.New("the XPath expression is too large, too deeply nested, or visits too many nodes")

func (q *Query) evaluate(d *Document, env *Environment) (value, error) {
	d.steps = stepsMax + 8*len(d.nodes) + len(d.text)
	v := q.run(&context{Document: d, position: 1, size: 1, Environment: env})
	if d.steps < 0 {
		return v, ErrTooComplex
	}
	d.steps = math.MaxInt
	return v, nil
}

// Extract is EXTRACTVALUE. It returns nil for NULL.
func (q *Query) Extract(d *Document, env *Environment) ([]byte, error) {
	v, err := q.evaluate(d, env)
	if err != nil || v.kind == nullValue {
		return nil, err
	}
	return []byte(v.asString(&context{Document: d, Environment: env})), nil
}

// Update implements UPDATEXML. It replaces the matching fragment if there is exactly one, and otherwise returns the
// document unchanged.
func (q *Query) Update(d *Document, replacement []byte, env *Environment) ([]byte, error) {
	v, err := q.evaluate(d, env)
	if err != nil || v.kind != nodeSetValue || len(v.nodes) != 1 {
		return d.text, err
	}
	if v.nodes[0] == 0 {
		return replacement, nil
	}
	n := d.nodes[v.nodes[0]]
	around := 0
	if n.kind == elementNode {
		around = 1 // < and >
	}
	return slices.Concat(d.text[:n.start-around], replacement, d.text[n.tagEnd+around:]), nil
}

// An axis leads from a node to others.
type axis func(d *Document, from int) []int

func ancestors(d *Document, from int) (found []int) {
	for d.nodes[from].parent != 0 && d.spend(1) {
		from = d.nodes[from].parent
		found = append(found, from)
	}
	return found
}

// The method `between` returns the nodes of kind k whose index is in [first, end). It never includes the root.
func (d *Document) between(k nodeKind, first, end int) (found []int) {
	for n := max(first, 1); n < end && d.spend(1); n++ {
		if d.nodes[n].kind == k {
			found = append(found, n)
		}
	}
	return found
}

// childrenBetween is like the method `between`, but returns only the children of one node.
func (d *Document) childrenBetween(parent int, k nodeKind, first, end int) (found []int) {
	d.children(parent, func(n int) {
		if d.nodes[n].kind == k && first <= n && n < end {
			found = append(found, n)
		}
	})
	return found
}

func nearestFirst(preceding []int) []int {
	slices.Reverse(preceding)
	return preceding
}

var axes = map[string]axis{
	"self":      func(_ *Document, from int) []int { return []int{from} },
	"child":     func(d *Document, from int) []int { return d.childrenBetween(from, elementNode, 0, len(d.nodes)) },
	"attribute": func(d *Document, from int) []int { return d.childrenBetween(from, attributeNode, 0, len(d.nodes)) },
	"parent": func(d *Document, from int) []int {
		if from == 0 {
			return nil
		}
		return []int{d.nodes[from].parent}
	},
	"ancestor":           ancestors,
	"ancestor-or-self":   func(d *Document, from int) []int { return append([]int{from}, ancestors(d, from)...) },
	"descendant":         func(d *Document, from int) []int { return d.between(elementNode, from+1, d.nodes[from].after) },
	"descendant-or-self": anyDepth.axis,
	"following":          func(d *Document, from int) []int { return d.between(elementNode, d.nodes[from].after, len(d.nodes)) },
	"preceding": func(d *Document, from int) []int {
		return nearestFirst(slices.DeleteFunc(d.between(elementNode, 0, from), func(n int) bool { return d.nodes[n].after > from }))
	},
	"following-sibling": func(d *Document, from int) []int {
		return d.childrenBetween(d.nodes[from].parent, elementNode, from+1, len(d.nodes))
	},
	"preceding-sibling": func(d *Document, from int) []int {
		return nearestFirst(d.childrenBetween(d.nodes[from].parent, elementNode, 0, from))
	},
}

// anyDepth is the step that // abbreviates.
var anyDepth = step{name: "*", axis: func(d *Document, from int) []int {
	return append([]int{from}, d.between(elementNode, from+1, d.nodes[from].after)...)
}}

// step selects the nodes on an axis that have a given name and satisfy all predicates.
type step struct {
	axis       axis
	name       string // *: any
	predicates []expression
}

func (s *step) apply(c *context, from int) []int {
	if !c.spend(1) {
		return nil
	}
	var found []int
	for _, n := range s.axis(c.Document, from) {
		if s.name == "*" || n != 0 && string(c.name(n)) == s.name {
			found = append(found, n)
		}
	}
	for _, p := range s.predicates {
		found = filter(c, found, p)
	}
	return found
}

// filter keeps the nodes for which a predicate holds. A predicate that yields a number or a string selects by position.
func filter(c *context, from []int, p expression) (kept []int) {
	for i, n := range from {
		if !c.spend(1) {
			return nil
		}
		inner := *c
		inner.node, inner.position, inner.size = n, i+1, len(from)
		v := p(&inner)
		if position := v.kind == numberValue || v.kind == stringValue; position && v.asPosition(c) == i+1 || !position && v.asBoolean() {
			kept = append(kept, n)
		}
	}
	return kept
}

// path returns an expression that applies steps to the nodes selected by the expression `start`.
func path(start expression, steps []step) expression {
	if len(steps) == 0 {
		return start
	}
	return func(c *context) value {
		v := start(c)
		current := v.nodes
		for i := range steps {
			var next []int
			for _, n := range current {
				if next = append(next, steps[i].apply(c, n)...); len(next) > 2*len(c.nodes) {
					c.spend(len(next))
					next = sortedSet(next)
				}
			}
			current = sortedSet(next)
		}
		return value{nodes: current}
	}
}

func sortedSet(nodes []int) []int {
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// newComparison returns a comparison. A node set satisfies it if any of its text nodes does.
func newComparison(op string, left, right expression) expression {
	return func(c *context) value {
		a, b := left(c), right(c)
		ys := candidates(c, &b)
		for _, x := range candidates(c, &a) {
			for _, y := range ys {
				if !c.spend(2 + (len(x.text)+len(y.text))/textStep) {
					return value{}
				}
				if satisfies(c, op, &x, &y) {
					return ofBoolean(true)
				}
			}
		}
		return ofBoolean(false)
	}
}

func candidates(c *context, v *value) []value {
	if v.kind == nullValue {
		return nil
	}
	if v.kind != nodeSetValue {
		return []value{*v}
	}
	texts := c.textsOf(v.nodes)
	if !c.spend(4 * len(texts)) {
		return nil
	}
	list := make([]value, len(texts))
	for i, n := range texts {
		list[i] = ofString(string(c.name(n)))
	}
	return list
}

func satisfies(c *context, op string, x, y *value) bool {
	order := 0
	if x.kind == stringValue && y.kind == stringValue {
		order = c.Compare(x.text, y.text)
	} else if a, b := x.asNumber(c), y.asNumber(c); a < b {
		order = -1
	} else if a > b {
		order = 1
	}
	switch op {
	case "=":
		return order == 0
	case "!=":
		return order != 0
	case "<":
		return order < 0
	case "<=":
		return order <= 0
	case ">":
		return order > 0
	}
	return order >= 0
}

// QueryError is the error for an invalid XPath expression.
type QueryError struct{ Near string }

func (e *QueryError) Error() string {
	return fmt.Sprintf("XPATH syntax error: '%s'", e.Near[:min(len(e.Near), 32)])
}

// Compile reads an expression.
func Compile(query string) (*Query, error) {
	p := &parser{in: query}
	p.next()
	e, ok := p.parseOr()
	if p.tokens > tokensMax || p.depth > depthMax {
		return nil, ErrTooComplex
	}
	if !ok || p.token != "" {
		return nil, &QueryError{strings.TrimSpace(query[min(p.start, len(query)):])}
	}
	return &Query{e, p.variables}, nil
}
