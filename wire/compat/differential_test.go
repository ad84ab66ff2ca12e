package compat

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/internal/testenv"
)

func TestDifferential1618(t *testing.T) { differential(t, v1618) }

// TestDifferential1645 needs an original that no package brings: it is for
// running by hand.
func TestDifferential1645(t *testing.T) { differential(t, v1645) }

// differential sends seeded random scripts to the original and to us. Where
// their replies differ, it prints the seed and the shortest script found that
// still makes them differ.
func differential(t *testing.T, v version) {
	original := oracle(t, v)
	ours := subject(t, v)
	count := uint64(testenv.Scale(300, 10_000))
	if invariant.On {
		count /= 5
	}
	first := testenv.Seed(t)
	// The original's background threads hold references to items for moments, in
	// which incr takes another path: without them, it answers the same every time.
	flags := []string{"-m", "256", "-t", "4", "-o", "no_lru_maintainer,no_lru_crawler"}
	d := &duel{
		left:      start(t, original, flags...),
		right:     start(t, ours, flags...),
		forgetful: ours.original,
		allowed:   map[string]int{},
	}
	const failuresMax = 10 // more tell nothing new
	failures := 0
	for seed := first; seed < first+count && failures < failuresMax; seed++ {
		if done := seed - first; done > 0 && done%progress == 0 {
			t.Logf("%d sequences; allowed: %v", done, d.allowed)
		}
		s := generate(seed, v)
		left, right := d.run(t, s)
		if d.agree(s, left, right) {
			continue
		}
		hint := fmt.Sprintf("(PANDA_TEST_SEED=%d starts with it)", seed)
		if !d.differ(t, s) {
			d.chances++
			t.Logf("seed %d differed once, and never again %s:\n%s", seed, hint, d.report(s, left, right))
			continue
		}
		failures++
		s = d.shrink(t, s)
		left, right = d.run(t, s)
		t.Errorf("seed %d differs %s:\n%s", seed, hint, d.report(s, left, right))
	}
	t.Logf("allowed: %v", d.allowed)
	if d.chances > count/chancesMax+1 {
		t.Errorf("%d scripts of %d differed by chance", d.chances, count)
	}
}

// progress is after how many sequences a run by hand says how far it is.
const progress = 5000

// chancesMax means that one in this many scripts may differ by chance: in a way that the allowances list as such, or
// only once. Silence is distinguished from slowness only by waiting, on a machine that may be busy.
const chancesMax = 200

// A duel holds two servers against each other.
type duel struct {
	left, right *server
	forgetful   bool           // right is an original
	allowed     map[string]int // how often each allowance was needed
	chances     uint64         // scripts that differed by chance
	round       int            // makes the prefix of keys, so that no sequence sees another's
}

// An answer is what a server said to a burst, masked, and how it ended.
type answer struct {
	text string
	end  end
}

type end uint8

const (
	answered end = iota // with the mark's reply
	closed              // the server closed the connection
	hanging             // the stream stopped within a data block
)

// sameStart reports whether start is the same as the beginning of text.
func sameStart(start, text string) bool {
	lines := strings.Count(start, "\n")
	head := 0
	for range lines {
		n := strings.IndexByte(text[head:], '\n')
		if n < 0 {
			return false
		}
		head += n + 1
	}
	return same(start, text[:head])
}

// differ reports whether the two answer a script differently, in some of five
// runs.
func (d *duel) differ(t *testing.T, s script) bool {
	t.Helper()
	for range 5 {
		if left, right := d.run(t, s); !d.agree(s, left, right) {
			return true
		}
	}
	return false
}

// run runs a script on both and returns the answers to each burst.
func (d *duel) run(t *testing.T, s script) (left, right []answer) {
	t.Helper()
	d.round++
	prefix := fmt.Sprintf("%d.", d.round)
	var wait sync.WaitGroup
	wait.Go(func() { left = play(t, d.left, s, prefix) })
	right = play(t, d.right, s, prefix)
	wait.Wait()
	return left, right
}

// play runs a script on one server.
func play(t *testing.T, s *server, script script, prefix string) (answers []answer) {
	var m masker
	converse(t, s, textEnd, []byte("flush_all\r\nverbosity 0\r\nstats detail off\r\n"), 0)
	for _, b := range script {
		mark := textEnd
		if b.binary {
			mark = binaryEnd
		}
		reply, end := converse(t, s, mark, b.bytes(prefix, m.tokens), b.cuts)
		known := &m
		if end != answered { // what of it came is a matter of chance: no token of it is one to know
			known = m.clone()
		}
		text := known.mask(reply)
		if b.binary {
			text = known.maskPackets(reply)
		}
		answers = append(answers, answer{strings.ReplaceAll(text, prefix, "_"), end})
	}
	for i := range answers { // 1.6.45 sends this for a key too long in get, and puts its clients out of step
		answers[i].text = strings.ReplaceAll(answers[i].text, "bad command line format\r\n\r\n", "bad command line format\r\n")
	}
	return answers
}

// An endMark is a request whose reply nothing else brings.
type endMark struct{ request, reply []byte }

var (
	textEnd   = endMark{[]byte("mg - Oend-of-burst\r\n"), []byte("EN Oend-of-burst\r\n")} // no script stores "-"
	binaryEnd = endMark{noop(0x80), noop(0x81)}
)

// noop is a request or a reply, by its magic.
func noop(magic byte) []byte {
	b := packet{opcode: opNoop, opaque: 0xe0d0fb00}.bytes("", nil)
	b[0] = magic
	return b
}

// hangLimit is for how long a server may be silent before its stream counts as
// stopped within a data block. One that is only slow is found out when its
// reply comes after all.
const hangLimit = 20 * time.Millisecond

// converse sends text and the end's mark on a connection of its own, cut into
// writes, and reads all that the server says to it.
func converse(t *testing.T, s *server, mark endMark, text []byte, cuts uint64) ([]byte, end) {
	t.Helper()
	dialed, err := net.Dial(s.network, s.address)
	if err != nil {
		t.Errorf("%v; the server said:\n%s", err, s.output)
		return nil, closed
	}
	c := dialed.(*net.TCPConn)
	defer c.Close()
	written := make(chan struct{})
	go func() { // ends with the connection
		write(c, append(text, mark.request...), cuts)
		close(written)
	}()
	defer func() { c.Close(); <-written }()

	reply, ended := readUntil(c, nil, mark, hangLimit, written)
	if ended {
		return reply, closed
	}
	c.CloseWrite()
	reply, ended = readUntil(c, reply, mark, replyLimit, nil)
	switch {
	case !ended:
		return append(reply, "(the connection was not closed after the client's end)"...), hanging
	case bytes.HasSuffix(reply, mark.reply):
		return bytes.TrimSuffix(reply, mark.reply), answered
	}
	return reply, hanging
}

// readUntil reads on behind reply until the connection ends or is silent for
// limit. With written given, it is content with the mark's reply, and counts
// silence from when written is closed.
func readUntil(c net.Conn, reply []byte, mark endMark, limit time.Duration, written chan struct{}) (all []byte, ended bool) {
	buffer := make([]byte, 64<<10)
	for {
		c.SetReadDeadline(time.Now().Add(limit))
		n, err := c.Read(buffer)
		reply = append(reply, buffer[:n]...)
		if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			return reply, true
		}
		if err != nil {
			select {
			case <-written:
				return reply, false
			default:
				if written == nil {
					return reply, false
				}
			}
		}
		if written != nil && bytes.HasSuffix(reply, mark.reply) {
			return reply, false
		}
	}
}

// write writes text, at once or in pieces with moments between them.
func write(c net.Conn, text []byte, cuts uint64) {
	if cuts == 0 {
		c.Write(text)
		return
	}
	r := rand.New(rand.NewPCG(cuts, 2))
	pieceMax := 1 + r.IntN(60)
	for pieces := 0; len(text) > 0 && pieces < 40; pieces++ {
		n := min(1+r.IntN(pieceMax), len(text))
		if _, err := c.Write(text[:n]); err != nil {
			return
		}
		text = text[n:]
		if r.IntN(4) == 0 {
			<-time.After(time.Duration(r.IntN(200)) * time.Microsecond) // a segment of its own for what follows
		} else {
			runtime.Gosched()
		}
	}
	c.Write(text)
}

// shrink drops from a script what it can do without and still differ.
func (d *duel) shrink(t *testing.T, s script) script {
	t.Helper()
	for changed := true; changed; {
		changed = false
		for i := len(s) - 1; i >= 0; i-- {
			if shorter := slices.Delete(slices.Clone(s), i, i+1); d.differ(t, shorter) {
				s, changed = shorter, true
			}
		}
		for i := range s {
			for j := len(s[i].commands) - 1; j >= 0; j-- {
				shorter := slices.Clone(s)
				shorter[i].commands = slices.Delete(slices.Clone(s[i].commands), j, j+1)
				if d.differ(t, shorter) {
					s, changed = shorter, true
				}
			}
			if whole := slices.Clone(s); s[i].cuts != 0 {
				whole[i].cuts = 0
				if d.differ(t, whole) {
					s, changed = whole, true
				}
			}
		}
	}
	return s
}

// report prints a script and both servers' answers.
func (d *duel) report(s script, left, right []answer) string {
	var out strings.Builder
	for i, b := range s {
		fmt.Fprintf(&out, "connection %d, cuts %d\n", i+1, b.cuts)
		for _, c := range b.commands {
			out.WriteString(escapeLines("  > ", clip(string(c.bytes("_", []string{"(cas)", "(cas)", "(cas)", "(cas)"})))))
		}
		if _, ok := d.agreeOn(b, left[i], right[i]); ok {
			out.WriteString(left[i].print("  < "))
			continue
		}
		l, r := left[i], right[i]
		l.text, r.text = apart(l.text, r.text)
		out.WriteString(l.print("  original < ") + r.print("  ours     < "))
	}
	return out.String()
}

// apart leaves away the lines that two texts begin with, but for the last.
func apart(a, b string) (string, string) {
	for {
		i, j := strings.IndexByte(a, '\n')+1, strings.IndexByte(b, '\n')+1
		if i == 0 || j == 0 || !same(a[:i], b[:j]) || !strings.Contains(a[i:], "\n") || !strings.Contains(b[j:], "\n") {
			return a, b
		}
		a, b = a[i:], b[j:]
	}
}

func (a answer) print(sign string) string {
	return escapeLines(sign, clip(a.text)) + [...]string{"", sign + "(closed)\n", sign + "(waiting)\n"}[a.end]
}

// clip shortens a text that is too long to read.
func clip(text string) string {
	const most = 600
	if len(text) > most {
		return text[:most] + "…"
	}
	return text
}
