package redis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// leftOut lists the commands that depend on Redis's memory layout or connect to other servers. It also has
// ZREMRANGEBYLEX, which removes different members from a skiplist than from a listpack when the members have different
// scores.
var leftOut = strings.Fields("zremrangebylex randomkey migrate wait waitaof dump pfdebug pfselftest")

// argument is a part of a command's grammar.
type argument struct {
	name, kind, token, since       string
	optional, multiple, eachTokens bool
	parts                          []argument
}

// verb is a command with its arguments.
type verb struct {
	words []string
	group string
	args  []argument
}

type grammar struct {
	rand     *rand.Rand
	version  string // commands and options newer than this version are left out
	verbs    []verb
	entries  int      // the number of stream entries added
	payloads []string // results of DUMP
}

func newGrammar(t *testing.T, version string) *grammar {
	w := resp.Writer{}
	command.WriteDocs(&w, nil)
	docs, _, err := resp.ParseValue(w.Buf)
	if err != nil {
		t.Fatal(err)
	}
	g := &grammar{version: version}
	for i := 0; i+1 < len(docs.Values); i += 2 {
		name := string(docs.Values[i].Text)
		g.add([]string{name}, docs.Values[i+1])
	}
	slices.SortFunc(g.verbs, func(a, b verb) int { return strings.Compare(a.words[0], b.words[0]) })
	if len(g.verbs) < 100 {
		t.Fatalf("%d commands", len(g.verbs))
	}
	return g
}

func (g *grammar) add(words []string, doc resp.Value) {
	v := verb{words: words}
	for i := 0; i+1 < len(doc.Values); i += 2 {
		switch value := doc.Values[i+1]; string(doc.Values[i].Text) {
		case "since":
			if string(value.Text) > g.version {
				return
			}
		case "group":
			v.group = string(value.Text)
		case "arguments":
			v.args = slices.DeleteFunc(parseArguments(value), func(a argument) bool { return a.since > g.version })
		case "subcommands":
			for i := 0; i+1 < len(value.Values); i += 2 {
				_, sub, _ := strings.Cut(string(value.Values[i].Text), "|")
				g.add([]string{words[0], sub}, value.Values[i+1])
			}
			return
		}
	}
	if slices.Contains(strings.Fields("string list hash set sorted-set generic stream bitmap geo hyperloglog"), v.group) && !slices.Contains(leftOut, words[0]) {
		g.verbs = append(g.verbs, v)
	}
}

func parseArguments(list resp.Value) (out []argument) {
	for _, x := range list.Values {
		a := argument{}
		for i := 0; i+1 < len(x.Values); i += 2 {
			value := x.Values[i+1]
			switch string(x.Values[i].Text) {
			case "name":
				a.name = string(value.Text)
			case "type":
				a.kind = string(value.Text)
			case "since":
				a.since = string(value.Text)
			case "token":
				a.token = string(value.Text)
			case "flags":
				for _, f := range value.Values {
					a.optional = a.optional || string(f.Text) == "optional"
					a.multiple = a.multiple || string(f.Text) == "multiple"
					a.eachTokens = a.eachTokens || string(f.Text) == "multiple_token"
				}
			case "arguments":
				a.parts = parseArguments(value)
			}
		}
		out = append(out, a)
	}
	return out
}

func (g *grammar) pick(list ...string) string { return list[g.rand.IntN(len(list))] }

// lines are requests that do not concern keys.
var lines = strings.Split(strings.TrimSpace(`
ping
ping x
echo a
select 1
select 0
select 99
client getname
client setname me
client setname "a b"
client no-evict on
client trackinginfo
publish a b
pubsub channels
pubsub numsub a b
pubsub numpat
spublish a b
script load "return 1"
script exists e0e1f9fabfc9d4800c877a703b823ac0578ff8db x
script flush
evalsha e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0
evalsha x 0
function load "#!lua name=l\nredis.register_function('f', function(keys, args) return redis.call('get', keys[1]) end)"
function load replace "#!lua name=l\nredis.register_function('f', function(keys, args) return redis.call('incr', keys[1]) end)"
function load x
function list
function delete l
function flush
fcall f 1 s1
fcall f 0
fcall_ro f 1 s1
acl whoami
acl getuser default
acl users
acl x
config get maxmemory
config get [hz]*max-*-entries*
config set x y
config set maxmemory
slowlog len x
latency reset
command x
lastsave x
failover abort
watch s1 l1
unwatch
multi
multi
multi
exec
discard
hello 3
hello 2
hello 4
hello 3 auth default x
hello 3 setname
auth x y
auth x
reset
module list
role
cluster info
asking
readonly
failover x
swapdb 0 1
swapdb 0 0
swapdb 0 x
object help
type "\x00"
nothing
nothing a "b c" "\x00"
"get\x00" a
`), "\n")

// step generates the next request of a sequence. `queued` means that commands are waiting for EXEC.
func (g *grammar) step(queued bool) []string {
	switch n := g.rand.IntN(40); {
	case queued && n < 8:
		return []string{"exec"}
	case n < 5:
		words, _ := resp.AppendWords(nil, []byte(g.pick(lines...)))
		var out []string
		for _, w := range words {
			out = append(out, string(w))
		}
		return out
	case n < 8:
		return append([]string{"eval", g.pick("return redis.pcall(unpack(ARGV))", "return redis.call(unpack(ARGV))"), "0"}, g.request()...)
	case n == 8:
		return append([]string{"command", g.pick("getkeys", "getkeysandflags")}, g.request()...)
	case n == 9:
		return append([]string{"acl", "dryrun", "default"}, g.request()...)
	}
	return g.request()
}

// request generates a request. One in 12 has an extra, missing or wrong argument.
func (g *grammar) request() []string {
	v := &g.verbs[g.rand.IntN(len(g.verbs))]
	args := slices.Concat(v.words, g.all(v, v.args))
	if i := slices.Index(args, "*"); i > 0 && v.words[0] == "xadd" { // an ID from the clock would differ
		g.entries++
		args[i] = fmt.Sprint(10+g.entries, "-", g.entries%3)
	}
	if slices.Contains(sampled, v.words[0]) && len(args) > 1 { // request all elements, because a subset would be random
		args = append(args[:2], "100")
	}
	if strings.HasSuffix(v.words[0], "scan") {
		args = append(args, "count", "100000")
	}
	if g.rand.IntN(12) == 0 {
		args = g.spoil(args)
	}
	return hurry(args)
}

// The variable `sampled` lists the commands with random results.
var sampled = strings.Fields("spop srandmember hrandfield zrandmember")

func (g *grammar) spoil(args []string) []string {
	i := g.rand.IntN(len(args))
	if i == 0 && g.rand.IntN(8) > 0 {
		return args[:1]
	}
	switch g.rand.IntN(3) {
	case 0:
		if i > 0 {
			return slices.Delete(args, i, i+1)
		}
		return append(args, "\x00")
	case 1:
		return slices.Insert(args, i+1, g.pick("x", "0", "", "limit", "-1", "a\x00b"))
	}
	if i > 1 && g.rand.IntN(8) == 0 { // in a subcommand's name, a NUL would make the lookup depend on the hash bucket
		args[i] += "\x00"
		return args
	}
	args[i] = g.pick("x", "", "9999999999999999999", "1.5", "nan", "\x00", "+1", " 1", "0x10", "\r\n", "%s", strings.ToUpper(args[i]))
	return args
}

// hurry shortens the timeouts of blocking commands, so that the test need not wait.
func hurry(args []string) []string {
	at := 0
	switch name := strings.ToLower(args[0]); {
	case name == "spop" && (len(args) == 2 || len(args) == 3 && len(args[2]) < 3): // the remaining members must not be random
		return append(args[:2], "100")
	case strings.HasPrefix(name, "xread"):
		at = 1 + slices.IndexFunc(args, func(a string) bool { return strings.EqualFold(string(resp.CText([]byte(a))), "block") })
		if at > 0 && at < len(args) && len(args[at]) < 10 {
			args[at] = strings.ReplaceAll(strings.Trim(args[at], "0123456789."), "\x00", "") + "1"
		}
		return args
	case name == "blmpop" || name == "bzmpop":
		at = min(1, len(args)-1)
	case slices.Contains(strings.Fields("blpop brpop brpoplpush blmove bzpopmin bzpopmax"), name):
		at = len(args) - 1
	}
	if seconds, ok := resp.ParseFloat([]byte(args[at])); at > 0 && ok && seconds >= 0 && seconds < 1e15 {
		args[at] = "0.001"
	}
	return args
}

func (g *grammar) all(v *verb, list []argument) (out []string) {
	for i := 0; i < len(list); i++ {
		a := &list[i]
		if a.name == "numkeys" && i+1 < len(list) {
			keys := g.one(v, &list[i+1])
			n := len(keys)
			if g.rand.IntN(15) == 0 {
				n += g.rand.IntN(3) - 1
			}
			out = append(append(out, fmt.Sprint(n)), keys...)
			i++
			continue
		}
		if a.optional && g.rand.IntN(3) > 0 {
			continue
		}
		out = append(out, g.one(v, a)...)
	}
	return out
}

func (g *grammar) one(v *verb, a *argument) (out []string) {
	n := 1
	if a.multiple {
		n += g.rand.IntN(3)
	}
	for i := range n {
		if a.token != "" && (i == 0 || a.eachTokens) {
			out = append(out, a.token)
		}
		switch a.kind {
		case "pure-token":
		case "oneof":
			out = append(out, g.one(v, &a.parts[g.rand.IntN(len(a.parts))])...)
		case "block":
			out = append(out, g.all(v, a.parts)...)
		case "key":
			out = append(out, g.key(v.group))
		case "integer":
			if strings.Contains(a.name, "seconds") || strings.Contains(a.name, "idle") || a.name == "ttl" || a.name == "ms" { // long enough that the clock does not matter
				out = append(out, g.pick("100000", "-1", "0"))
				break
			}
			out = append(out, g.pick("0", "1", "2", "3", "5", "10", "-1", "-2", "-5", "100", "7"))
		case "double":
			out = append(out, g.pick("0", "1", "2.5", "-3", "1e3", "inf", "-inf", "0.1", "13.361389", "38.115556"))
		case "unix-time":
			late := "4102444800"
			if strings.Contains(a.name, "milli") {
				late += "000"
			}
			out = append(out, g.pick(late, "1"))
		case "pattern":
			out = append(out, g.pick("*", "a*", "?", "[a-c]", "s*1", "w_*"))
		default:
			out = append(out, g.text(v, a.name))
		}
	}
	return out
}

// key returns a key name, usually one that the commands of the same group share.
func (g *grammar) key(group string) string {
	kind := map[string]string{"string": "s", "bitmap": "s", "hyperloglog": "p", "list": "l", "hash": "h", "set": "t", "sorted-set": "z", "geo": "g", "stream": "x"}[group]
	switch {
	case kind == "":
		kind = g.pick("s", "l", "h", "t", "z", "x", "p", "g")
	case kind != "g" && g.rand.IntN(12) == 0: // a sorted set's infinite scores are not valid locations
		kind = g.pick("s", "l", "h", "t", "z", "x", "p")
	}
	return kind + g.pick("1", "2", "1")
}

func (g *grammar) text(v *verb, name string) string {
	command := v.words[0]
	switch {
	case strings.Contains(command, "lex") && (name == "min" || name == "max"):
		return g.pick("-", "+", "[a", "(a", "[c", "(b", "[1", "b")
	case v.group == "stream" && (name == "id" || name == "start" || name == "end" || name == "threshold" || name == "last-id"):
		return g.pick("1-1", "2-1", "3-0", "5-5", "7", "9-*", "-", "+", "0", "(2-1", "$")
	case name == "min" || name == "max":
		return g.pick("0", "1", "(1", "-inf", "+inf", "3", "(10", "2.5")
	case name == "encoding":
		return g.pick("u8", "i5", "u1", "i64", "u63", "i16")
	case name == "serialized-value" && len(g.payloads) > 0:
		return g.pick(g.payloads...)
	case name == "offset":
		return g.pick("0", "1", "#1", "7", "100")
	}
	return g.pick("a", "b", "c", "d", "1", "2", "10", "-7", "3.5", "", "hello world", "a", "b", "\xffz", "a\x00", strings.Repeat("x", 70))
}
