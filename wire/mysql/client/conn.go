package client

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha1"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

const (
	packetMax    = 1<<24 - 1
	utf8mb4      = 45 // utf8mb4_general_ci
	connectLimit = 10 * time.Second

	withSchema  = 0x8
	compressed  = 0x20
	ignoreSpace = 0x100
	encrypted   = 0x800
	plugins     = 0x80000
	// capabilities are, in order: long passwords, long column flags, protocol 4.1, an interactive client, transactions,
	// secure passwords, multiple statements and multiple results.
	capabilities = 0x1 | 0x4 | 0x200 | 0x400 | 0x2000 | 0x8000 | 0x10000 | 0x20000

	comQuit  = 1
	comQuery = 3

	isOK    = 0x00
	isFile  = 0xfb // the server asks for a file
	isEOF   = 0xfe
	isError = 0xff

	native = "mysql_native_password"
)

// An Error is an error packet from the server.
type Error struct {
	Code        int
	State, Text string
}

func (e *Error) Error() string { return fmt.Sprintf("ERROR %d (%s): %s", e.Code, e.State, e.Text) }

// ErrProtocol reports a malformed packet.
var ErrProtocol = errors.New("the server does not speak MySQL's protocol")

// ErrPacketTooLarge reports a packet beyond Options.PacketMax.
var ErrPacketTooLarge = errors.New("the server sent a packet that is too large")

// Options say how to log in.
type Options struct {
	User, Password, Schema string
	Collation              byte
	Timeout                time.Duration // of the handshake
	TLS                    *tls.Config   // if not nil, the login fails unless the connection is encrypted
	Compress               bool          // use compression if the server offers it
	IgnoreSpace            bool          // allow spaces after the names of functions, as the drivers for Node.js do
	PacketMax              int           // 0: no limit
	// Without TLS, caching_sha2_password encrypts the password with PublicKey, which is in PEM format. If that is nil, the
	// client asks the server for its key, unless NoKeyRequest is set.
	PublicKey    []byte
	NoKeyRequest bool
}

// A Conn is a connection.
type Conn struct {
	conn    net.Conn
	in      *bufio.Reader
	frames  *frames // nil without compression
	offered uint32  // the server's capabilities
	limit   int     // Options.PacketMax
	seq     byte
	buf     []byte
	ID      uint32 // CONNECTION_ID()
	Version string
}

// Dial connects and logs in. schema may be empty.
func Dial(ctx context.Context, network, address, user, password, schema string) (*Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectLimit)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return Login(conn, user, password, schema, utf8mb4, connectLimit)
}

// Login performs the handshake on conn with the given collation, and closes conn if that fails.
func Login(conn net.Conn, user, password, schema string, collation byte, timeout time.Duration) (*Conn, error) {
	return LoginWith(conn, Options{User: user, Password: password, Schema: schema, Collation: collation, Timeout: timeout})
}

// LoginWith is Login with all options.
func LoginWith(conn net.Conn, o Options) (*Conn, error) {
	c := &Conn{conn: conn, in: bufio.NewReaderSize(conn, 64<<10), limit: o.PacketMax}
	if err := c.handshake(o); err != nil {
		conn.Close()
		return nil, err
	}
	return c, nil
}

// Close ends the connection.
func (c *Conn) Close() error { return errors.Join(c.Send([]byte{comQuit}), c.conn.Close()) }

// Send sends a command packet. The caller reads the response with Receive.
func (c *Conn) Send(command []byte) error {
	if c.seq = 0; c.frames != nil {
		c.frames.number = 0
	}
	return c.Reply(command)
}

func (c *Conn) handshake(o Options) error {
	user, password, schema := o.User, o.Password, o.Schema
	if err := c.conn.SetDeadline(time.Now().Add(o.Timeout)); err != nil {
		return err
	}
	p, err := c.Receive()
	if err != nil {
		return err
	}
	scramble, err := c.parseGreeting(p)
	if err != nil {
		return err
	}
	flags := uint32(capabilities | plugins)
	if schema != "" {
		flags |= withSchema
	}
	if o.IgnoreSpace {
		flags |= ignoreSpace
	}
	if o.Compress {
		flags |= c.offered & compressed
	}
	if o.TLS != nil {
		flags |= encrypted
	}
	reply := binary.LittleEndian.AppendUint32(nil, flags)
	reply = binary.LittleEndian.AppendUint32(reply, packetMax)
	reply = append(append(reply, o.Collation), make([]byte, 23)...)
	if o.TLS != nil {
		if err := c.startTLS(reply, o.TLS); err != nil {
			return err
		}
	}
	reply = append(append(reply, user...), 0)
	proof := prove(password, scramble)
	reply = append(append(reply, byte(len(proof))), proof...)
	if schema != "" {
		reply = append(append(reply, schema...), 0)
	}
	if err := c.Reply(append(reply, native+"\x00"...)); err != nil {
		return err
	}
	p, err = c.Receive()
	if err == nil && p[0] == isEOF { // the server requests another plugin, or sends a new scramble
		name, rest, _ := bytes.Cut(p[1:], []byte{0})
		switch scramble = bytes.Clone(bytes.TrimSuffix(rest, []byte{0})); string(name) {
		case native:
			_, err = c.exchange(prove(password, scramble))
		case cachingSHA2:
			err = c.authenticateSHA2(o, scramble)
		default:
			err = fmt.Errorf("the account requires the authentication plugin %q, which this client does not support", name)
		}
	}
	if err != nil {
		return err
	}
	if c.buf[0] != isOK {
		return errors.New("the account requires a further step of authentication, which this client does not support")
	}
	if flags&compressed != 0 {
		c.frames = &frames{in: c.in, out: c.conn}
		c.in = bufio.NewReaderSize(c.frames, c.in.Size())
	}
	return c.conn.SetDeadline(time.Time{})
}

// startTLS sends the beginning of the login as a request for TLS, and continues on the encrypted connection.
func (c *Conn) startTLS(request []byte, settings *tls.Config) error {
	if c.offered&encrypted == 0 {
		return errors.New("the server does not offer TLS")
	}
	if err := c.Reply(request); err != nil {
		return err
	}
	secure := tls.Client(c.conn, settings)
	c.conn = secure
	c.in.Reset(secure)
	return secure.Handshake()
}

// Buffered reports whether the next packet has arrived whole, so that Receive does not wait.
func (c *Conn) Buffered() bool {
	if c.in.Buffered() < 4 {
		return false
	}
	head, _ := c.in.Peek(4)
	return c.in.Buffered() >= 4+int(binary.LittleEndian.Uint32(head)&packetMax)
}

// parseGreeting parses the server's greeting and returns its scramble.
func (c *Conn) parseGreeting(p []byte) ([]byte, error) {
	version, rest, ok := bytes.Cut(p[1:], []byte{0})
	if p[0] != 10 || !ok || len(rest) < 4+8+1+2+1+2+2+1+10+12 {
		return nil, ErrProtocol
	}
	c.Version, c.ID = string(version), binary.LittleEndian.Uint32(rest)
	c.offered = uint32(binary.LittleEndian.Uint16(rest[13:]))
	return append(append([]byte{}, rest[4:12]...), rest[31:43]...), nil
}

// prove computes the authentication response: SHA1(password) XOR SHA1(scramble, SHA1(SHA1(password))).
func prove(password string, scramble []byte) []byte {
	if password == "" {
		return nil
	}
	once := sha1.Sum([]byte(password))
	twice := sha1.Sum(once[:])
	mask := sha1.Sum(append(scramble[:len(scramble):len(scramble)], twice[:]...))
	for i := range once {
		once[i] ^= mask[i]
	}
	return once[:]
}

// Reply sends the next packet of the current exchange.
func (c *Conn) Reply(packet []byte) error {
	var out io.Writer = c.conn
	if c.frames != nil {
		out = c.frames
	}
	for {
		n := min(len(packet), packetMax)
		head := binary.LittleEndian.AppendUint32(nil, uint32(n)|uint32(c.seq)<<24)
		c.seq++
		if _, err := out.Write(append(head, packet[:n]...)); err != nil {
			return err
		}
		if packet = packet[n:]; n < packetMax {
			return nil
		}
	}
}

// Receive returns the next packet, which is never empty and is valid until the next call. An error packet
// is returned as an *Error.
func (c *Conn) Receive() ([]byte, error) {
	c.buf = c.buf[:0]
	for {
		var head [4]byte
		if _, err := io.ReadFull(c.in, head[:]); err != nil {
			return nil, err
		}
		n := int(binary.LittleEndian.Uint32(head[:]) & packetMax)
		c.seq = head[3] + 1
		at := len(c.buf)
		if c.limit > 0 && at+n > c.limit {
			return nil, ErrPacketTooLarge
		}
		c.buf = append(c.buf, make([]byte, n)...)
		if _, err := io.ReadFull(c.in, c.buf[at:]); err != nil {
			return nil, err
		}
		if n < packetMax {
			break
		}
	}
	if len(c.buf) == 0 {
		return nil, ErrProtocol
	}
	if c.buf[0] == isError && len(c.buf) >= 3 {
		return nil, errorOf(c.buf)
	}
	return c.buf, nil
}

func errorOf(p []byte) error {
	e := &Error{Code: int(binary.LittleEndian.Uint16(p[1:])), State: "HY000", Text: string(p[3:])}
	if len(p) >= 9 && p[3] == '#' {
		e.State, e.Text = string(p[4:9]), string(p[9:])
	}
	return e
}
