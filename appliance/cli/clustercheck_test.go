package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/cluster/member"
)

func TestCheckOutlastsChangeOfLeader(t *testing.T) {
	const (
		equal       = `{"shard": 0, "tables": 5}`
		interrupted = `{"shard": 0, "error": "its leader changed", "leaderless": true}`
		repairing   = `{"shard": 7, "tables": 5, "different": [2], "repaired": [2]}`
	)
	for name, c := range map[string]struct {
		attempts []string // the comparisons that each attempt returns
		says     string   // "": the check passes
	}{
		"the leader changes":                   {[]string{interrupted, equal}, ""},
		"the leadership moves past both nodes": {[]string{"", equal}, ""},
		"the next leader completes the check":  {[]string{interrupted + "," + equal}, ""},
		"another shard differs":                {[]string{repairing}, "shard 0: it was not compared"},
		"a table cannot be locked":             {[]string{`{"shard": 0, "error": "Lock wait timeout"}`}, "Lock wait timeout"},
	} {
		for _, format := range []string{"--json=false", "--json"} {
			t.Run(name+format, func(t *testing.T) {
				asked := 0
				node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					if r.URL.Path != member.PathCheck {
						fmt.Fprint(w, `{"mysql": {"shards": [{"shard": 0, "ready": true, "leader": 1}]}}`)
						return
					}
					asked++
					fmt.Fprintf(w, `[{"node": 1, "reply": {"mysql": [%s]}}]`, c.attempts[min(asked, len(c.attempts))-1])
				}))
				code, _, stderr := run(t, "cluster", "slots", "--check", format, "--at", strings.TrimPrefix(node.URL, "http://"))
				node.Close()
				if (code == 0) != (c.says == "") || !strings.Contains(stderr, c.says) || asked != len(c.attempts) {
					t.Errorf("code %d after %d attempts: %s", code, asked, stderr)
				}
			})
		}
	}
}

func TestCheckSaysWhatItHasNotCompared(t *testing.T) {
	check := func(nodes, reply string, wantCode int, want string) {
		t.Helper()
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == member.PathCheck {
				fmt.Fprintf(w, `[{"node": 1, "reply": %s}]`, reply)
			} else {
				fmt.Fprintf(w, `{"nodes": [%s]}`, nodes)
			}
		}))
		defer node.Close()
		code, stdout, stderr := run(t, "cluster", "slots", "--check", "--at", strings.TrimPrefix(node.URL, "http://"))
		if code != wantCode || !strings.Contains(stdout+stderr, want) {
			t.Errorf("%s: code %d: %s%s", reply, code, stdout, stderr)
		}
	}
	check("", `{"changing": 5}`, 1, "node 1: none of its slots was compared")
	check("", `{"equal": 1, "changing": 5}`, 0, "5 changed meanwhile and were not compared")
	check("", `{"evicting": [2]}`, 0, "no keys were compared")
	check("", `{"evicting": [2], "mysql": [{"tables": 5}]}`, 0, "node 2 is evicting")
	check(`{"id": 3, "owned_slots": 7}`, `{"equal": 1}`, 0, "node 3 is down, so its 7 slots were not compared")
	check("", `{"mysql": [{"different": [2, 2], "repaired": [2], "silent": [4, 3]}]}`, 1, "on node 2; no answer from nodes 3 4; new copies go to node 2\n")
}
