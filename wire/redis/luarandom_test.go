package redis

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// TestRandomLua runs random programs on Redis and on panda, and expects the same values and error messages.
func TestRandomLua(t *testing.T) {
	compareLua(t, testenv.Scale(500, 100_000), func(g *luaGrammar) (script string, args []string) { return g.program(), nil })
}

var luaTokens = regexp.MustCompile(`\w+|\S`)

// TestRandomLuaSyntax damages one token in each random program, and expects the same compiler messages as from Redis.
func TestRandomLuaSyntax(t *testing.T) {
	compareLua(t, testenv.Scale(300, 20_000), func(g *luaGrammar) (script string, args []string) {
		text := strings.TrimPrefix(g.program(), luaPrelude)
		text = text[:min(len(text), 1500)]
		tokens := luaTokens.FindAllStringIndex(text, -1)
		for range 8 {
			at := tokens[g.IntN(len(tokens))]
			other := g.pick("", "", "end", "(", ")", "=", ",", "...", "'", "[=", "[==[", "--[[", "1.2.3", "0x", "\n(", `"\300"`, "break", "local", "~", "\x01", "x", ":", "{", "for", "until")
			args = append(args, text[:at[0]]+other+text[at[1]:])
		}
		return `local errors = {} for i = 2, #ARGV do errors[i - 1] = select(2, loadstring(ARGV[i])) or "" end return errors`, args
	})
}

// compareLua runs generated scripts on both servers. A script's first argument says which server is running it.
func compareLua(t *testing.T, count int, generate func(*luaGrammar) (script string, args []string)) {
	const batch, maxReports = 50, 5
	original, panda := redistest.Start(t).Dial(), newRig(t).dial()
	panda.call("config", "set", "busy-reply-threshold", "3600000") // the rig has no loop that could serve others meanwhile
	first, reports := testenv.Seed(t), 0
	var summary string
	defer func() { // printed last, so that the end of the test log is enough to reproduce a failure
		if summary != "" {
			t.Log(summary)
		}
	}()
	for done := 0; done < count && reports < maxReports; done += batch {
		requests := [][]string{{"script", "flush"}}
		for i := range batch {
			script, args := generate(newLuaGrammar(first + uint64(done+i)))
			requests = append(requests, append([]string{"eval", script, "0", "redis"}, args...))
		}
		for i, want := range original.Pipeline(requests...) {
			request := requests[i]
			if i > 0 {
				request[3] = "panda"
			}
			if want[0] == '-' {
				t.Fatalf("%s\nthe generator wrote an invalid program: %s with PANDA_TEST_SEED=%d", request[1], want, first+uint64(done+i-1))
			}
			if have := []byte(panda.call(request...)); !bytes.Equal(have, want) && reports < maxReports {
				reports++
				seed := first + uint64(done+i-1)
				t.Errorf("seed %d:\n%s", seed, strings.TrimPrefix(request[1], luaPrelude))
				summary += fmt.Sprintf("%s\n with PANDA_TEST_SEED=%d", firstDifference(have, want), seed)
			}
		}
	}
}

// firstDifference shows the first element in which two arrays of strings differ.
func firstDifference(have, want []byte) string {
	a, _, _ := resp.ParseValue(have)
	b, _, _ := resp.ParseValue(want)
	for i := range min(len(a.Values), len(b.Values)) {
		if !slices.Equal(a.Values[i].Text, b.Values[i].Text) {
			return "\n have " + resp.Quote(string(a.Values[i].Text)) + "\n want " + resp.Quote(string(b.Values[i].Text))
		}
	}
	return "\n have " + resp.Quote(string(have)) + "\n want " + resp.Quote(string(want))
}
