package rowfile

import (
	"cmp"
	"io"
	"slices"
	"strings"
)

// An XMLReader reads the rows of LOAD XML. A column's value is an attribute, a child element or a
// <field name="column"> of the row's element, or of an element around it.
type XMLReader struct {
	input
	rowTag  string
	columns []string

	values   []xmlValue // the values in scope; later ones hide earlier ones
	depth    int
	rowDepth int    // of the row's element; 0: outside of rows
	element  string // the element that receives character data, or ""
	size     int    // of the values in bytes
}

type xmlValue struct {
	depth      int // the value goes out of scope when the element at this depth ends
	name, text string
}

func (v *xmlValue) size() int { return len(v.name) + len(v.text) + 64 }

// NewXMLReader returns an XMLReader. rowTag is the tag given in ROWS IDENTIFIED BY, or "".
func NewXMLReader(r io.Reader, charset uint16, rowTag string, columns []string) *XMLReader {
	return &XMLReader{input: newInput(r, charset), rowTag: cmp.Or(strings.Trim(rowTag, "<>"), "row"), columns: columns}
}

// Row returns a field for each column. The result `more` is false after the last row or an error; Err returns the
// error.
func (r *XMLReader) Row() (fields []Field, more bool) {
	for !r.atEnd() && r.err == nil {
		closes := false
		switch {
		case r.accept([]byte("<!--")):
			r.until("-->")
		case r.accept([]byte("<![CDATA[")):
			r.addText(r.until("]]>"))
		case r.accept([]byte("<?")), r.accept([]byte("<!")):
			r.until(">")
		case r.accept([]byte("</")):
			r.until(">")
			closes = true
		case r.accept([]byte("<")):
			closes = r.startTag()
		default:
			if text := r.before("<"); strings.TrimSpace(text) != "" {
				r.addText(entities.Replace(text))
			}
		}
		if closes {
			if fields = r.endTag(); fields != nil {
				return fields, true
			}
		}
	}
	return nil, false
}

var entities = strings.NewReplacer("&lt;", "<", "&gt;", ">", "&amp;", "&", "&quot;", `"`, "&apos;", "'")

const xmlSpace = " \t\r\n"

// The method `before` reads up to the first byte that occurs in `stops`.
func (r *XMLReader) before(stops string) string {
	r.text = r.text[:0]
	for !r.atEnd() && strings.IndexByte(stops, r.ahead[0]) < 0 {
		r.take(r.charLength())
	}
	return string(r.text)
}

// The method `until` returns the input up to the delimiter `end`, and consumes the delimiter too.
func (r *XMLReader) until(end string) string {
	r.text = r.text[:0]
	for !r.atEnd() && !r.accept([]byte(end)) {
		r.take(1)
	}
	return string(r.text)
}

// startTag reads a tag after its "<", and reports whether the tag is self-closing.
func (r *XMLReader) startTag() (empty bool) {
	name := r.before(xmlSpace + "/>")
	r.depth, r.element = r.depth+1, name
	if name == r.rowTag && r.rowDepth == 0 {
		r.rowDepth = r.depth
	}
	for r.err == nil {
		attribute := strings.TrimSpace(r.before("=>"))
		if !r.accept([]byte("=")) {
			r.discard(1)
			return strings.HasSuffix(attribute, "/")
		}
		value := entities.Replace(r.attributeValue())
		if name == "field" && attribute == "name" {
			r.element = value
		} else {
			r.add(xmlValue{r.depth, attribute, value})
		}
	}
	return false
}

// attributeValue reads a value, which need not be quoted.
func (r *XMLReader) attributeValue() string {
	for !r.atEnd() && strings.IndexByte(xmlSpace, r.ahead[0]) >= 0 {
		r.discard(1)
	}
	for _, quote := range []string{`"`, "'"} {
		if r.accept([]byte(quote)) {
			return r.until(quote)
		}
	}
	return r.before(xmlSpace + "/>")
}

func (r *XMLReader) addText(text string) {
	if r.element != "" {
		r.add(xmlValue{r.depth - 1, r.element, text})
	}
}

// add keeps a value if its name matches a column.
func (r *XMLReader) add(v xmlValue) {
	if !slices.Contains(r.columns, v.name) {
		return
	}
	r.values = append(r.values, v)
	if r.size += v.size(); r.size > rowSizeMax {
		r.err = ErrRowTooLong
	}
}

// endTag ends an element, and returns the fields if it was a row.
func (r *XMLReader) endTag() (fields []Field) {
	if r.rowDepth > 0 && r.depth == r.rowDepth {
		fields, r.rowDepth = r.fields(), 0
	}
	for n := len(r.values); r.rowDepth == 0 && n > 0 && r.values[n-1].depth >= r.depth; n-- {
		r.values, r.size = r.values[:n-1], r.size-r.values[n-1].size()
	}
	r.depth, r.element = max(r.depth-1, 0), ""
	return fields
}

func (r *XMLReader) fields() []Field {
	fields := make([]Field, len(r.columns))
	for i, column := range r.columns {
		fields[i].Null = true
		for _, v := range slices.Backward(r.values) {
			if v.name == column {
				fields[i] = Field{Text: append([]byte{}, v.text...)}
				break
			}
		}
	}
	return fields
}
