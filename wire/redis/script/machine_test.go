package script

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/command"
)

// brokenHost panics in its commands, when it is polled, and when a script asks for a permission.
type brokenHost struct{ Host }

func (brokenHost) Run(*command.Call, [][]byte) string { panic("a bug") }
func (brokenHost) Poll() error                        { panic("a bug") }
func (brokenHost) MayRun([][]byte) (may, known bool)  { panic("a bug") }
func (brokenHost) Borrows() bool                      { return false }
func (brokenHost) Log(int, string)                    {}
func (brokenHost) MemoryLimit() int                   { return 64 << 20 }

func TestWhichPanicsEndTheProcess(t *testing.T) {
	for text, want := range map[string]bool{
		"redis.call('incr', 'k')":         true,
		"pcall(redis.pcall, 'incr', 'k')": true,
		"while true do end":               true,
		"redis.acl_check_cmd('get', 'k')": false,
	} {
		script, err := Compile(text)
		if err != nil {
			t.Fatal(err)
		}
		var c command.Call
		var cause any
		func() {
			defer func() { cause = recover() }()
			NewMachine().Run(&c, brokenHost{}, script, nil, nil)
		}()
		if (cause != nil) != want || !want && !strings.HasPrefix(string(c.Buf), "-ERR internal error") {
			t.Errorf("%s: panic %v, reply %q", text, cause, c.Buf)
		}
	}
}
