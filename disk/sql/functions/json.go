package functions

import (
	"bytes"
	"errors"
	"math"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// jsonFunctions lists the JSON functions of MySQL 5.7 and 8.
var jsonFunctions = []builtin{
	{"json_array", 0, variadic, prepareJSON(jsonArray), runJSON, flagLater},
	{"json_object", 0, variadic, preparePairs(0, jsonObject), runJSON, flagLater},
	{"json_extract", 2, variadic, prepareJSON(jsonExtract), runJSON, flagLater},
	{"json_keys", 1, 2, prepareJSON(jsonKeys), runJSON, flagLater},
	{"json_search", 3, variadic, prepareJSON(jsonSearch), runJSON, flagLater},
	{"json_set", 3, variadic, preparePairs(1, jsonEdit), runJSON, flagLater},
	{"json_insert", 3, variadic, preparePairs(1, jsonEdit), runJSON, flagLater},
	{"json_replace", 3, variadic, preparePairs(1, jsonEdit), runJSON, flagLater},
	{"json_array_append", 3, variadic, preparePairs(1, jsonEdit), runJSON, flagLater},
	{"json_array_insert", 3, variadic, preparePairs(1, jsonEdit), runJSON, flagLater},
	{"json_remove", 2, variadic, prepareJSON(jsonRemove), runJSON, flagLater},
	{"json_merge", 2, variadic, prepareJSON(jsonMerge), runJSON, flagLater},
	{"json_merge_preserve", 2, variadic, prepareJSON(jsonMerge), runJSON, flagLater},
	{"json_merge_patch", 2, variadic, prepareJSON(jsonMergePatch), runJSON, flagLater},
	{"json_value", 2, 2, prepareJSONValue, jsonValue, flagLater | flagPassesArgument},
	{"json_overlaps", 2, 2, prepareJSONTest, jsonOverlaps, flagLater},
	{"json_storage_free", 1, 1, prepareJSONInteger, jsonMeasure(func(jsondoc.Value) int { return 0 }), flagLater}, // an update rewrites the whole document
	{"json_valid", 1, 1, prepareJSONTest, jsonValid, flagLater},
	{"json_contains", 2, 3, prepareJSONTest, jsonContains, flagLater},
	{"json_contains_path", 3, variadic, prepareJSONTest, jsonContainsPath, flagLater},
	{"json_length", 1, 2, prepareJSONInteger, jsonLength, flagLater},
	{"json_depth", 1, 1, prepareJSONInteger, jsonMeasure(jsondoc.Value.Depth), flagLater},
	{"json_storage_size", 1, 1, prepareJSONInteger, jsonMeasure(jsondoc.Value.Size), flagLater},
	{"json_type", 1, 1, prepareJSONText, jsonType, flagLater},
	{"json_quote", 1, 1, prepareJSONText, jsonQuote, flagLater},
	{"json_unquote", 1, 1, prepareJSONText, jsonUnquote, flagLater},
	{"json_pretty", 1, 1, prepareJSONText, jsonPretty, flagLater},
}

// A documentFunc computes a JSON result. ok is false for NULL and after an error.
type documentFunc func(c *Call, ctx *eval.Context) (doc jsondoc.Value, ok bool)

type jsonState struct {
	returning *Call                // the CAST to the result type of JSON_VALUE
	compute   documentFunc         // nil if the result is not a document
	paths     map[int]jsondoc.Path // the literal arguments that are valid paths
}

// prepareJSONArguments parses the literal paths once. An invalid one is reported when it is evaluated.
func (c *Call) prepareJSONArguments(compute documentFunc) {
	state := &jsonState{compute: compute, paths: map[int]jsondoc.Path{}}
	for i, arg := range c.Args {
		if l, ok := arg.(*eval.Literal); ok && bytes.HasPrefix(l.Value.Bytes(), []byte{'$'}) {
			if path, err := jsondoc.ParsePath(l.Value.UTF8(l.Type())); err == nil {
				state.paths[i] = path
			}
		}
	}
	c.state, c.typ.Nullable = state, true
}

func prepareJSON(compute documentFunc) func(*Call, *eval.Session) error {
	return func(c *Call, _ *eval.Session) error {
		c.typ = values.JSONType(true)
		c.prepareJSONArguments(compute)
		return nil
	}
}

// preparePairs is like prepareJSON, for a function that takes `first` leading arguments followed by pairs of arguments.
func preparePairs(first int, compute documentFunc) func(*Call, *eval.Session) error {
	return func(c *Call, s *eval.Session) error {
		if (len(c.Args)-first)%2 != 0 {
			return errno.New(errno.WrongParamcountToNativeFct, c.name)
		}
		return prepareJSON(compute)(c, s)
	}
}

func prepareJSONInteger(c *Call, _ *eval.Session) error {
	c.prepareJSONArguments(nil)
	return nil
}

func prepareJSONTest(c *Call, s *eval.Session) error {
	c.typ.Boolean = true
	return prepareJSONInteger(c, s)
}

func prepareJSONText(c *Call, _ *eval.Session) error {
	length := math.MaxInt32
	switch c.name {
	case "json_type":
		length = len("UNSIGNED INTEGER") + 1
	case "json_quote":
		length = min(c.argLength(0), length/8)*len(`\u0000`) + len(`""`)
	case "json_unquote":
		length = min(c.argLength(0), length)
	}
	c.setStringType(length, eval.Derivation{Info: eval.CollationInfo(collation.UTF8MB4Binary), Coercibility: values.CoercibilityCoercible})
	c.prepareJSONArguments(nil)
	return nil
}

// EvalDocument computes the result of a JSON function without formatting it as text.
func (c *Call) EvalDocument(ctx *eval.Context) (doc jsondoc.Value, ok, is bool) {
	state, is := c.state.(*jsonState)
	if !is || state.compute == nil {
		return doc, false, false
	}
	if doc, ok = state.compute(c, ctx); !ok || ctx.Err != nil {
		return jsondoc.Value{}, false, true
	}
	return doc, true, true
}

func runJSON(c *Call, ctx *eval.Context) values.Value {
	doc, ok, _ := c.EvalDocument(ctx)
	if !ok {
		return values.Value{}
	}
	return ctx.Session.OfJSON(ctx.Buffer(3*doc.Size()), doc)
}

// isText reports whether an argument's type may hold the text of a document.
func isText(t *values.Type) bool {
	return t.Class() == values.ClassString && !t.IsTemporal() && t.Column != disk.TypeGeometry
}

// evalUTF8 evaluates an argument as a string in utf8mb4. A binary string is an error.
func (c *Call) evalUTF8(ctx *eval.Context, i int) (text []byte, ok bool) {
	v, t := c.Args[i].Eval(ctx), c.argType(i)
	if v.Kind == values.String && t.Collation == collation.Binary && t.Coercibility != values.CoercibilityNumeric {
		ctx.Fail(errno.New(errno.InvalidJSONCharset, "binary"))
		return nil, false
	}
	return v.UTF8(t), !v.IsNull()
}

// parseArgument parses the text of the i-th argument.
func (c *Call) parseArgument(ctx *eval.Context, i int, text []byte) (doc jsondoc.Value, ok bool) {
	doc, err := jsondoc.ParseKeeping(text, ctx.Session.Personality.KeepsLastJSONKey())
	if syntax, is := errors.AsType[*jsondoc.SyntaxError](err); is {
		ctx.Fail(errno.New(errno.InvalidJSONTextInParam, i+1, strings.Replace(c.name, "cast", "cast_as_json", 1), syntax.Problem, syntax.Offset))
	} else if err != nil {
		ctx.Fail(values.JSONError(err))
	}
	return doc, err == nil
}

// evalDocument evaluates an argument that is a document or the text of one.
func (c *Call) evalDocument(ctx *eval.Context, i int) (doc jsondoc.Value, ok bool) {
	switch t := c.argType(i); {
	case t.Column == disk.TypeJSON:
		return ctx.EvalJSON(c.Args[i])
	case isText(t):
		text, ok := c.evalUTF8(ctx, i)
		if !ok {
			return doc, false
		}
		return c.parseArgument(ctx, i, text)
	}
	if v := c.Args[i].Eval(ctx); !v.IsNull() {
		ctx.Fail(errno.New(errno.InvalidTypeForJSON, i+1, c.name))
	}
	return doc, false
}

func (c *Call) evalPath(ctx *eval.Context, i int, wildcards bool) (path jsondoc.Path, ok bool) {
	if path, ok = c.state.(*jsonState).paths[i]; !ok {
		text, ok := c.evalUTF8(ctx, i)
		if !ok {
			return nil, false
		}
		var err error
		path, err = jsondoc.ParsePath(text)
		if syntax, is := errors.AsType[*jsondoc.SyntaxError](err); is {
			ctx.Fail(errno.New(errno.InvalidJSONPath, syntax.Offset))
			return nil, false
		}
	}
	if !wildcards && path.HasWildcard() {
		ctx.Fail(errno.New(errno.InvalidJSONPathWildcard))
		return nil, false
	}
	if (c.name == "json_keys" || c.name == "json_search") && !ctx.Session.Personality.HasRevisedFunctions() {
		path = path.WithoutWrapping()
	}
	return path, true
}

// lookup returns the part of a document at the path in the i-th argument, or the whole document if there is no such
// argument.
func (c *Call) lookup(ctx *eval.Context, doc jsondoc.Value, i int) (_ jsondoc.Value, ok bool) {
	if i >= len(c.Args) {
		return doc, true
	}
	path, ok := c.evalPath(ctx, i, false)
	if !ok {
		return doc, false
	}
	return doc.Lookup(path)
}

// hasRoom reports whether a result of this size is allowed.
func (c *Call) hasRoom(ctx *eval.Context, bytes int) bool {
	if bytes > largeResult && ctx.IsKilled() {
		ctx.Fail(disk.ErrKilled)
		return false
	}
	return bytes <= largeResult || c.reserveResult(ctx, bytes)
}

// checkDepth fails the statement if a result is nested too deeply.
func checkDepth(ctx *eval.Context, doc jsondoc.Value) (_ jsondoc.Value, ok bool) {
	if ok = doc.Depth() <= jsondoc.DepthMax; !ok {
		ctx.Fail(errno.New(errno.JSONDocumentTooDeep))
	}
	return doc, ok
}

func castJSON(c *Call, ctx *eval.Context) (jsondoc.Value, bool) {
	if t := eval.JSONOperand(c.Args[0]).Type(); isText(t) && t.Collation != collation.Binary && !(t.Values != nil && ctx.Session.Personality.HasRevisedFunctions()) {
		return c.evalDocument(ctx, 0)
	}
	return ctx.EvalJSON(c.Args[0])
}

func jsonArray(c *Call, ctx *eval.Context) (doc jsondoc.Value, ok bool) {
	elements, size := make([]jsondoc.Member, len(c.Args)), 0
	for i, arg := range c.Args {
		elements[i].Value, _ = ctx.EvalJSON(arg)
		if size += elements[i].Value.Size(); !c.hasRoom(ctx, size) {
			return doc, false
		}
	}
	return checkDepth(ctx, jsondoc.OfArray(elements))
}

// EvalJSONKey evaluates the name of an object's member. ok is false after an error.
func EvalJSONKey(ctx *eval.Context, e eval.Expression) (key []byte, ok bool) {
	key, ok = (&Call{Args: []eval.Expression{e}}).evalUTF8(ctx, 0)
	switch {
	case !ok:
		ctx.Fail(errno.New(errno.JSONDocumentNullKey))
	case len(key) > jsondoc.KeyBytesMax:
		ctx.Fail(errno.New(errno.JSONKeyTooBig))
	}
	return key, ctx.Err == nil
}

func jsonObject(c *Call, ctx *eval.Context) (doc jsondoc.Value, ok bool) {
	members, size := make([]jsondoc.Member, len(c.Args)/2), 0
	for i := range members {
		m := &members[i]
		if m.Key, ok = EvalJSONKey(ctx, c.Args[2*i]); !ok {
			return doc, false
		}
		m.Value, _ = ctx.EvalJSON(c.Args[2*i+1])
		if size += len(m.Key) + m.Value.Size(); !c.hasRoom(ctx, size) {
			return doc, false
		}
	}
	return checkDepth(ctx, jsondoc.OfObjectKeeping(members, ctx.Session.Personality.KeepsLastJSONKey()))
}

func jsonExtract(c *Call, ctx *eval.Context) (jsondoc.Value, bool) {
	doc, ok := c.evalDocument(ctx, 0)
	var found []jsondoc.Member
	for i, size := 1, 0; ok && i < len(c.Args); i++ {
		var path jsondoc.Path
		if path, ok = c.evalPath(ctx, i, true); ok && len(c.Args) == 2 && !path.HasWildcard() {
			return doc.Lookup(path)
		}
		for _, v := range doc.Select(path) {
			found, size = append(found, jsondoc.Member{Value: v}), size+v.Size()
		}
		ok = ok && c.hasRoom(ctx, size)
	}
	if !ok || len(found) == 0 {
		return doc, false
	}
	return checkDepth(ctx, jsondoc.OfArray(found))
}

func jsonKeys(c *Call, ctx *eval.Context) (jsondoc.Value, bool) {
	doc, ok := c.evalDocument(ctx, 0)
	if ok {
		doc, ok = c.lookup(ctx, doc, 1)
	}
	if !ok || doc.Kind() != jsondoc.Object {
		return doc, false
	}
	keys := doc.Members()
	for i := range keys {
		keys[i].Value = jsondoc.OfString(keys[i].Key)
	}
	return jsondoc.OfArray(keys), true
}

// evalOneOrAll evaluates the second argument of JSON_SEARCH and JSON_CONTAINS_PATH.
func (c *Call) evalOneOrAll(ctx *eval.Context) (all, ok bool) {
	text, ok := c.evalUTF8(ctx, 1)
	if all = bytes.EqualFold(text, []byte("all")); ok && !all && !bytes.EqualFold(text, []byte("one")) {
		ctx.Fail(errno.New(errno.JSONBadOneOrAllArg, c.name))
		return false, false
	}
	return all, ok
}

// evalEscape evaluates the escape character of JSON_SEARCH.
func (c *Call) evalEscape(ctx *eval.Context) (escape rune, ok bool) {
	var text []byte
	if len(c.Args) > 3 {
		text, _ = c.evalUTF8(ctx, 3)
	}
	escape, n := utf8.DecodeRune(text)
	switch {
	case len(text) == 0:
		return '\\', true
	case n < len(text):
		ctx.Fail(errno.New(errno.WrongArguments, "ESCAPE"))
	}
	return escape, ctx.Err == nil
}

func jsonSearch(c *Call, ctx *eval.Context) (jsondoc.Value, bool) {
	escape, ok := c.evalEscape(ctx)
	doc, also := c.evalDocument(ctx, 0)
	if !ok || !also {
		return doc, false
	}
	all, ok := c.evalOneOrAll(ctx)
	var within []jsondoc.Path
	for i := 4; ok && i < len(c.Args); i++ {
		var path jsondoc.Path
		path, ok = c.evalPath(ctx, i, true)
		within = append(within, path)
	}
	if within == nil {
		within = []jsondoc.Path{nil}
	}
	pattern, also := c.evalUTF8(ctx, 2)
	if !ok || !also {
		return doc, false
	}
	var found []jsondoc.Member
	size := 0
	same := sameCharacter(c.argType(2))
	doc.Search(within, func(text []byte) bool { return matchesLike(ctx, text, pattern, escape, same) }, func(path []byte) bool {
		found, size = append(found, jsondoc.Member{Value: jsondoc.OfString(path)}), size+len(path)
		ok = c.hasRoom(ctx, size)
		return all && ok
	})
	if len(found) == 1 {
		return found[0].Value, ok
	}
	return jsondoc.OfArray(found), ok && len(found) > 0
}

// sameCharacter returns the function that compares characters for a pattern of type t. If the pattern is a column or
// has COLLATE, its collation applies.
func sameCharacter(t *values.Type) func(a, b rune) bool {
	if t.Class() != values.ClassString || t.Coercibility > values.CoercibilityImplicit {
		return func(a, b rune) bool { return a == b }
	}
	m := eval.NewMatcher(eval.CollationInfo(t.Collation))
	return func(a, b rune) bool {
		x, ok := m.Charset.Encode(a)
		y, also := m.Charset.Encode(b)
		return a == b || ok && also && m.MatchesInPattern(x, y)
	}
}

// matchesLike is LIKE for UTF-8. After a mismatch it lets the last % take one more character.
func matchesLike(ctx *eval.Context, text, pattern []byte, escape rune, same func(a, b rune) bool) bool {
	var retryText, retryPattern []byte
	for canRetry := false; len(text) > 0; {
		want, n := utf8.DecodeRune(pattern)
		have, size := utf8.DecodeRune(text)
		literal := want == escape && n < len(pattern)
		if literal {
			next, more := utf8.DecodeRune(pattern[n:])
			want, n = next, n+more
		}
		switch {
		case want == '%' && !literal:
			pattern = pattern[n:]
			retryText, retryPattern, canRetry = text, pattern, true
		case n > 0 && (want == '_' && !literal || same(want, have)):
			text, pattern = text[size:], pattern[n:]
		case canRetry && ctx.IsKilled():
			ctx.Fail(disk.ErrKilled)
			return false
		case canRetry:
			_, size = utf8.DecodeRune(retryText)
			retryText = retryText[size:]
			text, pattern = retryText, retryPattern
		default:
			return false
		}
	}
	return len(bytes.TrimLeft(pattern, "%")) == 0
}

// jsonEdit implements the functions that take pairs of a path and a value.
func jsonEdit(c *Call, ctx *eval.Context) (jsondoc.Value, bool) {
	doc, ok := c.evalDocument(ctx, 0)
	for i := 1; ok && i < len(c.Args); i += 2 {
		path, found := c.evalPath(ctx, i, false)
		if !found {
			return doc, false
		}
		switch value, _ := ctx.EvalJSON(c.Args[i+1]); {
		case !c.hasRoom(ctx, doc.Size()+value.Size()):
			return doc, false
		case c.name == "json_array_append":
			doc = doc.Append(path, value)
		case c.name == "json_insert" && ctx.Session.Personality.HasRevisedFunctions(): // its path also wraps scalars, like that of JSON_SET
			if _, exists := doc.Lookup(path); !exists {
				doc = doc.Set(path, value, true, true)
			}
		case c.name != "json_array_insert":
			doc = doc.Set(path, value, c.name != "json_replace", c.name != "json_insert")
		case path.EndsInCell():
			doc = doc.Insert(path, value)
		default:
			ctx.Fail(errno.New(errno.InvalidJSONPathArrayCell))
		}
		doc, ok = checkDepth(ctx, doc)
	}
	return doc, ok
}

func jsonRemove(c *Call, ctx *eval.Context) (jsondoc.Value, bool) {
	doc, ok := c.evalDocument(ctx, 0)
	for i := 1; ok && i < len(c.Args); i++ {
		var path jsondoc.Path
		switch path, ok = c.evalPath(ctx, i, false); {
		case !ok:
		case len(path) == 0:
			ctx.Fail(errno.New(errno.JSONVacuousPath))
		default:
			doc = doc.Remove(path)
		}
	}
	return doc, ok
}

func jsonMerge(c *Call, ctx *eval.Context) (jsondoc.Value, bool) {
	doc, ok := c.evalDocument(ctx, 0)
	for i := 1; ok && i < len(c.Args); i++ {
		next, found := c.evalDocument(ctx, i)
		if !found || !c.hasRoom(ctx, doc.Size()+next.Size()) {
			return doc, false
		}
		doc, ok = checkDepth(ctx, jsondoc.Merge(doc, next))
	}
	return doc, ok
}

func jsonMergePatch(c *Call, ctx *eval.Context) (jsondoc.Value, bool) {
	doc, ok := c.evalDocument(ctx, 0)
	for i := 1; i < len(c.Args); i++ {
		patch, found := c.evalDocument(ctx, i)
		if !c.hasRoom(ctx, doc.Size()+patch.Size()) {
			return doc, false
		}
		doc, ok = jsondoc.Patch(doc, patch), found && (ok || patch.Kind() != jsondoc.Object) // a patch that is not an object replaces even NULL
	}
	return doc, ok
}

func jsonValid(c *Call, ctx *eval.Context) values.Value {
	v, t := c.Args[0].Eval(ctx), c.argType(0)
	switch {
	case v.IsNull():
		return v
	case !isText(t) || t.Collation == collation.Binary:
		return values.OfBool(false)
	}
	_, err := jsondoc.Parse(v.UTF8(t))
	if _, invalid := errors.AsType[*jsondoc.SyntaxError](err); err != nil && !invalid {
		ctx.Fail(values.JSONError(err))
	}
	return values.OfBool(err == nil)
}

func jsonContains(c *Call, ctx *eval.Context) values.Value {
	doc, ok := c.evalDocument(ctx, 0)
	if !ok {
		return values.Value{}
	}
	part, ok := c.evalDocument(ctx, 1)
	if ok {
		doc, ok = c.lookup(ctx, doc, 2)
	}
	if !ok {
		return values.Value{}
	}
	return values.OfBool(doc.Contains(part))
}

func jsonContainsPath(c *Call, ctx *eval.Context) values.Value {
	doc, ok := c.evalDocument(ctx, 0)
	if !ok {
		return values.Value{}
	}
	all, ok := c.evalOneOrAll(ctx)
	for i := 2; ok && i < len(c.Args); i++ {
		var path jsondoc.Path
		if path, ok = c.evalPath(ctx, i, true); ok && len(doc.Select(path)) > 0 != all {
			return values.OfBool(!all)
		}
	}
	if !ok {
		return values.Value{}
	}
	return values.OfBool(all)
}

func jsonLength(c *Call, ctx *eval.Context) values.Value {
	doc, ok := c.evalDocument(ctx, 0)
	if ok {
		doc, ok = c.lookup(ctx, doc, 1)
	}
	switch {
	case !ok:
		return values.Value{}
	case doc.IsContainer():
		return values.OfInt(int64(doc.Len()))
	}
	return values.OfInt(1)
}

func jsonMeasure(measure func(jsondoc.Value) int) func(*Call, *eval.Context) values.Value {
	return func(c *Call, ctx *eval.Context) values.Value {
		if doc, ok := c.evalDocument(ctx, 0); ok {
			return values.OfInt(int64(measure(doc)))
		}
		return values.Value{}
	}
}

func jsonType(c *Call, ctx *eval.Context) values.Value {
	if doc, ok := c.evalDocument(ctx, 0); ok {
		if doc.IsTimestamp() && ctx.Session.Personality.HasRevisedFunctions() {
			return c.asciiResult(ctx, "TIMESTAMP")
		}
		return c.asciiResult(ctx, doc.TypeName())
	}
	return values.Value{}
}

func jsonPretty(c *Call, ctx *eval.Context) values.Value {
	if doc, ok := c.evalDocument(ctx, 0); ok && c.hasRoom(ctx, doc.Size()*doc.Depth()) {
		style := ctx.Session.JSONStyle()
		style.Pretty = true
		return values.OfString(doc.AppendStyled(ctx.Buffer(2*doc.Size()), style))
	}
	return values.Value{}
}

// evalQuotable evaluates the argument of JSON_QUOTE or JSON_UNQUOTE, which must be a string.
func (c *Call) evalQuotable(ctx *eval.Context) (text []byte, ok bool) {
	if text, ok = c.evalUTF8(ctx, 0); ok && (!isText(c.argType(0)) || c.argType(0).Column == disk.TypeJSON) {
		ctx.Fail(errno.New(errno.IncorrectType, 1, c.name))
		return nil, false
	}
	return text, ok
}

func jsonQuote(c *Call, ctx *eval.Context) values.Value {
	if text, ok := c.evalQuotable(ctx); ok {
		return values.OfString(jsondoc.AppendQuoted(ctx.Buffer(len(text)+2), text))
	}
	return values.Value{}
}

func jsonUnquote(c *Call, ctx *eval.Context) values.Value {
	var doc jsondoc.Value
	var text []byte
	var ok bool
	if c.argType(0).Column == disk.TypeJSON {
		doc, ok = ctx.EvalJSON(c.Args[0])
	} else if text, ok = c.evalQuotable(ctx); ok {
		if len(text) < 2 || text[0] != '"' || text[len(text)-1] != '"' {
			return values.OfString(text)
		}
		doc, ok = c.parseArgument(ctx, 0, text)
	}
	if !ok {
		return values.Value{}
	}
	return values.OfString(ctx.Session.AppendUnquoted(ctx.Buffer(2*doc.Size()), doc))
}
