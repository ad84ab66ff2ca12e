package mysqlapps

import (
	"fmt"
	"slices"
	"strings"
)

// A node is a part of a statement. The tree records what the shrinker may remove or replace without making the
// statement's result undefined, and which literals may become parameters.
type node struct {
	text      string  // of a leaf
	children  []*node // of any other node
	separator string  // between the children that remain

	class    class   // none, unless this is an expression
	column   *column // set if the expression is a plain column
	unsigned bool    // the expression may have an unsigned type
	sealed   bool    // a subquery or an aggregate: its operands mean something else outside it

	redraw func() string // set in a literal that is a parameter; returns another value

	optional bool // may be removed
	tag      any  // nodes with the same tag are removed together
	removed  bool
}

// seq concatenates nodes, strings and numbers. It skips nil nodes.
func seq(parts ...any) *node {
	n := new(node)
	for _, part := range parts {
		switch p := part.(type) {
		case *node:
			if p != nil {
				n.children = append(n.children, p)
				n.unsigned = n.unsigned || p.unsigned
			}
		case string:
			n.children = append(n.children, &node{text: p})
		default:
			n.children = append(n.children, &node{text: fmt.Sprint(p)})
		}
	}
	return n
}

// opt is seq for a part that the shrinker may remove.
func opt(parts ...any) *node {
	n := seq(parts...)
	n.optional = true
	return n
}

// tagged is seq for a part that is removed together with all others of its tag.
func tagged(tag any, parts ...any) *node {
	n := seq(parts...)
	n.tag = tag
	return n
}

func join(separator string, items []*node) *node {
	n := &node{children: items, separator: separator}
	for _, item := range items {
		n.unsigned = n.unsigned || item.unsigned
	}
	return n
}

func commas(items []*node) *node { return join(", ", items) }

// typed is seq for an expression.
func typed(c class, parts ...any) *node {
	n := seq(parts...)
	n.class = c
	n.unsigned = n.unsigned && c == integer
	return n
}

func (n *node) seal() *node {
	n.sealed = true
	return n
}

// write appends the text. If parameters is not nil, it receives the literals, and the text has placeholders.
func (n *node) write(b *strings.Builder, parameters *[]string) {
	if n.redraw != nil && parameters != nil {
		*parameters = append(*parameters, n.text)
		b.WriteByte('?')
		return
	}
	b.WriteString(n.text)
	first := true
	for _, child := range n.children {
		if child.removed {
			continue
		}
		if !first {
			b.WriteString(n.separator)
		}
		first = false
		child.write(b, parameters)
	}
}

func (n *node) String() string {
	var b strings.Builder
	n.write(&b, nil)
	return b.String()
}

// walk visits the nodes that remain, parents first. It descends where visit returns true.
func (n *node) walk(visit func(*node) bool) {
	if !n.removed && visit(n) {
		for _, child := range n.children {
			child.walk(visit)
		}
	}
}

// copy copies a tree, with new values for its parameters if `redraw` is set. Shared nodes stay shared.
func (n *node) copy(copies map[*node]*node, redraw bool) *node {
	if c := copies[n]; c != nil {
		return c
	}
	c := *n
	copies[n] = &c
	if n.redraw != nil && redraw {
		c.text = n.redraw()
	}
	c.children = slices.Clone(n.children)
	for i, child := range n.children {
		c.children[i] = child.copy(copies, redraw)
	}
	return &c
}

// String returns the text, which is kept until the shrinker clears it.
func (s *statement) String() string {
	if s.rendered == "" {
		s.rendered = s.node.String()
	}
	return s.rendered
}

// A tableSet has one bit for each table of an application.
type tableSet uint16

// A statement is one step of an application, with what the comparison must know about it.
type statement struct {
	*node
	readOnly       bool       // it changes neither tables nor the session
	ordered        bool       // the order of its rows is defined
	counted        bool       // its affected rows and its insert id are defined
	anyError       bool       // it visits rows in an undefined order, so any of several errors may occur first
	repeats        *statement // the statement that this one repeats with other parameters, or nil
	rendered       string
	step           int      // its index in the application
	advisory       bool     // its rows are messages, which are not compared
	changesSide    bool     // the table "side" is compared afterwards
	changesTenants bool     // the tables of serveTenants are compared afterwards
	writes         tableSet // the tables that are compared afterwards
}
