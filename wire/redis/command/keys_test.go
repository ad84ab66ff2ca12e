package command

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/alloctest"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// requests lists requests whose keys are hard to find.
var requests = []string{
	"get a", "set a b", "set a b get", "mset a 1 b 2", "del a b c", "sort a by w* get # limit 0 10 store b",
	"sort_ro a", "eval s 2 a b c", "eval s 0", "zunionstore d 2 a b weights 1 2", "zinter 2 a b",
	"xread count 1 streams a b 0 0", "xreadgroup group g c streams a 0", "georadius a 1 1 1 m store b storedist c",
	"migrate h 1 a 0 1", "migrate h 1 \"\" 0 1 keys a b", "blpop a b 0", "bitop and d a b", "lmpop 2 a b left",
	"blmpop 0 2 a b left", "object encoding a", "memory usage a", "xinfo stream a", "pfmerge d a b", "rename a b",
	"copy a b", "lcs a b", "bitfield a get u8 0", "bitfield a set u8 0 1", "smove a b c", "spublish c m", "ping", "fcall f 1 a",
	"restore a 0 x", "xgroup create a g $", "lmove a b left right", "zrangestore d s 0 1",
}

// allRows returns a Spec for every Redis command.
func allRows() (rows []Spec) {
	for _, f := range facts {
		if f.Name != "" {
			rows = append(rows, Spec{Name: f.Name, Run: func(*Call) {}})
		}
	}
	return rows
}

func split(request string) (args [][]byte) {
	for _, w := range strings.Fields(request) {
		args = append(args, []byte(strings.Trim(w, `"`)))
	}
	return args
}

// TestKeys compares the keys that AppendKeys finds with Redis's COMMAND GETKEYSANDFLAGS.
func TestKeys(t *testing.T) {
	table := NewTable(allRows())
	o := redistest.Start(t).Dial()
	for _, request := range requests {
		args := split(request)
		keys, _ := table.Find(args).AppendKeys(nil, args)
		have := ""
		for _, k := range keys {
			if k.Access&NotKey == 0 {
				have += fmt.Sprintf("%s %v ", args[k.Arg], k.Access.Names())
			}
		}
		words := []string{"command", "getkeysandflags"}
		for _, a := range args {
			words = append(words, string(a))
		}
		want := ""
		for _, pair := range o.Value(words...).Values {
			flags := []string{}
			for _, f := range pair.Values[1].Values {
				flags = append(flags, string(f.Text))
			}
			want += fmt.Sprintf("%s %v ", pair.Values[0].Text, flags)
		}
		if have != want {
			t.Errorf("%s:\n have %s\n want %s", request, have, want)
		}
	}
}

func TestFind(t *testing.T) {
	table := NewTable(allRows())
	for request, want := range map[string]string{
		"GET a": "get", "gEt a": "get", "config GET x": "config|get", "config": "config", "config foo": "config", "georadiusbymember_ro x": "georadiusbymember_ro",
		"bitfield_ro a": "bitfield_ro",
	} {
		if r := table.Find(split(request)); r == nil || r.Name != want {
			t.Errorf("%s: %v", request, r)
		}
	}
	for _, name := range []string{"", "gett", "ge", "config|get", strings.Repeat("x", 10000)} {
		if r := table.Find([][]byte{[]byte(name)}); r != nil {
			t.Errorf("%q: found %s", name, r.Name)
		}
	}
	args, keys := split("get a"), make([]KeyRef, 0, 4)
	alloctest.Zero(t, "finding a command and its keys", func() {
		keys, _ = table.Find(args).AppendKeys(keys[:0], args)
	})
}
