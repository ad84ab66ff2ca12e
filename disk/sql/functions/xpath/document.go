package xpath

import (
	"bytes"
	"fmt"
	"slices"
)

// nodeKind is the type of a node.
type nodeKind uint8

const (
	elementNode nodeKind = iota
	attributeNode
	textNode
)

// node is a range of the source that holds an element name, an attribute name or character data.
type node struct {
	kind       nodeKind
	parent     int
	start, end int
	after      int // the first node that is not within this one
	tagEnd     int // offset after the closing tag's name or the attribute's value
}

// Document is a parsed XML document. Its first node is the root.
type Document struct {
	text  []byte
	nodes []node // in the order of the text
	steps int    // remaining budget of the running query
}

// NodeBytes is the maximum memory that a Document needs for each < or = character in its text.
const NodeBytes = 3 * 48

// stepsMax limits the node visits of one query, on top of an allowance of a few visits per node. Nested predicates
// and axes multiply the number of visits.
const stepsMax = 20_000_000

// textStep is how many bytes of text count as one step.
const textStep = 8

// spend counts work, and reports whether the query may go on.
func (d *Document) spend(steps int) bool {
	d.steps -= steps
	return d.steps >= 0
}

// children calls the callback for every node whose parent is n.
func (d *Document) children(n int, each func(child int)) {
	for child := n + 1; child < d.nodes[n].after && d.spend(1); child = d.nodes[child].after {
		each(child)
	}
}

// SyntaxError describes where a document is malformed.
type SyntaxError struct {
	Line, Position int
	What           string
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("parse error at line %d pos %d: %s", e.Line, e.Position, e.What)
}

type xmlParser struct {
	*Document
	at   int
	open []int // tags that are not closed yet
}

// Parse parses XML. The Document keeps a reference to source.
func Parse(source []byte) (*Document, error) {
	r := &xmlParser{Document: &Document{text: source, nodes: []node{{end: len(source), tagEnd: len(source)}}}, open: []int{0}}
	for r.at < len(source) {
		next := bytes.IndexByte(source[r.at:], '<')
		if next < 0 {
			next = len(source) - r.at
		}
		r.addText(r.at, r.at+next)
		if r.at += next; r.at == len(source) {
			break
		}
		if err := r.parseMarkup(); err != nil {
			return nil, err
		}
	}
	if len(r.open) > 1 {
		r.at++
		return nil, r.fail("unexpected END-OF-INPUT")
	}
	for n := len(r.nodes) - 1; n >= 0; n-- {
		node, parent := &r.nodes[n], &r.nodes[r.nodes[n].parent]
		node.after = max(node.after, n+1)
		parent.after = max(parent.after, node.after)
	}
	return r.Document, nil
}

func (r *xmlParser) fail(what string) error {
	before := r.text[:min(r.at, len(r.text))]
	line := bytes.Count(before, []byte{'\n'})
	return &SyntaxError{line + 1, r.at - (bytes.LastIndexByte(before, '\n') + 1), what}
}

func isBlank(c byte) bool { return c == ' ' || c == '\t' || c == '\r' || c == '\n' }

// addText adds a text node, unless it is empty.
func (r *xmlParser) addText(start, end int) {
	if start < end {
		r.nodes = append(r.nodes, node{kind: textNode, parent: r.open[len(r.open)-1], start: start, end: end, tagEnd: end})
	}
}

// parseMarkup parses markup, starting at its <.
func (r *xmlParser) parseMarkup() error {
	rest := r.text[r.at:]
	for _, m := range []struct{ start, end string }{{"<!--", "-->"}, {"<![CDATA[", "]]>"}, {"<?", "?>"}} {
		if !bytes.HasPrefix(rest, []byte(m.start)) {
			continue
		}
		end := bytes.Index(rest, []byte(m.end))
		if end < 0 {
			return r.fail("unexpected END-OF-INPUT")
		}
		if m.start == "<![CDATA[" {
			r.nodes = append(r.nodes, node{kind: textNode, parent: r.open[len(r.open)-1], start: r.at + len(m.start), end: r.at + end, tagEnd: r.at + end})
		}
		r.at += end + len(m.end)
		return nil
	}
	r.at++
	r.skipSpace()
	switch {
	case r.at == len(r.text):
		return r.fail("unexpected END-OF-INPUT")
	case r.text[r.at] == '!':
		end := bytes.IndexByte(r.text[r.at:], '>')
		if end < 0 {
			return r.fail("unexpected END-OF-INPUT")
		}
		r.at += end + 1
		return nil
	case r.text[r.at] == '/':
		return r.parseEndTag()
	}
	return r.parseStartTag()
}

func isName(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '_' || c == ':' || c == '-' || c == '.' || c >= 0x80
}

func (r *xmlParser) scanName() (start, end int) {
	start = r.at
	for r.at < len(r.text) && isName(r.text[r.at]) {
		r.at++
	}
	return start, r.at
}

func (r *xmlParser) skipSpace() {
	for r.at < len(r.text) && isBlank(r.text[r.at]) {
		r.at++
	}
}

func (r *xmlParser) parseEndTag() error {
	r.at++
	r.skipSpace()
	start, end := r.scanName()
	last := r.open[len(r.open)-1]
	name := r.text[start:end]
	if last == 0 {
		return r.fail(fmt.Sprintf("'</%s>' unexpected (END-OF-INPUT wanted)", name))
	}
	if opened := r.nodes[last]; len(name) != opened.end-opened.start { // MySQL compares only the lengths
		return r.fail(fmt.Sprintf("'</%s>' unexpected ('</%s>' wanted)", name, r.text[opened.start:opened.end]))
	}
	r.skipSpace()
	if r.at == len(r.text) || r.text[r.at] != '>' {
		return r.fail("'>' wanted")
	}
	r.nodes[last].tagEnd = r.at
	r.open = r.open[:len(r.open)-1]
	r.at++
	return nil
}

func (r *xmlParser) parseStartTag() error {
	start, end := r.scanName()
	if start == end {
		return r.fail("ident or '/' wanted")
	}
	number := len(r.nodes)
	r.nodes = append(r.nodes, node{kind: elementNode, parent: r.open[len(r.open)-1], start: start, end: end})
	for {
		r.skipSpace()
		if r.at == len(r.text) {
			return r.fail("unexpected END-OF-INPUT")
		}
		switch r.text[r.at] {
		case '>':
			r.at++
			r.open = append(r.open, number)
			return nil
		case '/':
			r.at++
			if r.skipSpace(); r.at == len(r.text) || r.text[r.at] != '>' {
				return r.fail("'>' wanted")
			}
			r.nodes[number].tagEnd = r.at
			r.at++
			return nil
		}
		if err := r.parseAttribute(number); err != nil {
			return err
		}
	}
}

func (r *xmlParser) parseAttribute(of int) error {
	start, end := r.scanName()
	if start == end {
		return r.fail("'>' wanted")
	}
	number := len(r.nodes)
	r.nodes = append(r.nodes, node{kind: attributeNode, parent: of, start: start, end: end, tagEnd: end})
	r.skipSpace()
	if r.at == len(r.text) || r.text[r.at] != '=' {
		return nil
	}
	r.at++
	r.skipSpace()
	if r.at == len(r.text) {
		return r.fail("unexpected END-OF-INPUT")
	}
	var value node
	if quote := r.text[r.at]; quote == '"' || quote == '\'' {
		length := bytes.IndexByte(r.text[r.at+1:], quote)
		if length < 0 {
			return r.fail("unexpected END-OF-INPUT")
		}
		value = node{start: r.at + 1, end: r.at + 1 + length}
		r.at += length + 2
	} else {
		value.start, value.end = r.scanName()
	}
	value.kind, value.parent, value.tagEnd = textNode, number, value.end
	r.nodes[number].tagEnd = r.at
	r.nodes = append(r.nodes, value)
	return nil
}

func (d *Document) name(n int) []byte { return d.text[d.nodes[n].start:d.nodes[n].end] }

// textsOf returns the text nodes directly below the given nodes, in document order.
func (d *Document) textsOf(nodes []int) (texts []int) {
	for _, parent := range nodes {
		d.children(parent, func(n int) {
			if d.nodes[n].kind == textNode && d.spend(len(d.name(n))/textStep) {
				texts = append(texts, n)
			}
		})
	}
	slices.Sort(texts)
	return texts
}

// joinTexts returns the string value of a node set: its text nodes, separated by spaces.
func (d *Document) joinTexts(nodes ...int) string {
	var joined []byte
	for _, n := range d.textsOf(nodes) {
		if len(joined) > 0 {
			joined = append(joined, ' ')
		}
		joined = append(joined, d.name(n)...)
	}
	return string(joined)
}
