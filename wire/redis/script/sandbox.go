package script

import (
	"time"

	"github.com/pandabeardb/panda/wire/redis/lua"
)

// openSandbox adds Redis's libraries to the globals, and makes everything read-only.
func (m *Machine) openSandbox() {
	s := m.s
	g := s.Globals()
	s.SetField(g, "getfenv", lua.Nil) // getfenv and setfenv would let a script change the globals of another script
	s.SetField(g, "setfenv", lua.Nil)
	s.SetField(g, "pcall", s.NewFunction(m.pcall))
	m.setAPI(g, m.scriptExports())
	s.SetField(g, "cjson", m.json.newLibrary(s).Value())
	s.SetField(g, "cmsgpack", newPackLibrary(s).Value())
	s.SetField(g, "struct", s.NewLibrary(structExports).Value())
	s.SetField(g, "bit", s.NewLibrary(bitExports).Value())
	if !m.redis70 {
		s.SetField(g, "os", s.NewLibrary([]lua.Export{{Name: "clock", Function: clock}}).Value())
	}
	for _, v := range g.All {
		if library := s.Table(v); library != nil {
			library.SetReadOnly(true)
		}
	}
	s.StringMetatable().SetReadOnly(true)
	strict := s.NewLibrary([]lua.Export{{Name: "__index", Function: m.refuseUnknownGlobal}})
	strict.SetReadOnly(true)
	g.SetMetatable(strict)
	m.globals = g
	m.setArguments(lua.False, lua.False)
}

var clockStart = time.Now()

// clock is os.clock, for scripts that time themselves. It returns elapsed seconds, because the process's CPU time would
// include other loops.
func clock(s *lua.State) int { return s.Return(lua.Number(time.Since(clockStart).Seconds())) }

// setAPI installs the server's library under Redis's name and under Valkey's.
func (m *Machine) setAPI(globals *lua.Table, exports []lua.Export) (redis, server *lua.Table) {
	redis = m.newAPI(exports)
	for i, e := range exports {
		if e.Name != "call" && e.Name != "pcall" {
			exports[i].Function = m.namedServer(e.Function)
		}
	}
	server = m.newAPI(exports)
	m.s.SetField(globals, "redis", redis.Value())
	m.s.SetField(globals, "server", server.Value())
	return redis, server
}

// namedServer wraps a function so that its errors use the name by which the script called it: server.log, not
// redis.log.
func (m *Machine) namedServer(f func(*lua.State) int) func(*lua.State) int {
	return func(s *lua.State) int {
		m.viaServer = true
		defer func() { m.viaServer = false }()
		return f(s)
	}
}

func (m *Machine) refuseUnknownGlobal(s *lua.State) int {
	s.Errorf("Script attempted to access nonexistent global variable '%s'", m.text(s.Arg(2)))
	return 0
}

// newLoadingGlobals returns the globals of a library that is about to be loaded. They offer only register_function and
// log.
func (m *Machine) newLoadingGlobals() *lua.Table {
	g := m.s.NewTable(0, 2)
	redis, server := m.setAPI(g, []lua.Export{{Name: "register_function", Function: m.registerFunction}, {Name: "log", Function: m.log}})
	for _, t := range []*lua.Table{g, redis, server} {
		t.SetMetatable(m.globals.Metatable())
		t.SetReadOnly(true)
	}
	return g
}

// completeGlobals gives a loaded library the globals of scripts, without KEYS and ARGV.
func (m *Machine) completeGlobals(g *lua.Table) {
	g.SetReadOnly(false)
	for key, v := range m.globals.All {
		if v == m.globals.Value() {
			v = g.Value()
		}
		if key != m.names[nameKeys] && key != m.names[nameArgv] {
			m.s.Set(g, key, v)
		}
	}
	g.SetReadOnly(true)
}

// pcall is like Lua's pcall, but returns the text of an error table, as in Redis.
func (m *Machine) pcall(s *lua.State) int {
	n := lua.Pcall(s)
	if t := s.Table(s.Arg(2)); t != nil && s.Arg(1) == lua.False {
		if text := m.field(t, nameErr); text.IsText() {
			s.Args()[1] = text
		}
	}
	return n
}
