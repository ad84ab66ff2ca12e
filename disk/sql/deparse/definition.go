package deparse

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
)

// AppendDefinition appends an expression of a table definition, as MySQL 8.4 prints it.
func AppendDefinition(dst []byte, e ast.Expr, o *Options) []byte {
	w := deparser{text: dst, f: o, inDefinition: true, usesJSON: true}
	w.writeExpr(e)
	return w.text
}

// writeInDefinition writes the expressions that a table definition spells differently from a view of 5.5. It returns false
// for the others.
func (w *deparser) writeInDefinition(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Column:
		if !w.inDefinition {
			return false
		}
		w.writeIdentifier(e.Name)
	case *ast.Literal:
		return w.writeDefinitionLiteral(e)
	case *ast.Is:
		if e.What != ast.LiteralNull {
			w.writeIs(&ast.Is{X: asCondition(e.X), What: e.What, Not: e.Not})
			break
		}
		w.write("(")
		w.writeExpr(e.X)
		w.write(" is", not(e.Not), " null)")
	case *ast.Unary:
		if e.Op != ast.OpNot || asCondition(e.X) == e.X {
			return false
		}
		w.writeInfix(zero, "=", e.X)
	case *ast.Binary:
		return w.writeDefinitionBinary(e)
	case *ast.Call:
		return w.writeDefinitionCall(e)
	case *ast.Cast:
		if !e.Array {
			return false
		}
		element, _, _ := strings.Cut(w.castType(&e.Type), " charset ")
		w.writeCastAs(e.X, strings.NewReplacer("char", e.Type.Name, ",", ", ").Replace(element)+" array")
	default:
		return false
	}
	return true
}

func (w *deparser) writeDefinitionLiteral(l *ast.Literal) bool {
	switch {
	case l.Temporal != 0:
		w.text = AppendString(append(w.text, l.Temporal.String()...), l.Text)
	case l.Kind != ast.LiteralHex && l.Kind != ast.LiteralBit:
		return false
	case len(l.Text) == 0:
		w.write(either(l.Charset != "", "_"+l.Charset, "X"), "''")
	default:
		w.write(either(l.Charset != "", "_"+l.Charset+" ", ""))
		w.text = fmt.Appendf(w.text, "0x%x", l.Text)
	}
	return true
}

func (w *deparser) writeDefinitionBinary(b *ast.Binary) bool {
	switch {
	case b.Op == ast.OpAnd || b.Op == ast.OpOr:
		for i, x := range w.flatten(nil, b.Op, b) {
			w.write(either(i == 0, "(", " "+operators[b.Op]+" "))
			w.writeExpr(asCondition(x))
		}
		w.write(")")
	case b.Op == ast.OpXor:
		w.writeInfix(asCondition(b.X), "xor", asCondition(b.Y))
	case b.Op == ast.OpRegexp && w.f.RegexpAsCall:
		w.write("regexp_like")
		w.writeArguments([]ast.Expr{b.X, b.Y})
	default:
		return false
	}
	return true
}

// definitionNames lists the functions that a view renames or rewrites, but a definition does not.
var definitionNames = map[string]string{
	"lower": "lower", "lcase": "lower", "upper": "upper", "ucase": "upper", "space": "space", "time": "time", "timestamp": "timestamp",
}

// definitionExpansions has the text before and after the only argument of a function that abbreviates another call.
var definitionExpansions = map[string][2]string{
	"bin": {"conv(", ",10,2)"}, "oct": {"conv(", ",10,8)"}, "weekofyear": {"week(", ",3)"}, "yearweek": {"yearweek(", ",0)"},
}

func (w *deparser) writeDefinitionCall(c *ast.Call) bool {
	switch name := definitionNames[c.Name]; {
	case c.Schema != "" || c.Stored, !w.inDefinition && (c.Name == "time" || c.Name == "timestamp"):
		return false
	case c.Name == "isnull" && len(c.Args) == 1:
		w.writeExpr(&ast.Is{X: c.Args[0], What: ast.LiteralNull})
	case len(c.Args) == 1 && definitionExpansions[c.Name] != [2]string{}:
		w.write(definitionExpansions[c.Name][0])
		w.writeExpr(c.Args[0])
		w.write(definitionExpansions[c.Name][1])
	case name != "":
		w.write(name)
		w.writeArguments(c.Args)
	default:
		return false
	}
	return true
}

var zero = &ast.Literal{Kind: ast.LiteralInteger, Text: []byte("0")}

func asCondition(e ast.Expr) ast.Expr {
	if _, searches := e.(*ast.Match); searches || IsCondition(e) {
		return e
	}
	return &ast.Binary{Op: ast.OpNotEqual, X: zero, Y: e}
}

var booleanFunctions = strings.Fields(`is_ipv4 is_ipv4_compat is_ipv4_mapped is_ipv6 is_uuid isnull json_contains json_contains_path
	json_overlaps json_schema_valid json_valid regexp_like strcmp st_contains st_crosses st_disjoint st_equals st_intersects
	st_isclosed st_isempty st_issimple st_isvalid st_overlaps st_touches st_within`)

// IsCondition reports whether MySQL 8.4 gives an expression the boolean type.
func IsCondition(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Binary:
		return e.Op <= ast.OpSoundsLike
	case *ast.Unary:
		return e.Op == ast.OpNot
	case *ast.Literal:
		return e.Kind == ast.LiteralTrue || e.Kind == ast.LiteralFalse
	case *ast.Call:
		return slices.Contains(booleanFunctions, e.Name) || strings.HasPrefix(e.Name, "mbr") || strings.Contains(e.Name, "member")
	case *ast.Is, *ast.In, *ast.Between, *ast.Like, *ast.Exists, *ast.Quantified:
		return true
	}
	return false
}
