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

// A Reader iterates over the keys of a dump file:
//
//	for r.Next() {
//		r.Restore(space) // or AppendDump, or Skip
//	}
//	r.Err()
type Reader struct {
	// These fields describe the current key. Name is valid until the next call of Next.
	DB          uint16
	Name        []byte
	ExpiresAtMS int64 // 0: never
	IdleMS      int64

	Fields    map[string]string // the auxiliary fields read so far, such as "redis-ver"
	Functions [][]byte          // the code of the libraries read so far
	Modules   []string          // modules whose data was skipped

	d       decoder
	kind    kind
	began   bool // the current key's value has not been read yet
	version int
	ended   bool
}

const (
	magic       = "REDIS"
	magicValkey = "VALKEY"
	headerSize  = len(magic) + 4 // Valkey's header has a longer magic string and one version digit fewer
)

// IsDump reports whether `head` is the start of a dump file.
func IsDump(head []byte) bool {
	return len(head) >= headerSize && (string(head[:len(magic)]) == magic || string(head[:len(magicValkey)]) == magicValkey)
}

// NewReader reads a file's header. The callback `progress`, if not nil, periodically receives the number of bytes read.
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

// Err returns the error that made Next return false, or nil at the end of the dump.
func (r *Reader) Err() error {
	if r.d.err != nil {
		return fmt.Errorf("%w, at byte %d", r.d.err, r.d.read)
	}
	return nil
}

// Read returns the number of bytes consumed.
func (r *Reader) Read() int64 { return r.d.read + int64(r.d.at) }

// Rest returns the data that follows the dump in the file.
func (r *Reader) Rest() io.Reader {
	return io.MultiReader(bytes.NewReader(r.d.buf[r.d.at:]), r.d.file)
}

// Next advances to the next key. It returns false at the end or after an error; see Err.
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

// maxIdleS limits a key's idle time to a hundred years.
const maxIdleS = 100 * 366 * 86400

func (r *Reader) database(db uint64) {
	if db > 1<<16-1 {
		r.d.fail(ErrDamaged)
	}
	r.DB = uint16(db)
}

// end verifies the checksum. Files have one since version 5, and 0 means that it was not computed.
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

// Skip skips the current key's value.
func (r *Reader) Skip() error { return r.put(target{}) }

// Restore stores the current key in s, replacing any existing value. The key must be locked in s. After ErrModule the
// value has been skipped, and reading may continue.
func (r *Reader) Restore(s *object.Space) error {
	s.Remove(r.Name)
	err := r.put(target{space: s, name: r.Name, atMS: r.ExpiresAtMS})
	if err == nil {
		err = s.Save(r.Name) // SetIdle and Unlock would drop this error
	}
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

// AppendDump appends the DUMP payload of the current key.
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
