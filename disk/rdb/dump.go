package rdb

import (
	"encoding/binary"
	"errors"

	"github.com/pandabeardb/panda/slab/object"
)

// A payload of DUMP is a value's kind and the value, then the version and the checksum of all before.
const (
	version      = 10
	versionTimed = 12 // of a hash whose fields expire
	versionMax   = 14 // that is read: what is new since 11 and has no place here is refused where it stands
	valkey       = 80 // Valkey 9's
	footer       = 2 + 8
)

func known(version int) bool { return version > 0 && version <= versionMax || version == valkey }

// AppendDump appends what DUMP answers.
func (e *Encoder) AppendDump(dst []byte, v *object.View) []byte {
	start := len(dst)
	return appendFooter(e.appendValue(append(dst, byte(e.kindOf(v))), v), start)
}

// appendFooter ends the payload that begins at start.
func appendFooter(dst []byte, start int) []byte {
	v := uint16(version)
	if len(dst) > start { // a payload of no functions is empty
		v = kind(dst[start]).version()
	}
	dst = binary.LittleEndian.AppendUint16(dst, v)
	return binary.LittleEndian.AppendUint64(dst, sum(0, dst[start:]))
}

// Dump is what DUMP answered, to be restored.
type Dump struct{ d decoder }

// Open looks at a payload: ErrSum if it is none, or of a version that is not known, ErrDamaged if it is damaged
// all the same. It is borrowed until Restore has returned.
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

// Restore gives a key the value, in place of what it has, and an expiry in milliseconds since the epoch; 0: none.
func (x *Dump) Restore(s *object.Space, name []byte, atMS int64) error {
	s.Remove(name)
	d := &x.d
	d.target = target{space: s, name: name, atMS: atMS}
	value := d.buf
	d.input = input{buf: value, key: d.key, value: d.value, blob: d.blob}
	err := d.put(kind(d.byte()))
	if err != nil {
		s.Remove(name)
	}
	return err
}
