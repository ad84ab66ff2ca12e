package redis

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/wire/redis/redistest"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

var rewrite = flag.Bool("rewrite", false, "record testdata/*.txt from the redis-server that is installed")

// TestTranscripts compares replies with those of Redis 7.0.15. A file in testdata has inline
// requests, each followed by its reply after a tab:
//
//	set a "two words"
//		+OK
//
// -rewrite records the replies from Redis. A request may have these prefixes:
//
//	2:    another client, by its number; alone on a line, it reads a late reply
//	~     only the kind of reply is compared, because the rest varies
//	sort  the values of the reply are unordered
//
// Each file begins with an empty server. A file that is named for a later version has that version's replies.
func TestTranscripts(t *testing.T) {
	names, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(names) == 0 {
		t.Fatal(names, err)
	}
	for _, name := range names {
		t.Run(strings.TrimSuffix(filepath.Base(name), ".txt"), func(t *testing.T) {
			data, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			if *rewrite {
				recordTranscript(t, name, string(data))
				return
			}
			checkTranscript(t, name, string(data))
		})
	}
}

// transcriptLine is a request.
type transcriptLine struct {
	client   int
	kindOnly bool
	anyOrder bool
	args     []string // empty for a late reply
}

func parseTranscriptLine(t *testing.T, line string) (l transcriptLine) {
	text := line
	if number, rest, ok := strings.Cut(text, ":"); ok {
		if n, err := strconv.Atoi(number); err == nil {
			l.client, text = n, strings.TrimPrefix(rest, " ")
		}
	}
	text, l.kindOnly = strings.CutPrefix(text, "~ ")
	text, l.anyOrder = strings.CutPrefix(text, "sort ")
	words, ok := resp.AppendWords(nil, []byte(text))
	if !ok {
		t.Fatalf("%s: a quote is not closed", line)
	}
	for _, w := range words {
		l.args = append(l.args, string(w))
	}
	return l
}

// show formats a reply as it appears in a file.
func (l *transcriptLine) show(reply []byte) string {
	if reply == nil {
		return "(nothing)"
	}
	if l.kindOnly {
		return string(reply[:1])
	}
	if len(l.args) > 1 && l.args[0] == "command" && (l.args[1] == "docs" || l.args[1] == "info") {
		reply = withoutProse(reply)
	}
	if l.anyOrder {
		reply = sortReply(reply)
	}
	text := strings.ReplaceAll(strings.TrimSuffix(string(reply), "\r\n"), "\r\n", " ")
	if resp.Printable(text) {
		return text
	}
	return resp.Quote(text)
}

// laterPeer returns the version that a transcript is named for, or "".
func laterPeer(name string) string {
	if peer := strings.TrimSuffix(filepath.Base(name), ".txt"); peer == redistest.Redis72 || peer == redistest.Redis8 || peer == redistest.Valkey {
		return peer
	}
	return ""
}

func recordTranscript(t *testing.T, name, text string) {
	var server *redistest.Original
	if peer := laterPeer(name); peer != "" {
		server = redistest.StartLater(t, peer, "--enable-debug-command", "yes")
	} else {
		server = redistest.Start(t, "--enable-debug-command", "yes")
	}
	clients := map[int]*redistest.Client{}
	var out strings.Builder
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		switch {
		case strings.HasPrefix(line, "\t"):
			continue
		case line == "" || line[0] == '#':
			out.WriteString(line + "\n")
			continue
		}
		l := parseTranscriptLine(t, line)
		if clients[l.client] == nil {
			clients[l.client] = server.Dial()
		}
		if len(l.args) > 0 {
			clients[l.client].Send(l.args...)
		}
		reply := clients[l.client].Reply(200 * time.Millisecond)
		out.WriteString(line + "\n\t" + l.show(reply) + "\n")
	}
	if err := os.WriteFile(name, []byte(out.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}

func checkTranscript(t *testing.T, name, text string) {
	r := newRig(t)
	if laterPeer(name) != "" {
		r.as72()
	}
	clients := map[int]*rigClient{}
	have, request := "", ""
	for i, line := range strings.Split(text, "\n") {
		want, isReply := strings.CutPrefix(line, "\t")
		if isReply {
			if have != want {
				t.Errorf("%s:%d: %s\n have %s\n want %s", name, i+1, request, have, want)
			}
			continue
		}
		if line == "" || line[0] == '#' {
			continue
		}
		request = line
		l := parseTranscriptLine(t, line)
		if clients[l.client] == nil {
			clients[l.client] = r.dial()
		}
		if len(l.args) > 0 {
			clients[l.client].send(l.args...)
		}
		have = l.show(clients[l.client].reply())
	}
}

// withoutProse clears the descriptive texts in a RESP2 reply that describes commands.
func withoutProse(reply []byte) []byte {
	v, _, _ := resp.ParseValue(reply)
	redistest.BlankProse(v)
	var w resp.Writer
	w.Value(v)
	return w.Buf
}

// sortReply sorts the values of an array.
func sortReply(reply []byte) []byte {
	v, _, _ := resp.ParseValue(reply)
	var texts []string
	for _, part := range v.Values {
		w := resp.Writer{RESP3: true}
		w.Value(part)
		texts = append(texts, string(w.Buf))
	}
	slices.Sort(texts)
	return []byte(string(v.Kind) + strconv.Itoa(len(texts)) + "\r\n" + strings.Join(texts, ""))
}
