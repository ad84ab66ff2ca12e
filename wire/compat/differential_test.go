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

// TestDifferential1645 needs a memcached that no package provides, so it is meant to be run by hand.
func TestDifferential1645(t *testing.T) { differential(t, v1645) }

// differential sends seeded random scripts to memcached and to panda. If their replies differ, it prints the seed and
// the shortest reproducing script that it could find.
func differential(t *testing.T, v version) {
	original := oracle(t, v)
	ours := subject(t, v)
	count := uint64(testenv.Scale(150, 10_000))
	if invariant.On {
		count /= 5
	}
	first := testenv.Seed(t)
	// memcached's background threads briefly hold references to items, and incr then takes another code path. Without
	// those threads, its replies are deterministic.
	flags := []string{"-m", "256", "-t", "4", "-o", "no_lru_maintainer,no_lru_crawler"}
	d := &duel{
		left:      start(t, original, flags...),
		right:     start(t, ours, flags...),
		forgetful: ours.original,
		allowed:   map[string]int{},
	}
	const failuresMax = 10 // further failures would add no information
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

// progress is the number of sequences between two progress reports in a manual run.
const progress = 5000

// chancesMax allows one in this many scripts to differ by chance. Such a difference is either listed as random in the
// allowances, or occurs only once. The test can tell a silent server from a slow one only by waiting, and the machine
// may be busy.
const chancesMax = 200

// A duel compares two servers.
type duel struct {
	left, right *server
	forgetful   bool           // the second server is an original memcached too
	allowed     map[string]int // how often each allowance was needed
	chances     uint64         // scripts that differed by chance
	round       int            // determines the key prefix, so that no sequence sees the keys of another
}

// An answer is a server's masked reply to a burst, and the way in which the reply ended.
type answer struct {
	text string
	end  end
}

type end uint8

const (
	answered end = iota // the reply to the end mark arrived
	closed              // the server closed the connection
	hanging             // the stream stopped within a data block
)

// sameStart reports whether `start` equals the first lines of `text`.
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

// differ reports whether the two servers answer a script differently in any of five runs.
func (d *duel) differ(t *testing.T, s script) bool {
	t.Helper()
	for range 5 {
		if left, right := d.run(t, s); !d.agree(s, left, right) {
			return true
		}
	}
	return false
}

// run runs a script on both servers, and returns their answers to each burst.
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
	// A damaged header can become a request for statistics, which must not count the allowed differences of earlier scripts.
	converse(t, s, textEnd, []byte("flush_all\r\nverbosity 0\r\nstats detail off\r\nstats reset\r\n"), 0)
	for _, b := range script {
		mark := textEnd
		if b.binary {
			mark = binaryEnd
		}
		reply, end := converse(t, s, mark, b.bytes(prefix, m.tokens), b.cuts)
		known := &m
		if end != answered { // the reply is cut off at a random point, so do not record its CAS tokens
			known = m.clone()
			clearAborted(t, s)
		}
		text := known.mask(reply)
		if b.binary {
			text = known.maskPackets(reply)
		}
		answers = append(answers, answer{strings.ReplaceAll(text, prefix, "_"), end})
	}
	for i := range answers { // 1.6.45 sends an extra line end for an overlong key in get, which desynchronizes its clients
		answers[i].text = strings.ReplaceAll(answers[i].text, "bad command line format\r\n\r\n", "bad command line format\r\n")
	}
	return answers
}

// clearAborted removes the traces that memcached 1.6.45 keeps of a connection that ended within a burst.
func clearAborted(t *testing.T, s *server) {
	// The next connection would give the aborted one's last CAS token to another item. A binary noop clears the token.
	converse(t, s, binaryEnd, nil, 0)
	// cmd_set includes a value that never arrived. Panda, like 1.6.18, counts a value when it is complete.
	converse(t, s, textEnd, []byte("stats reset\r\n"), 0)
}

// An endMark is a request whose reply no other request produces.
type endMark struct{ request, reply []byte }

var (
	textEnd   = endMark{[]byte("mg - Oend-of-burst\r\n"), []byte("EN Oend-of-burst\r\n")} // no script stores "-"
	binaryEnd = endMark{noop(0x80), noop(0x81)}
)

// noop returns a binary noop request or reply, depending on the magic byte.
func noop(magic byte) []byte {
	b := packet{opcode: opNoop, opaque: 0xe0d0fb00}.bytes("", nil)
	b[0] = magic
	return b
}

// hangLimit is how long a server may be silent before the test assumes that the server is waiting for the rest of a
// data block. A server that is only slow is detected when its reply arrives later.
const hangLimit = 20 * time.Millisecond

// converse opens a new connection, sends text and the end mark in several writes, and reads all of the server's
// replies.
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
		return append(reply, "(the connection was not closed after the client's EOF)"...), hanging
	case bytes.HasSuffix(reply, mark.reply):
		return bytes.TrimSuffix(reply, mark.reply), answered
	}
	return reply, hanging
}

// readUntil appends input to `reply` until the connection ends or has been silent for the given limit. If the channel
// `written` is not nil, readUntil also stops at the reply to the end mark, and measures silence only after that channel
// is closed.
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

// write writes text, either at once or in pieces with short pauses between them.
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
			<-time.After(time.Duration(r.IntN(200)) * time.Microsecond) // the pause puts the next piece into its own TCP segment
		} else {
			runtime.Gosched()
		}
	}
	c.Write(text)
}

// shrink removes the parts of a script that are not needed to reproduce the difference.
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
			out.WriteString(escapeLines("  > ", clip(string(c.bytes("_", anyTokens)))))
		}
		if _, ok := d.agreeOn(b, left[i], right[i]); ok {
			out.WriteString(left[i].print("  < "))
			continue
		}
		l, r := left[i], right[i]
		fmt.Fprintf(&out, "  the original sent %d bytes, and ours %d\n", len(l.text), len(r.text))
		l.text, r.text = apart(l.text, r.text)
		out.WriteString(l.print("  original < ") + r.print("  ours     < "))
	}
	return out.String()
}

// anyTokens are placeholders for the CAS tokens of a request that is not sent.
var anyTokens = []string{"(cas)", "(cas)", "(cas)", "(cas)"}

// The function `apart` removes the leading lines that two texts have in common, except the last of them.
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
