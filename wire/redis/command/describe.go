package command

import (
	_ "embed" // docs_gen.txt
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// docsText is the structure of Redis 7.0.15's reply to COMMAND DOCS, with every sentence left empty.
//
//go:embed docs_gen.txt
var docsText []byte

// docs builds the reply on first use, because few clients ask for it.
var docs = sync.OnceValue(func() resp.Value {
	v, _, _ := resp.ParseValue(docsText)
	addLaterDocs(&v)
	addProse(v)
	return v
})

// WriteDocs writes the reply of COMMAND DOCS, for some names or for all commands.
func WriteDocs(w *resp.Writer, names []string) {
	v := docs()
	if names == nil {
		w.Value(v)
		return
	}
	out := resp.Value{Kind: v.Kind}
	for _, name := range names {
		if doc, ok := docOf(name); ok {
			out.Values = append(out.Values, resp.Value{Kind: '$', Text: []byte(name)}, doc)
		}
	}
	w.Value(out)
}

// field looks up a key in a map reply.
func field(v resp.Value, name string) (resp.Value, bool) {
	for i := 0; i+1 < len(v.Values); i += 2 {
		if string(v.Values[i].Text) == name {
			return v.Values[i+1], true
		}
	}
	return resp.Value{}, false
}

func docOf(name string) (resp.Value, bool) {
	container, _, isSub := strings.Cut(name, "|")
	doc, ok := field(docs(), container)
	if ok && isSub {
		doc, _ = field(doc, "subcommands")
		doc, ok = field(doc, name)
	}
	return doc, ok
}

// WriteInfo writes a command's entry in COMMAND INFO.
func WriteInfo(w *resp.Writer, r *Spec) {
	w.Array(10)
	w.BulkString(r.Name)
	w.Int(int64(r.Arity))
	writeWords(w, r.Flags.Names(), "")
	w.Int(int64(r.First))
	w.Int(int64(r.Last))
	w.Int(int64(r.Step))
	writeWords(w, r.Categories.Names(), "@")
	w.Set(len(r.Tips))
	for _, tip := range r.Tips {
		w.BulkString(tip)
	}
	w.Set(len(r.Keys))
	for i := range r.Keys {
		r.Keys[i].write(w, proseByName()[r.Name].keyNotes[strconv.Itoa(i)])
	}
	subcommands := r.Subcommands()
	if len(subcommands) == 0 {
		w.Set(0)
		return
	}
	w.Array(len(subcommands))
	for _, sub := range subcommands {
		WriteInfo(w, sub)
	}
}

func writeWords(w *resp.Writer, words []string, prefix string) {
	w.Set(len(words))
	for _, word := range words {
		w.Simple(prefix + word)
	}
}

func (s *KeySpec) write(w *resp.Writer, notes string) {
	if notes == "" {
		w.Map(3)
	} else {
		w.Map(4)
		w.BulkString("notes")
		w.BulkString(notes)
	}
	w.BulkString("flags")
	writeWords(w, s.Access.Names(), "")
	w.BulkString("begin_search")
	switch s.Begin {
	case ByIndex:
		writeSpec(w, "index", "index", s.At)
	case ByKeyword:
		w.Map(2)
		w.BulkString("type")
		w.BulkString("keyword")
		w.BulkString("spec")
		w.Map(2)
		w.BulkString("keyword")
		w.BulkString(s.Keyword)
		w.BulkString("startfrom")
		w.Int(int64(s.At))
	default:
		writeSpec(w, "unknown")
	}
	w.BulkString("find_keys")
	switch s.Find {
	case ByRange:
		writeSpec(w, "range", "lastkey", s.Last, "keystep", s.Step, "limit", s.Limit)
	case ByNumber:
		writeSpec(w, "keynum", "keynumidx", s.Last, "firstkey", s.First, "keystep", s.Step)
	default:
		writeSpec(w, "unknown")
	}
}

// writeSpec writes one half of a key specification: its type, and its parameters as names and values.
func writeSpec(w *resp.Writer, kind string, pairs ...any) {
	w.Map(2)
	w.BulkString("type")
	w.BulkString(kind)
	w.BulkString("spec")
	w.Map(len(pairs) / 2)
	for pair := range slices.Chunk(pairs, 2) {
		w.BulkString(pair[0].(string))
		w.Int(int64(pair[1].(int)))
	}
}
