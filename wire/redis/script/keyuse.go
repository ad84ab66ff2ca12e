package script

import (
	"slices"
	"sync"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/lua"
)

// A KeyUse determines whether a script or a function can name a key that its caller has not declared.
type KeyUse struct {
	trace    func(*lua.Tracing) ([]lua.TracedCall, bool)
	once     sync.Once
	confined bool
}

// The analysis `tracing` follows the values of KEYS to redis.call. The Harmless globals give access to neither KEYS nor
// redis.call. _G and loadstring would give access, so they are not listed.
var tracing = &lua.Tracing{
	List: "KEYS", Libraries: []string{"redis", "server"}, Functions: []string{"call", "pcall"},
	Harmless: []string{
		"ARGV", "assert", "bit", "cjson", "cmsgpack", "coroutine", "error", "getmetatable", "math", "next", "os", "pcall", "rawequal",
		"rawget", "rawset", "select", "setmetatable", "string", "struct", "table", "tonumber", "tostring", "type", "xpcall",
	},
}

// IsConfined reports whether the code passes only elements of KEYS as keys, in every command that it can call. Every
// call of IsConfined must pass the same table.
func (u *KeyUse) IsConfined(table *command.Table) bool {
	u.once.Do(func() {
		if u.trace != nil {
			calls, ok := u.trace(tracing)
			u.confined = ok && !slices.ContainsFunc(calls, func(c lua.TracedCall) bool { return !namesOnlyDeclaredKeys(table, &c) })
		}
	})
	return u.confined
}

func namesOnlyDeclaredKeys(table *command.Table, call *lua.TracedCall) bool {
	row := table.Find([][]byte{[]byte(call.Name)})
	if row == nil || row.HasSubcommands() || row.Everything || row.Walks || row.Flags&command.MovableKeys != 0 {
		return false
	}
	if row.First == 0 {
		return len(row.Keys) == 0
	}
	fixed := len(call.InList)
	if call.Variadic {
		if fixed--; (row.Last < 0 || row.Last >= fixed) && !call.InList[fixed] {
			return false
		}
	}
	for i := row.First; i < fixed && (row.Last < 0 || i <= row.Last); i += max(row.Step, 1) {
		if !call.InList[i] {
			return false
		}
	}
	return true
}
