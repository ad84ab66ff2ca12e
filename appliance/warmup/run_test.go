package warmup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// A script is a mock peer that answers each line with a reply that the test specifies.
type script struct {
	mu      sync.Mutex
	answers map[string][]string // the successive replies, keyed by the line or its first word; the last reply repeats forever
	heard   []string
}

// serve answers until the connection ends. It skips the data blocks of ms commands.
func (s *script) serve(c net.Conn) {
	defer c.Close()
	r := bufio.NewReader(c)
	for {
		line, err := r.ReadString('\n')
		if err != nil {
			return
		}
		line = strings.TrimSuffix(line, "\r\n")
		words := strings.Fields(line)
		if words[0] == "ms" {
			var size int
			fmt.Sscan(words[2], &size)
			body := make([]byte, size+2)
			if _, err := io.ReadFull(r, body); err != nil {
				return
			}
			line += " " + string(body[:size])
		}
		answer := s.answer(line, words)
		io.WriteString(c, strings.ReplaceAll(answer, "CUT", ""))
		if strings.HasSuffix(answer, "CUT") {
			return
		}
	}
}

// answer returns the reply to a line. $O stands for the request's number.
func (s *script) answer(line string, words []string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if words[0] != "mn" && words[0] != "stats" && words[0] != "version" && words[0] != "config" {
		s.heard = append(s.heard, line)
	}
	for _, name := range []string{strings.Join(words[:min(2, len(words))], " "), words[0]} {
		if said := s.answers[name]; len(said) > 0 {
			if len(said) > 1 {
				s.answers[name] = said[1:]
			}
			return strings.ReplaceAll(said[0], "$O", words[len(words)-1])
		}
	}
	switch words[0] {
	case "mn":
		return "MN\r\n"
	case "version":
		return "VERSION 1.6.45\r\n"
	case "stats":
		return "END\r\n"
	case "config":
		return "ERROR\r\n"
	}
	return ""
}

// hear returns the received lines that have the given prefix.
func (s *script) hear(prefix string) (lines []string) {
	for _, line := range s.heard {
		if strings.HasPrefix(line, prefix) {
			lines = append(lines, line)
		}
	}
	return lines
}

// imports runs an import between two scripts, without a network and in simulated time.
func imports(t *testing.T, source, target *script, c Config) (*Progress, []string, error) {
	t.Helper()
	c.Source, c.Target, c.Connections, c.SpoolDir = "source", "target", max(c.Connections, 1), t.TempDir()
	var p Progress
	var notes []string
	var err error
	synctest.Test(t, func(t *testing.T) {
		c.Note = func(text string) { notes = append(notes, text) }
		c.Dial = func(_ context.Context, _, address string) (net.Conn, error) {
			ours, theirs := net.Pipe()
			go map[string]*script{"source": source, "target": target}[address].serve(theirs)
			return ours, nil
		}
		err = Run(t.Context(), c, &p)
	})
	return &p, notes, err
}

const metadump = "lru_crawler metadump"

// counts fails the test unless the given outcomes have the given counts, and all other outcomes have 0.
func counts(t *testing.T, p *Progress, want map[Outcome]int64) {
	t.Helper()
	for o := range outcomes {
		if got := p.Count(o); got != want[o] {
			t.Errorf("%s: %d, want %d", o, got, want[o])
		}
	}
}

func TestRun(t *testing.T) {
	long := " " + strings.Repeat("k", 200)
	source := &script{answers: map[string][]string{
		"stats":         {"STAT pid 1\r\nSTAT curr_items 10\r\nEND\r\n"},
		metadump:        {"OK\r\nkey=a exp=-1\nkey=b%20c exp=5\nkey=gone exp=5\nkey=bin exp=5\nkey=exp exp=1\nkey=stale\nkey=kept\nkey=big\nkey=full\nkey=odd\nkey=err\nkey=%zz\nkey=" + strings.ReplaceAll(long, " ", "%20") + "\nEND\r\n"},
		"mg a":          {"VA 3 f7 t-1 ka $O\r\nA\r\n\r\n"},
		"mg YiBj":       {"VA 0 f0 t9 $O\r\n\r\n"},
		"mg bin":        {"VA 1 f0 t9 kYmlu b $O\r\nB\r\n"},
		"mg exp":        {"VA 1 f0 t0 kexp $O\r\nE\r\n"},
		"mg stale":      {"VA 1 f0 t5 kstale $O W X\r\nS\r\n"},
		"mg kept":       {"VA 1 f0 t5 kkept $O\r\nK\r\n"},
		"mg big":        {"VA 4 f0 t5 kbig $O\r\nBBBB\r\n"},
		"mg full":       {"VA 1 f0 t5 kfull $O\r\nF\r\n"},
		"mg odd":        {"VA 1 f0 t5 kodd $O\r\nO\r\n"},
		"mg err":        {"SERVER_ERROR out of memory writing get response\r\n"},
		"mg impossible": {"EN\r\n"},
	}}
	target := &script{answers: map[string][]string{
		"ms kept": {"NS\r\n"},
		"ms big":  {"SERVER_ERROR object too large for cache\r\n"},
		"ms full": {"SERVER_ERROR out of memory storing object\r\n"},
		"ms odd":  {"SERVER_ERROR of another kind\r\n"},
	}}
	p, notes, err := imports(t, source, target, Config{})
	if err != nil || len(notes) != 0 {
		t.Fatalf("%v, %v", err, notes)
	}
	counts(t, p, map[Outcome]int64{Stored: 3, Kept: 1, Vanished: 1, Expiring: 1, Stale: 1, Unreachable: 1, Unreadable: 1,
		Unanswered: 1, TooLarge: 1, NoMemory: 1, Refused: 1})
	if p.Done() != 13 || p.Expected() != 13 || p.Bytes() != 3+0+1+1+4+1+1 {
		t.Errorf("%d done, %d expected, %d bytes", p.Done(), p.Expected(), p.Bytes())
	}
	want := []string{
		"ms a 3 T0 F7 ME q A\r\n", "ms YiBj 0 b T9 F0 ME q ", "ms Ymlu 1 b T9 F0 ME q B",
		"ms kept 1 T5 F0 ME q K", "ms big 4 T5 F0 ME q BBBB", "ms full 1 T5 F0 ME q F", "ms odd 1 T5 F0 ME q O",
	}
	if got := target.hear(""); strings.Join(got, "|") != strings.Join(want, "|") {
		t.Errorf("the target received\n%q, want\n%q", got, want)
	}
	if p.Refusal() == "" || p.Spill() != nil {
		t.Errorf("refusal %q, spill %v", p.Refusal(), p.Spill())
	}
}

// items returns a source with n items of one byte each. The source uses the older dump format.
func items(n int) *script {
	var dump strings.Builder
	for i := range n {
		fmt.Fprintf(&dump, "key=k%d exp=-1 la=1 cas=1 fetch=no cls=1 size=63\n", i)
	}
	return &script{answers: map[string][]string{metadump: {dump.String() + "END\r\n"}, "stats": {"END\r\n"}, "mg": {"VA 1 f0 t-1 kk $O\r\nx\r\n"}}}
}

func TestRunOverwrites(t *testing.T) {
	target := &script{}
	p, _, err := imports(t, items(1), target, Config{Overwrite: true})
	if got := target.hear("ms "); err != nil || len(got) != 1 || got[0] != "ms k0 1 T0 F0 MS q x" {
		t.Errorf("%v, the target received %q", err, got)
	}
	counts(t, p, map[Outcome]int64{Stored: 1})
}

// TestRunWhereEverythingIsRefused checks that the import does not stall if the target replies to every item over an
// unbuffered connection.
func TestRunWhereEverythingIsRefused(t *testing.T) {
	p, _, err := imports(t, items(3_000), &script{answers: map[string][]string{"ms": {"NS\r\n"}}}, Config{Connections: 3})
	if err != nil {
		t.Fatal(err)
	}
	counts(t, p, map[Outcome]int64{Kept: 3_000})
}

// TestRunWithoutQuietMode imports between peers that ignore the quiet flag.
func TestRunWithoutQuietMode(t *testing.T) {
	source := items(300)
	source.answers["mg k7"] = []string{"EN\r\n"}
	p, _, err := imports(t, source, &script{answers: map[string][]string{"ms": {"HD\r\n"}}}, Config{})
	if err != nil {
		t.Fatal(err)
	}
	counts(t, p, map[Outcome]int64{Stored: 299, Vanished: 1})
}

func TestRunOfAnEmptySource(t *testing.T) {
	for _, dump := range []string{"END\r\n", "OK\r\nEND\r\n", "NOTSTARTED no items to crawl\r\n"} {
		p, _, err := imports(t, &script{answers: map[string][]string{metadump: {dump}, "stats": {"END\r\n"}}}, &script{}, Config{})
		if err != nil || p.Done() != 0 {
			t.Errorf("%q: %v, %d done", dump, err, p.Done())
		}
	}
}

func TestRunWaitsForABusyCrawler(t *testing.T) {
	const busy, locked = "BUSY currently processing crawler request\r\n", "OK\r\nERROR locked try again later\r\n"
	source := items(2)
	source.answers[metadump] = append([]string{busy, busy, locked}, source.answers[metadump]...)
	p, notes, err := imports(t, source, &script{}, Config{})
	if err != nil || len(source.hear("lru_crawler")) != 4 || len(notes) != 1 {
		t.Errorf("%v; the source received %q; notes %q", err, source.hear("lru_crawler"), notes)
	}
	counts(t, p, map[Outcome]int64{Stored: 2})

	for text, want := range map[string]error{busy: ErrBusy, locked: ErrLocked} {
		source := items(2)
		source.answers[metadump] = []string{text}
		_, notes, err := imports(t, source, &script{}, Config{})
		if asked := len(source.hear("lru_crawler")); !errors.Is(err, want) || asked != int(busyMax/busyEvery)+1 || len(notes) != 1 {
			t.Errorf("with %q as every reply: %v after %d attempts, noted %q", text, err, asked, notes)
		}
	}
}

func TestRunReportsSourceErrors(t *testing.T) {
	check := func(name, answer string, want error) {
		t.Helper()
		source := items(1)
		source.answers[name] = []string{answer}
		if _, _, err := imports(t, source, &script{}, Config{}); !errors.Is(err, want) {
			t.Errorf("%.60q to %s: %.200v, want %v", answer, name, err, want)
		}
	}
	check("version", "CLIENT_ERROR unauthenticated\r\n", ErrUnauthenticated)
	check("mn", "ERROR\r\n", ErrNoMeta)
	check(metadump, "ERROR metadump not allowed\r\n", ErrNotAllowed)
	check(metadump, "CLIENT_ERROR lru crawler disabled\r\n", ErrDisabled)
	check(metadump, "ERROR\r\n", ErrRefused)
	check(metadump, "key=k0 exp=1\nCUT", ErrDumpCut)
	check(metadump, "key=k0 exCUT", ErrDumpCut)
	check(metadump, strings.Repeat("k", bufferBytes), ErrLine)
	check("mg", "VALUE k 0 1\r\n", ErrReply)
	check("mg", "VA 1 f0 t-1 kk O7\r\nx\r\n", ErrReply) // a reply without a request
	check("mg", "HD\r\n", ErrReply)
	check(metadump, "", ErrStalled)
}

func TestRunReportsTargetErrors(t *testing.T) {
	check := func(name, answer, want string) {
		t.Helper()
		_, _, err := imports(t, items(1), &script{answers: map[string][]string{name: {answer}}}, Config{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q to %s: %v, want %q", answer, name, err, want)
		}
	}
	check("mn", "ERROR\r\n", "target target does not support the meta commands")
	check("mn", "ERROR Too many open connections\r\nCUT", `target target says "ERROR Too many open connections"`)
	check("mn", "CUT", "target target: closed the connection")
	check("ms", "EX\r\n", "target target: "+ErrReply.Error())
	check("ms", "CUT", "target target: closed the connection")
}

// TestRunStopsOnCancel checks that cancellation stops an import at once, at any stage.
func TestRunStopsOnCancel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		source, target := items(100_000), &script{}
		var p Progress
		c := Config{Source: "source", Target: "target", Connections: 2, PerSecond: 100, Dial: func(_ context.Context, _, address string) (net.Conn, error) {
			ours, theirs := net.Pipe()
			go map[string]*script{"source": source, "target": target}[address].serve(theirs)
			return ours, nil
		}}
		time.AfterFunc(10*time.Second, cancel)
		started := time.Now()
		if err := Run(ctx, c, &p); !errors.Is(err, context.Canceled) {
			t.Errorf("%v, want context.Canceled", err)
		}
		if took := time.Since(started); took != 10*time.Second {
			t.Errorf("the import ended after %v", took)
		}
		if n := p.Count(Stored); n < 900 || n > 1_010 {
			t.Errorf("at 100 items a second, %d were imported in 10 seconds", n)
		}
	})
}

func TestDumpsAreMerged(t *testing.T) {
	// Each dump is a string of one-letter keys. The last dump repeats, and so does the last count of writes.
	check := func(dumps string, count int, writes []int, wantDumps int, wantStored, wantUnlisted int64) {
		t.Helper()
		source := items(0)
		source.answers[metadump], source.answers["stats"] = nil, nil
		for keys := range strings.FieldsSeq(dumps) {
			source.answers[metadump] = append(source.answers[metadump], "key="+strings.Join(strings.Split(keys, ""), "\nkey=")+"\nEND\r\n")
		}
		for _, n := range writes {
			source.answers["stats"] = append(source.answers["stats"], fmt.Sprintf("STAT curr_items %d\r\nSTAT total_items %d\r\nEND\r\n", count, n))
		}
		p, _, err := imports(t, source, &script{}, Config{})
		if got := len(source.hear(metadump)); err != nil || got != wantDumps || p.Unlisted() != wantUnlisted {
			t.Errorf("%s: %d dumps, %d unlisted: %v", dumps, got, p.Unlisted(), err)
		}
		counts(t, p, map[Outcome]int64{Stored: wantStored})
	}
	quiet := []int{50}
	check("abcd", 4, quiet, 1, 4, 0)
	check("abab bc abc cd", 4, quiet, 4, 4, 0)                             // repeated keys do not make up for omitted ones
	check("abc", 4, quiet, 3, 3, 0)                                        // one item has expired
	check("abc abc1 abc12 abc123", 9, []int{50, 51, 52, 53, 54}, 3, 5, 0)  // clients add keys
	check("a b c d e f g h i j k l m n o p q", 20, quiet, dumpsMax, 16, 4) // every dump has a key that the others omit
}

func TestTargetThatLosesItems(t *testing.T) {
	target := func(name string) *script {
		return &script{answers: map[string][]string{"stats": {"STAT libevent 2 beta\r\nSTAT " + name + " 5\r\nEND\r\n", "STAT " + name + " 7\r\nEND\r\n"}}}
	}
	if p, _, err := imports(t, items(3), target("evictions"), Config{}); err != nil || p.Evicted() != 2 {
		t.Errorf("%d evicted: %v", p.Evicted(), err)
	}
	if _, _, err := imports(t, items(3), target("cmd_flush"), Config{}); !errors.Is(err, ErrFlushed) {
		t.Errorf("after flush_all: %v", err)
	}
}

func TestLaterDumpThatFails(t *testing.T) {
	source := items(3)
	source.answers["stats"] = []string{"STAT curr_items 5\r\nEND\r\n"}
	source.answers[metadump] = append(source.answers[metadump], "ERROR metadump not allowed\r\n")
	p, notes, err := imports(t, source, &script{}, Config{PerSecond: 1})
	if err != nil || p.Unlisted() != 2 || len(notes) != 1 {
		t.Errorf("%d unlisted, %q: %v", p.Unlisted(), notes, err)
	}
	counts(t, p, map[Outcome]int64{Stored: 3})
}

func TestTargetThatClosesAnIdleConnection(t *testing.T) {
	target := &script{answers: map[string][]string{"stats": {"END\r\n", "CUT", "STAT evictions 2\r\nEND\r\n"}}}
	if p, notes, err := imports(t, items(3), target, Config{}); err != nil || p.Evicted() != 2 || len(notes) != 1 {
		t.Errorf("%d evicted, %q: %v", p.Evicted(), notes, err)
	}
}

func TestTargetThatRestartsAtTheEnd(t *testing.T) {
	target := &script{answers: map[string][]string{"stats": {"STAT uptime 90\r\nEND\r\n", "CUT", "STAT uptime 1\r\nEND\r\n"}}}
	if _, _, err := imports(t, items(3), target, Config{}); err == nil || !strings.Contains(err.Error(), "has restarted") {
		t.Error(err)
	}
}

func TestSourceThatIsAClusterNode(t *testing.T) {
	for nodes, want := range map[string]string{"a||1": "", "a||1 ::1|::1|2": "a:1, [::1]:2"} {
		source := &script{answers: map[string][]string{
			metadump: {"END\r\n"},
			"config": {fmt.Sprintf("CONFIG cluster 0 %d\r\n7\n%s\n\r\nEND\r\n", len(nodes)+3, nodes)},
		}}
		_, notes, err := imports(t, source, &script{}, Config{})
		if _, got, _ := strings.Cut(strings.Join(notes, ""), "each of its nodes: "); err != nil || got != want {
			t.Errorf("%s: got %v, and the notes %q", nodes, err, notes)
		}
	}
}
