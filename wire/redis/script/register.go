package script

import (
	"strings"

	"github.com/pandabeardb/panda/wire/redis/lua"
)

// The type `loading` describes a library whose text is running.
type loading struct {
	library   *Library
	first     bool // no Machine has run it yet, so its Functions must be filled in
	callbacks map[string]lua.Value
}

// callbacks returns a library's functions by name. Each Machine runs the library's text once.
func (m *Machine) callbacks(library *Library, host Host) (map[string]lua.Value, error) {
	if callbacks := m.libraries[library]; callbacks != nil {
		return callbacks, nil
	}
	s, callbacks := m.s, map[string]lua.Value{}
	m.loading = &loading{library, len(library.Functions) == 0, callbacks}
	var globals *lua.Table
	err := m.protect(host, func() int {
		globals = m.newLoadingGlobals()
		s.Pin(globals.Value())
		s.Push(s.Load(library.chunk, globals))
		return 0
	}, func(lua.Value) { m.completeGlobals(globals) })
	if m.loading = nil; globals != nil {
		s.Unpin(globals.Value())
	}
	if err != nil {
		for _, f := range callbacks {
			s.Unpin(f)
		}
		return nil, err
	}
	m.libraries[library] = callbacks
	return callbacks, nil
}

// registerFunction is redis.register_function.
func (m *Machine) registerFunction(s *lua.State) int {
	if m.loading == nil { // called after loading, through a reference that a function has kept
		m.raise("ERR redis.register_function can only be called on FUNCTION LOAD command")
	}
	f := &Function{Library: m.loading.library}
	callback := s.Arg(2)
	switch {
	case s.ArgCount() == 1 && s.Arg(1).IsTable():
		callback = m.readNamedArguments(f, s.Table(s.Arg(1)))
	case s.ArgCount() == 1:
		m.raise("ERR calling redis.register_function with a single argument is only applicable to Lua table (representing named arguments).")
	case s.ArgCount() != 2:
		m.raise("ERR wrong number of arguments to redis.register_function")
	case !s.Arg(1).IsText():
		m.raise("ERR first argument to redis.register_function must be a string")
	case !callback.IsFunction():
		m.raise("ERR second argument to redis.register_function must be a function")
	default:
		f.Name = m.text(s.Arg(1))
	}
	if !validName(f.Name) {
		m.raise("ERR Library names can only contain letters, numbers, or underscores(_) and must be at least one character long")
	}
	if m.loading.callbacks[f.Name] != lua.Nil {
		m.raise("ERR Function already exists in the library")
	}
	m.loading.callbacks[f.Name] = s.Pin(callback)
	if m.loading.first {
		f.KeyUse.trace = s.Tracer(callback)
		f.Library.Functions = append(f.Library.Functions, f)
	}
	return 0
}

// readNamedArguments fills in a Function from a table, and returns its callback.
func (m *Machine) readNamedArguments(f *Function, t *lua.Table) (callback lua.Value) {
	require := func(ok bool, name, kind string) {
		if !ok {
			m.raise("ERR " + name + " argument given to redis.register_function must be a " + kind)
		}
	}
	for key, v := range t.All {
		if !key.IsText() {
			m.raise("ERR named argument key given to redis.register_function is not a string")
		}
		switch name := strings.ToLower(m.text(key)); name {
		case "function_name":
			require(v.IsText(), name, "string")
			f.Name = m.text(v)
		case "description":
			require(v.IsText(), name, "string")
			f.Description, f.Described = m.text(v), true
		case "callback":
			require(v.IsFunction(), name, "function")
			callback = v
		case "flags":
			m.readFlags(&f.Flags, m.s.Table(v))
		default:
			m.raise("ERR unknown argument given to redis.register_function")
		}
	}
	if f.Name == "" {
		m.raise("ERR redis.register_function must get a function name argument")
	}
	if callback == lua.Nil {
		m.raise("ERR redis.register_function must get a callback argument")
	}
	return callback
}

func (m *Machine) readFlags(flags *Flags, t *lua.Table) {
	if t == nil {
		m.raise("ERR flags argument to redis.register_function must be a table representing function flags")
	}
	flags.Given = true
	for i := 1; t.GetInt(i) != lua.Nil; i++ {
		if !flags.set(strings.ToLower(m.text(t.GetInt(i)))) {
			m.raise("ERR unknown flag given")
		}
	}
}
