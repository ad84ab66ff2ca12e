package rdb

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/slab/object"
)

// A Reader goes over the keys of a dump file:
//
//	for r.Next() {
//		r.Restore(space, nowMS) // or AppendDump, or Skip
//	}
//	r.Err()
type Reader struct {
	// Of the key that Next has come to. Name is borrowed until the next call of Next.
	DB          uint16
	Name        []byte
	ExpiresAtMS int64 // 0: never
	IdleMS      int64

	Fields    map[string]string // what the file says of itself, as far as it was read: "redis-ver", …
	Functions [][]byte          // libraries' code, likewise
	Modules   []string          // whose data were left out

	d       decoder
	kind    kind
	began   bool // there is a value that nobody has read
	version int
	ended   bool
}

const (
	magic       = "REDIS"
	magicValkey = "VALKEY"
	headerSize  = len(magic) + 4 // Valkey's version has a digit less
)

// IsDump reports whether a file that begins so is a dump.
func IsDump(head []byte) bool {
	return len(head) >= headerSize && (string(head[:len(magic)]) == magic || string(head[:len(magicValkey)]) == magicValkey)
}

// NewReader reads a file's head. progress is told now and then how much was read; nil: nobody.
func NewReader(f io.Reader, progress func(read int64)) (*Reader, error) {
	r := &Reader{Fields: map[string]string{}}
	r.d.input = input{file: f, buf: make([]byte, 0, inputBytes), total: progress}
	head := string(r.d.take(headerSize))
	if !r.d.ok() {
		return nil, r.d.err
	}
	v, err := strconv.Atoi(strings.TrimPrefix(strings.TrimPrefix(head, magicValkey), magic))
	switch {
	case !IsDump([]byte(head)) || err != nil || v < 1:
		return nil, fmt.Errorf("%w: it begins with %q", ErrDamaged, head)
	case !known(v):
		return nil, fmt.Errorf("%w: %d", ErrVersion, v)
	}
	r.version = v
	return r, nil
}

// Err is why Next has returned false; nil: that was all.
func (r *Reader) Err() error {
	if r.d.err != nil {
		return fmt.Errorf("%w, at byte %d", r.d.err, r.d.read)
	}
	return nil
}

// Read is how many bytes were read.
func (r *Reader) Read() int64 { return r.d.read + int64(r.d.at) }

// Rest is what follows the dump in the file.
func (r *Reader) Rest() io.Reader {
	return io.MultiReader(bytes.NewReader(r.d.buf[r.d.at:]), r.d.file)
}

// Next goes to the next key; false: there is none, see Err.
func (r *Reader) Next() bool {
	d := &r.d
	if r.began {
		r.Skip()
	}
	r.ExpiresAtMS, r.IdleMS = 0, 0
	for d.ok() && !r.ended {
		switch code := d.byte(); code {
		case codeExpiry:
			r.ExpiresAtMS = int64(int32(d.uint32())) * 1000
		case codeExpiryMS:
			r.ExpiresAtMS = int64(d.uint64())
		case codeIdle:
			r.IdleMS = int64(min(d.count(), maxIdleS)) * 1000
		case codeFrequency:
			d.byte()
		case codeDatabase:
			r.database(d.count())
		case codeSizes:
			d.count()
			d.count()
		case codeSlot:
			d.count()
			d.count()
			d.count()
		case codeField:
			name := d.text()
			r.Fields[name] = d.text()
		case codeFunction:
			r.Functions = append(r.Functions, d.string(nil))
		case codeModule:
			r.Modules = append(r.Modules, d.module())
		case codeEnd:
			r.end()
		default:
			r.kind, r.began = kind(code), true
			r.Name = d.string(r.Name[:0])
			if !r.kind.isKnownIn(r.version) {
				d.fail(ErrVersion)
			}
			return d.ok()
		}
	}
	return false
}

// maxIdleS is a hundred years.
const maxIdleS = 100 * 366 * 86400

func (r *Reader) database(db uint64) {
	if db > 1<<16-1 {
		r.d.fail(ErrDamaged)
	}
	r.DB = uint16(db)
}

// end compares the checksum, which files have since version 5, and which may be 0: not taken.
func (r *Reader) end() {
	r.ended = true
	if r.version < 5 {
		return
	}
	got := r.d.sum()
	if want := r.d.uint64(); r.d.ok() && want != 0 && want != got {
		r.d.fail(ErrSum)
	}
}

// Skip leaves a key out.
func (r *Reader) Skip() error { return r.put(target{}) }

// Restore gives the key its value in a Space, whose key it must have locked, in place of what was there.
// ErrModule: nobody can, and the next key may be read.
func (r *Reader) Restore(s *object.Space) error {
	s.Remove(r.Name)
	err := r.put(target{space: s, name: r.Name, atMS: r.ExpiresAtMS})
	if err == nil && r.IdleMS > 0 {
		s.SetIdle(r.Name, r.IdleMS)
	}
	return err
}

func (r *Reader) put(t target) error {
	r.began = false
	r.d.target = t
	err := r.d.put(r.kind)
	switch {
	case err == errEmpty:
		return nil
	case errors.Is(err, ErrVersion):
		return fmt.Errorf("%w: key %.100q has a type or a feature that this server lacks, such as a vector set or an array", err, r.Name)
	}
	return err
}

// AppendDump appends what DUMP would answer for the key.
func (r *Reader) AppendDump(dst []byte) ([]byte, error) {
	d := &r.d
	d.copies, d.from, d.copied = true, d.at, d.copied[:0]
	err := r.Skip()
	d.copy()
	d.copies = false
	if err != nil {
		return dst, err
	}
	return appendFooter(append(append(dst, byte(r.kind)), d.copied...), len(dst)), nil
}
