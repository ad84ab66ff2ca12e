package redis

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
	"github.com/pandabeardb/panda/wire/redis/replication"
)

// A template is a request whose words may be choices, such as a|b. In a choice, _ stands for no word, and + joins two
// words. A word that begins with $ names one of templateWords. LIST:word:… is a count followed by that many groups of
// words.
var templateWords = map[string]string{
	"$h": "h1|h1|h1|h2|s1", "$s": "s1|s1|s2|s3|h1", "$x": "x1|x1|x1|x1|x2|s1", "$f": "a|b|c|d|7", "$v": "a|b|1|22|\xff\x0f\x01", "$g": "g1|g1|g2",
	"$id": "1|2|3|4|5|6|7|8", "$at": "4102444800|4102444900|4102445000|1", "$ms": "4102444800000|4102444900000|4102445000000|1",
	"$time": "_|_|ex+100000|px+100000000|exat+4102444800|pxat+4102444900000|pxat+1|ex+0", "$refs": "_|keepref|delref|acked|acked",
	"$digest": "e6c632b61e964e1f|E6C632B61E964E1F|0000000000000000",
}

// sharedTemplates are for Redis 8 and Valkey.
var sharedTemplates = strings.Split(`hset $h $f $v $f $v
hset $h $f $v
hsetnx $h $f $v
hdel $h $f
hincrby $h $f 1
hincrbyfloat $h $f 0.5
hgetall|hlen|exists|ttl $h
hscan $h 0 novalues count 1000
hexpire|hpexpire $h 0|100000000 _|nx|xx fields LIST:$f
hexpireat $h $at _|nx|xx|gt|lt fields LIST:$f
hpexpireat $h $ms _|nx|xx|gt|lt fields LIST:$f
httl|hpttl|hpexpiretime|hpersist|hgetdel $h fields LIST:$f
hpexpiretime $h fields 5 a b c d 7
hgetex $h $time|persist fields LIST:$f
hsetex $h _|_|fnx|fxx $time|keepttl fields LIST:$f:$v
rename|copy h1|h2 h1|h2|h3
set $s $v _|ifeq+$v _|get _|keepttl|ex+100000
get|ttl|del $s
msetex LIST:$s:$v _|nx|xx _|keepttl|ex+100000|pxat+4102444800000
zadd z1 0.1|2|1e-7|1e21 $f
zrank|zrevrank z1|z2|s1 $f withscore`, "\n")

var redis8Templates = strings.Split(`set $s $v ifne+$v|ifdeq+$digest|ifdne+$digest _|get _|keepttl
delex $s _|ifeq+$v|ifne+$v|ifdeq+$digest|ifdne+$digest
digest $s
bitop diff|diff1|andor|one $s $s _|$s _|$s
xadd $x $refs _|_|maxlen+2|minid+3 NEXT f $v
xadd x1 NEXT f $v
xadd x1 NEXT f $v
xgroup create x1 $g 0 mkstream
xreadgroup group $g c count 1|2 streams x1 >
xack x1 $g $id
xdelex $x $refs ids LIST:$id
xackdel $x $g $refs ids LIST:$id
xtrim $x maxlen+0|maxlen+2|minid+4 $refs
xpending x1 $g
xrange x1 - +
xread streams $x +`, "\n")

var valkeyTemplates = strings.Split(`delifeq $s $v
hsetex $h nx|xx fields LIST:$f:$v
hexpireat $h $at xx gt|lt fields LIST:$f
zscan z1 0 noscores`, "\n")

// templates generates requests from templates.
type templates struct {
	*rand.Rand
	lines   []string
	entries int
}

func (g *templates) request() (args []string) {
	for word := range strings.FieldsSeq(g.lines[g.IntN(len(g.lines))]) {
		args = g.expand(args, word)
	}
	return args
}

func (g *templates) expand(args []string, word string) []string {
	group, isList := strings.CutPrefix(word, "LIST:")
	switch choices := strings.Split(word, "|"); {
	case isList:
		n := 1 + g.IntN(3)
		args = append(args, strconv.Itoa(n))
		for range n {
			args = g.expand(args, strings.ReplaceAll(group, ":", "+"))
		}
	case len(choices) > 1:
		args = g.expand(args, choices[g.IntN(len(choices))])
	case word != "+" && strings.Contains(word, "+"):
		for part := range strings.SplitSeq(word, "+") {
			args = g.expand(args, part)
		}
	case templateWords[word] != "":
		args = g.expand(args, templateWords[word])
	case word == "NEXT":
		g.entries++
		args = append(args, strconv.Itoa(g.entries))
	case word != "_":
		args = append(args, word)
	}
	return args
}

// TestRandomLaterCommands compares the commands that came after Redis 7.2 with Redis 8 and with Valkey.
func TestRandomLaterCommands(t *testing.T) {
	testenv.LongOnly(t)
	for peer, own := range map[string][]string{redistest.Redis8: redis8Templates, redistest.Valkey: valkeyTemplates} {
		t.Run(peer, func(t *testing.T) {
			p, reported := pairOf(redistest.StartLater(t, peer), newRig(t).as72(), nil), map[string]bool{}
			for i := range uint64(*sequences) {
				g := templates{Rand: rand.New(rand.NewPCG(*firstSeed+i, 3)), lines: slices.Concat(sharedTemplates, own, own)}
				requests := [][]string{{"flushall"}}
				for range 80 {
					requests = append(requests, g.request())
				}
				for _, args := range requests {
					p.ask(args)
				}
				if name, text := p.compare(requests); text != "" && !reported[name] {
					reported[name] = true
					t.Errorf("seed %d: %s", *firstSeed+i, text)
				}
			}
			if n := p.panda.leakedChunks(); n != 0 {
				t.Errorf("%d chunks are allocated in an empty store", n)
			}
		})
	}
}

// TestFieldExpiryBetweenServers checks that Redis 8 and Valkey get the same hashes from panda's replication stream and
// payloads, and that panda gets the same hashes from their payloads.
func TestFieldExpiryBetweenServers(t *testing.T) {
	testenv.LongOnly(t)
	for peer, format := range map[string]string{redistest.Redis8: "redis", redistest.Valkey: "valkey"} {
		t.Run(peer, func(t *testing.T) {
			original, r := redistest.StartLater(t, peer).Dial(), newRigWith(t, 64<<20, true).as72()
			r.nowMS = time.Now().UnixMilli()
			c, f := r.dial(), replication.NewFeed(r.server.env.Effects, r.server.env.Objects.Databases, 256<<20, func() {})
			f.Dumped()
			c.call("config", "set", "panda-dump-format", format)
			theirs := func(args ...string) string { return string(original.Call(args...)) }
			g := templates{Rand: rand.New(rand.NewPCG(testenv.Seed(t), 4)), lines: append(slices.Clone(sharedTemplates), "hset h2 d "+strings.Repeat("x", 70))}
			for range 1000 {
				for range 10 {
					c.call(g.request()...)
				}
				original.Pipeline(replicatedCommands(t, r, f)...)
				key := g.expand(nil, "h1|h2")[0]
				if c.call("type", key) != "+hash\r\n" {
					continue
				}
				want := describeHash(c.call, key)
				theirs("restore", "theirs", "0", string(parseReply(c.call("dump", key)).Text), "replace")
				c.call("restore", "ours", "0", string(original.Value("dump", key).Text), "replace")
				for way, have := range map[string]string{"stream": describeHash(theirs, key), "our payload": describeHash(theirs, "theirs"), "their payload": describeHash(c.call, "ours")} {
					if have != want {
						t.Fatalf("by %s: have %q, want %q", way, have, want)
					}
				}
			}
		})
	}
}
