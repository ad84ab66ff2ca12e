package redis

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// patternsMin is how many usage patterns testdata/patterns must have.
const patternsMin = 100

// TestPatterns runs everyday usage patterns and compares replies and effects with those of Redis
// 7.0.15. The files of testdata/patterns have the format of TestTranscripts, and in addition:
//
//	## Title    begins a pattern, on a new server
//	sleep 300   waits for that many milliseconds
//	$id2        is replaced by the CLIENT ID of client 2
//
// -rewrite records the replies from redis-server, and ends each pattern with a digest of all keys.
func TestPatterns(t *testing.T) {
	names, _ := filepath.Glob("testdata/patterns/*.txt")
	titles := map[string]bool{}
	for _, name := range names {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		var recorded []string
		for _, pattern := range strings.Split("\n"+string(data), "\n## ")[1:] {
			title, want, _ := strings.Cut(strings.TrimSpace(pattern)+"\n", "\n")
			titles[title] = true
			t.Run(title, func(t *testing.T) {
				if *rewrite {
					want = runPattern(t, newOriginalPatternServer(t), want)
					return
				}
				have := strings.Split(runPattern(t, newRigPatternServer(t), want), "\n")
				for i, line := range strings.Split(want, "\n") {
					if i >= len(have) || have[i] != line {
						t.Fatalf("%s: %.200s\nhave %s\nwant %s", name, have[max(min(i, len(have))-1, 0)], have[min(i, len(have)-1)], line)
					}
				}
			})
			recorded = append(recorded, "## "+title+"\n"+want)
		}
		if *rewrite {
			if err := os.WriteFile(name, []byte(strings.Join(recorded, "\n")), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	if len(titles) < patternsMin {
		t.Errorf("%d patterns, want at least %d", len(titles), patternsMin)
	}
}

// patternServer is Redis or this package's server.
type patternServer struct {
	call  func(client int, args []string) []byte // without arguments, it only reads a late reply; it returns nil if no reply arrives
	sleep func(ms int64)
}

func newOriginalPatternServer(t *testing.T) patternServer {
	server, clients := redistest.Start(t, "--enable-debug-command", "yes"), map[int]*redistest.Client{}
	idle := server.Dial()
	return patternServer{
		call: func(client int, args []string) []byte {
			if clients[client] == nil {
				clients[client] = server.Dial()
			}
			if len(args) > 0 {
				clients[client].Send(args...)
			}
			return clients[client].Reply(patternWaitMS * time.Millisecond)
		},
		sleep: func(ms int64) { idle.Reply(time.Duration(ms) * time.Millisecond) },
	}
}

// patternWaitMS is how long a client waits for a reply.
const patternWaitMS = 300

func newRigPatternServer(t *testing.T) patternServer {
	r, clients := newRigWith(t, 16<<20, true), map[int]*rigClient{}
	sleep := func(ms int64) {
		for range ms / 50 {
			r.nowMS += 50
			for loop := range 2 {
				r.server.env.Store.Handle(loop).Tick(r.nowMS)
				r.server.Tick(loop, r.nowMS)
			}
			r.resume()
		}
	}
	return patternServer{sleep: sleep, call: func(client int, args []string) []byte {
		if clients[client] == nil {
			clients[client] = r.dial()
		}
		if len(args) > 0 {
			clients[client].send(args...)
		}
		if reply := clients[client].reply(); reply != nil {
			return reply
		}
		sleep(patternWaitMS)
		return clients[client].reply()
	}}
}

var clientIDs = regexp.MustCompile(`\$id\d`)

// digestLine uses a separate client, so it works regardless of the other clients' state.
const digestLine = "9: debug digest"

// runPattern returns a pattern's requests with a server's replies.
func runPattern(t *testing.T, server patternServer, pattern string) string {
	server.call(9, []string{"ping"}) // before any password is set
	ids := map[string]string{}
	for _, name := range clientIDs.FindAllString(pattern, -1) {
		ids[name] = strings.Trim(string(server.call(int(name[3]-'0'), []string{"client", "id"})), ":\r\n")
	}
	if !strings.Contains(pattern, digestLine) {
		pattern += digestLine + "\n"
	}
	var out strings.Builder
	for line := range strings.Lines(pattern) {
		if line[0] == '\t' {
			continue
		}
		if out.WriteString(line); line[0] == '#' {
			continue
		}
		line = strings.TrimSpace(line)
		if text, ok := strings.CutPrefix(line, "sleep "); ok {
			ms, _ := strconv.ParseInt(text, 10, 64)
			server.sleep(ms)
			continue
		}
		l := parseTranscriptLine(t, clientIDs.ReplaceAllStringFunc(line, func(name string) string { return ids[name] }))
		fmt.Fprintf(&out, "\t%s\n", l.show(server.call(l.client, l.args)))
	}
	return out.String()
}
