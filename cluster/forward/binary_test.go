package forward

import (
	endian "encoding/binary"
	"io"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/memcache/binary"
)

const headerLen = 24

func packet(op binary.Opcode, opaque uint32, extras int, key, value string) string {
	b := make([]byte, headerLen+extras)
	b[0], b[1], b[4] = binary.RequestMagic, byte(op), byte(extras)
	endian.BigEndian.PutUint16(b[2:], uint16(len(key)))
	endian.BigEndian.PutUint32(b[8:], uint32(extras+len(key)+len(value)))
	endian.BigEndian.PutUint32(b[12:], opaque)
	return string(b) + key + value
}

func setPacket(opaque uint32, key, value string) string {
	return packet(binary.Set, opaque, 8, key, value)
}
func getPacket(opaque uint32, key string) string { return packet(binary.Get, opaque, 0, key, "") }

// expectPacket reads one reply. The text of an error is not compared.
func (c *client) expectPacket(opaque uint32, status binary.Status, value string) {
	c.t.Helper()
	head := make([]byte, headerLen)
	_, err := io.ReadFull(c.in, head)
	check(c.t, err)
	body := make([]byte, endian.BigEndian.Uint32(head[8:]))
	_, err = io.ReadFull(c.in, body)
	check(c.t, err)
	gotOpaque, gotStatus, got := endian.BigEndian.Uint32(head[12:]), binary.Status(endian.BigEndian.Uint16(head[6:])), string(body[head[4]:])
	if gotOpaque != opaque || gotStatus != status || status == 0 && got != value {
		c.t.Fatalf("got opaque %d, status %#x, %.80q; want %d, %#x, %.80q", gotOpaque, gotStatus, got, opaque, status, value)
	}
}

func TestBinaryKeysAndReplyOrder(t *testing.T) {
	r := newRig(t)
	c, long := r.connect(r.nodes[1].memcache), strings.Repeat("x", 100<<10)
	c.send(setPacket(1, "{c}", long) + setPacket(2, "{b}", "local") + setPacket(3, "{a}", "remote") +
		getPacket(4, "{a}") + packet(binary.GetQ, 5, 0, "{c}miss", "") + getPacket(6, "{b}") + getPacket(7, "{c}") + packet(binary.Noop, 8, 0, "", ""))
	for opaque := range uint32(3) {
		c.expectPacket(opaque+1, 0, "")
	}
	c.expectPacket(4, 0, "remote")
	c.expectPacket(6, 0, "local")
	c.expectPacket(7, 0, long)
	c.expectPacket(8, 0, "")
	r.connect(r.nodes[1].localMemcache).expect("get {a} {b} {c}\r\n", value("{b}", "local")+end)
	r.connect(r.nodes[3].localMemcache).expect("get {a} {b} {c}\r\n", value("{a}", "remote")+end)
}

func TestBinaryErrorsAreRepliesInOrder(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].memcache)
	c.send(setPacket(1, "{a}", strings.Repeat("x", 2*itemSizeMax)))
	c.expectPacket(1, binary.TooLarge, "")
	r.isolate(2)
	c.send(getPacket(2, "{c}") + setPacket(3, "{b}", "v"))
	c.expectPacket(2, statusAway, "")
	c.expectPacket(3, 0, "")
}

func TestForwardedRequestSelectsTheProtocol(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].memcache)
	c.send(setPacket(1, "{a}", "v"))
	c.expectPacket(1, 0, "")
	if got := c.rest(set("{c}", "not a packet") + "quit\r\n"); got != "" {
		t.Errorf("a binary connection answers text with %q", got)
	}
}
