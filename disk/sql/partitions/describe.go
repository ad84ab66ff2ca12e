package partitions

import (
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
)

// An Info describes a partition or subpartition for information_schema.
type Info struct {
	Name, Sub                 string
	Position, SubPosition     int // from 1; 0 if there is none
	Method, SubMethod         string
	Expression, SubExpression string
	Description, Comment      string
}

// Describe lists the partitions and subpartitions in the order of their files.
func (d *Definition) Describe(t *disk.Table, f frm.Format) (all []Info) {
	text := string(f.AppendPartitionText(nil, t))
	for i, name := range d.Names() {
		p := Info{Name: name, Position: i + 1, Method: methodName(d.Partitioning), Expression: expressionString(d.Partitioning, d.function)}
		p.Description, text = nextDescription(text)
		if i < len(d.Partitions) {
			p.Comment = string(d.Partitions[i].Options.Comment)
		}
		if d.subpartitionCount() == 0 {
			all = append(all, p)
		}
		for j := range d.subpartitionCount() {
			p.Sub, p.SubPosition, p.SubMethod, p.SubExpression = d.subpartitionName(i, j), j+1, methodName(d.Sub), expressionString(d.Sub, d.subfunction)
			if i < len(d.Partitions) && j < len(d.Partitions[i].Sub) {
				p.Comment = string(d.Partitions[i].Sub[j].Options.Comment)
			}
			all = append(all, p)
		}
	}
	return all
}

func methodName(by *ast.Partitioning) string {
	text := either(by.Linear, "LINEAR ", "") + by.Kind.String()
	if by.Kind != ast.ByKey && by.Expr == nil {
		text += " COLUMNS"
	}
	return text
}

func expressionString(by *ast.Partitioning, function string) string {
	if by.Expr != nil {
		return function
	}
	names := make([]string, len(by.Columns))
	for i, name := range by.Columns {
		names[i] = string(frm.Identifier(nil, name))
	}
	return strings.Join(names, ",")
}

// nextDescription returns the VALUES of the next partition in a definition, and the rest of the definition.
func nextDescription(text string) (values, rest string) {
	for _, begin := range []string{" VALUES LESS THAN ", " VALUES IN "} {
		_, after, found := strings.Cut(text, begin)
		switch {
		case !found:
		case strings.HasPrefix(after, "MAXVALUE"):
			return "MAXVALUE", after
		default:
			values, end := parenthesized(after, 0)
			return values, after[end:]
		}
	}
	return "", text
}
