package gate

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
)

// A protocol describes a wire protocol to the gate: the server function that handles a request, and the encoding.
type protocol struct {
	name      string // also the name of its unix socket, if it has one
	function  string
	encode    func(request string) []byte
	readReply func(*bufio.Reader) error // fails for an error reply or a miss
}

const (
	module     = "github.com/pandabeardb/panda/"
	loopWakeUp = module + "netio.(*poller).serve"
)

var (
	memcache = &protocol{"memcache", loopWakeUp, func(request string) []byte { return []byte(request + "\r\n") }, readMemcache}
	redis    = &protocol{"redis", loopWakeUp, encodeRESP, readRESP}
	mysql    = &protocol{"mysql", module + "wire/mysql.(*conn).Serve", func(request string) []byte { return packet(0, "\x03"+request) }, readMySQL}
)

func readMemcache(r *bufio.Reader) error {
	line, err := r.ReadString('\n')
	if strings.HasPrefix(line, "VALUE ") {
		_, _ = r.ReadString('\n')
		_, err = r.ReadString('\n')
	} else if err == nil && line != "STORED\r\n" {
		err = fmt.Errorf("the reply is %q", line)
	}
	return err
}

func encodeRESP(request string) []byte {
	words := strings.Fields(request)
	b := fmt.Appendf(nil, "*%d\r\n", len(words))
	for _, w := range words {
		b = fmt.Appendf(b, "$%d\r\n%s\r\n", len(w), w)
	}
	return b
}

func readRESP(r *bufio.Reader) error {
	line, err := r.ReadString('\n')
	switch {
	case err != nil:
	case line[0] == '-' || line == "$-1\r\n":
		err = fmt.Errorf("the reply is %q", line)
	case line[0] == '$':
		_, err = r.ReadString('\n')
	}
	return err
}

func packet(sequence byte, payload string) []byte {
	return append(binary.LittleEndian.AppendUint32(nil, uint32(sequence)<<24|uint32(len(payload))), payload...)
}

func readPacket(r *bufio.Reader) ([]byte, error) {
	var header [4]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return nil, err
	}
	payload := make([]byte, binary.LittleEndian.Uint32(header[:])&0xffffff)
	_, err := io.ReadFull(r, payload)
	if err == nil && (len(payload) == 0 || payload[0] == 0xff) {
		err = fmt.Errorf("the reply is %q", payload)
	}
	return payload, err
}

// readMySQL reads an OK packet, or a result of one column and one row.
func readMySQL(r *bufio.Reader) error {
	p, err := readPacket(r)
	if err != nil || p[0] == 0 {
		return err
	}
	const eof = 0xfe
	for _, isEOF := range []bool{false, true, false, true} { // column, EOF, row, EOF
		if p, err = readPacket(r); err != nil {
			return err
		} else if (p[0] == eof) != isEOF {
			return fmt.Errorf("the result does not have one row: %q", p)
		}
	}
	return nil
}

type client struct {
	protocol *protocol
	conn     net.Conn
	reader   *bufio.Reader
	pending  int // replies that have not been read
}

// greet completes one exchange, after which the server has assigned the connection to a loop.
func (c *client) greet() error {
	switch c.protocol {
	case memcache:
		return c.do("set greeting 0 0 1\r\nv")
	case redis:
		return c.do("PING")
	}
	if _, err := readPacket(c.reader); err != nil {
		return err
	}
	const flags, packetMax, utf8 = "\x05\xa6\x00\x00", "\x00\x00\x00\x01", "\x21"
	if _, err := c.conn.Write(packet(1, flags+packetMax+utf8+strings.Repeat("\x00", 23)+"root\x00\x00")); err != nil {
		return err
	}
	return readMySQL(c.reader)
}

// send sends requests in one write.
func (c *client) send(requests ...string) error {
	var parts [][]byte
	for _, r := range requests {
		parts = append(parts, c.protocol.encode(r))
	}
	c.pending += len(requests)
	_, err := c.conn.Write(slices.Concat(parts...))
	return err
}

func (c *client) readReplies() (err error) {
	for ; c.pending > 0 && err == nil; c.pending-- {
		err = c.protocol.readReply(c.reader)
	}
	return err
}

func (c *client) do(requests ...string) error {
	if err := c.send(requests...); err != nil {
		return err
	}
	return c.readReplies()
}
