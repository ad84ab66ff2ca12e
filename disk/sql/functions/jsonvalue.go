package functions

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

func jsonOverlaps(c *Call, ctx *eval.Context) values.Value {
	a, ok := c.evalDocument(ctx, 0)
	if !ok {
		return values.Value{}
	}
	b, ok := c.evalDocument(ctx, 1)
	if !ok {
		return values.Value{}
	}
	return values.OfBool(jsondoc.Overlaps(a, b))
}

// jsonSyntaxes lists the JSON functions that cannot be written as an ordinary call.
var jsonSyntaxes = indexByName([]builtin{
	{ast.MemberOf, 2, 2, prepareJSONTest, memberOf, 0},
	{ast.JSONValueWithClauses, ast.JSONValueArgs, ast.JSONValueArgs, prepareJSONValue, jsonValue, flagPassesArgument},
})

// HasOwnSyntax reports whether the parser made a call from a special syntax. Its arguments must reach New unchanged.
func HasOwnSyntax(e *ast.Call) bool { return e.Text == "" && jsonSyntaxes[e.Name] != nil }

func memberOf(c *Call, ctx *eval.Context) values.Value {
	v, ok := ctx.EvalJSON(c.Args[0])
	if !ok {
		return values.Value{}
	}
	doc, ok := c.evalDocument(ctx, 1)
	if !ok {
		return values.Value{}
	}
	return values.OfBool(slices.ContainsFunc(doc.Elements(), func(m jsondoc.Member) bool { return jsondoc.Compare(m.Value, v) == 0 }))
}

// prepareJSONValue takes the result type from the CAST that stands for RETURNING.
func prepareJSONValue(c *Call, s *eval.Session) error {
	const defaultLength = 512
	c.prepareJSONArguments(nil)
	var cast *Call
	if len(c.Args) > ast.JSONValueReturning {
		cast, _ = c.Args[ast.JSONValueReturning].(*Call)
	}
	if cast == nil {
		cast = &Call{builtin: &builtin{name: "cast", run: castString}, state: defaultLength}
		id := collation.Resolve(s.Personality, "utf8mb4_0900_bin")
		cast.setStringType(defaultLength, eval.Derivation{Info: eval.CollationInfo(id), Coercibility: values.CoercibilityCoercible})
	}
	c.state.(*jsonState).returning = cast
	c.typ = cast.typ
	c.typ.Nullable = true
	switch {
	case cast.state == -1: // CHAR without a length
		c.setStringTypeBytes(math.MaxUint32, eval.DerivationOf(&c.typ))
	case c.typ.Column == disk.TypeLongLong:
		c.typ.Length, c.typ.Digits = eval.IntDigits, 0
	}
	for i := ast.JSONValueOnEmpty + 1; i < len(c.Args); i += 2 {
		ctx := eval.Context{Session: s}
		if _, err := c.convertReturned(&ctx, c.Args[i]); err != nil || ctx.Err != nil {
			return cmp.Or(ctx.Err, err)
		}
	}
	return nil
}

// evalValueDocument is like evalDocument, but returns a syntax error in the text, to which ON ERROR applies.
func (c *Call) evalValueDocument(ctx *eval.Context) (doc jsondoc.Value, ok bool, invalid *errno.Error) {
	if t := c.argType(0); t.Column == disk.TypeJSON || !isText(t) {
		doc, ok = c.evalDocument(ctx, 0)
		return doc, ok, nil
	}
	text, ok := c.evalUTF8(ctx, 0)
	if !ok {
		return doc, false, nil
	}
	doc, err := jsondoc.ParseKeeping(text, ctx.Session.Personality.KeepsLastJSONKey())
	if syntax, is := errors.AsType[*jsondoc.SyntaxError](err); is {
		return doc, false, errno.New(errno.InvalidJSONTextInParam, 1, "json_value", syntax.Problem, syntax.Offset)
	}
	if err != nil {
		ctx.Fail(values.JSONError(err))
	}
	return doc, err == nil, nil
}

func jsonValue(c *Call, ctx *eval.Context) values.Value {
	doc, ok, invalid := c.evalValueDocument(ctx)
	if invalid != nil {
		ctx.AddWarning("Note", invalid) // strict mode must not fail the statement
		return c.respond(ctx, ast.JSONValueOnError, invalid)
	}
	path, also := c.evalPath(ctx, 1, true)
	if !ok || !also {
		return values.Value{}
	}
	found := doc.Select(path)
	switch {
	case len(found) == 0:
		return c.respond(ctx, ast.JSONValueOnEmpty, errno.New(errno.MissingJSONValue, "json_value"))
	case len(found) > 1:
		return c.respond(ctx, ast.JSONValueOnError, errno.New(errno.MultipleJSONValues, "json_value"))
	case c.typ.Column == disk.TypeJSON:
		return ctx.Session.OfJSON(nil, found[0])
	case found[0].Kind() == jsondoc.Null:
		return values.Value{}
	}
	v, t := ctx.Session.OfJSON(nil, found[0]), values.JSONType(false)
	if found[0].Kind() == jsondoc.String || c.typ.Class() == values.ClassString {
		v, t.Column = values.OfString(ctx.Session.AppendUnquoted([]byte{}, found[0])), disk.TypeLongBlob
	}
	v, err := c.convertReturned(ctx, eval.NewLiteral(v, t))
	if err != nil {
		return c.respond(ctx, ast.JSONValueOnError, err)
	}
	return v
}

// convertReturned casts a constant to the result type of JSON_VALUE. Any warning is an error.
func (c *Call) convertReturned(ctx *eval.Context, e eval.Expression) (v values.Value, err error) {
	defer func(warn func(string, *errno.Error)) { ctx.Session.Warn = warn }(ctx.Session.Warn)
	cast, failed := *c.state.(*jsonState).returning, false
	ctx.Session.Warn = func(string, *errno.Error) { failed = true }
	cast.Args = []eval.Expression{e}
	v = cast.Eval(ctx)
	if c.typ.Class() != values.ClassString {
		x, _ := ctx.EvalDouble(e)
		failed = failed || c.typ.Column == disk.TypeLongLong && math.Abs(x-v.Double()) > 1 // the cast has wrapped around
	}
	if from := e.Type().Collation; v.Kind == values.String && from != collation.Binary && c.typ.Collation != collation.Binary && collationOf(&c.typ).Charset != "utf8mb4" {
		text, _ := ctx.EvalString(e)
		_, exact := values.ConvertCharset(nil, text, from, c.typ.Collation)
		failed = failed || !exact
	}
	if m := v.AsTemporal(); v.IsTemporal() && v.Kind != values.Time {
		failed = failed || !m.Valid(values.AllowZeroParts)
	}
	if failed {
		return v, errno.New(errno.DataOutOfRange, strings.ToUpper(castName(&cast)), "json_value")
	}
	return v, nil
}

// respond carries out the ON EMPTY or ON ERROR clause whose arguments begin at the given index.
func (c *Call) respond(ctx *eval.Context, clause int, problem error) (v values.Value) {
	if clause >= len(c.Args) {
		return v
	}
	if fails, _ := ctx.EvalInt(c.Args[clause]); fails != 0 {
		ctx.Fail(problem)
		return v
	}
	v, _ = c.convertReturned(ctx, c.Args[clause+1]) // prepareJSONValue has checked the default
	return v
}
