package compat

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"
)

// A packet is a request of the binary protocol. Its header holds the lengths of its parts, and these lengths may be
// wrong on purpose.
type packet struct {
	opcode             byte
	extras, key, value string // the key contains placeholders for the key prefix
	token              string // the CAS token: a number, or a placeholder for one
	opaque             uint32
	lie                func(header []byte) // falsifies the header; may be nil
}

const headerSize = 24 // of a request, and of a reply

// Offsets in the header.
const (
	atKeyLength = 2  // 2 bytes
	atExtras    = 4  // 1
	atStatus    = 6  // 2, of a reply
	atBody      = 8  // 4
	atOpaque    = 12 // 4
	atCAS       = 16 // 8
)

func (p packet) bytes(prefix string, tokens []string) []byte {
	key := strings.ReplaceAll(p.key, keyPrefix, prefix)
	h := make([]byte, headerSize)
	h[0], h[1], h[atExtras] = 0x80, p.opcode, byte(len(p.extras))
	binary.BigEndian.PutUint16(h[atKeyLength:], uint16(len(key)))
	binary.BigEndian.PutUint32(h[atBody:], uint32(len(p.extras)+len(key)+len(p.value)))
	binary.BigEndian.PutUint32(h[atOpaque:], p.opaque)
	if n, err := strconv.ParseUint(withTokens(p.token, tokens), 10, 64); err == nil {
		binary.BigEndian.PutUint64(h[atCAS:], n)
	}
	if p.lie != nil {
		p.lie(h)
	}
	return []byte(string(h) + p.extras + key + p.value)
}

// readBuffer is the size of memcached's read buffer (READ_BUFFER_SIZE). A request's header, extras and key must fit
// into it together.
const readBuffer = 16384

// hasEndlessKey reports whether a packet of the burst announces a key that does not fit into readBuffer.
func (b burst) hasEndlessKey() bool {
	return b.hasHeader(func(_ byte, key, extras, _ int) bool { return headerSize+key+extras > readBuffer })
}

// hasNegativeLength reports whether a packet of the burst announces a value whose length overflows memcached's int.
func (b burst) hasNegativeLength() bool {
	return b.hasHeader(func(_ byte, key, extras, body int) bool { return body-key-extras >= 1<<31 })
}

// hasLongStat reports whether the burst has a stat request whose body is longer than its key.
func (b burst) hasLongStat() bool {
	return b.hasHeader(func(opcode byte, key, _, body int) bool { return opcode == opStat && body > key })
}

// hasHeader reports whether the burst has a header that satisfies the given function.
func (b burst) hasHeader(is func(opcode byte, key, extras, body int) bool) bool {
	return slices.ContainsFunc(b.commands, func(c command) bool {
		h := c.bytes("", nil)
		return b.binary && len(h) >= headerSize && is(h[1], int(binary.BigEndian.Uint16(h[atKeyLength:])),
			int(h[atExtras]), int(binary.BigEndian.Uint32(h[atBody:])))
	})
}

const (
	opGet, opSet, opAdd, opReplace, opDelete = 0x00, 0x01, 0x02, 0x03, 0x04
	opIncr, opDecr, opQuit, opFlush          = 0x05, 0x06, 0x07, 0x08
	opGetQ, opNoop, opVersion, opGetK        = 0x09, 0x0a, 0x0b, 0x0c
	opGetKQ, opAppend, opPrepend, opStat     = 0x0d, 0x0e, 0x0f, 0x10
	opSetQ, opAddQ, opReplaceQ, opDeleteQ    = 0x11, 0x12, 0x13, 0x14
	opIncrQ, opDecrQ, opQuitQ, opFlushQ      = 0x15, 0x16, 0x17, 0x18
	opAppendQ, opPrependQ, opTouch, opGAT    = 0x19, 0x1a, 0x1c, 0x1d
	opGATQ, opListMechs, opAuth, opAuthStep  = 0x1e, 0x20, 0x21, 0x22
	opGATK, opGATKQ                          = 0x23, 0x24
)

var unknownOpcodes = []byte{0x1b, 0x1f, 0x25, 0x30, 0x31, 0x3c, 0x3d, 0x40, 0x41, 0x7f, 0x80, 0xff}

// binaryBurst returns a pipeline of packets, many of them quiet.
func (g generator) binaryBurst() burst {
	b := burst{binary: true}
	quiet := g.often(40)
	read, damaged := false, false
	for range 1 + g.IntN(12) {
		p := g.packet(quiet)
		switch p.opcode {
		case opGet, opGetQ, opGetK, opGetKQ, opTouch, opGAT, opGATQ, opGATK, opGATKQ:
			read = true
		case opIncr, opIncrQ, opDecr, opDecrQ:
			if read {
				continue // whether memcached changes the item in place depends on the pending replies that still refer to it
			}
		}
		if g.often(5) {
			g.damage(&p)
		}
		// After a false header, or an unknown opcode with a key, a server may read the bytes of a CAS token as text or as
		// a length. Each server issues its own tokens, so the two would not get the same input.
		if damaged = damaged || p.lie != nil || p.key != "" && slices.Contains(unknownOpcodes, p.opcode); damaged {
			p.token = withTokens(p.token, nil)
		}
		b.commands = append(b.commands, p)
	}
	return g.cutting(b)
}

// op picks one of the opcodes. The first half of the list holds ordinary opcodes, and the second half their quiet
// variants.
func (g generator) op(quiet bool, opcodes ...byte) byte {
	loud := len(opcodes) / 2
	if quiet && g.often(80) || g.often(15) {
		return opcodes[loud+g.IntN(len(opcodes)-loud)]
	}
	return opcodes[g.IntN(loud)]
}

func (g generator) packet(quiet bool) packet {
	p := packet{opaque: g.Uint32()}
	switch n := g.IntN(100); {
	case n < 26:
		p.opcode = g.op(quiet, opSet, opSet, opAdd, opReplace, opSetQ, opSetQ, opAddQ, opReplaceQ)
		p.extras = g.binaryFlags() + g.expiry()
		p.key, p.value, p.token = g.binaryKey(), g.value(), g.binaryToken(30)
	case n < 46:
		p.opcode = g.op(quiet, opGet, opGetK, opGetQ, opGetKQ)
		p.key = g.binaryKey()
	case n < 58:
		p.opcode = g.op(quiet, opIncr, opDecr, opIncrQ, opDecrQ)
		p.extras = g.uint64(0, 1, 5, 10, 1<<63, 1<<64-1) + g.uint64(0, 0, 7, 100, 1<<64-1) + g.expiry()
		p.key, p.token = g.binaryKey(), g.binaryToken(5)
	case n < 66:
		p.opcode = g.op(quiet, opAppend, opPrepend, opAppendQ, opPrependQ)
		p.key, p.value, p.token = g.binaryKey(), g.value(), g.binaryToken(20)
	case n < 73:
		p.opcode = g.op(quiet, opDelete, opDeleteQ)
		p.key, p.token = g.binaryKey(), g.binaryToken(20)
	case n < 84:
		p.opcode = g.op(quiet, opTouch, opGAT, opGATK, opGATQ, opGATKQ, opGATKQ)
		p.extras, p.key = g.expiry(), g.binaryKey()
	case n < 90:
		p.opcode = opNoop
	default:
		g.seldom(&p, quiet)
	}
	return p
}

// The method `seldom` generates the rare requests that do not concern items.
func (g generator) seldom(p *packet, quiet bool) {
	switch g.IntN(8) {
	case 0:
		p.opcode = opVersion
	case 1:
		p.opcode = g.op(quiet, opFlush, opFlushQ)
		p.extras = g.of("", "\x00\x00\x00\x00")
	case 2:
		p.opcode = g.op(quiet, opQuit, opQuitQ)
	case 3, 4: // two servers never have equal counters
		p.opcode = opStat
		p.key = g.of("settings", "foo", "detail", "detail foo", "detail off", "detail  off", "detail on", "detailed", "Settings", "settingsx",
			strings.Repeat("s", 250), "\x00", "reset", "detail dump")
		if p.key == "settings" && g.often(10) {
			p.value = "value"
		}
	case 5:
		p.opcode = [...]byte{opListMechs, opAuth, opAuthStep}[g.IntN(3)]
		if p.opcode != opListMechs {
			p.key, p.value = g.of("PLAIN", "x", ""), g.of("\x00user\x00word", "")
		}
	default:
		p.opcode = unknownOpcodes[g.IntN(len(unknownOpcodes))]
		if g.often(30) { // memcached then skips more bytes than the body has
			p.key = g.binaryKey()
		}
	}
}

// binaryKey returns a key like those of the text protocol, except that it may contain any byte.
func (g generator) binaryKey() string {
	switch n := g.IntN(200); {
	case n < 190:
		return g.key()
	case n < 194:
		return keyPrefix + g.of("a b", "\x00", "\r\n", "\x80\n", " ")
	case n < 198:
		return strings.Repeat("K", 248+g.IntN(6))
	case n == 198:
		return strings.Repeat("K", 251+g.IntN(1500))
	default:
		return strings.Repeat("K", 20_000+g.IntN(40_000))
	}
}

// value returns a value like those of the text protocol, but without a terminator.
func (g generator) value() string {
	_, data := g.body()
	return strings.TrimSuffix(data, "\r\n")
}

func (g generator) binaryFlags() string {
	return g.uint32(0, 0, 1, 5, 65535, 305419896, 1<<32-1)
}

// expiry returns an expiry time that is not reached during the test.
func (g generator) expiry() string {
	return g.uint32(0, 0, 0, 1000, 50000, 1<<32-1, 2592000, 2592001, 2000000000, 1<<31)
}

func (g generator) uint32(good ...uint32) string {
	return string(binary.BigEndian.AppendUint32(nil, good[g.IntN(len(good))]))
}

func (g generator) uint64(good ...uint64) string {
	return string(binary.BigEndian.AppendUint64(nil, good[g.IntN(len(good))]))
}

// binaryToken returns a CAS token with the given probability in percent.
func (g generator) binaryToken(percent int) string {
	if !g.often(percent) {
		return "0"
	}
	return g.token()
}

// damage makes a packet invalid.
func (g generator) damage(p *packet) {
	a, b := g.IntN(256), g.Uint32()
	switch g.IntN(11) {
	case 0:
		p.lie = func(h []byte) { h[0] = byte(a) }
	case 1:
		p.lie = func(h []byte) { h[1] = byte(a) }
	case 2: // fields that servers ignore: the data type, the vbucket
		p.lie = func(h []byte) { h[5], h[6], h[7] = byte(a), byte(b), byte(b>>8) }
	case 3:
		p.lie = func(h []byte) { h[atExtras] = byte(a) }
	case 4:
		p.lie = func(h []byte) { h[atExtras] += byte(1 + a%3 - 4*(a&4)>>2) }
	case 5:
		p.lie = func(h []byte) { h[atKeyLength+1] += byte(1 + a%3 - 4*(a&4)>>2) }
	case 6:
		p.lie = func(h []byte) { h[atBody+3] += byte(1 + a%3 - 4*(a&4)>>2) }
	case 7:
		length := [...]uint32{0, 1, 7, 8, 24, 1000, 1_048_576, 1 << 30, 1<<30 + 1, 1<<31 - 1, 1 << 31, 1<<32 - 1, b}[a%13]
		p.lie = func(h []byte) { binary.BigEndian.PutUint32(h[atBody:], length) }
	case 8:
		p.extras += g.of("\x00", "\x00\x00\x00\x00", "\xff\xff\xff\xff\xff\xff\xff\xff", strings.Repeat("e", 200))
	case 9:
		p.extras = p.extras[:len(p.extras)/2]
		p.value += g.of("", "v")
	default:
		p.key = g.of("", p.key)
		p.value += g.of("", "v", "\x80", strings.Repeat("\x80", 30))
	}
}

// A `begun` is a packet whose client disconnects after sending only a part of it.
type begun struct {
	packet
	share float64 // the fraction of the packet that is sent
}

func (p begun) bytes(prefix string, tokens []string) []byte {
	all := p.packet.bytes(prefix, tokens)
	return all[:int(p.share*float64(len(all)))]
}
