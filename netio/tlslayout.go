package netio

import (
	"bytes"
	"crypto/tls"
	"reflect"
	"unsafe"
)

// This file accesses private fields of tls.Conn for two purposes. First, records are copied straight into the
// tls.Conn's input buffer, so that crypto/tls does not read from an empty socket.
// Second, the buffers of idle connections are freed. crypto/tls would otherwise keep them until the connection closes.
// These buffers grow to the size of the largest record, and take up to 40 KB per connection.
//
// If a Go release changes these fields, both optimizations are turned off and TestTLSLayout fails.

// tlsFields holds the offsets of the buffers in a tls.Conn.
type tlsFields struct {
	rawInput uintptr // bytes.Buffer: records
	input    uintptr // bytes.Reader: plaintext, which shares rawInput's memory
	hand     uintptr // bytes.Buffer: handshake messages
	known    bool    // all three fields were found
}

// tlsLayout describes the crypto/tls in this build.
var tlsLayout = newTLSFields()

func newTLSFields() tlsFields {
	raw := tlsField("rawInput", reflect.TypeFor[bytes.Buffer]())
	input := tlsField("input", reflect.TypeFor[bytes.Reader]())
	hand := tlsField("hand", reflect.TypeFor[bytes.Buffer]())
	return tlsFields{raw, input, hand, raw > 0 && input > 0 && hand > 0}
}

// tlsField returns the offset of a field of tls.Conn, or 0 if there is no such field.
func tlsField(name string, want reflect.Type) uintptr {
	f, ok := reflect.TypeFor[tls.Conn]().FieldByName(name)
	if !ok || f.Type != want {
		return 0
	}
	return f.Offset
}

// The methods `rawInput`, `input` and `hand` return fields of c.conn. They require tlsLayout.known.
func (c *TLSConn) rawInput() *bytes.Buffer {
	return (*bytes.Buffer)(unsafe.Add(unsafe.Pointer(c.conn), tlsLayout.rawInput))
}

func (c *TLSConn) input() *bytes.Reader {
	return (*bytes.Reader)(unsafe.Add(unsafe.Pointer(c.conn), tlsLayout.input))
}

func (c *TLSConn) hand() *bytes.Buffer {
	return (*bytes.Buffer)(unsafe.Add(unsafe.Pointer(c.conn), tlsLayout.hand))
}

// feedRecord copies the next record into the input buffer of crypto/tls, unless that buffer still holds data. It
// returns the socket's error if no complete record is available.
func (c *TLSConn) feedRecord() error {
	if !tlsLayout.known || c.left > 0 || c.input().Len() > 0 {
		return nil
	}
	raw := c.rawInput()
	if raw.Len() > 0 {
		return nil
	}
	n := c.nextRecordLen()
	for ; n == 0; n = c.nextRecordLen() {
		if err := c.host.fill(c); err != nil {
			return err
		}
	}
	raw.Write(c.in[:n])
	c.in = c.in[n:]
	return nil
}

// shrink releases the connection's crypto/tls buffers to the garbage collector if all are empty.
func (c *TLSConn) shrink() {
	if !tlsLayout.known || c.left > 0 {
		return
	}
	raw, input, hand := c.rawInput(), c.input(), c.hand()
	if raw.Len() > 0 || input.Len() > 0 || hand.Len() > 0 {
		return
	}
	*raw, *input, *hand = bytes.Buffer{}, bytes.Reader{}, bytes.Buffer{}
}
