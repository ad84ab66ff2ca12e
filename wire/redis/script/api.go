package script

import (
	"strings"

	"github.com/pandabeardb/panda/wire/redis/lua"
)

// The levels of redis.log.
const (
	LogDebug = iota
	LogVerbose
	LogNotice
	LogWarning
)

var constants = []struct {
	name  string
	value int
}{
	{"LOG_DEBUG", LogDebug}, {"LOG_VERBOSE", LogVerbose}, {"LOG_NOTICE", LogNotice}, {"LOG_WARNING", LogWarning},
	{"REPL_NONE", 0}, {"REPL_AOF", 1}, {"REPL_SLAVE", 2}, {"REPL_REPLICA", 2}, {"REPL_ALL", 3},
}

// newAPI returns the table "redis" with the given functions.
func (m *Machine) newAPI(exports []lua.Export) *lua.Table {
	t := m.s.NewLibrary(exports)
	for _, c := range constants {
		m.s.SetField(t, c.name, lua.Int(c.value))
	}
	version, number := "7.2.11", 0x07020B
	if m.redis70 {
		version, number = "7.0.15", 0x07000F
	}
	m.s.SetField(t, "REDIS_VERSION", m.s.NewString(version))
	m.s.SetField(t, "REDIS_VERSION_NUM", lua.Int(number))
	return t
}

func (m *Machine) scriptExports() []lua.Export {
	return []lua.Export{
		{Name: "call", Function: func(s *lua.State) int { return m.command(s, true) }},
		{Name: "pcall", Function: func(s *lua.State) int { return m.command(s, false) }},
		{Name: "error_reply", Function: m.errorReply},
		{Name: "status_reply", Function: m.statusReply},
		{Name: "sha1hex", Function: m.sha1hex},
		{Name: "log", Function: m.log},
		{Name: "setresp", Function: m.setRESP},
		{Name: "set_repl", Function: m.setReplication},
		{Name: "acl_check_cmd", Function: m.checkACL},
		{Name: "replicate_commands", Function: func(s *lua.State) int { return s.Return(lua.True) }},
		// These two functions do nothing outside a debugging session, and this server has no debugger.
		{Name: "breakpoint", Function: func(s *lua.State) int { return s.Return(lua.False) }},
		{Name: "debug", Function: func(*lua.State) int { return 0 }},
	}
}

// errorTable returns the table that represents an error reply.
func (m *Machine) errorTable(text string) lua.Value {
	return m.tableWith(nameErr, m.s.NewString(text)).Value()
}

// raise raises an error reply. It does not return.
func (m *Machine) raise(text string) {
	if m.viaServer {
		text = strings.Replace(text, " redis.", " server.", 1)
	}
	m.s.Raise(m.errorTable(text))
}

// commandSteps is the number of interpreter steps that one command counts as, for polling.
const commandSteps = 16

// command is redis.call, which raises errors, and redis.pcall, which returns them.
func (m *Machine) command(s *lua.State, raises bool) int {
	if m.call == nil {
		m.raise("ERR redis.call/pcall can only be called inside a script invocation")
	}
	s.Spend(commandSteps)
	c := m.call
	start := c.Mark()
	args, refusal := m.commandArgs(s)
	if refusal == "" {
		c.RESP3, m.inServer = m.resp3, true
		refusal = m.host.Run(c, args)
		m.inServer = false
	}
	var result lua.Value
	failed := refusal != ""
	if failed {
		result = m.commandErrorTable(s.NewString(refusal))
	} else {
		reply := c.Buf[start:]
		c.Buf, failed = c.Buf[:start], reply[0] == '-'
		result, _ = m.readReply(reply)
	}
	if failed && raises {
		s.Raise(result)
	}
	return s.Return(result)
}

func (m *Machine) commandErrorTable(text lua.Value) lua.Value {
	t := m.tableWith(nameErr, text)
	m.s.Set(t, m.names[nameCounted], lua.True)
	return t.Value()
}

// commandArgs converts the arguments of a Native to the arguments of a command.
func (m *Machine) commandArgs(s *lua.State) (args [][]byte, refusal string) {
	if s.ArgCount() == 0 {
		return nil, "ERR Please specify at least one argument for this redis lib call"
	}
	if !m.host.Borrows() {
		m.words.reset()
	}
	args, size := m.words.newList(s.ArgCount()), 0
	for i, v := range s.Args() {
		switch {
		case v.IsString():
			text := s.Bytes(v)
			if size += len(text); size > wordBlockBytes {
				s.CheckLength(size)
			}
			args[i] = m.words.copy(text)
		case v.IsNumber():
			args[i] = m.words.number(v.Float(), m.redis70)
		default:
			return nil, "ERR Lua redis lib command arguments must be strings or integers"
		}
	}
	return args, ""
}

const errReplyArgs = "ERR wrong number or type of arguments"

func (m *Machine) errorReply(s *lua.State) int {
	if s.ArgCount() != 1 || !s.Arg(1).IsString() {
		return s.Return(m.errorTable(errReplyArgs))
	}
	text := strings.TrimRight(strings.TrimPrefix(m.text(s.Arg(1)), "-"), "\r\n")
	if !strings.Contains(text, " ") {
		text = "ERR " + text
	}
	return s.Return(m.errorTable(text))
}

func (m *Machine) statusReply(s *lua.State) int {
	if s.ArgCount() != 1 || !s.Arg(1).IsString() {
		return s.Return(m.errorTable(errReplyArgs))
	}
	return s.Return(m.tableWith(nameOK, s.Arg(1)).Value())
}

func (m *Machine) sha1hex(s *lua.State) int {
	if s.ArgCount() != 1 {
		m.raise("ERR wrong number of arguments")
	}
	var text []byte
	if s.Arg(1).IsText() {
		text = s.CheckBytes(1)
	}
	return s.Return(s.Finish(appendSHA(s.Buffer(), text)))
}

func (m *Machine) log(s *lua.State) int {
	level, ok := s.ToNumber(s.Arg(1))
	switch {
	case s.ArgCount() < 2:
		m.raise("ERR redis.log() requires two arguments or more.")
	case !ok:
		m.raise("ERR First argument must be a number (log level).")
	case !(level >= LogDebug && level <= LogWarning):
		m.raise("ERR Invalid debug level.")
	}
	var line []byte
	for i, v := range s.Args()[1:] {
		if v.IsText() {
			if i > 0 {
				line = append(line, ' ')
			}
			line = s.AppendText(line, v)
		}
	}
	s.Spend(commandSteps)
	m.host.Log(int(level), string(line))
	return 0
}

func (m *Machine) setRESP(s *lua.State) int {
	if s.ArgCount() != 1 {
		m.raise("ERR redis.setresp() requires one argument.")
	}
	version, _ := s.ToNumber(s.Arg(1))
	if version != 2 && version != 3 {
		m.raise("ERR RESP version must be 2 or 3.")
	}
	m.resp3 = version == 3
	return 0
}

// setReplication only checks its argument: a script's changes always go to the log and the replicas as one step.
func (m *Machine) setReplication(s *lua.State) int {
	if s.ArgCount() != 1 {
		m.raise("ERR redis.set_repl() requires two arguments.")
	}
	if flags, ok := s.ToNumber(s.Arg(1)); !ok || flags < 0 || flags > 3 {
		m.raise("ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.")
	}
	return 0
}

func (m *Machine) checkACL(s *lua.State) int {
	args, refusal := m.commandArgs(s)
	if refusal != "" {
		m.raise(refusal)
	}
	may, known := m.host.MayRun(args)
	if !known {
		m.raise("ERR Invalid command passed to redis.acl_check_cmd()")
	}
	return s.Return(lua.Bool(may))
}
