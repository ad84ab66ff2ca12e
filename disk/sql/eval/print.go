package eval

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/values"
)

// Format returns an expression as MySQL prints it in errors and in EXPLAIN EXTENDED.
func Format(e Expression) string {
	var b strings.Builder
	Print(&b, e)
	return b.String()
}

// Print writes an expression.
func Print(b *strings.Builder, e Expression) {
	if p, ok := e.(Printer); ok {
		p.Print(b)
		return
	}
	fmt.Fprintf(b, "%T", e)
}

// PrintAll writes several expressions with a separator between them.
func PrintAll(b *strings.Builder, between string, items ...Expression) {
	for i, item := range items {
		if i > 0 {
			b.WriteString(between)
		}
		Print(b, item)
	}
}

// PrintOperator writes (x op y).
func PrintOperator(b *strings.Builder, op string, items ...Expression) {
	b.WriteByte('(')
	PrintAll(b, " "+op+" ", items...)
	b.WriteByte(')')
}

func (c *Column) Print(b *strings.Builder) {
	if c.Name != "" {
		b.WriteString(c.Name)
		return
	}
	for _, name := range []string{c.Schema, c.Table} {
		if name != "" {
			b.WriteString("`" + name + "`.")
		}
	}
	b.WriteString("`" + c.Definition.Name + "`")
}

func (p *Parameter) Print(b *strings.Builder) { b.WriteString(cmp.Or(string(p.shown), "?")) }

func (v *Variable) Print(b *strings.Builder)     { fmt.Fprintf(b, "%s@%d", v.name, v.Number) }
func (r *AggregateRef) Print(b *strings.Builder) { r.of.Print(b) }

// PrintedName prints as a quoted identifier.
type PrintedName string

func (n PrintedName) Print(b *strings.Builder) { b.WriteString("`" + string(n) + "`") }

func (r *Row) Print(b *strings.Builder) {
	b.WriteByte('(')
	PrintAll(b, ",", r.Items...)
	b.WriteByte(')')
}

func (r *charsetConversion) Print(b *strings.Builder) {
	b.WriteString("convert(")
	Print(b, r.x)
	b.WriteString(" using " + CollationInfo(r.typ.Collation).Charset + ")")
}

func (l *Literal) Print(b *strings.Builder) {
	switch {
	case l.text != "":
		b.WriteString(l.text)
	case l.source != "":
		b.WriteString(l.source)
	case l.Value.IsNull():
		b.WriteString("NULL")
	case l.Value.IsEnum():
		fmt.Fprintf(b, "0x%X", l.Value.Bytes())
	case l.Value.Kind == values.String || l.Value.IsTemporal():
		text := strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(string(values.AppendText(nil, &l.Value, &l.typ)))
		b.WriteString("'" + text + "'")
	default:
		b.Write(values.AppendText(nil, &l.Value, &l.typ))
	}
}
