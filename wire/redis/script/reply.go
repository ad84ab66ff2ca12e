package script

import (
	"bytes"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/lua"
)

// readReply converts the reply at the start of b, and returns the rest of b. The reply comes from one of this server's
// commands.
func (m *Machine) readReply(b []byte) (v lua.Value, rest []byte) {
	s := m.s
	switch kind := b[0]; kind {
	case ':':
		n, rest := readInteger(b)
		return lua.Int(n), rest
	case '$', '=':
		n, rest := readInteger(b)
		if n < 0 {
			return lua.False, rest
		}
		if kind == '$' {
			return s.NewBytes(rest[:n]), rest[n+2:]
		}
		t := m.tableWith(nameFormat, s.NewBytes(rest[:3]))
		s.Set(t, m.names[nameString], s.NewBytes(rest[4:n]))
		return m.tableWith(nameVerbatim, t.Value()).Value(), rest[n+2:]
	case '*', '>':
		n, rest := readInteger(b)
		if n < 0 {
			return lua.False, rest
		}
		t := s.NewTable(n, 0)
		for i := range t.Items() {
			t.Items()[i], rest = m.readReply(rest)
		}
		return t.Value(), rest
	case '%', '~', '|':
		return m.readUnordered(b)
	}
	end := bytes.IndexByte(b, '\r')
	return m.readLine(b[0], b[1:end]), b[end+2:]
}

// readInteger reads the number after a reply's first byte, and the end of its line.
func readInteger(b []byte) (n int, rest []byte) {
	i, sign := 1, 1
	if b[i] == '-' {
		i, sign = 2, -1
	}
	for ; b[i] != '\r'; i++ {
		n = 10*n + int(b[i]-'0')
	}
	return sign * n, b[i+2:]
}

func (m *Machine) readLine(kind byte, line []byte) lua.Value {
	switch kind {
	case '+':
		return m.tableWith(nameOK, m.s.NewBytes(line)).Value()
	case '-':
		return m.commandErrorTable(m.s.NewBytes(line))
	case '#':
		return lua.Bool(line[0] == 't')
	case ',':
		f, _ := lua.ScanNumber(line)
		return m.tableWith(nameDouble, lua.Number(f)).Value()
	case '(':
		return m.tableWith(nameBigNumber, m.s.NewBytes(line)).Value()
	}
	return lua.Nil
}

// readUnordered reads a map, a set, or a reply that is preceded by attributes.
func (m *Machine) readUnordered(b []byte) (v lua.Value, rest []byte) {
	n, rest := readInteger(b)
	t := m.s.NewTable(0, 0)
	for range n {
		key, value := lua.Nil, lua.True
		if key, rest = m.readReply(rest); b[0] != '~' {
			value, rest = m.readReply(rest)
		}
		m.s.Set(t, key, value)
	}
	switch b[0] {
	case '%':
		return m.tableWith(nameMap, t.Value()).Value(), rest
	case '~':
		return m.tableWith(nameSet, t.Value()).Value(), rest
	}
	return m.readReply(rest) // scripts do not see attributes
}

// maxReplyDepth is how deeply the tables of a result may nest.
const maxReplyDepth = 1000

// writeValue writes a script's result, or a part of it. The whole reply begins at the offset `start`. The reply counts
// toward the script's memory, because a few tables that share their elements can expand to a reply of any size.
func (m *Machine) writeValue(c *command.Call, v lua.Value, start, depth int) {
	switch v.Type() {
	case lua.TypeString:
		c.Bulk(m.s.Bytes(v))
	case lua.TypeNumber:
		c.Int(lua.Truncate(v.Float()))
	case lua.TypeBoolean:
		switch {
		case m.resp3:
			c.Bool(v.IsTrue())
		case v.IsTrue():
			c.Int(1)
		default:
			c.Null()
		}
	case lua.TypeTable:
		if t := m.s.Table(v); depth == maxReplyDepth {
			c.Error("ERR reached lua stack limit")
		} else if !t.HasFields() || !m.writeTagged(c, t, start, depth+1) {
			m.writeArray(c, t, start, depth+1)
		}
	default:
		c.Null()
	}
	if depth > 0 {
		m.s.CheckLength(len(c.Buf) - start)
	}
}

func (m *Machine) writeArray(c *command.Call, t *lua.Table, start, depth int) {
	n := 0
	for t.GetInt(n+1) != lua.Nil {
		n++
	}
	m.s.Spend(1)
	c.Array(n)
	for i := 1; i <= n; i++ {
		m.writeValue(c, t.GetInt(i), start, depth)
	}
}

var oneLine = strings.NewReplacer("\r", " ", "\n", " ")

// writeTagged writes a table that represents another kind of reply, such as {ok = "OK"}. It returns false for any other
// table.
func (m *Machine) writeTagged(c *command.Call, t *lua.Table, start, depth int) bool {
	if text := m.field(t, nameErr); text.IsString() {
		c.Error(m.text(text))
		c.Counted = m.field(t, nameCounted).IsTrue()
	} else if text := m.field(t, nameOK); text.IsString() {
		if line := m.s.Bytes(text); bytes.ContainsAny(line, "\r\n") {
			c.Simple(oneLine.Replace(string(line)))
		} else {
			c.Simple(string(line))
		}
	} else if n := m.field(t, nameDouble); n.IsNumber() {
		c.Double(n.Float())
	} else if digits := m.field(t, nameBigNumber); digits.IsString() {
		c.BigNumber(oneLine.Replace(m.text(digits)))
	} else if v := m.s.Table(m.field(t, nameVerbatim)); v != nil && m.field(v, nameFormat).IsString() && m.field(v, nameString).IsString() {
		c.Verbatim((m.text(m.field(v, nameFormat)) + "   ")[:3], m.text(m.field(v, nameString)))
	} else if pairs := m.s.Table(m.field(t, nameMap)); pairs != nil {
		c.Map(countEntries(m.s, pairs))
		for key, value := range pairs.All {
			m.writeValue(c, key, start, depth)
			m.writeValue(c, value, start, depth)
		}
	} else if members := m.s.Table(m.field(t, nameSet)); members != nil {
		c.Set(countEntries(m.s, members))
		for key := range members.All {
			m.writeValue(c, key, start, depth)
		}
	} else {
		return false
	}
	return true
}

func countEntries(s *lua.State, t *lua.Table) (n int) {
	for range t.All {
		n++
	}
	s.Spend(1 + n)
	return n
}
