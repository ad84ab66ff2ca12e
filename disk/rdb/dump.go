package rdb

import (
	"encoding/binary"
	"errors"

	"github.com/pandabeardb/panda/slab/object"
)

// A DUMP payload consists of the value's kind, the value, the format version, and a checksum of all these.
const (
	version      = 10
	versionTimed = 12 // for a hash with field expiry
	versionMax   = 14 // newest version read; unsupported features after version 11 are rejected when they occur
	valkey       = 80 // the version of Valkey 9
	footer       = 2 + 8
)

func known(version int) bool { return version > 0 && version <= versionMax || version == valkey }

// AppendDump appends the DUMP payload of a value.
func (e *Encoder) AppendDump(dst []byte, v *object.View) []byte {
	start := len(dst)
	return appendFooter(e.appendValue(append(dst, byte(e.kindOf(v))), v), start)
}

// AppendStringDump is like AppendDump for a string that the caller has read.
func (e *Encoder) AppendStringDump(dst, value []byte) []byte {
	return appendFooter(e.appendString(append(dst, byte(kindString)), value), len(dst))
}

// appendFooter appends the version and checksum to the payload that begins at the offset `start`.
func appendFooter(dst []byte, start int) []byte {
	v := uint16(version)
	if len(dst) > start { // a FUNCTION DUMP payload without functions is empty
		v = kind(dst[start]).version()
	}
	dst = binary.LittleEndian.AppendUint16(dst, v)
	return binary.LittleEndian.AppendUint64(dst, sum(0, dst[start:]))
}

// Dump is a DUMP payload that is to be restored.
type Dump struct{ d decoder }

// Open validates a payload. It returns ErrSum for a wrong checksum or an unknown version, and ErrDamaged for invalid
// content with a correct checksum. The payload is borrowed until Restore returns.
func (x *Dump) Open(payload []byte) error {
	if len(payload) < footer+1 {
		return ErrSum
	}
	end := len(payload) - footer
	if v := int(binary.LittleEndian.Uint16(payload[end:])); !known(v) || !kind(payload[0]).isKnownIn(v) || binary.LittleEndian.Uint64(payload[end+2:]) != sum(0, payload[:end+2]) {
		return ErrSum
	}
	x.d.target = target{}
	return x.read(payload[:end])
}

func (x *Dump) read(value []byte) error {
	d := &x.d
	d.input = input{buf: value, key: d.key, value: d.value, blob: d.blob}
	err := d.put(kind(d.byte()))
	if err == nil && d.at < len(value) {
		err = ErrDamaged
	}
	if err != nil && !errors.Is(err, ErrModule) {
		err = errors.Join(ErrDamaged, err)
	}
	return err
}

// Restore stores the value under `name`, replacing any existing value. atMS is the expiry time in milliseconds since
// the epoch, or 0 for none. If the value cannot be built, the key keeps its old one.
func (x *Dump) Restore(s *object.Space, name []byte, atMS int64) error {
	s.ExpireNew(min(atMS, object.EndMaxMS))
	d := &x.d
	d.target = target{space: s, name: name, atMS: atMS}
	value := d.buf
	d.input = input{buf: value, key: d.key, value: d.value, blob: d.blob}
	k := kind(d.byte())
	return s.Replace(name, k.objectType(), func() error { return d.put(k) })
}
