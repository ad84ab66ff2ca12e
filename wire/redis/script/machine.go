package script

import (
	"errors"
	"fmt"
	"runtime/debug"
	"strconv"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/lua"
)

// Host is the server, as a script sees it.
type Host interface {
	// Run runs a command, which appends its reply to c. If the command may not run, Run returns the error text.
	Run(c *command.Call, args [][]byte) (refusal string)
	// Borrows reports whether the server still refers to the arguments of earlier commands.
	Borrows() bool
	// MayRun reports whether the user may run a command. The result `known` is false if there is no such command.
	MayRun(args [][]byte) (may, known bool)
	// Log writes a line to the server's log.
	Log(level int, text string)
	// Poll is called many times a second while a script runs. An error ends the script.
	Poll() error
	// MemoryLimit returns how many bytes the interpreter may use.
	MemoryLimit() int
}

// A Machine is an interpreter with the scripts and libraries that it has loaded. It is not safe for concurrent use.
type Machine struct {
	s         *lua.State
	names     [nameCount]lua.Value
	globals   *lua.Table // the globals of scripts
	scripts   map[*Script]lua.Value
	libraries map[*Library]map[string]lua.Value
	flushes   int64    // Scripts.flushes, as Tidy last saw it
	loading   *loading // the library whose text is running
	json      jsonCodec
	redis70   bool

	// These fields describe the running script.
	host      Host
	call      *command.Call
	words     words
	inServer  bool   // the server is running a command, of the script or of another client
	viaServer bool   // a function of the table "server" is running
	resp3     bool   // see redis.setresp
	source    string // where an uncaught error was raised
	line      int

	tidiedBytes int // the size of the heap after the last Tidy
}

// name is the index of a string that the Machine has preallocated.
type name int

const (
	nameKeys name = iota
	nameArgv
	nameErr
	nameOK
	nameCounted // marks a command error that the server has already counted
	nameDouble
	nameMap
	nameSet
	nameBigNumber
	nameVerbatim
	nameFormat
	nameString
	nameCount
)

var nameTexts = [nameCount]string{
	"KEYS", "ARGV", "err", "ok", "ignore_error_stats_update", "double", "map", "set", "big_number", "verbatim_string", "format", "string",
}

// NewMachine returns an interpreter without scripts.
func NewMachine() *Machine { return NewMachineOf(false) }

// NewMachineOf is NewMachine for a server that may report Redis 7.0.
func NewMachineOf(redis70 bool) *Machine {
	m := &Machine{redis70: redis70}
	m.open()
	return m
}

// IsRedis70 reports whether the Machine behaves as Redis 7.0.
func (m *Machine) IsRedis70() bool { return m.redis70 }

func (m *Machine) open() {
	*m = Machine{redis70: m.redis70, scripts: map[*Script]lua.Value{}, libraries: map[*Library]map[string]lua.Value{}}
	m.s = lua.NewState(lua.Config{
		Poll:        m.poll,
		MemoryLimit: func() int { return m.host.MemoryLimit() },
	})
	for i, text := range nameTexts {
		m.names[i] = m.s.Pin(m.s.NewString(text))
	}
	m.openSandbox()
}

func (m *Machine) poll() error {
	m.inServer = true
	err := m.host.Poll()
	m.inServer = false
	return err
}

// MemoryBytes returns the size of the interpreter's heap.
func (m *Machine) MemoryBytes() int { return m.s.MemoryBytes() }

// Tidy frees the scripts and libraries that the server no longer has. It does nothing while a script runs.
func (m *Machine) Tidy(scripts *Scripts, libraries *Libraries) {
	if m.host != nil {
		return
	}
	before := len(m.scripts) + len(m.libraries)
	if n := scripts.flushes.Load(); n != m.flushes {
		m.flushes = n
		m.forgetScripts()
	}
	for library, callbacks := range m.libraries {
		if libraries.get().byName[library.Name] != library {
			for _, f := range callbacks {
				m.s.Unpin(f)
			}
			delete(m.libraries, library)
		}
	}
	if len(m.scripts)+len(m.libraries) < before {
		m.s.Shrink()
	} else if bytes := m.s.MemoryBytes(); bytes != m.tidiedBytes && bytes < smallHeapBytes {
		m.s.Collect()
	}
	m.tidiedBytes = m.s.MemoryBytes()
}

// smallHeapBytes is the largest heap that Tidy garbage-collects after use, so that INFO does not report mostly garbage.
const smallHeapBytes = 256 << 10

// maxLoadedScripts is how many scripts a Machine keeps loaded. A client that embeds values in a script's text creates
// new scripts without end.
const maxLoadedScripts = 1024

func (m *Machine) function(script *Script) lua.Value {
	f, ok := m.scripts[script]
	if !ok {
		if len(m.scripts) >= maxLoadedScripts || m.s.MemoryBytes() > lua.GuaranteedBytes {
			m.forgetScripts()
		}
		f = m.s.Pin(m.s.Load(script.chunk, m.globals))
		m.scripts[script] = f
	}
	return f
}

func (m *Machine) forgetScripts() {
	for _, f := range m.scripts {
		m.s.Unpin(f)
	}
	clear(m.scripts)
}

// Run runs a script, and writes its result to c. It copies keys and args.
func (m *Machine) Run(c *command.Call, host Host, script *Script, keys, args [][]byte) {
	m.run(c, host, script.SHA, func() int {
		m.s.Push(m.function(script))
		m.setArguments(m.list(keys), m.list(args))
		return 0
	})
}

// Call runs a function of a library, and writes its result to c.
func (m *Machine) Call(c *command.Call, host Host, f *Function, keys, args [][]byte) {
	callbacks, err := m.callbacks(f.Library, host)
	if err != nil {
		c.Error(err.Error())
		return
	}
	m.run(c, host, f.Name, func() int {
		m.s.Push(callbacks[f.Name])
		m.s.Push(m.list(keys))
		m.s.Push(m.list(args))
		return 2
	})
}

// setArguments sets the globals KEYS and ARGV, for which the table always has room.
func (m *Machine) setArguments(keys, args lua.Value) {
	m.globals.SetReadOnly(false)
	m.s.Set(m.globals, m.names[nameKeys], keys)
	m.s.Set(m.globals, m.names[nameArgv], args)
	m.globals.SetReadOnly(true)
}

// list returns a table of strings.
func (m *Machine) list(words [][]byte) lua.Value {
	t := m.s.NewTable(len(words), 0)
	for i, w := range words {
		t.Items()[i] = m.s.NewBytes(w)
	}
	return t.Value()
}

// run calls a Lua function and writes its result to c. The callback `push` pushes the function and its arguments, and
// returns the number of arguments.
func (m *Machine) run(c *command.Call, host Host, name string, push func() (args int)) {
	m.call, m.resp3, m.json.jsonSettings = c, false, jsonDefaults
	dialect, start := c.RESP3, c.Mark()
	err := m.protect(host, push, func(result lua.Value) {
		c.RESP3 = dialect
		m.writeValue(c, result, start, 0)
	})
	m.call = nil
	m.words.dropList()
	if err == nil {
		return
	}
	c.RESP3, c.Buf = dialect, c.Buf[:start]
	text := err.Error()
	if m.source != "" {
		text += " script: " + name + ", on " + m.source + ":" + strconv.Itoa(m.line) + "."
	}
	c.Error(text)
	c.Counted = errors.As(err, new(commandError))
}

// commandError is the error of a command that a script has called.
type commandError string

func (e commandError) Error() string { return string(e) }

// protect calls a Lua function in protected mode. The callback `push` puts the function on the stack, and the callback
// `use` receives its result. The returned error is meant for the client.
func (m *Machine) protect(host Host, push func() (args int), use func(result lua.Value)) (err error) {
	m.host, m.source = host, ""
	defer func() {
		if m.inServer { // a command has panicked, and may have left its keys half changed or locked
			return
		}
		if r := recover(); r != nil { // a panic in the interpreter must not end the process
			host.Log(LogWarning, fmt.Sprintf("BUG: a script has panicked: %v\n%s", r, debug.Stack()))
			m.open()
			err = errorText("ERR internal error in the script engine")
		}
		m.host = nil
	}()
	thrown, failed := m.s.Protect(func() {
		if !m.s.ProtectedCall(push(), 1, m.locateError) {
			m.s.Raise(m.s.Pop())
		}
		use(m.s.Pop())
	})
	if failed {
		err = m.errorOf(thrown)
	}
	m.setArguments(lua.False, lua.False)
	m.s.Trim()
	return err
}

// locateError notes where an uncaught error was raised, and converts it to a table or a string.
func (m *Machine) locateError(s *lua.State, err lua.Value) lua.Value {
	m.source, m.line = s.Position()
	if err.IsTable() {
		return err
	}
	return s.ToString(err)
}

func (m *Machine) errorOf(thrown lua.Value) error {
	t := m.s.Table(thrown)
	if t == nil {
		return errorText("ERR " + m.text(thrown))
	}
	text := m.field(t, nameErr)
	switch {
	case !text.IsText():
		return errorText("ERR unknown error")
	case m.field(t, nameCounted).IsTrue():
		return commandError(m.text(text))
	}
	return errorText(m.text(text))
}

// text returns a string or a number as a Go string, and "" for any other value.
func (m *Machine) text(v lua.Value) string {
	switch {
	case v.IsString():
		return string(m.s.Bytes(v))
	case v.IsNumber():
		return string(m.s.AppendText(nil, v))
	}
	return ""
}

func (m *Machine) field(t *lua.Table, key name) lua.Value { return m.s.Get(t, m.names[key]) }

// tableWith returns a table with one field.
func (m *Machine) tableWith(key name, v lua.Value) *lua.Table {
	t := m.s.NewTable(0, 1)
	m.s.Set(t, m.names[key], v)
	return t
}
