package expressions

import (
	"bytes"
	"slices"

	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// jsonAccumulator implements JSON_ARRAYAGG, which has one argument, and JSON_OBJECTAGG, which has two.
type jsonAccumulator struct {
	args    []eval.Expression
	members []jsondoc.Member
	bytes   int
}

func (a *jsonAccumulator) Add(ctx *eval.Context) {
	var key []byte
	if len(a.args) == 2 {
		var ok bool
		if key, ok = functions.EvalJSONKey(ctx, a.args[0]); !ok {
			return
		}
	}
	v, _ := ctx.EvalJSON(a.args[len(a.args)-1])
	if size := bufferedValueBytes + len(key) + v.Size(); ctx.Reserve(size, "the values of an aggregate") {
		a.bytes += size
		a.members = append(a.members, jsondoc.Member{Key: bytes.Clone(key), Value: jsondoc.Trusted(v.AppendBinary(nil))})
	}
}

func (a *jsonAccumulator) Result(ctx *eval.Context) values.Value {
	const copies = 2 // the document, and the value that is made of it
	if len(a.members) == 0 || !ctx.Reserve(copies*a.bytes, "a JSON document") {
		return values.Value{}
	}
	var doc jsondoc.Value
	if len(a.args) == 2 {
		doc = jsondoc.OfObjectKeeping(slices.Clone(a.members), ctx.Session.Personality.KeepsLastJSONKey())
	} else {
		doc = jsondoc.OfArray(a.members)
	}
	if doc.Depth() > jsondoc.DepthMax {
		ctx.Fail(errno.New(errno.JSONDocumentTooDeep))
	}
	return ctx.Session.OfJSON(nil, doc)
}
