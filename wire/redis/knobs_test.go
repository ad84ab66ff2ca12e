package redis

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/conf"
)

// TestRenamed checks that a renamed command is available only under its new name, including in scripts and COMMAND.
func TestRenamed(t *testing.T) {
	r := newRig(t)
	r.server.conf.Directives = []conf.Directive{{Name: "rename-command", Args: []string{"CONFIG", "secret"}}, {Name: "rename-command", Args: []string{"FLUSHALL", ""}}}
	if err := r.server.renameCommands(); err != nil {
		t.Fatal(err)
	}
	c := r.dial()
	for _, request := range []string{"config get port", "FlushAll", "eval return(redis.call('flushall')) 0"} {
		if got := c.call(strings.Fields(request)...); got[0] != '-' || !strings.Contains(strings.ToLower(got), "unknown") {
			t.Errorf("%s: %q", request, got)
		}
	}
	if got := c.call("SECRET", "get", "port"); got != "*2\r\n$4\r\nport\r\n$4\r\n6379\r\n" {
		t.Errorf("%q", got)
	}
	for _, args := range [][]string{{"none", "x"}, {"get", "set"}, {"get"}} {
		r.server.conf.Directives = []conf.Directive{{Name: "rename-command", Args: args}}
		if r.server.renameCommands() == nil {
			t.Errorf("%q did not fail", args)
		}
	}
}
