package mysql

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// commands maps a packet's first byte to its handler. If a handler returns an SQL error, the client receives it; any
// other error closes the connection.
var commands = [256]func(c *conn, p []byte) error{
	0x01: (*conn).quit,           // COM_QUIT
	0x02: (*conn).use,            // COM_INIT_DB
	0x03: (*conn).query,          // COM_QUERY
	0x04: (*conn).fields,         // COM_FIELD_LIST
	0x07: (*conn).refresh,        // COM_REFRESH
	0x08: (*conn).shutdown,       // COM_SHUTDOWN
	0x09: (*conn).statistics,     // COM_STATISTICS
	0x0a: (*conn).processes,      // COM_PROCESS_INFO
	0x0c: (*conn).kill,           // COM_PROCESS_KILL
	0x0d: (*conn).debug,          // COM_DEBUG
	0x0e: (*conn).ping,           // COM_PING
	0x11: (*conn).changeUser,     // COM_CHANGE_USER
	0x12: (*conn).binlogDump,     // COM_BINLOG_DUMP
	0x15: (*conn).registerSlave,  // COM_REGISTER_SLAVE
	0x16: (*conn).prepare,        // COM_STMT_PREPARE
	0x17: (*conn).execute,        // COM_STMT_EXECUTE
	0x18: (*conn).longData,       // COM_STMT_SEND_LONG_DATA
	0x19: (*conn).closeStatement, // COM_STMT_CLOSE
	0x1a: (*conn).resetStatement, // COM_STMT_RESET
	0x1b: (*conn).option,         // COM_SET_OPTION
	0x1c: (*conn).fetch,          // COM_STMT_FETCH
	0x1e: (*conn).binlogDumpGTID, // COM_BINLOG_DUMP_GTID
	0x1f: (*conn).reset,          // COM_RESET_CONNECTION
}

// command executes the command in a packet.
func (c *conn) command(p []byte) error {
	run := (*conn).unknown
	if len(p) > 0 && commands[p[0]] != nil {
		run = commands[p[0]]
		p = p[1:]
	}
	err := run(c, p)
	if e, ok := err.(*errno.Error); ok {
		if c.session != nil {
			c.session.SetRowCount(-1)
		}
		return c.fail(e)
	}
	return err
}

// acknowledge answers a command that has run no statement. As in MySQL, ROW_COUNT() then describes that reply.
func (c *conn) acknowledge() error {
	c.session.SetRowCount(0)
	return c.done()
}

func (c *conn) unknown([]byte) error { return errno.New(errno.UnknownComError) }

func (c *conn) quit([]byte) error {
	c.quits = true
	return errClosed
}

func (c *conn) ping([]byte) error {
	if p, ok := c.session.(Pinger); ok {
		if err := p.Ping(); err != nil {
			return err
		}
	}
	return c.acknowledge()
}

func (c *conn) use(p []byte) error {
	if err := c.session.Use(string(p)); err != nil {
		return err
	}
	return c.acknowledge()
}

// scratchMax is how much scratch memory a connection keeps between queries.
const scratchMax = 1 << 10

// query handles COM_QUERY. Some clients end the text with a NUL byte.
func (c *conn) query(p []byte) error {
	if len(p) > 0 && p[len(p)-1] == 0 {
		p = p[:len(p)-1]
	}
	if isShutdown(p) {
		if err := c.session.Shutdown(); err != nil {
			return err
		}
		return c.acknowledge()
	}
	if c.client.LocalFiles && mayLoadFile(p, c.client.MultiStatements) {
		p = bytes.Clone(p) // the packets of a LOAD DATA LOCAL file reuse the input buffer
	}
	defer c.endReply()
	return c.session.Run(p, c.beginReply(false))
}

// isShutdown reports whether a query is the statement that replaces COM_SHUTDOWN in clients since MySQL 5.7. It concerns
// the node that the client is connected to, so it does not go to the session's shard.
func isShutdown(text []byte) bool {
	const word, lowerCase = "shutdown", 0x20
	if len(text) < len(word) || text[1]|lowerCase != word[1] && text[0] > ' ' { // rules out almost every query
		return false
	}
	return bytes.EqualFold(bytes.TrimRight(bytes.TrimSpace(text), " \t\r\n;"), []byte(word))
}

// mayLoadFile reports whether a query may contain LOAD DATA or LOAD XML. Most queries are ruled out by their first
// letter.
func mayLoadFile(text []byte, multiStatements bool) bool {
	const keyword, lowerCase = "infile", 0x20
	if len(text) < len(keyword) {
		return false
	}
	if first := text[0] | lowerCase; 'a' <= first && first <= 'z' && first != 'l' {
		if !multiStatements {
			return false
		}
		end := bytes.IndexByte(text, ';')
		if end < 0 {
			return false
		}
		text = text[end:]
	}
	for ; len(text) >= len(keyword); text = text[1:] {
		if text[2]|lowerCase == keyword[2] && bytes.EqualFold(text[:len(keyword)], []byte(keyword)) {
			return true
		}
	}
	return false
}

// beginReply returns the connection's result, ready for the next command.
func (c *conn) beginReply(binary bool) *result {
	c.reply = result{conn: c, binary: binary, targets: c.reply.targets, scratch: c.reply.scratch}
	return &c.reply
}

// endReply releases the memory that an idle connection does not need.
func (c *conn) endReply() {
	c.reply.columns, c.reply.cursor = nil, nil
	if cap(c.reply.scratch) > scratchMax {
		c.reply.scratch = nil
	}
}

func (c *conn) fields(p []byte) error {
	table, rest, _ := terminated(p)
	return c.session.Fields(table, string(rest), &result{conn: c, defaults: true})
}

// refreshes holds the statement for each bit of COM_REFRESH.
var refreshes = []string{"FLUSH PRIVILEGES", "FLUSH LOGS", "FLUSH TABLES", "FLUSH HOSTS", "FLUSH STATUS", "", "RESET SLAVE", "RESET MASTER"}

func (c *conn) refresh(p []byte) error {
	if len(p) == 0 {
		return errno.New(errno.UnknownComError)
	}
	for bit, statement := range refreshes {
		if p[0]>>bit&1 == 0 || statement == "" {
			continue
		}
		if err := c.session.Run([]byte(statement), silence{}); err != nil {
			return err
		}
	}
	return c.done()
}

func (c *conn) shutdown([]byte) error {
	if err := c.session.Shutdown(); err != nil {
		return err
	}
	return c.eof(c.settings.Status, 0)
}

// statistics handles COM_STATISTICS. The reply is a bare string.
func (c *conn) statistics([]byte) error {
	start := c.begin()
	c.out = append(c.out, c.session.Statistics()...)
	return c.end(start)
}

func (c *conn) processes([]byte) error {
	return c.session.Run([]byte("SHOW PROCESSLIST"), &result{conn: c})
}

func (c *conn) kill(p []byte) error {
	id, _ := number(p, 4)
	if err := c.session.Run(fmt.Appendf(nil, "KILL %d", id), silence{}); err != nil {
		return err
	}
	return c.done()
}

// debug handles COM_DEBUG, which requires the same privilege as SHOW ENGINE INNODB STATUS. That statement shows the
// threads and locks that MySQL 5.5 would log for COM_DEBUG.
func (c *conn) debug([]byte) error {
	if err := c.session.Run([]byte("SHOW ENGINE INNODB STATUS"), silence{}); err != nil {
		return err
	}
	return c.eof(c.settings.Status, 0)
}

// option handles COM_SET_OPTION, which turns multi-statement queries on or off, also for the connection's later sessions.
func (c *conn) option(p []byte) error {
	switch on, _ := number(p, 2); on {
	case 0:
		c.capabilities |= capMultiStatements
	case 1:
		c.capabilities &^= capMultiStatements
	default:
		return errno.New(errno.UnknownComError)
	}
	c.client.MultiStatements = c.capabilities.has(capMultiStatements)
	c.session.SetRowCount(-1)
	return c.eof(c.settings.Status, 0)
}

// number reads an integer of the given size in bytes, or a shorter one if p ends early.
func number(p []byte, size int) (n uint64, rest []byte) {
	size = min(size, len(p))
	for i := size - 1; i >= 0; i-- {
		n = n<<8 | uint64(p[i])
	}
	return n, p[size:]
}

// silence is an Output that discards results.
type silence struct{}

func (silence) Columns([]results.Column) error { return nil }
func (silence) Row([]values.Value) error       { return nil }
func (silence) End(*results.Status) error      { return nil }

func (silence) File(name string, _ func([]byte) error) error {
	return fmt.Errorf("BUG: a command asks for the file %s", strings.ToValidUTF8(name, "?"))
}
