package functions

import (
	"bytes"
	"errors"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions/xpath"
	"github.com/pandabeardb/panda/disk/sql/values"
)

var xmlFunctions = []builtin{
	{"extractvalue", 2, 2, prepareXML, extractValue, 0},
	{"updatexml", 3, 3, prepareXML, updateXML, 0},
}

// An xmlQuery is the compiled XPath argument of EXTRACTVALUE or UPDATEXML.
type xmlQuery struct {
	*xpath.Query
	compare func(a, b string) int
	matcher eval.Matcher
}

// BindXPathVariables appends the variables of an XPath expression to the arguments. Other calls stay as they are.
func (c *Call) BindXPathVariables(compile func(ast.Expr) (eval.Expression, error)) error {
	query, ok := c.state.(*xmlQuery)
	if !ok {
		return nil
	}
	for _, name := range query.Variables {
		var variable ast.Expr = &ast.Column{Name: name}
		if user, ok := strings.CutPrefix(name, "@"); ok {
			variable = &ast.UserVariable{Name: user}
		}
		x, err := compile(variable)
		if err != nil {
			return unknownError("Unknown XPATH variable at: '$" + name + "'")
		}
		c.Args = append(c.Args, x)
	}
	return nil
}

func (q *xmlQuery) environment(c *Call, ctx *eval.Context) *xpath.Environment {
	env := &xpath.Environment{
		Compare:        q.compare,
		Contains:       func(text, part string) bool { return findSubstring(ctx, &q.matcher, []byte(text), []byte(part), 1) > 0 },
		Length:         func(text []byte) int { return values.CharLength(text, q.matcher.Info.ID) },
		FirstCharacter: q.matcher.Next,
		FormatNumber:   func(x float64) string { return string(values.AppendDouble(nil, x, values.NotFixedDecimals)) },
	}
	for i := c.max; i < len(c.Args); i++ {
		text, ok := c.evalString(ctx, i)
		isNumber := c.Args[i].Type().Class() != values.ClassString
		env.Variables = append(env.Variables, xpath.Variable{Text: string(text), IsNull: !ok, IsNumber: isNumber})
	}
	return env
}

func unknownError(text string) error {
	return &errno.Error{Code: errno.UnknownError, State: errno.State(errno.UnknownError), Text: text}
}

func prepareXML(c *Call, s *eval.Session) error {
	args := make([]*eval.Expression, len(c.Args))
	for i := range args {
		args[i] = &c.Args[i]
	}
	won, err := eval.AggregateCollations(s, c.name, true, args...)
	if err != nil {
		return err
	}
	if won.Info.CharMin > 1 {
		return unknownError("Character set '" + won.Info.Charset + "' is not supported by XPATH")
	}
	if !eval.IsConstant(c.Args[1]) && !eval.IsInvariant(c.Args[1]) {
		return unknownError("Only constant XPATH queries are supported")
	}
	c.setStringTypeBytes(eval.BlobLength, won)
	c.typ.Nullable = true
	if !eval.IsFoldable(c.Args[1]) { // a subquery, or a variable of a stored program
		return nil
	}
	text, ok := eval.ConstantNonNull(s, c.Args[1])
	if !ok {
		c.setStringTypeBytes(0, won)
		return nil
	}
	c.state, err = compileXPath(text.Text(nil), won.Info)
	return err
}

func compileXPath(text []byte, info *collation.Info) (*xmlQuery, error) {
	query, err := xpath.Compile(string(text))
	if errors.Is(err, xpath.ErrTooComplex) {
		return nil, errno.TooComplex("%v", err)
	}
	if err != nil {
		return nil, unknownError(err.Error())
	}
	order := collation.Comparer(info.ID)
	return &xmlQuery{query, func(a, b string) int { return order([]byte(a), []byte(b)) }, eval.NewMatcher(info)}, nil
}

// evalXPath returns the call's XPath expression, or nil if it is NULL or invalid.
func (c *Call) evalXPath(ctx *eval.Context) *xmlQuery {
	if query, ok := c.state.(*xmlQuery); ok {
		return query
	}
	text, ok := c.evalString(ctx, 1)
	if !ok {
		return nil
	}
	query, err := compileXPath(text, collationOf(&c.typ))
	if err == nil && len(query.Variables) > 0 {
		query, err = nil, errno.New(errno.NotSupportedYet, "variables in an XPath expression that is not constant")
	}
	if err != nil {
		ctx.Fail(err)
	}
	return query
}

func (c *Call) parseDocument(ctx *eval.Context) (d *xpath.Document, query *xmlQuery) {
	query = c.evalXPath(ctx)
	text, ok := c.evalString(ctx, 0)
	if !ok || query == nil {
		return nil, nil
	}
	if len(text) > largeResult && !ctx.Reserve(xpath.NodeBytes*(bytes.Count(text, []byte("<"))+bytes.Count(text, []byte("="))), "an XML document") {
		return nil, nil
	}
	d, err := xpath.Parse(text)
	if err != nil {
		ctx.Warn(errno.WrongValue, "XML", err.Error())
		return nil, nil
	}
	return d, query
}

func extractValue(c *Call, ctx *eval.Context) values.Value {
	d, query := c.parseDocument(ctx)
	if d == nil {
		return values.Value{}
	}
	text, err := query.Extract(d, query.environment(c, ctx))
	if text == nil && err == nil {
		return values.Value{}
	}
	return xmlResult(ctx, text, err)
}

func xmlResult(ctx *eval.Context, text []byte, err error) values.Value {
	if err != nil {
		ctx.Fail(errno.TooComplex("%v", err))
		return values.Value{}
	}
	return values.OfString(text)
}

func updateXML(c *Call, ctx *eval.Context) values.Value {
	replacement, ok := c.evalString(ctx, 2)
	if !ok {
		return values.Value{}
	}
	d, query := c.parseDocument(ctx)
	if d == nil {
		return values.Value{}
	}
	text, err := query.Update(d, replacement, query.environment(c, ctx))
	return xmlResult(ctx, text, err)
}
